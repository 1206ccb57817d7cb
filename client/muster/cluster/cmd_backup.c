/*
 * `muster backup`: saving the cluster's state to a file, checking such a file, and going on with
 * one on a fresh node.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cmd_backup.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "catalogue/refusals.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "cmd_cluster_recover.h"
#include "cmd_cluster_resume.h"
#include "draft_file.h"
#include "pack_prune.h"
#include "snapshot_fetch.h"
#include "snapshot_folder.h"
#include "snapshot_proof.h"

#define START_PATIENCE_MS 15000U
#define START_LOOK_MS 200U
#define CHECK_PATIENCE_MS                                                                          \
    3600000U /* A node reads a backup of an older format whole before it answers. */

static int show_header(struct cli *cli, const struct snapshot_header *header)
{
    static const struct column columns[] = {
        {"cluster", "cluster", COLUMN_TEXT},
        {"cluster id", "cluster_id", COLUMN_TEXT},
        {"lineage", "lineage", COLUMN_TEXT},
        {"entry", "index", COLUMN_TEXT},
        {"term", "term", COLUMN_TEXT},
        {"taken", "taken_at_ms", COLUMN_TIME},
        {"on", "node", COLUMN_TEXT},
        {"by muster", "version", COLUMN_TEXT},
        {"members", "members", COLUMN_COUNT},
        {"records produced", "produced", COLUMN_COUNT},
        {"not exported", "pending", COLUMN_COUNT},
        {"size of the state", "image_size", COLUMN_COUNT},
        {"digest", "digest", COLUMN_TEXT},
        {"cluster key", "key_epoch", COLUMN_TEXT},
        {"folder for pieces", "piece_folder", COLUMN_TEXT},
    };
    int exit_code = 0;
    if (output_json(cli, &snapshot_header_codec, header, &exit_code)) {
        return exit_code;
    }
    exit_code = output_facts(cli, &snapshot_header_codec, header, columns,
                             sizeof(columns) / sizeof(columns[0]) - (header->pieces == 0));
    const struct snapshot_recipient *keys = header->recovery_keys.items;
    for (size_t i = 0; i < header->recovery_keys.count; i++) {
        (void)printf("%s%s%s", i == 0 ? "Sealed to the recovery key " : ", ",
                     output_safe(&cli->arena, keys[i].id),
                     i + 1 == header->recovery_keys.count ? ".\n" : "");
    }
    return exit_code;
}

/* ---- save ---- */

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

/* Read again what was written, before it gets its name. Pieces were checked as they arrived. */
static struct status check_draft(const struct draft_file *draft, struct arena *arena,
                                 struct snapshot_header *out)
{
    struct backup_file file;
    struct status status = backup_file_open(draft->temporary, arena, &file);
    if (!failed(status)) {
        status = file.header.pieces > 0 ? backup_file_find_pieces(&file) : backup_file_check(&file);
    }
    *out = file.header;
    backup_file_close(&file);
    return status;
}

static int finish_save(struct cli *cli, struct draft_file *draft, bool quorum)
{
    const char *path = draft->path;
    struct snapshot_header header;
    struct status status = check_draft(draft, &cli->arena, &header);
    if (!failed(status)) {
        status = draft_file_commit(draft);
    }
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    if (quorum) {
        report_saved(cli, &header, path);
    }
    int exit_code = show_header(cli, &header);
    if (!cli->json) {
        (void)fprintf(stderr, "Saved to %s.\n", path);
    }
    if (!cli->json && header.recovery_keys.count == 0) {
        (void)fprintf(
            stderr,
            "Only a recovery key saved while cluster key %llu is current opens it. If you "
            "have none, save it now: muster cluster recovery-key FILE\n",
            (unsigned long long)header.key_epoch);
    }
    return exit_code;
}

/* With `nights`, the backup becomes one of them if the node can make it so. */
static int save(struct cli *cli, const char *path, const struct night_folder *nights, bool *quorum)
{
    struct rpc_snapshot_begin begin = {.compressed = true, .lasting = true, .pieces = true};
    struct rpc_snapshot_begun begun = {0};
    struct draft_file draft = {0};
    struct status status = draft_file_open(path, &draft);
    if (!failed(status) && nights != NULL) {
        status = draft_file_hand_over(draft.fd, nights->pieces->folder);
    }
    if (failed(status)) {
        draft_file_discard(&draft);
        return cli_explain_status(cli, status);
    }
    int exit_code = cli_call(cli, RPC_SNAPSHOT_BEGIN, &begin, &begun);
    *quorum = begun.quorum;
    if (exit_code == 0 && !begun.quorum) {
        (void)fprintf(stderr, "muster: warning: this node has no quorum that can write: the backup "
                              "may lack the latest changes\n");
    }
    if (exit_code == 0) {
        exit_code = snapshot_fetch(cli, &begun, draft.fd, nights != NULL ? nights->pieces : NULL);
    }
    if (exit_code == 0) {
        exit_code = finish_save(cli, &draft, begun.quorum);
    }
    draft_file_discard(&draft);
    return exit_code;
}

