/*
 * `muster report`: how much mail there was, and whose.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "appliance_label.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "cli/cli_output.h"
#include "cli/cli_search.h"
#include "cli/cmd.h"
#include "cmd_records_search.h"
#include "protocol/answer_words.h"
#include "protocol/mail_report.h"
#include "protocol/methods.h"

#define HOURLY_MAX_MS (3 * DAY_MS) /* A longer time is counted by days. */

/* The next whole hour of the local clock, which in some zones is a part of an hour off UTC. */
static uint64_t end_of_hour(uint64_t at_ms)
{
    const time_t at_s = (time_t)(at_ms / 1000);
    struct tm local = {0};
    (void)localtime_r(&at_s, &local);
    return at_ms - at_ms % 1000 + HOUR_MS - (uint64_t)(local.tm_min * 60 + local.tm_sec) * 1000;
}

/* The start of the next local day. */
static uint64_t end_of_day(uint64_t at_ms)
{
    time_t at_s = (time_t)(at_ms / 1000);
    struct tm day = {0};
    (void)localtime_r(&at_s, &day);
    const time_t end_s = cli_day_start_s(&day, 1);
    return end_s > at_s ? (uint64_t)end_s * 1000 : at_ms + DAY_MS;
}

static bool names_date(const struct cli *cli, const char *option)
{
    return cli_has(cli, option) && strchr(cli_text(cli, option), '-') != NULL;
}

/* --since and --until. Without a start it is the last 24 hours. Without an end it includes the rest of the present
 * hour, since a search also finds the mail of a gateway whose clock is ahead. */
static bool read_window(const struct cli *cli, uint64_t *from_ms, uint64_t *until_ms)
{
    if (!cli_time_ms(cli, "--since", from_ms) || !cli_time_ms(cli, "--until", until_ms)) {
        return false;
    }
    if (!cli_has(cli, "--until")) {
        *until_ms = clock_now_ms();
    } else if (*until_ms % 1000 == 999) {
        /* A day is read as its last millisecond, and the window ends before `until_ms`. */
        ++*until_ms;
    }
    if (!cli_has(cli, "--since") && *until_ms > DAY_MS) {
        *from_ms = *until_ms - DAY_MS;
    }
    if (!cli_has(cli, "--until")) {
        *until_ms = end_of_hour(*until_ms);
    }
    return true;
}

/* The search of the arguments, and the period. A report has its own fields for that and the appliance. */
static bool read_search(struct cli *cli, struct rpc_search *search, uint64_t *from_ms,
                        uint64_t *until_ms)
{
    if (!record_search_read(cli, search)) {
        return false;
    }
    *search = (struct rpc_search){.key = search->key, .value = search->value, .also = search->also};
    return read_window(cli, from_ms, until_ms);
}

/* Each step of the node counts for the row in which it begins. */
static void add_to_rows(union list_of_rpc_flow_step *rows, const union list_of_rpc_flow_step *steps)
{
    struct rpc_flow_step *row = rows->items;
    const struct rpc_flow_step *last = row + rows->count - 1;
    const struct rpc_flow_step *step = steps->items;
    for (size_t i = 0; i < steps->count; i++) {
        while (row < last && row[1].at_ms <= step[i].at_ms) {
            row++;
        }
        row->clean += step[i].clean;
        row->unclear += step[i].unclear;
        row->graymail += step[i].graymail;
        row->spam += step[i].spam;
        row->refused += step[i].refused;
        row->stopped += step[i].stopped;
        row->generated += step[i].generated;
        row->threat += step[i].threat;
        row->threat_delivered += step[i].threat_delivered;
        row->threat_disarmed += step[i].threat_disarmed;
    }
}

