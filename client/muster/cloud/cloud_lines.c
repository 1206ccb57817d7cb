/*
 * The registration and the export, each in a line.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cloud_lines.h"

#include <stdio.h>

#include "base/array.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cli_terms.h"
#include "cli/status_view.h"
#include "way.h"

static enum colour registration_colour(struct slice state)
{
    if (slice_is(state, "registered")) {
        return COLOUR_GOOD;
    }
    if (slice_is(state, "failed")) {
        return COLOUR_BAD;
    }
    bool moving = slice_is(state, "registering") || slice_is(state, "deregistering");
    return moving ? COLOUR_WARN : COLOUR_NONE;
}

void cloud_lines_registration(struct cli *cli, const struct rpc_registration *registration)
{
    char room[OUTPUT_TEXT_SIZE];
    output_print_coloured(cli, registration_colour(registration->state), registration->state);
    if (registration->region.size > 0) {
        (void)printf(", region %s", output_safe(&cli->arena, registration->region));
    }
    if (slice_is(registration->verified, REGISTRATION_PROOF_GONE) &&
        registration->appliance.size > 0) {
        (void)printf(", not registered: %s was deregistered\n",
                     output_safe(&cli->arena, registration->appliance));
        return;
    }
    if (registration->machine.size > 0) {
        (void)printf(", as %s", output_safe(&cli->arena, registration->machine));
    }
    if (registration->lost) {
        (void)printf(" (not a member)");
    }
    if (registration->verified.size > 0) {
        (void)printf(", %s", way_verification(registration->verified));
    }
    if (registration->unconfirmed) {
        (void)printf(", not confirmed");
    }
    if (registration->since_ms > 0) {
        (void)printf(", since %s", output_time(registration->since_ms, room));
    }
    if (registration->attempt > 1) {
        (void)printf(", attempt %llu", (unsigned long long)registration->attempt);
    }
    if (registration->next_try_ms > 0 && registration->error.size > 0) {
        (void)printf(", next try %s", output_time(registration->next_try_ms, room));
    }
    if (registration->error.size > 0) {
        (void)printf(", last error: %s", output_safe(&cli->arena, registration->error));
    }
    (void)printf("\n");
}

void cloud_lines_balance(const struct rpc_export *export)
{
    char produced[OUTPUT_TEXT_SIZE];
    char delivered[OUTPUT_TEXT_SIZE];
    char pending[OUTPUT_TEXT_SIZE];
    char dead[OUTPUT_TEXT_SIZE];
    (void)printf("%s produced = %s exported + %s pending", output_count(export->produced, produced),
                 output_count(export->delivered, delivered),
                 output_count(export->pending, pending));
    if (export->dead_lettered + export->discarded > 0) {
        (void)printf(" + %s dead letters", output_count(export->dead_lettered, dead));
        (void)printf(" + %s discarded", output_count(export->discarded, dead));
    }
    if (export->not_selected > 0 ||
        (export->only.size > 0 && !slice_is(export->enabled, EXPORT_ENABLED_NO))) {
        (void)printf(" + %s not selected", output_count(export->not_selected, dead));
    }
}

static struct slice name_sent(struct slice word)
{
    static const char *const names[][2] = {
        {"records", "all mail and web records"}, {"reports", "hourly reports"},
        {"cases", "cases and their notes"},      {"verdicts", "automatic lookups"},
        {"lookups", "lookups on request"},       {"relay", "the relay's answers"},
    };
    for (size_t i = 0; i < COUNT(names); i++) {
        if (slice_is(word, names[i][0])) {
            return slice_of(names[i][1]);
        }
    }
    return word;
}

struct slice cloud_lines_sent(struct cli *cli, const struct rpc_export *export)
{
    struct buffer text = {0};
    for (struct slice rest = export->sends; rest.size > 0;) {
        const struct slice name = name_sent(slice_take_until(&rest, ","));
        buffer_print(&text, "%s%.*s", text.size > 0 ? ", " : "", SLICE_ARG(name));
    }
    const struct slice sent = arena_copy(&cli->arena, buffer_slice(&text));
    buffer_release(&text);
    return sent;
}

void cloud_lines_export(struct cli *cli, const struct rpc_export *export, bool page)
{
    char room[OUTPUT_TEXT_SIZE];
    enum colour colour = export->paused || export->last_error.size > 0 ? COLOUR_WARN : COLOUR_NONE;
    output_print_coloured(cli, colour, terms_on_screen("state", export->state));
    bool runs =
        slice_is(export->state, EXPORT_STATE_IDLE) || slice_is(export->state, EXPORT_STATE_SENDING);
    if (runs && export->exporter.size > 0) {
        (void)printf(" on %s", output_safe(&cli->arena, export->exporter));
    }
    if (export->delivered_at_ms == 0) {
        (void)printf("; nothing exported yet");
    } else {
        (void)printf("; last export %s", output_ago(export->delivered_at_ms, room));
    }
    (void)printf(page ? "\n%*s" : "; %*s", page ? STATUS_VIEW_TITLE_WIDTH : 0, "");
    cloud_lines_balance(export);
    (void)printf("\n");
}
