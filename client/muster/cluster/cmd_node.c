/*
 * `muster node status` and `muster node retry`: whether this node is in service.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/clock.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"

static int show_node_status(struct cli *cli, const void *result, bool compact)
{
    const struct rpc_node_status *status = result;
    char free_size[OUTPUT_TEXT_SIZE];
    char size[OUTPUT_TEXT_SIZE];
    char next[OUTPUT_TEXT_SIZE] = "not scheduled";
    char since[CLOCK_TEXT_SIZE];
    if (status->next_try_in_ms != UINT64_MAX) {
        (void)output_span(status->next_try_in_ms, next);
    }
    (void)printf("%s %s; its disk has %s free of %s\n", output_safe(&cli->arena, status->name),
                 slice_equal(status->standing, slice_of(NODE_STANDING_REMOVED))
                     ? "was removed from its cluster"
                 : status->suspended ? "is suspended"
                                     : "is in service",
                 output_size(status->disk_free, free_size), output_size(status->disk_size, size));
    if (!status->suspended || compact) {
        return 0;
    }
    (void)printf("  since      %s (%s)\n  reason     %s\n  next try   %s, %llu so far\n",
                 clock_format(status->since_ms, since), output_safe(&cli->arena, status->kind),
                 output_safe(&cli->arena, status->reason), next,
                 (unsigned long long)status->attempts);
    if (status->last_try.size > 0) {
        (void)printf("  last try   %s\n", output_safe(&cli->arena, status->last_try));
    }
    (void)printf("  reads      %s\n  how to fix %s\n",
                 status->readable ? "stale reads only (--stale)" : "none",
                 output_safe(&cli->arena, status->remedy));
    return 0;
}

static int run_node_status(struct cli *cli)
{
    struct rpc_node_status status = {0};
    return cmd_read(cli, RPC_NODE_STATUS, &status, show_node_status);
}

static int run_node_retry(struct cli *cli)
{
    struct rpc_empty empty = {0};
    return cli_call(cli, RPC_NODE_RETRY, &empty, NULL);
}

const struct cli_command node_commands[] = {
    {
        .words = "node status",
        .summary = "Show whether this node is in service; if not, the reason and the next attempt",
        .example = "muster node status --watch",
        .options = CLI_OPTIONS(CLI_OPTION_WATCH),
        .run = run_node_status,
    },
    {
        .words = "node retry",
        .summary = "Make a suspended node check its disk now",
        .example = "muster node retry",
        .run = run_node_retry,
    },
    {0},
};
