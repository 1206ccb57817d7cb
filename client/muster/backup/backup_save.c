/*
 * Fetching a backup into a draft, and reading that back.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "backup_save.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "backup_view.h"
#include "base/clock.h"
#include "catalogue/maintenance.h"
#include "catalogue/refusals.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "draft_file.h"
#include "protocol/methods.h"
#include "snapshot_fetch.h"
#include "snapshot_folder.h"

#define ABANDON_PATIENCE_MS 60000U
#define ABANDON_LOOK_MS 50U

/* The pieces that the folder had before have been read by the caller, and are not read again. */
static struct status check_night(struct backup_file *night, struct piece_index *pieces)
{
    struct status status = piece_index_refresh(pieces);
    if (!failed(status)) {
        piece_index_check_all(pieces);
        night->pieces = pieces;
        status = backup_file_find_pieces(night);
        night->pieces = NULL;
    }
    return status;
}

static struct status read_back(struct backup_save *save, const struct draft_file *draft)
{
    const struct night_folder *nights = save->nights;
    struct backup_file file;
    /* Only what is on the disk can be dropped from the cache. */
    if (fsync(draft->fd) != 0) {
        return fail_errno(errno, "sync %s", draft->temporary);
    }
    struct status status = backup_file_open(draft->temporary, &save->cli->arena, &file);
    /* A failure names the backup, because the draft will be gone. */
    if (!failed(status)) {
        file.path = save->path;
        status = nights != NULL && slice_equal(file.header.piece_folder, nights->piece_folder)
                     ? check_night(&file, nights->pieces)
                     : backup_file_check(&file);
    }
    save->header = file.header;
    save->inode = file.inode;
    backup_file_close(&file);
    /* The draft was written as a backup, so one that is none is damaged. */
    return status.code == STATUS_INVALID ? fail(STATUS_CORRUPT, "%s", status.message) : status;
}

/* After a failed attempt, the node needs a moment to notice that the connection has ended. */
static struct status begin(struct backup_save *save, struct rpc_snapshot_begun *out)
{
    const struct rpc_snapshot_begin asked = {.pieces = true, .restored = true};
    const uint64_t deadline_ms = clock_monotonic_ms() + ABANDON_PATIENCE_MS;
    for (;; cmd_pause(ABANDON_LOOK_MS)) {
        const struct status status =
            cli_try_patiently(save->cli, RPC_SNAPSHOT_BEGIN, &asked, out, &save->call_error);
        if (!failed(status) || !save->has_abandoned || clock_monotonic_ms() > deadline_ms ||
            strcmp(save->call_error.name, CODE_SNAPSHOT_RUNNING) != 0) {
            return status;
        }
    }
}

static struct status fetch(struct backup_save *save, int fd)
{
    struct cli *cli = save->cli;
    struct rpc_snapshot_begun begun = {0};
    const struct snapshot_target target = {fd, save->nights != NULL ? save->nights->pieces : NULL,
                                           save->room};
    struct status status = begin(save, &begun);
    if (failed(status)) {
        return status;
    }
    if (!begun.pieces) {
        return fail(STATUS_REFUSED, "this node makes backups in a format that this tool cannot "
                                    "fetch\nUse the muster of the node's own release.");
    }
    save->has_quorum = begun.quorum;
    if (!begun.quorum) {
        (void)fprintf(stderr, "muster: warning: this node has no quorum that can write: the backup "
                              "may lack the latest changes\n");
    }
    status = snapshot_fetch(cli, &begun, &target, &save->call_error);
    if (failed(status)) {
        connection_close(cli->connection);
        cli->connection = NULL;
        save->has_abandoned = true;
    }
    return status;
}

struct status backup_save_run(struct backup_save *save)
{
    struct draft_file draft = {0};
    save->call_error.code = 0;
    struct status status = draft_file_open(save->path, &draft);
    if (!failed(status) && save->nights != NULL) {
        status = draft_file_hand_over(draft.fd, save->nights->pieces->folder);
    }
    if (!failed(status)) {
        status = fetch(save, draft.fd);
    }
    if (!failed(status)) {
        status = read_back(save, &draft);
    }
    if (!failed(status)) {
        status = draft_file_commit(&draft);
    }
    draft_file_discard(&draft);
    return status;
}

/* For the cluster's status. The file is good whatever comes of this; during an upgrade it is refused. */
static void report_saved(struct cli *cli, const struct snapshot_header *header, const char *path)
{
    const struct rpc_snapshot_saved saved = {header->node, header->key_epoch,
                                             header->recovery_keys.count > 0};
    struct rpc_done done;
    struct connection_error error;
    struct status status = cli_try(cli, RPC_SNAPSHOT_SAVED, &saved, &done, &error);
    /* Nobody else can tell: a file server may hide the folder even from root. */
    if (!failed(status) && snapshot_folder_is_remote(path)) {
        const struct rpc_snapshot_copied copied = {
            header->cluster_id, header->taken_at_ms,
            slice_cut(slice_of(output_safe(&cli->arena, slice_of(path))),
                      RPC_BACKUP_PLACE_SIZE_MAX)};
        status = cli_try(cli, RPC_SNAPSHOT_COPIED, &copied, &done, &error);
    }
    if (failed(status) && error.code != RPC_UNKNOWN_METHOD &&
        strcmp(error.name, CODE_REFUSAL_LEVEL) != 0) {
        error.message[strcspn(error.message, "\n")] = '\0'; /* Its advice is to try again. */
        (void)fprintf(stderr, "muster: warning: `muster status` may not know of this backup: %s\n",
                      output_safe(&cli->arena, slice_of(error.message)));
    }
}

int backup_save_report(const struct backup_save *save, struct status status)
{
    struct cli *cli = save->cli;
    const struct snapshot_header *header = &save->header;
    if (failed(status) && save->call_error.code != 0) {
        return cli_explain(cli, &save->call_error);
    }
    if (status.code == STATUS_CORRUPT) {
        status = fail(STATUS_CORRUPT,
                      "the backup was not saved, because it reads back damaged: %.140s\n"
                      "Check the disk of the backups.",
                      status.message);
    }
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    if (save->has_quorum) {
        report_saved(cli, header, save->path);
    }
    const int exit_code = backup_view_header(cli, header);
    if (!cli->json) {
        (void)fprintf(stderr, "Saved to %s.\n", save->path);
    }
    if (!cli->json && header->recovery_keys.count == 0) {
        (void)fprintf(
            stderr,
            "Only a recovery key saved while cluster key %llu is current opens it. If you "
            "have none, save it now: muster cluster recovery-key FILE\n",
            (unsigned long long)header->key_epoch);
    }
    return exit_code;
}