/* A timer may fire as the machine starts, before the node has found its leader. save() reports any failure. */
static void await_first_leader(struct cli *cli)
{
    const struct rpc_empty empty = {0};
    struct rpc_version version = {0};
    struct rpc_cluster_status status = {0};
    struct connection_error error;
    if (failed(cli_try(cli, RPC_NODE_VERSION, &empty, &version, &error)) ||
        version.uptime_ms >= START_PATIENCE_MS) {
        return;
    }
    const uint64_t deadline_ms = clock_monotonic_ms() + START_PATIENCE_MS - version.uptime_ms;
    while (failed(cli_try(cli, RPC_CLUSTER_STATUS, &empty, &status, &error)) &&
           (error.code == RPC_NO_QUORUM || error.code == RPC_UNREACHABLE) &&
           clock_monotonic_ms() < deadline_ms) {
        cmd_pause(START_LOOK_MS);
    }
}

/* Save a backup, and remove the old ones. `nights` is NULL in a folder of whole files. */
static int add_to_folder(struct cli *cli, const char *folder, const struct night_folder *nights,
                         uint64_t keep)
{
    char path[PATH_MAX];
    bool quorum = false;
    size_t removed = 0;
    if (!snapshot_folder_name(folder, clock_now_ms(), path)) {
        return cli_usage(cli, "the name of the folder is too long");
    }
    const int exit_code = save(cli, path, nights, &quorum);
    /* A node that is cut off saves the same state again and again, which must not displace the history. */
    if (exit_code != 0 || !quorum) {
        return exit_code != 0 ? exit_code : CLI_EXIT_UNREACHABLE;
    }
    const struct status status = snapshot_folder_prune(folder, path, keep, &removed);
    if (removed > 0 && !cli->json) {
        (void)fprintf(stderr, "Removed %zu older backup%s.\n", removed, removed == 1 ? "" : "s");
    }
    return failed(status) ? cli_explain_status(cli, status) : 0;
}

static size_t count_damaged(const struct piece_index *pieces)
{
    size_t count = 0;
    for (size_t i = 0; i < pieces->copy_count; i++) {
        count += pieces->copies[i].is_damaged;
    }
    return count;
}

/* `*checks_all` becomes true if pruning has met damage that the check had not, so that another save can heal it. */
static int add_night(struct cli *cli, struct night_folder *nights, uint64_t keep, bool *checks_all)
{
    struct status status = night_folder_open(nights);
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    /* The node is not told of a damaged piece, so it sends that piece again. */
    night_folder_check(nights, *checks_all);
    const size_t damaged_count = count_damaged(nights->pieces);
    int exit_code = add_to_folder(cli, nights->path, nights, keep);
    if (damaged_count > 0 && exit_code == 0) {
        (void)fprintf(stderr,
                      "muster: warning: the check has found %zu damaged piece%s. Those that the "
                      "store still has are written again. Check the disk of the backups.\n",
                      damaged_count, damaged_count == 1 ? "" : "s");
    }
    status = piece_index_refresh(nights->pieces);
    if (!failed(status) && exit_code == 0) {
        status = pack_prune(nights);
    }
    if (!*checks_all && failed(status) && count_damaged(nights->pieces) > damaged_count) {
        *checks_all = true;
        status = OK;
    } else if (night_folder_tell_damage(nights) > 0 && exit_code == 0 && !failed(status)) {
        status = fail(STATUS_CORRUPT,
                      "the backup was saved, but those named above cannot be restored\n"
                      "Put their packs back from a copy, or delete these backups. Check the disk.");
    }
    piece_index_close(nights->pieces);
    return failed(status) ? cli_explain_status(cli, status) : exit_code;
}

static int save_in_folder(struct cli *cli, const char *folder, uint64_t keep)
{
    struct rpc_snapshot_folder told = {0};
    struct connection_error error;
    await_first_leader(cli);
    if (night_folder_is_incremental(folder) &&
        failed(
            cli_try_patiently(cli, RPC_SNAPSHOT_FOLDER, &(struct rpc_empty){0}, &told, &error)) &&
        error.code != RPC_UNKNOWN_METHOD) {
        return cli_explain(cli, &error);
    }
    if (told.piece_folder.size == 0) {
        return add_to_folder(cli, folder, NULL, keep);
    }
    struct night_folder nights = {
        .path = folder, .piece_folder = arena_copy(&cli->values_arena, told.piece_folder)};
    bool checks_all = cli_has(cli, "--check-all");
    const int exit_code = add_night(cli, &nights, keep, &checks_all);
    if (checks_all == cli_has(cli, "--check-all")) {
        return exit_code;
    }
    (void)fprintf(stderr,
                  "muster: warning: a pack is damaged; saving again to replace its pieces\n");
    return add_night(cli, &nights, keep, &checks_all);
}

