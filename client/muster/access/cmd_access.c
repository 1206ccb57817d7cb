/*
 * `muster access list`: who signed in, searched, opened and downloaded.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/csv.h"
#include "protocol/methods.h"
#include "protocol/schema/access.h"

#define LIMIT_DEFAULT 100U
#define LIMIT_MAX 100000U
#define GAP_TEXT_SIZE 800

static bool is_cause(const struct rpc_access_gap *gap, const char *cause)
{
    return slice_equal(gap->cause, slice_of(cause));
}

static void describe_gap(struct cli *cli, const struct rpc_access_gap *gap, char out[GAP_TEXT_SIZE])
{
    char time[OUTPUT_TEXT_SIZE];
    char count[OUTPUT_TEXT_SIZE];
    const char *node = output_safe(&cli->arena, gap->node);
    (void)output_time(gap->at_ms, time);
    (void)output_count(gap->count, count);
    if (is_cause(gap, "removed")) {
        (void)snprintf(out, GAP_TEXT_SIZE, "%s left the cluster at %s, with its entries", node,
                       time);
    } else if (is_cause(gap, "off")) {
        (void)snprintf(out, GAP_TEXT_SIZE, "%s keeps no access log", node);
    } else if (is_cause(gap, "deleted")) {
        (void)snprintf(out, GAP_TEXT_SIZE, "%s has deleted its entries before %s (access_log_mib)",
                       node, time);
    } else if (is_cause(gap, "lost")) {
        (void)snprintf(out, GAP_TEXT_SIZE, "%s could not write entries before %s: %s lost", node,
                       time, count);
    } else if (is_cause(gap, "damaged")) {
        (void)snprintf(out, GAP_TEXT_SIZE, "%s has damaged lines in its access log: %s", node,
                       count);
    } else {
        (void)snprintf(out, GAP_TEXT_SIZE, "the entries of %s are missing: %s", node,
                       output_safe(&cli->arena, gap->detail));
    }
}

/* The exit code: 4 if asking again could bring more, 7 for other gaps. */
static int print_gaps(struct cli *cli, const union list_of_rpc_access_gap *list)
{
    const struct rpc_access_gap *gaps = list->items;
    int exit_code = list->count > 0 ? CLI_EXIT_WARNING : 0;
    char text[GAP_TEXT_SIZE];
    if (cli->csv && list->count > 0) {
        (void)fputs("\"" CSV_INCOMPLETE "\"\r\n", stdout);
    }
    (void)fflush(stdout);
    for (size_t i = 0; i < list->count; i++) {
        describe_gap(cli, &gaps[i], text);
        (void)fprintf(stderr, "incomplete: %s\n", text);
        exit_code = is_cause(&gaps[i], "silent") ? CLI_EXIT_UNREACHABLE : exit_code;
    }
    return exit_code;
}

/* Pages repeat what concerns a whole node. */
static void add_gaps(union list_of_rpc_access_gap *list, const union list_of_rpc_access_gap *more)
{
    struct rpc_access_gap *gaps = list->items;
    const struct rpc_access_gap *added = more->items;
    for (size_t i = 0; i < more->count && list->count < RPC_LIST_MAX; i++) {
        size_t at = 0;
        while (at < list->count && !(slice_equal(gaps[at].node, added[i].node) &&
                                     slice_equal(gaps[at].cause, added[i].cause))) {
            at++;
        }
        if (at == list->count) {
            gaps[list->count++] = added[i];
        } else if (added[i].count > gaps[at].count) {
            gaps[at].count = added[i].count;
        }
    }
}

static int read_pages(struct cli *cli, struct rpc_access_query *query, size_t limit,
                      struct rpc_accesses *out)
{
    /* The last page may exceed its limit by entries of the same moment. */
    struct rpc_access *entries =
        arena_try_alloc(&cli->arena, limit + RPC_LIST_MAX, sizeof *entries);
    out->entries = (union list_of_rpc_access){.items = entries};
    if (entries == NULL) {
        return cli_explain_status(cli, fail(STATUS_NO_MEMORY, "read the access log"));
    }
    do {
        struct rpc_accesses page = {0};
        const size_t left = limit - out->entries.count;
        query->limit = left < RPC_LIST_MAX ? left : RPC_LIST_MAX;
        const int exit_code = cli_call(cli, RPC_ACCESS_LIST, query, &page);
        if (exit_code != 0) {
            return exit_code;
        }
        for (size_t i = 0; i < page.entries.count; i++) {
            entries[out->entries.count++] = page.entries.items[i];
        }
        add_gaps(&out->gaps, &page.gaps);
        query->before = page.next;
        out->next = page.next;
    } while (out->next != 0 && out->entries.count < limit);
    return 0;
}

