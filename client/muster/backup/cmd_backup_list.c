/*
 * `muster backup list`: the kept backups and copies of one folder, or of every member's host.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/array.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "kept_backups.h"
#include "protocol/methods.h"

static int show(struct cli *cli, const struct rpc_kept_backups *kept, const char *otherwise)
{
    struct column columns[] = {
        {"HOST", "host", COLUMN_TEXT},     {"TAKEN", "taken_at_ms", COLUMN_TIME},
        {"STATE", "state", COLUMN_TEXT},   {"READ BACK", "read_back_at_ms", COLUMN_TIME},
        {"FILE", "name", COLUMN_TEXT},     {"COPIED TO", "copied_to", COLUMN_TEXT},
        {"FOLDER", "folder", COLUMN_TEXT}, {"SAVED BY", "node", COLUMN_TEXT},
    };
    size_t count = COUNT(columns);
    int exit_code = 0;
    if (output_json(cli, &rpc_kept_backups_codec, kept, &exit_code)) {
        return exit_code;
    }
    output_hide(cli, "folder", columns, &count);
    output_hide(cli, cli->argument_count > 0 ? "host" : "node", columns, &count);
    return output_list(cli, &rpc_kept_backup_codec, &kept->backups.any, columns, count, otherwise);
}

static int list_folder(struct cli *cli, const char *folder)
{
    struct rpc_kept_backups kept = {0};
    const struct status status = kept_backups_list(folder, &cli->arena, &kept.backups);
    return failed(status) ? cli_explain_status(cli, status)
                          : show(cli, &kept, "This folder has no backups.");
}

/* Say on stderr what the list lacks of a member. */
static void note_omissions(struct cli *cli, const struct rpc_member *member)
{
    const char *name = output_safe(&cli->arena, member->name);
    if (member->host.kept.left_out > 0) {
        (void)fprintf(stderr, "%s keeps %llu older ones. There, run: muster backup list FOLDER\n",
                      name, (unsigned long long)member->host.kept.left_out);
    } else if (member->host.kept.backups.count == 0 &&
               !slice_is(member->standing, NODE_STANDING_REMOVED)) {
        (void)fprintf(stderr, "%s has reported no backups.\n", name);
    }
}

static int list_members(struct cli *cli)
{
    struct rpc_cluster_status status = {0};
    struct rpc_kept_backups all = {0};
    int exit_code = cli_call(cli, RPC_CLUSTER_STATUS, &(struct rpc_empty){0}, &status);
    if (exit_code != 0) {
        return exit_code;
    }
    const struct rpc_member *members = status.members.items;
    struct rpc_kept_backup *rows =
        arena_alloc(&cli->arena, status.members.count * RPC_HOST_BACKUPS_MAX, sizeof *rows);
    all.backups.items = rows;
    for (size_t i = 0; i < status.members.count; i++) {
        const struct rpc_kept_backups *kept = &members[i].host.kept;
        for (size_t j = 0; j < kept->backups.count; j++) {
            rows[all.backups.count++] = kept->backups.items[j];
        }
        all.left_out += kept->left_out;
    }
    exit_code = show(cli, &all, "To look into a folder: muster backup list FOLDER");
    (void)fflush(stdout);
    for (size_t i = 0; i < status.members.count; i++) {
        note_omissions(cli, &members[i]);
    }
    return exit_code;
}

static int run_backup_list(struct cli *cli)
{
    return cli->argument_count > 0 ? list_folder(cli, cli->arguments[0]) : list_members(cli);
}

const struct cli_command backup_list_commands[] = {
    {
        .words = "backup list",
        .arguments = {"[FOLDER]", 0, 1},
        .summary = "List the kept backups and copies, and when each was last read back",
        .example = "muster backup list\n"
                   "muster backup list /var/backups/muster",
        .run = run_backup_list,
    },
    {0},
};
