/*
 * `muster backup save` and `muster backup incremental`.
 *
 * A backup counts as saved only when it has been read back from the disk, and no backup is removed before a newer one
 * has passed that. In an incremental folder, a run takes these steps:
 *
 *   1. Read back every piece of the folder, and remove the packs that the last run has replaced.
 *   2. Save the night. The node is not told of damaged pieces, so it sends them again if its store still has their rows.
 *      That heals the older nights, too.
 *   3. If the night did not fit, free all that can be freed. If that was more than the attempt had written, or if the
 *      night has read back damaged, try once more.
 *   4. Remove the oldest nights, and then the pieces that only they needed.
 *
 * In any folder, the node's earlier whole files are then read back, so that `muster status` reports damage.
 *
 * If the cluster cannot write, or the node has been removed, the node's data could be out of date. The command then
 * saves a backup but removes none. In a node's first 15 seconds it waits for a leader, and on a node that is catching
 * up it waits up to ten minutes for the state transfer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "backup_save.h"
#include "base/clock.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"
#include "kept_backups.h"
#include "pack_prune.h"
#include "protocol/methods.h"
#include "snapshot_folder.h"

#define START_PATIENCE_MS 15000U
#define START_LOOK_MS 200U
/* As many as a folder keeps by default. In a larger one, the files take turns. */
#define WHOLE_READS_MAX 7U

/* The exit code. */
static int ask_node(struct cli *cli, struct rpc_snapshot_folder *out)
{
    struct connection_error error;
    if (failed(cli_try_patiently(cli, RPC_SNAPSHOT_FOLDER, &(struct rpc_empty){0}, out, &error))) {
        return cli_explain(cli, &error);
    }
    if (out->piece_folder.size == 0) {
        return cli_explain_status(
            cli, fail(STATUS_REFUSED, "this node offers only a backup format from before 0.7.0\n"
                                      "Save the backup with the tool of the node's release."));
    }
    out->piece_folder = arena_copy(&cli->values_arena, out->piece_folder);
    return 0;
}

/* ---- A folder ---- */

/* A timer may fire as the machine starts, before the node has found its leader. The save reports any failure. */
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

/* Report a save into a folder, and after a success remove the oldest backups. The exit code. */
static int finish_in_folder(const struct backup_save *save, struct status status,
                            const char *folder, uint64_t keep)
{
    size_t removed = 0;
    const int exit_code = backup_save_report(save, status);
    /* A node that is cut off saves the same state again and again, which must not displace the history. */
    if (exit_code != 0 || !save->has_quorum) {
        return exit_code != 0 ? exit_code : CLI_EXIT_UNREACHABLE;
    }
    status = snapshot_folder_prune(folder, save->path, keep, &removed);
    if (removed > 0 && !save->cli->json) {
        (void)fprintf(stderr, "Removed %zu older backup%s.\n", removed, removed == 1 ? "" : "s");
    }
    return failed(status) ? cli_explain_status(save->cli, status) : 0;
}

static int add_whole_file(struct backup_save *save, const char *folder, uint64_t keep)
{
    const struct status status = backup_save_run(save);
    if (!failed(status)) {
        struct read_back_log log;
        read_back_log_open(folder, save->header.piece_folder, &log);
        read_back_log_note(&log, save->inode, save->header.taken_at_ms, READ_BACK_INTACT);
        read_back_log_store(&log);
        read_back_log_close(&log);
    }
    return finish_in_folder(save, status, folder, keep);
}

struct whole_file {
    const char *path;
    uint64_t read_at_ms;
};

static int compare_readings(const void *left, const void *right)
{
    const uint64_t a = ((const struct whole_file *)left)->read_at_ms;
    const uint64_t b = ((const struct whole_file *)right)->read_at_ms;
    return (a > b) - (a < b);
}