static int run_snapshot_save(struct cli *cli)
{
    const char *path = cli->arguments[0];
    struct stat file;
    uint64_t keep = 0;
    if (!cli_number(cli, "--keep", UINT64_MAX, &keep)) {
        return CLI_EXIT_USAGE;
    }
    if (keep == 0) {
        return cli_usage(cli, "--keep must be 1 or more");
    }
    bool exists = stat(path, &file) == 0;
    if (exists && S_ISDIR(file.st_mode)) {
        return save_in_folder(cli, path, keep);
    }
    if (cli_has(cli, "--check-all")) {
        return cli_usage(cli, "--check-all needs a folder, and %s is not one", path);
    }
    if (cli_has(cli, "--keep")) {
        return cli_usage(cli, "--keep needs a folder, and %s is not one", path);
    }
    if (exists && !S_ISREG(file.st_mode)) {
        return cli_usage(cli, "%s is neither a file nor a folder", path);
    }
    struct snapshot_header old;
    bool replaces = exists && file.st_size > 0;
    if (replaces && !cli_has(cli, "--replace") && !snapshot_folder_peek(path, &cli->arena, &old)) {
        return cli_usage(cli, "%s exists and is not a backup; --replace overwrites it", path);
    }
    bool quorum = false;
    int exit_code = save(cli, path, NULL, &quorum);
    if (exit_code == 0 && replaces && !cli->json) {
        (void)fprintf(stderr, "It replaces the earlier file of that name.\n");
    }
    return exit_code;
}

static int run_snapshot_incremental(struct cli *cli)
{
    const char *folder = cli->arguments[0];
    const struct status status = night_folder_make_incremental(folder);
    if (failed(status)) {
        return cli_explain_status(cli, status);
    }
    const struct rpc_done done = {slice_of(
        "Backups in this folder now share the pieces in its subfolder " SNAPSHOT_PIECES_FOLDER
        ". Copy that subfolder together with them.")};
    int exit_code = 0;
    if (!output_json(cli, &rpc_done_codec, &done, &exit_code)) {
        (void)printf("%.*s\n", SLICE_ARG(done.message));
    }
    return exit_code;
}

/* ---- status ---- */

/* Damage to a shared piece concerns other nights, too. The exit code. */
static int explain(const struct cli *cli, struct backup_file *file, struct status status)
{
    if (status.code == STATUS_CORRUPT && file->pieces != NULL && backup_file_is_night(file)) {
        char path[PATH_MAX];
        snapshot_folder_of(file->path, path);
        const struct night_folder nights = {path, file->header.piece_folder, file->pieces};
        if (night_folder_tell_damage(&nights) > 0) {
            (void)fprintf(stderr,
                          "To heal them, run `muster backup save FOLDER --check-all` on "
                          "the host that saved them, or put their packs back from a copy.\n");
        }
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
    backup_file_close(&file);
    if (exit_code != 0) {
        return exit_code;
    }
    exit_code = show_header(cli, &file.header);
    if (!cli->json) {
        (void)printf("The checksum matches. `muster backup verify` proves with the key that it "
                     "restores.\n");
    }
    return exit_code;
}

/* ---- verify ---- */

static int run_snapshot_verify(struct cli *cli)
{
    struct backup_file file;
    struct secret key = {0};
    int exit_code = open_snapshot(cli, true, &file);
    if (exit_code == 0 &&
        cli_secret(cli, "--recovery-key-file", "Recovery key", &key, &exit_code)) {
        exit_code = explain(
            cli, &file,
            snapshot_proof_state(&file, secret_slice(&key), &cli->arena, &(struct rpc_resumed){0}));
    }
    secret_release(&key);
    backup_file_close(&file);
    if (exit_code != 0) {
        return exit_code;
    }
    exit_code = show_header(cli, &file.header);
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
        .words = "backup save",
        .arguments = {"FILE|FOLDER", 1, 1},
        .summary = "Save an encrypted backup of the cluster to FILE or to a new file in FOLDER",
        .example = "muster backup save /backup/office.snapshot\n"
                   "muster backup save /var/backups/muster --keep 7",
        .options = CLI_OPTIONS(
            CLI_OPTION("--keep", "COUNT",
                       "When saving to a folder, keep only the newest COUNT backups"),
            CLI_FLAG("--check-all",
                     "In an incremental folder, check all pieces instead of today's share"),
            CLI_FLAG("--replace", "Overwrite FILE even if it is not a backup")),
        .run = run_snapshot_save,
    },
    {
        .words = "backup incremental",
        .arguments = {"FOLDER", 1, 1},
        .summary = "Let each backup in FOLDER add only what has changed, from now on",
        .example = "muster backup incremental /var/backups/muster",
        .run = run_snapshot_incremental,
    },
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
