/*
 * `muster case progress`: how far the leader is with a case's latest containment.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "remedy_progress.h"

static int print_actions(struct cli *cli, struct rpc_remedy_progress *progress)
{
    static const struct column columns[] = {
        {"STATE", "state", COLUMN_WHOLE},    {"WHERE", "module", COLUMN_TEXT},
        {"ACTION", "title", COLUMN_TEXT},    {"SENDER OR LINK", "value", COLUMN_WRAPPED},
        {"DETAIL", "error", COLUMN_WRAPPED},
    };
    struct rpc_pivot_answer *actions = progress->actions.items;
    for (size_t i = 0; i < progress->actions.count; i++) {
        actions[i].error = remedy_progress_detail(cli, &actions[i]);
    }
    const bool has_work = remedy_progress_total(progress) > 0;
    const int exit_code = output_list(
        cli, &rpc_pivot_answer_codec, &progress->actions.any, columns, COUNT(columns),
        has_work
            ? "No action is listed."
            : "No block, deletion or release is in progress in this case. `muster removal show` "
              "lists its mailboxes, and `muster case report` tells what was done.");
    if (!cli->csv && has_work) {
        remedy_progress_print(cli, stdout, progress);
    }
    return exit_code;
}

static int run_case_progress(struct cli *cli)
{
    const struct rpc_remedy_query query = {.casebook = cli_argument(cli, 0)};
    struct rpc_remedy_progress progress = {0};
    if (query.casebook.size == 0) {
        return cli_usage(cli, "CASE is the number of a case");
    }
    int exit_code = remedy_progress_read(cli, &query, &progress);
    if (exit_code != 0) {
        return exit_code;
    }
    if (cli_has(cli, "--wait")) {
        remedy_progress_watch(cli, &query, &progress);
    }
    if (!output_json(cli, &rpc_remedy_progress_codec, &progress, &exit_code)) {
        exit_code = print_actions(cli, &progress);
    }
    return exit_code != 0 ? exit_code : remedy_progress_exit_code(&progress);
}

const struct cli_command case_progress_commands[] = {
    {
        .words = "case progress",
        .arguments = {"CASE", 1, 1},
        .summary = "Show the progress and the outcomes of a case's latest containment",
        .example = "muster case progress 7 --wait",
        .options = CLI_OPTIONS(CLI_FLAG("--wait", "Wait until every action has an outcome")),
        .run = run_case_progress,
    },
    {0},
};
