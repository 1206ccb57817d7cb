/*
 * `muster retention`: how long records are kept, how far back they reach, what is due to be deleted, and what was.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_retention.h"

#include <stdio.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "protocol/retention_messages.h"

/* A kind as the table shows it. */
struct row {
    struct slice kind;
    struct slice kept;
    uint64_t oldest_ms;
    uint64_t complete_from_ms;
    uint64_t records;
    struct slice size;
    struct slice daily;
};

static const struct codec_field row_fields[] = {
    CODEC_FIELD(struct row, 1, kind, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct row, 2, kept, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_FIELD(struct row, 3, oldest_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct row, 4, complete_from_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct row, 5, records, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct row, 6, size, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_FIELD(struct row, 7, daily, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
};
static const struct codec row_codec = CODEC(struct row, "row", row_fields);

static const char *days_text(uint64_t days, char out[OUTPUT_TEXT_SIZE])
{
    char count[OUTPUT_TEXT_SIZE];
    (void)snprintf(out, OUTPUT_TEXT_SIZE, "%.32s day%s", output_count(days, count),
                   days == 1 ? "" : "s");
    return out;
}

static const char *kept_text(const struct rpc_retention_kind *kind, char out[OUTPUT_TEXT_SIZE])
{
    return kind->days == 0 ? "forever" : days_text(kind->days, out);
}

static const char *limit_text(const struct rpc_retention *retention)
{
    if (slice_is(retention->limit, RETENTION_LIMIT_RECORDS_MAX)) {
        return "under its limit on records, the store";
    }
    return slice_is(retention->limit, RETENTION_LIMIT_DISK) ? "the disk" : "the store";
}

/* A forecast is no more exact than this. */
static void print_room(const char *limit, uint64_t days)
{
    const char *unit = "day";
    uint64_t count = days;
    if (days >= 730) {
        unit = "year";
        count = (days + 182) / 365;
    } else if (days >= 90) {
        unit = "month";
        count = (days + 15) / 30;
    }
    (void)printf("%s has room for about %llu more %s%s\n", limit, (unsigned long long)count, unit,
                 count == 1 ? "" : "s");
}

/* The rest of a line. */
static void print_outlook(const struct rpc_retention *retention)
{
    if (slice_is(retention->outlook, RETENTION_OUTLOOK_CONVERTING)) {
        (void)printf("the records of an earlier release are not counted yet\n");
        return;
    }
    if (slice_is(retention->outlook, RETENTION_OUTLOOK_UNKNOWN)) {
        (void)printf("how many days fit is known after a day of logs\n");
        return;
    }
    if (slice_is(retention->outlook, RETENTION_OUTLOOK_FILLS)) {
        print_room(limit_text(retention), retention->full_in_days);
    } else if (slice_is(retention->outlook, RETENTION_OUTLOOK_FULL)) {
        (void)printf("%s has no more room\n", limit_text(retention));
    } else {
        (void)printf("there is enough room for these settings\n");
    }
}

void cmd_print_retention_line(struct cli *cli, const struct rpc_retention *retention)
{
    const struct rpc_retention_kind *kinds = retention->kinds.items;
    const uint64_t now_ms = clock_now_ms();
    for (size_t i = 0; i < retention->kinds.count; i++) {
        const uint64_t from_ms = rpc_retention_reach_ms(&kinds[i]);
        char span[OUTPUT_TEXT_SIZE];
        if (kinds[i].records > 0) {
            (void)printf("%s %s back; ", output_safe(&cli->arena, kinds[i].kind),
                         now_ms < from_ms + 60000 ? "less than a minute"
                                                  : output_span(now_ms - from_ms, span));
        }
    }
    if (retention->has_archive) {
        (void)printf("searches continue in the archive; ");
    }
    print_outlook(retention);
}

#define FUTURE_ADVICE                                                                              \
    "For dates in the future, check the leader's clock, then: muster retention confirm future"

static void add_reason_text(const struct rpc_retention *retention,
                            const struct rpc_deletion_plan *plan, struct buffer *out)
{
    const struct rpc_retention_kind *kinds = retention->kinds.items;
    char days[OUTPUT_TEXT_SIZE];
    for (size_t i = 0; i < retention->kinds.count; i++) {
        if (slice_is(plan->reason, PLAN_REASON_AGE) && slice_equal(kinds[i].kind, plan->kind)) {
            buffer_print(out, "older than %s", days_text(kinds[i].days, days));
            return;
        }
    }
    if (slice_is(plan->reason, PLAN_REASON_FUTURE)) {
        const bool is_archived = retention->has_archive && plan->records > 0;
        buffer_print(out, "in the future by the leader's clock%s",
                     is_archived ? " (searches will not find these in the archive)" : "");
        return;
    }
    buffer_print(out, "beyond %s",
                 slice_is(plan->reason, PLAN_REASON_SPACE) ? "store_size_max_mib" : "records_max");
}

/* "1,200 mail records from ... to ..., older than 90 days" */
static void add_plan_text(struct cli *cli, const struct rpc_retention *retention,
                          const struct rpc_deletion_plan *plan, struct buffer *out)
{
    const char *kind = output_safe(&cli->arena, plan->kind);
    char count[OUTPUT_TEXT_SIZE];
    char from[OUTPUT_TEXT_SIZE];
    char text[OUTPUT_TEXT_SIZE];
    const char *newest = output_time(plan->before_ms - 1, text);
    if (slice_is(plan->reason, PLAN_REASON_FUTURE) && plan->records == 0) {
        buffer_print(out, "no %s records, only the note that some up to %s are missing, ", kind,
                     newest);
    } else {
        buffer_print(out, "%s%s %s record%s from %s to %s, ", plan->is_estimate ? "about " : "",
                     output_count(plan->records, count), kind, plan->records == 1 ? "" : "s",
                     output_time(plan->from_ms, from), newest);
    }
    add_reason_text(retention, plan, out);
}

void cmd_print_plans(struct cli *cli, const struct rpc_retention *retention, FILE *out)
{
    const struct rpc_deletion_plan *plans = retention->plans.items;
    bool any_waits = false;
    bool future_waits = false;
    for (size_t i = 0; i < retention->plans.count; i++) {
        struct buffer text = {0};
        add_plan_text(cli, retention, &plans[i], &text);
        (void)fprintf(out, "%s %.*s\n", plans[i].waits ? "waiting " : "due     ",
                      SLICE_ARG(buffer_slice(&text)));
        const bool is_future = slice_is(plans[i].reason, PLAN_REASON_FUTURE);
        any_waits = any_waits || (plans[i].waits && !is_future);
        future_waits = future_waits || (plans[i].waits && is_future);
        buffer_release(&text);
    }
    if (any_waits) {
        (void)fprintf(out, "\nA deletion awaits your approval. If the figures are right: "
                           "muster retention confirm\n");
    }
    if (future_waits) {
        (void)fputs("\n" FUTURE_ADVICE "\n", out);
    }
}

static int show_retention(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"KIND", "kind", COLUMN_TEXT},        {"KEPT", "kept", COLUMN_TEXT},
        {"OLDEST", "oldest_ms", COLUMN_TIME}, {"COMPLETE FROM", "complete_from_ms", COLUMN_TIME},
        {"RECORDS", "records", COLUMN_COUNT}, {"SIZE", "size", COLUMN_TEXT},
        {"A DAY", "daily", COLUMN_TEXT},
    };
    const struct rpc_retention *retention = result;
    const struct rpc_retention_kind *kinds = retention->kinds.items;
    struct row rows[RPC_RETENTION_KINDS_MAX];
    char texts[RPC_RETENTION_KINDS_MAX][3][OUTPUT_TEXT_SIZE];
    char text[OUTPUT_TEXT_SIZE];
    if (compact) {
        cmd_print_retention_line(cli, retention);
        return 0;
    }
    for (size_t i = 0; i < retention->kinds.count; i++) {
        const uint64_t daily = kinds[i].records_a_day;
        rows[i] = (struct row){
            .kind = kinds[i].kind,
            .kept = slice_of(kept_text(&kinds[i], texts[i][0])),
            .oldest_ms = kinds[i].oldest_ms,
            .complete_from_ms = kinds[i].complete_from_ms,
            .records = kinds[i].records,
            .size = slice_of(output_size(kinds[i].size, texts[i][1])),
            .daily = slice_of(daily == 0 ? "-" : output_count(daily, texts[i][2])),
        };
    }
    const struct codec_list list = {.items = rows, .count = retention->kinds.count};
    int exit_code = output_list(cli, &row_codec, &list, columns, COUNT(columns), "");
    (void)printf("\nlimits   %s", output_size(retention->capacity, text));
    if (retention->records_max != 0) {
        (void)printf(", %s records", output_count(retention->records_max, text));
    }
    (void)printf("\noutlook  ");
    print_outlook(retention);
    if (retention->has_archive) {
        (void)printf("archive  records stay until it has them, and searches continue in it\n");
    }
    cmd_print_plans(cli, retention, stdout);
    return exit_code;
}

static int run_status(struct cli *cli)
{
    struct rpc_retention retention = {0};
    return cmd_read(cli, RPC_RETENTION_STATUS, &retention, show_retention);
}

static bool read_days(struct slice text, struct rpc_retention_set *out)
{
    out->forever = slice_is(text, "forever");
    return out->forever ||
           (number_parse(text, RPC_RETENTION_DAYS_MAX, &out->days) && out->days >= 1);
}

static bool ask_to_delete(struct cli *cli, const struct rpc_retention *retention,
                          const struct buffer *losses, int *exit_code)
{
    const struct rpc_deletion_plan *plans = retention->plans.items;
    for (size_t i = 0; i < retention->plans.count; i++) {
        char from[OUTPUT_TEXT_SIZE];
        if (plans[i].records > 0 && plans[i].from_ms < retention->archive_from_ms) {
            return cli_confirm(cli, exit_code,
                               "This deletes stored records: %.*s. Records from before %s are past "
                               "the archive's retention, too: they lose their last copy.",
                               SLICE_ARG(buffer_slice(losses)),
                               output_time(retention->archive_from_ms, from));
        }
    }
    return cli_confirm(cli, exit_code, "This deletes stored records: %.*s. %s",
                       SLICE_ARG(buffer_slice(losses)),
                       retention->has_archive ? "The archive gets them first, and keeps them."
                                              : "It cannot be undone.");
}

/* NULL if the kind has none. */
static const struct rpc_deletion_plan *find_age_plan(const struct rpc_retention *retention,
                                                     struct slice kind)
{
    const struct rpc_deletion_plan *plans = retention->plans.items;
    for (size_t i = 0; i < retention->plans.count; i++) {
        if (slice_is(plans[i].reason, PLAN_REASON_AGE) && slice_equal(plans[i].kind, kind)) {
            return &plans[i];
        }
    }
    return NULL;
}

/* Ask first if the new setting deletes stored records. An older node has no plans; the days tell then. */
static bool confirm_setting(struct cli *cli, const struct rpc_retention *present,
                            const struct rpc_retention *wanted, int *exit_code)
{
    const struct rpc_retention_kind *old = present->kinds.items;
    const struct rpc_retention_kind *new = wanted->kinds.items;
    const uint64_t now_ms = clock_now_ms();
    struct buffer losses = {0};
    for (size_t i = 0; i < present->kinds.count && i < wanted->kinds.count; i++) {
        char days[OUTPUT_TEXT_SIZE];
        const struct rpc_deletion_plan *plan = find_age_plan(wanted, new[i].kind);
        const char *joint = losses.size > 0 ? "; and " : "";
        const bool is_shorter = new[i].days != 0 && (old[i].days == 0 || new[i].days < old[i].days);
        const bool has_older =
            slice_is(wanted->outlook, RETENTION_OUTLOOK_CONVERTING) ||
            (new[i].records > 0 && new[i].oldest_ms + (new[i].days *DAY_MS) < now_ms);
        if (plan != NULL && new[i].days != old[i].days && (is_shorter || !plan->waits)) {
            buffer_print(&losses, "%s", joint);
            add_plan_text(cli, wanted, plan, &losses);
        } else if (plan == NULL && is_shorter && has_older) {
            buffer_print(&losses, "%s%s older than %s", joint,
                         output_safe(&cli->arena, new[i].kind), days_text(new[i].days, days));
        }
    }
    const bool proceeds = losses.size == 0 || ask_to_delete(cli, wanted, &losses, exit_code);
    buffer_release(&losses);
    return proceeds;
}

static bool is_kind(struct slice text)
{
    return slice_is(text, "mail") || slice_is(text, "web") || slice_is(text, "blocked");
}

static void note_overridden(const struct rpc_retention *retention,
                            const struct rpc_retention_set *set)
{
    const struct rpc_retention_kind *kinds = retention->kinds.items;
    for (size_t i = 0; i < retention->kinds.count; i++) {
        if (slice_equal(kinds[i].kind, set->kind) && kinds[i].days != set->days) {
            (void)fflush(stdout);
            (void)fprintf(stderr, "note: blocked requests are kept at least as long as allowed "
                                  "ones; shorten `web` to keep them for less\n");
        }
    }
}

static int run_set(struct cli *cli)
{
    struct rpc_retention_set set = {.kind = cli_argument(cli, 0), .trial = true};
    struct rpc_retention present = {0};
    struct rpc_retention wanted = {0};
    if (!is_kind(set.kind)) {
        return cli_usage(cli, "the kind must be mail, web or blocked");
    }
    if (!read_days(cli_argument(cli, 1), &set)) {
        return cli_usage(cli, "give the days as a number from 1 to %d, or \"forever\"",
                         RPC_RETENTION_DAYS_MAX);
    }
    int exit_code = cli_call(cli, RPC_RETENTION_SET, &set, &wanted);
    if (exit_code == 0) {
        exit_code = cli_call(cli, RPC_RETENTION_STATUS, &(struct rpc_empty){0}, &present);
    }
    if (exit_code != 0 || !confirm_setting(cli, &present, &wanted, &exit_code)) {
        return exit_code;
    }
    const struct rpc_deletion_plan *plans = wanted.plans.items;
    if (wanted.plans.count > 0 && slice_is(plans[0].reason, PLAN_REASON_AGE)) {
        set.shown = plans[0].id;
    }
    set.trial = false;
    wanted = (struct rpc_retention){0};
    exit_code = cli_call(cli, RPC_RETENTION_SET, &set, &wanted);
    if (exit_code != 0 || output_json(cli, &rpc_retention_codec, &wanted, &exit_code)) {
        return exit_code;
    }
    exit_code = show_retention(cli, &wanted, false);
    note_overridden(&wanted, &set);
    return exit_code;
}

/* A limit is confirmed as a whole, so a kind selects only among the plans by age. A reason selects its plans. */
static bool is_selected(const struct rpc_deletion_plan *plan, struct slice word)
{
    /* Under a clock that is behind, these are the newest records. Nobody must agree to that in passing. */
    if (word.size == 0) {
        return !slice_is(plan->reason, PLAN_REASON_FUTURE);
    }
    return slice_equal(plan->reason, word) ||
           (slice_is(plan->reason, PLAN_REASON_AGE) && slice_equal(plan->kind, word));
}

static bool is_reason(struct slice text)
{
    return slice_is(text, "age") || slice_is(text, "records_max") || slice_is(text, "space") ||
           slice_is(text, "future");
}

static int confirm_plans(struct cli *cli, const struct rpc_retention *retention, struct slice kind)
{
    const struct rpc_deletion_plan *plans = retention->plans.items;
    int exit_code = 0;
    for (size_t i = 0; i < retention->plans.count && exit_code == 0; i++) {
        struct rpc_done done = {0};
        if (is_selected(&plans[i], kind) &&
            (i == 0 || !slice_equal(plans[i].id, plans[i - 1].id))) {
            exit_code = cli_call(cli, RPC_RETENTION_CONFIRM,
                                 &(struct rpc_retention_confirm){plans[i].id}, &done);
        }
    }
    return exit_code;
}

static void describe_selected(struct cli *cli, const struct rpc_retention *retention,
                              struct slice kind, struct buffer *out)
{
    const struct rpc_deletion_plan *plans = retention->plans.items;
    for (size_t i = 0; i < retention->plans.count; i++) {
        if (is_selected(&plans[i], kind)) {
            buffer_print(out, "%s", out->size > 0 ? "; and " : "");
            add_plan_text(cli, retention, &plans[i], out);
        }
    }
}

static int run_confirm(struct cli *cli)
{
    const struct slice kind = cli_argument(cli, 0);
    struct rpc_retention retention = {0};
    struct buffer losses = {0};
    if (kind.size > 0 && !is_kind(kind) && !is_reason(kind)) {
        return cli_usage(
            cli, "give a kind (mail, web, blocked) or a reason (age, records_max, space, future)");
    }
    int exit_code = cli_call(cli, RPC_RETENTION_STATUS, &(struct rpc_empty){0}, &retention);
    if (exit_code != 0) {
        return exit_code;
    }
    describe_selected(cli, &retention, kind, &losses);
    if (losses.size == 0 && retention.plans.count > 0 && kind.size > 0) {
        return cli_usage(cli, "there is no such plan; `muster retention status` shows the others");
    }
    if (losses.size > 0 && ask_to_delete(cli, &retention, &losses, &exit_code)) {
        exit_code = confirm_plans(cli, &retention, kind);
    }
    if (exit_code == 0 && !output_json(cli, &rpc_retention_codec, &retention, &exit_code)) {
        const char *nothing = slice_is(retention.outlook, RETENTION_OUTLOOK_CONVERTING)
                                  ? "what is due is not known until the upgrade has ended"
                                  : "nothing is due to be deleted";
        if (retention.plans.count > 0) {
            nothing = "nothing is confirmed. " FUTURE_ADVICE;
        }
        (void)printf("%s%.*s\n", losses.size > 0 ? "deleting " : nothing,
                     SLICE_ARG(buffer_slice(&losses)));
    }
    buffer_release(&losses);
    return exit_code;
}

/* One page, or all as one. */
static int read_log(struct cli *cli, struct rpc_deletion_query query, struct rpc_deletion_log *out)
{
    union list_of_rpc_deletion_line all = {0};
    for (;;) {
        *out = (struct rpc_deletion_log){0};
        const int exit_code = cli_call(cli, RPC_RETENTION_LOG, &query, out);
        if (exit_code != 0 || !cmd_wants_all(cli)) {
            return exit_code;
        }
        cmd_append_rows(cli, &all.any, out->lines.any, sizeof(struct rpc_deletion_line));
        if (out->next == 0) {
            out->lines = all;
            return 0;
        }
        query.before = out->next;
    }
}

static int run_log(struct cli *cli)
{
    static const struct column columns[] = {
        {"LINE", "number", COLUMN_TEXT},
        {"BEGAN", "began_ms", COLUMN_TIME},
        {"KIND", "kind", COLUMN_TEXT},
        {"REASON", "reason", COLUMN_WRAPPED},
        {"MESSAGES", "messages", COLUMN_COUNT},
        {"RECORDS", "records", COLUMN_COUNT},
        {"UNEXPORTED", "unexported", COLUMN_TALLY},
        {"OLDEST", "oldest_ms", COLUMN_TIME},
        {"NEWEST", "newest_ms", COLUMN_TIME},
        {"CONFIRMED BY", "confirmed_by", COLUMN_TEXT},
    };
    struct rpc_deletion_query query = {0};
    struct rpc_deletion_log log = {0};
    if (!cli_number(cli, "--before", 0, &query.before) || !cmd_read_page_size(cli, &query.limit)) {
        return CLI_EXIT_USAGE;
    }
    if (query.limit > RPC_DELETION_LINES_MAX) {
        return cli_usage(cli, "--limit is at most %d", RPC_DELETION_LINES_MAX);
    }
    int exit_code = read_log(cli, query, &log);
    if (exit_code != 0 || output_json(cli, &rpc_deletion_log_codec, &log, &exit_code)) {
        return exit_code;
    }
    exit_code = output_list(cli, &rpc_deletion_line_codec, &log.lines.any, columns, COUNT(columns),
                            "No deletion is recorded.");
    if (log.next != 0) {
        (void)fflush(stdout);
        (void)fprintf(stderr, "older lines: --before %llu\n", (unsigned long long)log.next);
    }
    return exit_code;
}

const struct cli_command retention_commands[] = {
    {
        .words = "retention status",
        .summary = "Show how long records are kept, how far back they reach, and how many days fit",
        .example = "muster retention status",
        .options = CLI_OPTIONS(CLI_OPTION_WATCH),
        .run = run_status,
    },
    {
        .words = "retention set",
        .arguments = {"mail|web|blocked DAYS|forever", 2, 2},
        .summary = "Set how long mail, allowed web requests, or blocked and harmful ones are kept",
        .example = "muster retention set mail 90",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_set,
    },
    {
        .words = "retention confirm",
        .arguments = {"[KIND|REASON]", 0, 1},
        .summary = "Show the records that are due to be deleted, and approve their deletion",
        .example = "muster retention confirm future",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_confirm,
    },
    {
        .words = "retention log",
        .summary = "Show what was deleted: when, why, how many records, and of which period",
        .example = "muster retention log --limit 10",
        .options =
            CLI_OPTIONS(CLI_OPTION("--before", "SEQUENCE", "Next page: rows before this one"),
                        CLI_OPTION("--limit", "COUNT",
                                   "Maximum number of rows (default 100; all in a CSV file)")),
        .run = run_log,
    },
    {0},
};
