/*
 * `muster cluster members`: the members and their addresses.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cli/status_view.h"
#include "protocol/methods.h"

static int show_members(struct cli *cli, const void *result, bool compact)
{
    static const struct column columns[] = {
        {"NAME", "name", COLUMN_TEXT},
        {"ID", "node_id", COLUMN_SPARE},
        {"SERIAL", "serial", COLUMN_SPARE},
        {"STANDING", "standing", COLUMN_TEXT},
        {"ROLE", "role", COLUMN_TEXT},
        {"PEER ADDRESS", "peer_address", COLUMN_SPARE},
        {"RPC ADDRESS", "rpc_address", COLUMN_TEXT},
        {"CERTIFICATE UNTIL", "certificate_not_after_ms", COLUMN_TIME},
    };
    const struct rpc_members *members = result;
    const struct rpc_member *items = members->members.items;
    union list_of_rpc_member shown = {
        .items = arena_alloc(&cli->arena, members->members.count + 1, sizeof(*items))};
    (void)compact;
    for (size_t i = 0; i < members->members.count; i++) {
        if (!status_view_is_removed(&items[i]) || items[i].self || cli_has(cli, "--all")) {
            shown.items[shown.count++] = items[i];
        }
    }
    return output_list(cli, &rpc_member_codec, &shown.any, columns, COUNT(columns),
                       "There are no members.");
}

static int run_cluster_members(struct cli *cli)
{
    struct rpc_members members = {0};
    return cmd_read(cli, RPC_CLUSTER_MEMBERS, &members, show_members);
}

const struct cli_command members_commands[] = {
    {
        .words = "cluster members",
        .summary = "List the members and their addresses",
        .example = "muster cluster members --all",
        .options = CLI_OPTIONS(CLI_FLAG("--all", "Include removed members")),
        .run = run_cluster_members,
    },
    {0},
};
