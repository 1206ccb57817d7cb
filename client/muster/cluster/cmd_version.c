/*
 * `muster version`: the versions of the tool and of the node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"

static int show_version(struct cli *cli, const void *result, bool compact)
{
    const struct rpc_version *version = result;
    char uptime[OUTPUT_TEXT_SIZE];
    (void)compact;
    (void)printf("muster   %s, protocol %d\n", MUSTER_VERSION, RPC_PROTOCOL_VERSION);
    (void)printf("musterd  %s, protocol %llu, %s, process %llu, up %s\n",
                 output_safe(&cli->arena, version->version), (unsigned long long)version->protocol,
                 output_safe(&cli->arena, version->library), (unsigned long long)version->pid,
                 output_span(version->uptime_ms, uptime));
    return 0;
}

static int run_version(struct cli *cli)
{
    struct rpc_version version = {0};
    return cmd_read(cli, RPC_NODE_VERSION, &version, show_version);
}

const struct cli_command version_commands[] = {
    {
        .words = "version",
        .summary = "Show the versions of this tool and of the node",
        .example = "muster version",
        .run = run_version,
    },
    {0},
};