/* `sums` has space for RPC_MEMBERS_MAX appliances. */
static void add_to_sums(struct rpc_flow *sums, const struct rpc_flow *part)
{
    struct rpc_flow_appliance *rows = sums->appliances.items;
    const struct rpc_flow_appliance *shares = part->appliances.items;
    for (size_t i = 0; i < part->appliances.count; i++) {
        size_t at = 0;
        while (at < sums->appliances.count && !slice_equal(rows[at].serial, shares[i].serial)) {
            at++;
        }
        if (at < sums->appliances.count) {
            rows[at].messages += shares[i].messages;
        } else if (at < RPC_MEMBERS_MAX) {
            rows[sums->appliances.count++] = shares[i];
        } else {
            sums->other_appliances += shares[i].messages;
        }
    }
    sums->other_appliances += part->other_appliances;
    sums->unknown_direction += part->unknown_direction;
    sums->begins_ms = part->begins_ms;
    sums->oldest_ms = part->oldest_ms;
    sums->searched = part->searched;
    rpc_freshness_merge(&sums->freshness, part->freshness);
}

/* A node knows no time zones and counts in steps of one length, so a new call begins after each row of another
 * length. `out` has the rows already. */
static int count_rows(struct cli *cli, const struct rpc_flow_query *whole, uint64_t step_ms,
                      struct rpc_flow *out)
{
    const struct rpc_flow_step *rows = out->steps.items;
    size_t first = 0;
    for (size_t next = 1; next <= out->steps.count; next++) {
        bool more = next < out->steps.count;
        if (more && rows[next].at_ms - rows[next - 1].at_ms == step_ms) {
            continue;
        }
        struct rpc_flow_query query = *whole;
        struct rpc_flow part = {0};
        query.from_ms = rows[first].at_ms;
        query.until_ms = more ? rows[next].at_ms : whole->until_ms;
        query.step = slice_of(step_ms == DAY_MS ? FLOW_INTERVAL_DAY : FLOW_INTERVAL_HOUR);
        int exit_code = cli_call(cli, RPC_REPORT_FLOW, &query, &part);
        if (exit_code != 0) {
            return exit_code;
        }
        add_to_rows(&out->steps, &part.steps);
        add_to_sums(out, &part);
        first = next;
    }
    return 0;
}

/* The rows are the days or hours of the local clock, of which the period cuts the first and the last. Hours from a
 * given time of day begin at its minute. */
static int read_flow(struct cli *cli, const struct rpc_flow_query *query, struct rpc_flow *out)
{
    const bool is_daily = query->until_ms > query->from_ms + HOURLY_MAX_MS;
    const bool is_dated = names_date(cli, cli_has(cli, "--since") ? "--since" : "--until");
    if (query->until_ms <= query->from_ms || (is_dated && !is_daily)) {
        return cli_call(cli, RPC_REPORT_FLOW, query, out);
    }
    struct rpc_flow_step *rows = arena_alloc(&cli->arena, RPC_FLOW_STEPS_MAX, sizeof *rows);
    *out = (struct rpc_flow){.steps.items = rows,
                             .appliances.items = arena_alloc(&cli->arena, RPC_MEMBERS_MAX,
                                                             sizeof(struct rpc_flow_appliance)),
                             .from_ms = query->from_ms,
                             .until_ms = query->until_ms};
    for (uint64_t at_ms = query->from_ms; at_ms < query->until_ms;
         at_ms = is_daily ? end_of_day(at_ms) : end_of_hour(at_ms)) {
        if (out->steps.count == RPC_FLOW_STEPS_MAX) {
            return cli_usage(cli, "a report covers at most %d days", RPC_FLOW_STEPS_MAX);
        }
        rows[out->steps.count++] = (struct rpc_flow_step){.at_ms = at_ms};
    }
    return count_rows(cli, query, is_daily ? DAY_MS : HOUR_MS, out);
}

/* The sums of the table's columns, such as "In all: 81 (68 clean, 7 spam, 6 rejected)". */
static void print_total(const struct rpc_flow *flow)
{
    struct rpc_flow_step sum = {0};
    add_to_rows(&(union list_of_rpc_flow_step){.items = &sum, .count = 1}, &flow->steps);
    const struct {
        const char *name;
        uint64_t count;
    } classes[] = {{"clean", sum.clean},     {"graymail", sum.graymail},
                   {"spam", sum.spam},       {"rejected", sum.refused - sum.stopped},
                   {"threat", sum.threat},   {"unclear", sum.unclear},
                   {"stopped", sum.stopped}, {"generated", sum.generated}};
    char count[OUTPUT_TEXT_SIZE];
    const char *gap = " (";
    (void)printf("In all: %s", output_count(rpc_flow_step_total(&sum), count));
    for (size_t i = 0; i < COUNT(classes); i++) {
        if (classes[i].count > 0) {
            (void)printf("%s%s %s", gap, output_count(classes[i].count, count), classes[i].name);
            gap = ", ";
        }
    }
    (void)puts(")");
}

