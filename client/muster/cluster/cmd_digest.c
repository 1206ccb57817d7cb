/*
 * `muster digest`: the digest of the node's state.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "protocol/methods.h"

static int run_digest(struct cli *cli)
{
    struct rpc_digest params = {.deep = cli_has(cli, "--deep")};
    struct rpc_digest_view view = {0};
    int exit_code = cli_call(cli, RPC_NODE_DIGEST, &params, &view);
    if (exit_code == 0 && !output_json(cli, &rpc_digest_view_codec, &view, &exit_code)) {
        (void)printf("%llu:%s\n", (unsigned long long)view.index,
                     output_safe(&cli->arena, view.digest));
    }
    return exit_code;
}

const struct cli_command digest_commands[] = {
    {
        .words = "digest",
        .is_hidden = true,
        .summary = "Show the digest of the node's state, to compare it with another's",
        .example = "muster digest --deep",
        .options = CLI_OPTIONS(
            CLI_FLAG("--deep", "Read all data again instead of using the running digest")),
        .run = run_digest,
    },
    {0},
};