/* False for a night, whose pieces are read elsewhere. */
static bool read_whole_file(struct cli *cli, const char *path, struct read_back_log *log)
{
    struct backup_file file;
    struct status status = backup_file_open(path, &cli->arena, &file);
    const bool is_whole = !backup_file_is_night(&file);
    if (is_whole && !failed(status)) {
        status = backup_file_check(&file);
    }
    if (is_whole && (!failed(status) || status.code == STATUS_CORRUPT)) {
        read_back_log_note(log, file.inode, file.header.taken_at_ms,
                           failed(status) ? READ_BACK_DAMAGED : READ_BACK_INTACT);
    }
    backup_file_close(&file);
    return is_whole;
}

/* Damage does not fail the run, so that the new backup is still copied off the host. */
static void read_whole_files(const struct backup_save *save, const char *folder,
                             struct slice piece_folder)
{
    struct codec_list list;
    if (failed(snapshot_folder_list(folder, &save->cli->arena, &list))) {
        return;
    }
    struct read_back_log log;
    read_back_log_open(folder, piece_folder, &log);
    const struct snapshot_entry *entries = list.items;
    struct whole_file *files = arena_alloc(&save->cli->arena, list.count + 1, sizeof *files);
    size_t count = 0;
    for (size_t i = 0; i < list.count; i++) {
        const struct snapshot_entry *entry = &entries[i];
        if (entry->has_header && slice_equal(entry->header.piece_folder, piece_folder) &&
            entry->inode != save->inode) {
            files[count++] = (struct whole_file){
                entry->path,
                read_back_log_find(&log, entry->inode, entry->header.taken_at_ms).at_ms};
        }
    }
    qsort(files, count, sizeof *files, compare_readings);
    size_t read_count = 0;
    for (size_t i = 0; i < count && read_count < WHOLE_READS_MAX; i++) {
        read_count += read_whole_file(save->cli, files[i].path, &log);
    }
    if (read_count > 0) {
        read_back_log_store(&log);
    }
    read_back_log_close(&log);
}

/* ---- An incremental folder ---- */

/* `*may_fit` says whether the folder has become smaller than it was before the attempt. */
static struct status attempt_night(struct backup_save *save, bool *may_fit)
{
    const uint64_t size_before = piece_index_size(save->nights->pieces);
    const struct status status = backup_save_run(save);
    if (status.code == STATUS_FULL) {
        const struct status pruned = pack_prune(save->nights, PRUNE_FOR_ROOM, save->room);
        /* The night's own failure says that the disk is full. */
        if (failed(pruned) && pruned.code != STATUS_FULL) {
            (void)cli_explain_status(save->cli, pruned);
        }
    }
    *may_fit = piece_index_size(save->nights->pieces) < size_before;
    return status;
}

static struct status save_night(struct backup_save *save)
{
    bool may_fit = false;
    const struct status status = attempt_night(save, &may_fit);
    const bool is_damaged = status.code == STATUS_CORRUPT && save->call_error.code == 0;
    return is_damaged || (status.code == STATUS_FULL && may_fit) ? attempt_night(save, &may_fit)
                                                                 : status;
}

static void warn_of_damage(const struct piece_index *pieces, bool was_any_spoilt)
{
    const uint8_t *last_name = NULL;
    size_t count = 0;
    for (size_t i = 0; i < pieces->copy_count; i++) {
        const struct piece_copy *copy = &pieces->copies[i];
        if (copy->is_damaged) {
            count += last_name == NULL || memcmp(last_name, copy->name, STORED_NAME_SIZE) != 0;
            last_name = copy->name;
        }
    }
    if (count > 0) {
        (void)fprintf(stderr,
                      "muster: warning: reading back has found %zu damaged piece%s. Those that the "
                      "store still has are written again. Check the disk of the backups.\n",
                      count, count == 1 ? "" : "s");
    } else if (was_any_spoilt) {
        (void)fprintf(stderr, "muster: warning: pieces of older backups were missing. Those that "
                              "the store still has are written again.\n");
    }
}

