/*
 * Adding up the runs of muster-feed, and wording the result.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "try_summary.h"

#include <jansson.h>

static uint64_t count_in(const json_t *run, const char *name)
{
    return (uint64_t)json_integer_value(json_object_get(run, name));
}

void try_summary_add(struct try_summary *summary, FILE *output)
{
    rewind(output);
    json_t *run = json_loadf(output, 0, NULL);
    const char *zone = json_string_value(json_object_get(run, "guessed_timezone"));
    summary->line_count += count_in(run, "lines");
    summary->unknown_count += count_in(run, "lines_bad") + count_in(run, "lines_unknown");
    summary->cut_count += count_in(run, "lines_cut");
    summary->misdated_count += count_in(run, "lines_implausible");
    if (zone != NULL) {
        (void)snprintf(summary->guessed_zone, sizeof(summary->guessed_zone), "%s", zone);
    }
    const json_t *texts = summary->samples != NULL ? json_object_get(run, "samples") : NULL;
    for (size_t i = 0; i < json_array_size(texts); i++) {
        buffer_print(summary->samples, "%8lld  %s\n",
                     json_integer_value(json_array_get(json_object_get(run, "sample_counts"), i)),
                     json_string_value(json_array_get(texts, i)));
    }
    json_decref(run);
}

static void print_count(const char *before, uint64_t count, const char *noun, const char *after)
{
    (void)fprintf(stderr, "%s%llu %s%s%s", before, (unsigned long long)count, noun,
                  count == 1 ? "" : "s", after);
}

static void print_notes(const struct try_summary *summary, const struct try_sources *sources)
{
    for (size_t i = 0; i < sources->foreign_count && i < TRY_NAMES_MAX; i++) {
        (void)fprintf(stderr, "%s%s", i == 0 ? "Other files: " : ", ", sources->foreign_names[i]);
    }
    if (sources->foreign_count > 0) {
        (void)fputs(sources->foreign_count > TRY_NAMES_MAX ? ", ...\n" : "\n", stderr);
    }
    if (summary->unknown_count > 0) {
        (void)fprintf(stderr, "Not understood: %llu", (unsigned long long)summary->unknown_count);
        print_count(" of ", summary->line_count, "line",
                    ". `muster-feed --dry-run LOG` shows which.\n");
    }
    if (summary->cut_count > 0) {
        print_count("Too long, and read only in part: ", summary->cut_count, "line", ".\n");
    }
    if (summary->misdated_count > 0) {
        print_count("With an implausible date: ", summary->misdated_count, "line", ".\n");
    }
    if (summary->guessed_zone[0] != '\0') {
        (void)fprintf(stderr, "Times without a zone were read as %s; --timezone names another.\n",
                      summary->guessed_zone);
    }
}

void try_summary_print(const struct try_summary *summary, const struct try_sources *sources,
                       bool has_failed)
{
    const struct rpc_count *stored = &summary->stored;
    (void)fputc('\n', stderr);
    print_notes(summary, sources);
    print_count(has_failed ? "Warning: not everything could be read; see above.\nFound " : "Read ",
                sources->log_count, "log", "");
    if (stored->count != UINT64_MAX) {
        print_count(summary->is_added ? "; with those read before: " : ": ",
                    rpc_count_messages(stored->count, stored->requests, stored->uncounted),
                    "message", "");
        print_count(", ", stored->requests, "web request", "");
    }
    if (sources->foreign_count > 0) {
        print_count(". Ignored ", sources->foreign_count, "other file", "");
    }
    (void)fputs(".\n\n", stderr);
}
