/*
 * Summaries and progress of muster-feed.
 *
 * Both forms of the summary are made from one list of rows.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_summary.h"

#include <jansson.h>
#include <stdio.h>
#include <unistd.h>

#include "base/array.h"

struct row {
    const char *name;  /* In JSON. */
    const char *title; /* In the table. */
    uint64_t value;
    bool is_trouble; /* Left out of the table if it is 0. */
};

#define ROWS_MAX 40

static size_t rows_of(const struct feed_summary *summary, struct row rows[ROWS_MAX])
{
    const struct mail_logs_counts *log = summary->log;
    const struct log_follow_counts no_files = {0};
    const struct log_follow_counts *files = summary->files != NULL ? summary->files : &no_files;
    const struct feed_link no_link = {0};
    const struct feed_link *link = summary->link != NULL ? summary->link : &no_link;
    const struct row all[] = {
        {"syslog_messages", "Syslog messages received", summary->syslog.messages, true},
        {"syslog_drops", "  dropped, over UDP", summary->syslog.drops, true},
        {"syslog_cuts", "  too long, truncated", summary->syslog.cuts, true},
        {"syslog_unwritten", "  lost on a full disk", summary->syslog.unwritten, true},
        {"syslog_failed_syncs", "Failed syncs of the spool", summary->syslog.failed_syncs, true},
        {"syslog_broken", "Syslog connections cut", summary->syslog.broken, true},
        {"syslog_refused", "Syslog connections refused", summary->syslog.refused, true},
        {"lines", "Lines read", log->lines - summary->blank_lines, false},
        {"lines_bad", "  not log lines", log->lines_bad, true},
        {"lines_unknown", "  not understood", log->lines_unknown, true},
        {"lines_cut", "  too long, truncated", log->lines_cut, true},
        {"lines_repaired", "  with invalid bytes", log->lines_repaired, true},
        {"lines_recoded", "  in a code page (--encoding)", log->lines_recoded, true},
        {"lines_no_serial", "  without a serial number", log->lines_no_serial, true},
        {"lines_implausible", "  with an implausible date", log->lines_implausible, true},
        {"records", "Records", log->records, false},
        {"complete", "  complete", log->complete, false},
        {"incomplete", "  incomplete", log->records - log->complete, false},
        {"refused", "  of rejected connections", log->refused, true},
        {"no_connection", "Messages without their connection", log->no_connection, true},
        {"accepted", "Stored by the cluster", link->accepted, false},
        {"duplicates", "Already stored", link->duplicates, false},
        {"shifted", "Known in another time zone", link->shifted, true},
        {"in_other_year", "Also stored in another year", link->in_other_year, true},
        {"mixed", "Mixed with an older use of the MID", link->mixed, true},
        {"rejected", "Refused as invalid", link->rejected, true},
        {"too_old", "Refused as too old, at a limit", link->old.refused.count, true},
        {"expired", "Older than the retention", link->old.expired.count, true},
        {"retries", "Retries", link->retries, true},
        {"rotations", "Rotations of the file", files->rotations, true},
        {"truncations", "Truncations of the file", files->truncations, true},
        {"gaps", "Files missing since the last run", files->gaps, true},
        {"cuts", "Damaged compressed files", files->cuts, true},
        {"others", "Files of other formats, skipped", summary->ignores_others ? 0 : files->others,
         true},
    };
    _Static_assert(COUNT(all) <= ROWS_MAX, "each row has room");
    size_t count = COUNT(all);
    for (size_t i = 0; i < count; i++) {
        rows[i] = all[i];
    }
    return count;
}

void feed_summary_table(const struct feed_summary *summary, FILE *out)
{
    struct row rows[ROWS_MAX];
    const struct mail_samples *samples = &summary->log->samples;
    size_t count = rows_of(summary, rows);
    for (size_t i = 0; i < count; i++) {
        if (rows[i].value > 0 || !rows[i].is_trouble) {
            (void)fprintf(out, "%-34s %12llu\n", rows[i].title, (unsigned long long)rows[i].value);
        }
    }
    if (summary->zone != NULL) {
        (void)fprintf(out, "The log has no time zone: assumed %s (--timezone).\n", summary->zone);
    }
    if (summary->log->steps_back > summary->log->steps_forward && summary->log->steps_back > 1) {
        (void)fprintf(out, "Time runs backwards in this log, so facts may be missing. Reverse it: "
                           "tac FILE | muster-feed -\n");
    }
    if (summary->log->lines_no_serial > 0 && summary->log->records == 0) {
        (void)fprintf(out, "The log has no serial number: use --serial.\n");
    }
    for (size_t i = 0; i < samples->count; i++) {
        (void)fprintf(out, "%s%8llu  %s\n",
                      i == 0 ? "Lines not understood (masked), with their counts:\n" : "",
                      (unsigned long long)samples->items[i].count, samples->items[i].text);
    }
    if (samples->others > 0) {
        (void)fprintf(out, "%8llu  other lines\n", (unsigned long long)samples->others);
    }
}

void feed_summary_json(const struct feed_summary *summary, FILE *out)
{
    struct row rows[ROWS_MAX];
    const struct mail_samples *samples = &summary->log->samples;
    size_t count = rows_of(summary, rows);
    json_t *object = json_object();
    json_t *texts = json_array();
    json_t *counts = json_array();
    for (size_t i = 0; i < count; i++) {
        (void)json_object_set_new(object, rows[i].name, json_integer((json_int_t)rows[i].value));
    }
    for (size_t i = 0; i < samples->count; i++) {
        (void)json_array_append_new(texts, json_string(samples->items[i].text));
        (void)json_array_append_new(counts, json_integer((json_int_t)samples->items[i].count));
    }
    (void)json_object_set_new(object, "samples", texts);
    (void)json_object_set_new(object, "sample_counts", counts);
    (void)json_object_set_new(object, "guessed_timezone",
                              summary->zone == NULL ? json_null() : json_string(summary->zone));
    (void)json_object_set_new(object, "took_ms", json_integer((json_int_t)summary->took_ms));
    (void)json_object_set_new(object, "ok", json_boolean(!failed(summary->outcome)));
    (void)json_object_set_new(object, "error", json_string(summary->outcome.message));
    if (json_dumpf(object, out, JSON_INDENT(2)) == 0) {
        (void)fprintf(out, "\n");
    }
    json_decref(object);
}

void feed_progress(const struct feed_summary *summary, uint64_t remaining_bytes)
{
    const struct feed_link *link = summary->link;
    if (!isatty(STDERR_FILENO)) {
        return;
    }
    (void)fprintf(stderr, "\r%llu lines, %llu records, %llu submitted, %.1f MB to go \033[K",
                  (unsigned long long)(summary->log->lines - summary->blank_lines),
                  (unsigned long long)summary->log->records,
                  (unsigned long long)(link != NULL ? link->accepted + link->duplicates : 0),
                  (double)remaining_bytes / 1e6);
    if (link != NULL && failed(link->last_problem) && link->retries > 0) {
        (void)fprintf(stderr, "(%s)", status_name(link->last_problem.code));
    }
}

void feed_progress_end(void)
{
    if (isatty(STDERR_FILENO)) {
        (void)fprintf(stderr, "\r\033[K");
    }
}
