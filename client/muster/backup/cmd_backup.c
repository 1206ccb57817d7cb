/*
 * `muster backup status`, `verify` and `restore`: checking a backup, and going on with one on a fresh node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_backup.h"

#include <limits.h>
#include <stdio.h>

#include "backup_view.h"
#include "base/units.h"
#include "cli/cmd.h"
#include "cluster/cmd_cluster_recover.h"
#include "cluster/cmd_cluster_resume.h"
#include "night_folder.h"
#include "protocol/methods.h"
#include "protocol/schema/recovery.h"
#include "snapshot_folder.h"
#include "snapshot_proof.h"

#define CHECK_PATIENCE_MS                                                                          \
    HOUR_MS /* A node reads a backup of an older format whole before it answers. */

/* ---- status ---- */

/* Nights share pieces, so damage concerns the others, too, and so does a pack that was put back. */
static void judge_others(const struct backup_file *file, const char *folder, bool is_damaged,
                         struct read_back_log *log)
{
    const struct night_folder nights = {folder, file->header.piece_folder, file->pieces};
    if (file->pieces == NULL || !backup_file_is_night(file) || !read_back_log_has_damage(log)) {
        return;
    }
    if (!is_damaged) {
        piece_index_check_all(file->pieces);
    }
    if (night_folder_tell_damage(&nights, !is_damaged, log) > 0) {
        (void)fprintf(stderr, "To heal them, run `muster backup save FOLDER` on the host that "
                              "saved them, or put their packs back from a copy. At an SFTP "
                              "destination, the nightly copies mend them within a week.\n");
    }
}

/* Note a result for `muster backup list`. A folder that has no log, such as the destination of copies, gets none. */
static void note_result(const struct backup_file *file, enum read_back_result result)
{
    char folder[PATH_MAX];
    struct read_back_log log;
    if (!snapshot_is_piece_folder(file->header.piece_folder)) {
        return;
    }
    snapshot_folder_of(file->path, folder);
    read_back_log_open(folder, file->header.piece_folder, &log);
    read_back_log_note(&log, file->inode, file->header.taken_at_ms, result);
    judge_others(file, folder, result == READ_BACK_DAMAGED, &log);
    if (log.is_stored) {
        read_back_log_store(&log);
    }
    read_back_log_close(&log);
}

/* Explain a failure to read the backup's bytes. The exit code. */
static int explain(const struct cli *cli, const struct backup_file *file, struct status status)
{
    if (status.code == STATUS_CORRUPT) {
        note_result(file, READ_BACK_DAMAGED);
    }
    return failed(status) ? cli_explain_status(cli, status) : 0;
}

/* Pieces need not be checked before they are used, because they are checked on the way. The exit code. */
static int open_snapshot(struct cli *cli, bool uses_pieces, struct backup_file *file)
{
    struct status status = backup_file_open(cli->arguments[0], &cli->arena, file);
    if (!failed(status)) {
        status = uses_pieces && file->header.pieces > 0 ? backup_file_find_pieces(file)
                                                        : backup_file_check(file);
    }
    return explain(cli, file, status);
}

static int run_snapshot_status(struct cli *cli)
{
    struct backup_file file;
    int exit_code = open_snapshot(cli, false, &file);
    if (exit_code == 0) {
        note_result(&file, READ_BACK_INTACT);
    }
    backup_file_close(&file);
    if (exit_code != 0) {
        return exit_code;
    }
    exit_code = backup_view_header(cli, &file.header);
    if (!cli->json) {
        (void)printf("The checksum matches. `muster backup verify` proves with the key that it "
                     "restores.\n");
    }
    return exit_code;
}

/* ---- verify ---- */

static int verify(struct cli *cli, struct backup_file *file, struct slice key)
{
    const struct status status =
        snapshot_proof_state(file, key, &cli->arena, &(struct rpc_resumed){0});
    if (!failed(status)) {
        note_result(file, READ_BACK_VERIFIED);
    } else if (status.code == STATUS_CORRUPT && !failed(backup_file_find_pieces(file))) {
        note_result(file, READ_BACK_UNUSABLE);
        return cli_explain_status(cli, status);
    }
    return explain(cli, file, status);
}

static int run_snapshot_verify(struct cli *cli)
{
    struct backup_file file;
    struct secret key = {0};
    int exit_code = open_snapshot(cli, true, &file);
    if (exit_code == 0 &&
        cli_secret(cli, "--recovery-key-file", "Recovery key", &key, &exit_code)) {
        exit_code = verify(cli, &file, secret_slice(&key));
    }
    secret_release(&key);
    backup_file_close(&file);
    if (exit_code != 0) {
        return exit_code;
    }
    exit_code = backup_view_header(cli, &file.header);
    if (!cli->json) {
        (void)printf("The backup can be restored with this key: its state is whole, and its "
                     "secrets open.\n");
    }
    return exit_code;
}

/* ---- restore ---- */

static int upload(struct cli *cli, struct backup_file *file)
{
    struct rpc_snapshot_upload part = {.pieces = file->header.pieces > 0};
    struct backup_reading reading = {.file = file, .what = part.pieces ? "Restoring" : "Uploading"};
    struct connection_error error;
    struct status sent = OK;
    while (!failed(sent) && (part.bytes = backup_reading_next(&reading)).size > 0) {
        sent = cli_try_patiently(cli, RPC_SNAPSHOT_UPLOAD, &part, &(struct rpc_snapshot_stored){0},
                                 &error);
        part.offset += part.bytes.size;
    }
    const struct status status = backup_reading_end(&reading);
    return failed(sent) ? cli_explain(cli, &error) : explain(cli, file, status);
}