static const struct column columns[] = {
    {"TIME", "at_ms", COLUMN_AGE},      {"WHO", "actor", COLUMN_TEXT},
    {"ACTION", "action", COLUMN_TEXT},  {"TARGET", "target", COLUMN_TEXT},
    {"ORIGIN", "origin", COLUMN_SPARE}, {"NODE", "node", COLUMN_TEXT},
    {"METHOD", "method", COLUMN_TEXT},  {"SINCE", "since_ms", COLUMN_SPARE_TIME},
    {"UNTIL", "until_ms", COLUMN_TIME},
};
#define COLUMN_COUNT_ALL COUNT(columns)
#define COLUMN_COUNT_SCREEN 6

/* The further pages of a CSV file. */
static int print_rest(struct cli *cli, struct rpc_access_query *query, struct rpc_accesses *found)
{
    int exit_code = 0;
    while (exit_code == 0 && found->next != 0) {
        exit_code = read_pages(cli, query, RPC_LIST_MAX, found);
        if (exit_code != 0) {
            (void)fputs("\"" CSV_INCOMPLETE "\"\r\n", stdout);
            return exit_code;
        }
        exit_code =
            output_csv_rows(&rpc_access_codec, &found->entries.any, columns, COLUMN_COUNT_ALL);
    }
    return exit_code;
}

static int print_entries(struct cli *cli, struct rpc_access_query *query, size_t limit,
                         bool wants_all)
{
    struct rpc_accesses found = {
        .gaps.items = arena_alloc(&cli->arena, RPC_LIST_MAX, sizeof(struct rpc_access_gap))};
    int exit_code = read_pages(cli, query, limit, &found);
    if (exit_code == 0 && !output_json(cli, &rpc_accesses_codec, &found, &exit_code)) {
        exit_code = output_list(cli, &rpc_access_codec, &found.entries.any, columns,
                                cli->csv || cli->wide ? COLUMN_COUNT_ALL : COLUMN_COUNT_SCREEN,
                                "No matching entries in the access log.");
    }
    if (exit_code == 0 && wants_all) {
        exit_code = print_rest(cli, query, &found);
    }
    if (exit_code == 0 && !cli->json && found.next != 0) {
        (void)fprintf(stderr, "More results: --before %llu\n", (unsigned long long)found.next);
    }
    return exit_code != 0 ? exit_code : print_gaps(cli, &found.gaps);
}

static int run_list(struct cli *cli)
{
    struct rpc_access_query query = {.actor = cli_value(cli, "--actor"),
                                     .action = cli_value(cli, "--action"),
                                     .text = cli_argument(cli, 0)};
    const bool wants_all = cmd_wants_all(cli);
    uint64_t limit = RPC_LIST_MAX;
    if (!cli_number(cli, "--before", 0, &query.before) ||
        (!wants_all && !cli_number(cli, "--limit", LIMIT_DEFAULT, &limit)) ||
        !cli_time_ms(cli, "--since", &query.since_ms) ||
        !cli_time_ms(cli, "--until", &query.until_ms)) {
        return CLI_EXIT_USAGE;
    }
    const unsigned limit_max = cli->json ? RPC_LIST_MAX / 2 : LIMIT_MAX;
    if (limit == 0 || limit > limit_max || (wants_all && !cli->csv)) {
        return cli_usage(cli, "--limit must be 1 to %u, or all with -o csv", limit_max);
    }
    return print_entries(cli, &query, (size_t)limit, wants_all);
}

const struct cli_command access_commands[] = {
    {
        .words = "access list",
        .arguments = {"[TEXT]", 0, 1},
        .summary = "Show who signed in, searched, opened and downloaded; with TEXT, only who "
                   "looked for that person's mail",
        .example = "muster access list --actor anna --action download --since 7d",
        .options = CLI_OPTIONS(
            CLI_OPTION("--actor", "TEXT", "Only users whose name contains TEXT"),
            CLI_OPTION("--action", "ACTION",
                       "Only sign-in, refused, search, open, report, download, relay or review"),
            CLI_OPTION_SINCE, CLI_OPTION_UNTIL,
            CLI_OPTION("--limit", "COUNT",
                       "Maximum number of rows (default 100; all in a CSV file)"),
            CLI_OPTION("--before", "SEQUENCE", "Next page: rows before this one")),
        .run = run_list,
    },
    {0},
};