/* Below the table: what its numbers consist of. */
static void print_shares(struct cli *cli, const struct rpc_flow *flow)
{
    const struct rpc_flow_appliance *rows = flow->appliances.items;
    char count[OUTPUT_TEXT_SIZE];
    const char *gap = "\n";
    for (size_t i = 0; i < flow->appliances.count; i++) {
        if (rows[i].messages > 0) {
            const struct slice label = appliance_label(cli, rows[i].serial);
            const struct slice name =
                rows[i].name.size > 0 && slice_equal(label, rows[i].serial) ? rows[i].name : label;
            (void)printf("%sAppliance %s: %s\n", gap, output_safe(&cli->arena, name),
                         output_count(rows[i].messages, count));
            gap = "";
        }
    }
    if (flow->other_appliances > 0) {
        (void)printf("Other appliances: %s\n", output_count(flow->other_appliances, count));
    }
    if (flow->unknown_direction > 0) {
        (void)printf("%sOf unknown direction, and included above: %s\n", gap,
                     output_count(flow->unknown_direction, count));
    }
}

/* After an empty report: say where the records of this class (mail or web) are, if not in its period. */
static void point_to_newest(struct cli *cli, const char *class, uint64_t from_ms, uint64_t until_ms)
{
    const struct rpc_search search = {
        .key = slice_of("class"), .value = slice_of(class), .limit = 1};
    struct rpc_records found = {0};
    struct connection_error error;
    char time[OUTPUT_TEXT_SIZE];
    if (cli->csv || cli_has(cli, "--serial") ||
        failed(cli_try(cli, RPC_RECORDS_SEARCH, &search, &found, &error)) ||
        found.records.count == 0) {
        return;
    }
    const uint64_t at_ms = found.records.items->record.start_ms;
    if (at_ms < from_ms || at_ms >= until_ms) {
        (void)fflush(stdout);
        (void)fprintf(stderr, "note: the newest %s record is from %s; see --since and --until\n",
                      class, output_time(at_ms, time));
    }
}

static bool has_mail(const struct rpc_flow *flow)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < flow->steps.count; i++) {
        sum += rpc_flow_step_total(&flow->steps.items[i]);
    }
    return sum > 0;
}

/* The last five columns appear only if they have something to show. A file has the numbers of the JSON. */
static int print_steps(struct cli *cli, const struct rpc_flow *flow)
{
    struct column columns[] = {
        {"FROM", "at_ms", COLUMN_TIME},
        {"CLEAN", "clean", COLUMN_COUNT},
        {"GRAYMAIL", "graymail", COLUMN_TALLY},
        {"SPAM", "spam", COLUMN_TALLY},
        {"REJECTED", "refused", COLUMN_TALLY},
        {"THREATS", "threat", COLUMN_TALLY},
        {"THREATS DELIVERED", "threat_delivered", COLUMN_TALLY},
        {"UNCLEAR", "unclear", COLUMN_COUNT},
        {"DISARMED", "threat_disarmed", COLUMN_COUNT},
        {"STOPPED", "stopped", COLUMN_COUNT},
        {"GENERATED", "generated", COLUMN_COUNT},
        {"TIME ZONE", "at_ms", COLUMN_ZONE},
    };
    struct rpc_flow_step *rows = arena_alloc(&cli->arena, flow->steps.count, sizeof *rows);
    struct rpc_flow_step sum = {0};
    for (size_t i = 0; i < flow->steps.count; i++) {
        rows[i] = flow->steps.items[i];
        rows[i].refused -= cli->csv ? 0 : rows[i].stopped;
    }
    add_to_rows(&(union list_of_rpc_flow_step){.items = &sum, .count = 1}, &flow->steps);
    const uint64_t sums[] = {sum.unclear, sum.threat_disarmed, sum.stopped, sum.generated,
                             cli->csv};
    const size_t optional = COUNT(sums);
    const size_t first = COUNT(columns) - optional;
    size_t count = first;
    for (size_t i = 0; i < optional; i++) {
        columns[count] = columns[first + i];
        count += sums[i] > 0;
    }
    return output_list(
        cli, &rpc_flow_step_codec,
        &(union list_of_rpc_flow_step){.items = rows, .count = flow->steps.count}.any, columns,
        count, "No mail in this period.");
}

