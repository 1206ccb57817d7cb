/*
 * `muster node saved`: what a node was before it joined, and the records of then.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"

static int show_saved(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"LINEAGE", "lineage", COLUMN_TEXT},  {"STATE", "state", COLUMN_TEXT},
        {"SAVED", "saved_at_ms", COLUMN_AGE}, {"UNEXPORTED", "undelivered", COLUMN_COUNT},
        {"SUBMITTED", "given", COLUMN_COUNT}, {"FOLDER", "folder", COLUMN_TEXT},
        {"PROBLEM", "error", COLUMN_WRAPPED},
    };
    const struct rpc_saved *saved = result;
    (void)compact;
    return output_list(cli, &rpc_saved_life_codec, &saved->lives.any, columns, COUNT(columns),
                       "There is no saved data.");
}

static int run_saved_list(struct cli *cli)
{
    struct rpc_saved saved = {0};
    return cmd_read(cli, RPC_NODE_SAVED_LIST, &saved, show_saved);
}

static int run_saved_submit(struct cli *cli)
{
    const struct rpc_lineage params = {.lineage = cli_argument(cli, 0)};
    return cli_call(cli, RPC_NODE_SAVED_SUBMIT, &params, NULL);
}

static int run_saved_discard(struct cli *cli)
{
    const struct rpc_lineage params = {.lineage = cli_argument(cli, 0)};
    int exit_code = 0;
    if (!cli_confirm(cli, &exit_code,
                     "%.32s will be deleted, including records that exist nowhere else.",
                     cli->arguments[0])) {
        return exit_code;
    }
    return cli_call(cli, RPC_NODE_SAVED_DISCARD, &params, NULL);
}

const struct cli_command saved_commands[] = {
    {
        .words = "node saved list",
        .summary = "List unexported records from before this node joined",
        .example = "muster node saved list",
        .run = run_saved_list,
    },
    {
        .words = "node saved submit",
        .arguments = {"[LINEAGE]", 0, 1},
        .summary = "Submit this node's saved records to the cluster: one folder, or all",
        .example = "muster node saved submit",
        .run = run_saved_submit,
    },
    {
        .words = "node saved delete",
        .arguments = {"LINEAGE", 1, 1},
        .summary = "Delete a folder of records from before this node joined",
        .example = "muster node saved delete LINEAGE",
        .options = CLI_OPTIONS(CLI_OPTION_YES),
        .run = run_saved_discard,
    },
    {0},
};
