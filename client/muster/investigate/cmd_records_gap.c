/*
 * `muster records gap list` and `accept`: where the stored logs are incomplete.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"
#include "protocol/schema/gaps.h"

static int run_list(struct cli *cli)
{
    static const struct column columns[] = {
        {"GAP", "id", COLUMN_TEXT},           {"STATE", "state", COLUMN_TEXT},
        {"APPLIANCE", "serial", COLUMN_TEXT}, {"LOG", "log", COLUMN_TEXT},
        {"FROM", "from_ms", COLUMN_TIME},     {"UNTIL", "until_ms", COLUMN_TIME},
        {"REASON", "reason", COLUMN_WRAPPED}, {"LINES", "lines", COLUMN_TALLY},
        {"FEED", "feed", COLUMN_TEXT},        {"MESSAGES", "messages", COLUMN_COUNT},
    };
    const struct rpc_gap_query query = {.all = cli_has(cli, "--all")};
    struct rpc_gaps found = {0};
    int exit_code = cli_call(cli, RPC_GAPS_LIST, &query, &found);
    if (exit_code != 0 || output_json(cli, &rpc_gaps_codec, &found, &exit_code)) {
        return exit_code;
    }
    return output_list(cli, &rpc_gap_codec, &found.gaps.any, columns, COUNT(columns),
                       query.all ? "No gap is recorded." : "No gap is open.");
}

static int run_accept(struct cli *cli)
{
    struct rpc_gap_id gap;
    int exit_code = 0;
    if (!cli_listed_number(cli, cli->arguments[0], "records gap", &gap.id)) {
        return CLI_EXIT_USAGE;
    }
    if (!cli_confirm(cli, &exit_code,
                     "Searches and reports will no longer say that records of this gap may be "
                     "missing.")) {
        return exit_code;
    }
    return cli_call(cli, RPC_GAPS_ACCEPT, &gap, NULL);
}

const struct cli_command gap_commands[] = {
    {
        .words = "records gap list",
        .summary = "List the periods in which lines of an appliance's log were lost",
        .example = "muster records gap list",
        .options = CLI_OPTIONS(CLI_FLAG("--all", "Also the gaps that are filled or accepted")),
        .run = run_list,
    },
    {
        .words = "records gap accept",
        .arguments = {"GAP", 1, 1},
        .summary = "Accept a gap that no import can fill, which ends its problem and its notes",
        .example = "muster records gap accept 3",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_accept,
    },
    {0},
};