/* Before the pieces come, the node must have the key. */
static int begin_unpacking(struct cli *cli, struct rpc_restore restore)
{
    struct rpc_recovery plan = {0};
    restore.unpack = true;
    const int exit_code = cli_call(cli, RPC_SNAPSHOT_RESTORE, &restore, &plan);
    return exit_code == 0 && plan.problems.count > 0 ? recovery_show(cli, &plan) : exit_code;
}

static int proceed(struct cli *cli, struct backup_file *file, struct rpc_restore restore)
{
    struct rpc_recovery begun = {0};
    int exit_code = file->header.pieces > 0 ? begin_unpacking(cli, restore) : 0;
    if (exit_code == 0) {
        exit_code = upload(cli, file);
    }
    if (exit_code != 0) {
        return exit_code;
    }
    restore.proceed = true;
    restore.cluster = file->header.cluster;
    exit_code = cli_call(cli, RPC_SNAPSHOT_RESTORE, &restore, &begun);
    if (exit_code == 0 && (!begun.begun || cli->json)) {
        exit_code = recovery_show(cli, &begun);
    }
    return exit_code == 0 && begun.begun ? recovery_wait(cli, begun.lineage, RECOVERY_PATIENCE_MS)
                                         : exit_code;
}

/* The tool may run on a host without musterd, or without the space; `cluster resume` shows them anyway. */
static void show_settings(struct cli *cli, struct backup_file *file, struct slice key)
{
    struct rpc_resumed restored = {0};
    const struct status status = snapshot_proof_state(file, key, &cli->arena, &restored);
    if (failed(status)) {
        (void)printf("\nThe backup's settings cannot be shown: %s\n", status.message);
        return;
    }
    (void)printf("\nThese settings come back:\n");
    cmd_print_resumed_settings(cli, &restored.settings, stdout);
}

static bool is_asked(const struct cli *cli)
{
    return cli_has(cli, "--yes") && !cli_has(cli, "--dry-run");
}

static int look_and_proceed(struct cli *cli, struct backup_file *file, struct slice key,
                            bool is_confirmed)
{
    const struct rpc_restore restore = {.header = file->lead, .recovery_key = key};
    struct rpc_recovery plan = {0};
    if (cli->timeout_ms == 0) {
        cli->timeout_ms = CHECK_PATIENCE_MS;
    }
    const bool asked = is_asked(cli);
    int exit_code = cli_call(cli, RPC_SNAPSHOT_RESTORE, &restore, &plan);
    if (exit_code == 0 && (!asked || plan.problems.count > 0 || !cli->json)) {
        exit_code = recovery_show(cli, &plan);
    }
    if (exit_code != 0 ||
        (asked && !is_confirmed && !recovery_confirm(file->header.cluster, &exit_code))) {
        return exit_code;
    }
    if (asked) {
        return proceed(cli, file, restore);
    }
    if (!cli->json) {
        show_settings(cli, file, key);
        (void)printf("\nNothing was changed. To proceed: muster backup restore FILE%s --yes\n",
                     cli_has(cli, "--recovery-key-file") ? " --recovery-key-file KEY" : "");
    }
    return 0;
}

int cmd_backup_restore(struct cli *cli, struct slice key)
{
    struct backup_file file;
    int exit_code = open_snapshot(cli, true, &file);
    if (exit_code == 0) {
        exit_code = look_and_proceed(cli, &file, key, true);
    }
    backup_file_close(&file);
    return exit_code;
}

static int run_snapshot_restore(struct cli *cli)
{
    struct backup_file file;
    struct secret key = {0};
    int exit_code = open_snapshot(cli, is_asked(cli), &file);
    if (exit_code == 0 &&
        cli_secret(cli, "--recovery-key-file", "Recovery key", &key, &exit_code)) {
        exit_code = look_and_proceed(cli, &file, secret_slice(&key), false);
    }
    secret_release(&key);
    backup_file_close(&file);
    return exit_code;
}

const struct cli_command backup_commands[] = {
    {
        .words = "backup status",
        .arguments = {"FILE", 1, 1},
        .summary = "Show the origin of a backup, and check that it is intact",
        .example = "muster backup status /backup/office.snapshot",
        .run = run_snapshot_status,
    },
    {
        .words = "backup verify",
        .arguments = {"FILE", 1, 1},
        .secret = "a recovery key",
        .summary = "Prove with the recovery key that a backup can be restored; needs no cluster",
        .example = "muster backup verify FILE --recovery-key-file /root/office.key",
        .options =
            CLI_OPTIONS(CLI_OPTION("--recovery-key-file", "FILE",
                                   "Read the recovery key from FILE, or from stdin if it is -")),
        .run = run_snapshot_verify,
    },
    {
        .words = "backup restore",
        .arguments = {"FILE", 1, 1},
        .secret = "a recovery key",
        .summary = "Restore a backup on a running node (dry run without --yes). On a new host, use "
                   "`setup --restore`",
        .example = "muster backup restore FILE --recovery-key-file /root/office.key",
        .options = CLI_OPTIONS(
            CLI_FLAG("--yes", "Carry it out; a terminal still asks for the cluster's name"),
            CLI_FLAG("--dry-run", "Show what would happen; change nothing (default without --yes)"),
            CLI_OPTION("--recovery-key-file", "FILE",
                       "Read the recovery key from FILE, or from stdin if it is -")),
        .run = run_snapshot_restore,
    },
    {0},
};
