/*
 * `muster cluster settings` and `muster cluster set`: what all members do alike.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "base/number.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"

static int show_settings(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"voters", "voters", COLUMN_TEXT},
    };
    (void)compact;
    return output_facts(cli, &rpc_settings_codec, result, columns, COUNT(columns));
}

static int run_cluster_settings(struct cli *cli)
{
    struct rpc_settings settings = {0};
    return cmd_read(cli, RPC_CLUSTER_SETTINGS, &settings, show_settings);
}

static int run_cluster_set(struct cli *cli)
{
    const char *text = cli->arguments[1];
    if (strcmp(cli->arguments[0], "voters") != 0) {
        return cli_explain_status(cli, fail(STATUS_INVALID,
                                            "there is no setting %.64s; the only one is voters",
                                            cli->arguments[0]));
    }
    struct rpc_settings_set set = {0};
    if (!number_parse(slice_of(text), RPC_MEMBERS_MAX, &set.voters) || set.voters == 0) {
        return cli_explain_status(
            cli, fail(STATUS_INVALID, "voters must be 1, 3, 5 or 7, not %.64s", text));
    }
    return cli_call(cli, RPC_CLUSTER_SET, &set, NULL);
}

const struct cli_command settings_commands[] = {
    {
        .words = "cluster settings",
        .summary = "Show the settings of the cluster",
        .example = "muster cluster settings",
        .run = run_cluster_settings,
    },
    {
        .words = "cluster set",
        .arguments = {"SETTING VALUE", 2, 2},
        .summary = "Change a setting of the cluster: voters 1, 3, 5 or 7",
        .example = "muster cluster set voters 5",
        .run = run_cluster_set,
    },
    {0},
};