/* The same search has no default period. With only --until, users expect all earlier mail, so piped output gets this
 * line too. */
static void name_default_period(const struct cli *cli, uint64_t from_ms)
{
    const bool is_table = cli->terminal && !cli->csv;
    char from[OUTPUT_TEXT_SIZE];
    (void)fflush(stdout);
    if (!cli_has(cli, "--since") && (is_table || cli_has(cli, "--until"))) {
        (void)fprintf(is_table ? stdout : stderr,
                      "This covers the 24 hours from %s. For more: --since\n",
                      output_time(from_ms, from));
    }
}

static int run_report_flow(struct cli *cli)
{
    struct rpc_flow_query query = {.step = slice_of(FLOW_INTERVAL_HOUR),
                                   .serial = cli_value(cli, "--serial")};
    struct rpc_flow flow = {0};
    if (!read_search(cli, &query.search, &query.from_ms, &query.until_ms)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = read_flow(cli, &query, &flow);
    if (exit_code != 0 || output_json(cli, &rpc_flow_codec, &flow, &exit_code)) {
        return exit_code;
    }
    exit_code = print_steps(cli, &flow);
    if (exit_code == 0 && !cli->csv) {
        print_shares(cli, &flow);
    }
    if (exit_code == 0 && cli->terminal && !cli->csv && has_mail(&flow)) {
        print_total(&flow);
    }
    if (!has_mail(&flow) && !flow.searched) {
        point_to_newest(cli, "mail", query.from_ms, query.until_ms);
    } else if (!has_mail(&flow)) {
        (void)fflush(stdout);
        (void)fputs("note: no mail matches in this period; see --since. The flow counts no web "
                    "requests. For bounces and copies that a gateway made, add class:generated.\n",
                    stderr);
    }
    name_default_period(cli, query.from_ms);
    return exit_code;
}

struct top_row {
    struct rpc_top_value value; /* First. */
    /* "12 of 40, 30 %", or empty without a share. */
    struct slice share;
    /* The bytes for people: "858.3 MiB". */
    struct slice size;
};

static struct top_row make_top_row(struct cli *cli, const struct rpc_top_query *query,
                                   struct rpc_top_value value)
{
    struct top_row row = {.value = value};
    char part[OUTPUT_TEXT_SIZE];
    char total[OUTPUT_TEXT_SIZE];
    if (key_row_find_ranked(query->kind) == key_row_get(RECORD_KEY_DISPOSITION) &&
        slice_is(query->direction, RECORD_DIRECTION_WEB)) {
        const struct message_record request = {.direction = query->direction};
        row.value.value = result_outcome_of(&request, value.value);
    }
    row.size = record_text(cli, "%s", output_size(value.bytes, part));
    if (value.total != 0) {
        row.share = record_text(cli, "%s of %s, %.*s %%", output_count(value.messages, part),
                                output_count(value.total, total), SLICE_ARG(value.percent));
    }
    return row;
}

/* The columns that depend on the format and the search follow the given ones. */
static int list_top(struct cli *cli, const struct rpc_top_query *query, const struct rpc_top *top,
                    const struct column *given, size_t count)
{
    static const struct codec_field more[] = {
        CODEC_FIELD(struct top_row, 2, share, CODEC_TEXT, 0),
        CODEC_FIELD(struct top_row, 4, size, CODEC_TEXT, 0),
    };
    if (cli->csv) {
        struct buffer text = {0};
        return output_text(cli, &text,
                           table_csv_top(&text, query, top, (struct csv_zone){.is_local = true}));
    }
    struct codec_field fields[CODEC_FIELDS_MAX];
    const struct codec codec =
        output_extend(&rpc_top_value_codec, more, COUNT(more), sizeof(struct top_row), fields);
    const struct rpc_top_value *values = top->values.items;
    struct top_row *rows = arena_alloc(&cli->arena, top->values.count, sizeof *rows);
    /* A search takes these names too, so a person needs no code or serial number beside them. */
    const struct key_row *key = key_row_find_ranked(query->kind);
    const bool names_replace = output_is_fitted(cli) && (key == key_row_get(RECORD_KEY_SERIAL) ||
                                                         key == key_row_get(RECORD_KEY_CATEGORY));
    bool has_names = false;
    for (size_t i = 0; i < top->values.count; i++) {
        rows[i] = make_top_row(cli, query, values[i]);
        if (names_replace && values[i].label.size > 0) {
            rows[i].value.value = values[i].label;
        }
        has_names |= !names_replace && values[i].label.size > 0;
    }
    struct column columns[CODEC_FIELDS_MAX];
    memcpy(columns, given, count * sizeof *columns);
    if (!has_names) {
        output_hide(cli, "label", columns, &count);
    }
    if (slice_equal(query->by, slice_of(TOP_ORDER_BYTES))) {
        columns[count++] = (struct column){"BYTES", cli->terminal ? "size" : "bytes", COLUMN_TEXT};
    }
    if (top->values.count > 0 && values[0].total != 0) {
        columns[count++] = (struct column){"SHARE", "share", COLUMN_WHOLE};
    }
    char from[OUTPUT_TEXT_SIZE];
    char until[OUTPUT_TEXT_SIZE];
    char none[2 * OUTPUT_TEXT_SIZE + 32];
    (void)snprintf(none, sizeof none, "No top entries from %s until %s.",
                   output_time(query->from_ms, from), output_time(query->until_ms, until));
    return output_list(cli, &codec, &(struct codec_list){rows, top->values.count}, columns, count,
                       top->freshness.reindexing ? "This list is not available yet." : none);
}

static void explain_bytes(const struct cli *cli, const struct rpc_top *top, struct slice by)
{
    if (cli->terminal && !cli->csv && top->values.count > 0 && slice_is(by, "bytes")) {
        (void)puts("These are the bytes that clients received. Uploads are not counted.");
    }
}

static void point_to_web(struct slice kind)
{
    const struct key_row *key = key_row_find_ranked(kind);
    if (key != NULL && !key->is_mail) {
        (void)fflush(stdout);
        (void)fprintf(stderr,
                      "note: this report covers mail. For web requests: muster report web %.*s\n",
                      SLICE_ARG(kind));
    }
}

static void explain_empty_top(struct cli *cli, const struct rpc_top_query *query, bool has_search)
{
    const bool is_web = query->direction.size > 0;
    struct rpc_search search = query->search;
    search.serial = query->serial;
    search.since_ms = query->from_ms;
    search.until_ms = query->until_ms - 1;
    record_offer_other_readings(cli, search);
    if (!has_search) {
        point_to_newest(cli, is_web ? "web" : "mail", query->from_ms, query->until_ms);
    }
    if (!is_web &&
        (has_search || key_row_find_ranked(query->kind) == key_row_get(RECORD_KEY_CATEGORY))) {
        point_to_web(query->kind);
    }
}

static void name_appliances(struct cli *cli, struct rpc_top *top)
{
    const struct rpc_appliances known = appliance_list(cli);
    for (size_t i = 0; i < top->values.count; i++) {
        top->values.items[i].label = appliance_find_name(&known, top->values.items[i].value);
    }
}

/* The first argument is the key, and the others are the search. */
static int show_top(struct cli *cli, const char *direction, const struct column *columns,
                    size_t count)
{
    struct rpc_top_query query = {.kind = cli_argument(cli, 0),
                                  .by = cli_value(cli, "--by"),
                                  .serial = cli_value(cli, "--serial"),
                                  .direction = slice_of(direction)};
    struct rpc_top top = {0};
    cli->argument_count--;
    memmove(cli->arguments, cli->arguments + 1, cli->argument_count * sizeof *cli->arguments);
    cli->arguments[cli->argument_count] = NULL;
    query.limit = RPC_TOP_MAX;
    if (!read_search(cli, &query.search, &query.from_ms, &query.until_ms) ||
        (!cmd_wants_all(cli) && !cli_number(cli, "--limit", 0, &query.limit))) {
        return CLI_EXIT_USAGE;
    }
    if (query.limit > RPC_TOP_MAX) {
        return cli_explain_status(cli,
                                  fail(STATUS_INVALID, "--limit must be at most %d", RPC_TOP_MAX));
    }
    int exit_code = cli_call(cli, RPC_REPORT_TOP, &query, &top);
    if (exit_code != 0 || output_json(cli, &rpc_top_codec, &top, &exit_code)) {
        return exit_code;
    }
    if (key_row_find_ranked(query.kind) == key_row_get(RECORD_KEY_SERIAL)) {
        name_appliances(cli, &top);
    }
    exit_code = list_top(cli, &query, &top, columns, count);
    if (top.values.count == 0) {
        explain_empty_top(cli, &query, top.searched);
    }
    explain_bytes(cli, &top, query.by);
    name_default_period(cli, query.from_ms);
    if (query.limit == 0 && top.values.count == RPC_TOP_DEFAULT) {
        (void)fprintf(cli->terminal && !cli->csv ? stdout : stderr,
                      "There may be more: --limit all\n");
    }
    return exit_code;
}

static int run_report_top(struct cli *cli)
{
    static const struct column columns[] = {
        {"VALUE", "value", COLUMN_WRAPPED},
        {"NAME", "label", COLUMN_TEXT},
        {"MESSAGES", "messages", COLUMN_COUNT},
        {"THREATS", "threats", COLUMN_TALLY},
        {"THREATS DELIVERED", "delivered", COLUMN_TALLY},
        {"LAST SEEN", "last_seen_ms", COLUMN_AGE},
    };
    return show_top(cli, "", columns, COUNT(columns));
}

static int run_report_web(struct cli *cli)
{
    static const struct column columns[] = {
        {"VALUE", "value", COLUMN_WRAPPED},   {"REQUESTS", "messages", COLUMN_COUNT},
        {"BLOCKED", "blocked", COLUMN_TALLY}, {"LAST SEEN", "last_seen_ms", COLUMN_AGE},
        {"NAME", "label", COLUMN_TEXT},
    };
    return show_top(cli, RECORD_DIRECTION_WEB, columns, COUNT(columns));
}

#define TOP_OPTIONS                                                                                \
    CLI_SEARCH_OPTIONS,                                                                            \
        CLI_OPTION("--limit", "COUNT", "Number of rows (default 10; up to 5,000 in a CSV file)")

const struct cli_command report_commands[] = {
    {
        .words = "report flow",
        .arguments = {"[TEXT]...", 0, CLI_ARGUMENTS_MAX},
        .summary = "Count all mail, or that of a search, for each hour or day by class",
        .example = "muster report flow to:@example.com --since 24h",
        .options = CLI_OPTIONS(CLI_SEARCH_OPTIONS),
        .run = run_report_flow,
    },
    {
        .words = "report top",
        .arguments = {"KEY [TEXT]...", 1, CLI_ARGUMENTS_MAX},
        .summary =
            "List the most frequent values of a field, in all mail or in that of a search. KEY is "
            "a field such as sender, sender_domain, recipient, header_from, subject, result, "
            "verdict, file, url or ip",
        .example = "muster report top sender --by threats --since 7d",
        .options = CLI_OPTIONS(
            TOP_OPTIONS, CLI_OPTION("--by", "WHAT", "Order by messages (default) or threats")),
        .run = run_report_top,
    },
    {
        .words = "report web",
        .arguments = {"KEY [TEXT]...", 1, CLI_ARGUMENTS_MAX},
        .summary = "Group all web requests, or those of a search, by a field such as user, domain "
                   "or category",
        .example = "muster report web category --by blocked",
        .options = CLI_OPTIONS(
            TOP_OPTIONS,
            CLI_OPTION(
                "--by", "WHAT",
                "Order by messages (default), threats, blocked web requests, or bytes received")),
        .run = run_report_web,
    },
    {0},
};
