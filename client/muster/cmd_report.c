/*
 * `muster report`: how much mail there was, and whose.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "cli_output.h"
#include "client/mail_report.h"
#include "cmd.h"

#define HOUR_MS UINT64_C(3600000)
#define DAY_MS (24 * HOUR_MS)
#define HOURLY_MAX_MS (3 * DAY_MS) /* A longer time is counted by days. */

/* --since and --until, in whole hours; the last day if they are not given. */
static bool read_window(const struct cli *cli, uint64_t *from_ms, uint64_t *until_ms)
{
    if (!cli_time_ms(cli, CLI_SINCE, from_ms) || !cli_time_ms(cli, CLI_UNTIL, until_ms)) {
        return false;
    }
    *until_ms = *until_ms == 0 ? clock_now_ms() : *until_ms;
    *until_ms = (*until_ms + HOUR_MS - 1) / HOUR_MS * HOUR_MS;
    *from_ms = *from_ms == 0 ? *until_ms - DAY_MS : *from_ms / HOUR_MS * HOUR_MS;
    return true;
}

static int run_report_flow(struct cli *cli)
{
    static const struct column columns[] = {
        {"FROM", "at_ms", COLUMN_TIME},
        {"CLEAN", "clean", COLUMN_COUNT},
        {"GRAYMAIL", "graymail", COLUMN_COUNT},
        {"SPAM", "spam", COLUMN_COUNT},
        {"REFUSED", "refused", COLUMN_COUNT},
        {"THREATS", "threat", COLUMN_COUNT},
        {"THREATS DELIVERED", "threat_delivered", COLUMN_COUNT},
    };
    struct rpc_flow_query query = {0};
    struct rpc_flow flow;
    if (!read_window(cli, &query.from_ms, &query.until_ms)) {
        return CLI_EXIT_USAGE;
    }
    query.step = slice_of(query.until_ms > query.from_ms + HOURLY_MAX_MS ? "day" : "hour");
    int exit_code = cli_call(cli, RPC_REPORT_FLOW, &query, &flow);
    if (exit_code != 0 || output_json(cli, &rpc_flow_codec, &flow, &exit_code)) {
        return exit_code;
    }
    return output_list(cli, &rpc_flow_step_codec, &flow.steps, columns,
                       sizeof columns / sizeof columns[0], "There was no mail.");
}

static int show_top(struct cli *cli, struct rpc_top_query query, const struct column *columns,
                    size_t count)
{
    struct rpc_top top;
    if (!read_window(cli, &query.from_ms, &query.until_ms) ||
        !cli_number(cli, CLI_LIMIT, 0, &query.limit)) {
        return CLI_EXIT_USAGE;
    }
    int exit_code = cli_call(cli, RPC_REPORT_TOP, &query, &top);
    if (exit_code != 0 || output_json(cli, &rpc_top_codec, &top, &exit_code)) {
        return exit_code;
    }
    return output_list(cli, &rpc_top_value_codec, &top.values, columns, count,
                       "Nothing stands out.");
}

static int run_report_top(struct cli *cli)
{
    static const struct column columns[] = {
        {"VALUE", "value", COLUMN_TEXT},
        {"NAME", "label", COLUMN_TEXT},
        {"MESSAGES", "messages", COLUMN_COUNT},
        {"THREATS", "threats", COLUMN_COUNT},
        {"THREATS DELIVERED", "delivered", COLUMN_COUNT},
        {"LAST SEEN", "last_seen_ms", COLUMN_TIME},
    };
    const struct rpc_top_query query = {.kind = cli_argument(cli, 0), .by = cli_value(cli, CLI_BY)};
    return show_top(cli, query, columns, sizeof columns / sizeof columns[0]);
}

static int run_report_web(struct cli *cli)
{
    static const struct column columns[] = {
        {"VALUE", "value", COLUMN_TEXT},
        {"REQUESTS", "messages", COLUMN_COUNT},
        {"BLOCKED", "blocked", COLUMN_COUNT},
        {"LAST SEEN", "last_seen_ms", COLUMN_TIME},
    };
    const struct rpc_top_query query = {.kind = cli_argument(cli, 0),
                                        .by = cli_value(cli, CLI_BY),
                                        .direction = slice_of(RECORD_DIRECTION_WEB)};
    return show_top(cli, query, columns, sizeof columns / sizeof columns[0]);
}

const struct cli_command report_commands[] = {
    {"report flow", NULL, 0, 0, CLI_TAKES(CLI_SINCE) | CLI_TAKES(CLI_UNTIL), NULL,
     "Count the messages of each hour or day by class", run_report_flow},
    {"report top", "KIND", 1, 1,
     CLI_TAKES(CLI_SINCE) | CLI_TAKES(CLI_UNTIL) | CLI_TAKES(CLI_BY) | CLI_TAKES(CLI_LIMIT), NULL,
     "Show who or what has the most: domain, sender, ip, recipient, url, sha256 or verdict",
     run_report_top},
    {"report web", "KIND", 1, 1,
     CLI_TAKES(CLI_SINCE) | CLI_TAKES(CLI_UNTIL) | CLI_TAKES(CLI_BY) | CLI_TAKES(CLI_LIMIT), NULL,
     "Show who or what has the most web requests: user, domain, category, ip or url",
     run_report_web},
    {0},
};