/* Note what the reading has found, and name the nights that cannot be restored. Returns their number. */
static size_t judge_nights(const struct night_folder *nights)
{
    struct read_back_log log;
    read_back_log_open(nights->path, nights->piece_folder, &log);
    const size_t count = night_folder_tell_damage(nights, true, &log);
    read_back_log_store(&log);
    read_back_log_close(&log);
    return count;
}

static int add_night(struct backup_save *save, uint64_t keep)
{
    const struct night_folder *nights = save->nights;
    piece_index_check_all(nights->pieces);
    /* Whatever stops this pruning also stops the one after the save, which reports it. */
    (void)failed(pack_prune(nights, PRUNE_BEFORE_SAVE, save->room));
    const bool was_any_spoilt = night_folder_count_damaged(nights) > 0;
    const int exit_code = finish_in_folder(save, save_night(save), nights->path, keep);
    struct status status = piece_index_refresh(nights->pieces);
    if (failed(status)) {
        return cli_explain_status(save->cli, status);
    }
    piece_index_check_all(nights->pieces);
    if (exit_code == 0) {
        warn_of_damage(nights->pieces, was_any_spoilt);
        status = pack_prune(nights, PRUNE_AFTER_SAVE, save->room);
    }
    /* Waste that cannot be copied out now stays until a night needs the room. */
    if (status.code == STATUS_FULL) {
        status = OK;
    }
    if (judge_nights(nights) > 0 && exit_code == 0 && !failed(status)) {
        status = fail(STATUS_CORRUPT,
                      "the backup was saved, but those named above cannot be restored\n"
                      "Put their packs back from a copy, or delete these backups. Check the disk.");
    }
    return failed(status) ? cli_explain_status(save->cli, status) : exit_code;
}

static int save_in_folder(struct cli *cli, const char *folder, uint64_t keep)
{
    char path[PATH_MAX];
    struct rpc_snapshot_folder told = {0};
    await_first_leader(cli);
    int exit_code = ask_node(cli, &told);
    if (exit_code != 0) {
        return exit_code;
    }
    if (!snapshot_folder_name(folder, clock_now_ms(), path)) {
        return cli_usage(cli, "the name of the folder is too long");
    }
    snapshot_folder_sweep(folder);
    struct backup_save save = {.cli = cli, .path = path, .room = backup_room_of(folder, &told)};
    struct night_folder nights = {.path = folder, .piece_folder = told.piece_folder};
    if (!night_folder_is_incremental(folder)) {
        exit_code = add_whole_file(&save, folder, keep);
    } else {
        const struct status status = night_folder_open(&nights);
        save.nights = &nights;
        exit_code = failed(status) ? cli_explain_status(cli, status) : add_night(&save, keep);
        piece_index_close(nights.pieces);
    }
    read_whole_files(&save, folder, told.piece_folder);
    kept_backups_report(cli, folder);
    return exit_code;
}

/* ---- The commands ---- */

static int save_file(struct cli *cli, const char *path)
{
    char folder[PATH_MAX];
    struct rpc_snapshot_folder told = {0};
    const int exit_code = ask_node(cli, &told);
    if (exit_code != 0) {
        return exit_code;
    }
    snapshot_folder_of(path, folder);
    struct backup_save save = {.cli = cli, .path = path, .room = backup_room_of(folder, &told)};
    return backup_save_report(&save, backup_save_run(&save));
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
    const int exit_code = save_file(cli, path);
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

const struct cli_command backup_save_commands[] = {
    {
        .words = "backup save",
        .arguments = {"FILE|FOLDER", 1, 1},
        .summary = "Save an encrypted backup of the cluster to FILE or to a new file in FOLDER",
        .example = "muster backup save /backup/office.snapshot\n"
                   "muster backup save /var/backups/muster --keep 7",
        .options =
            CLI_OPTIONS(CLI_OPTION("--keep", "COUNT",
                                   "When saving to a folder, keep only the newest COUNT backups"),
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
    {0},
};
