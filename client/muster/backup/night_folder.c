/*
 * The nights of a folder, and which of them are damaged.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "night_folder.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "draft_file.h"
#include "snapshot_folder.h"

/* ---- Folders ---- */

bool night_folder_is_incremental(const char *path)
{
    char newest[PATH_MAX];
    if (file_is_there(path, SNAPSHOT_PIECES_FOLDER)) {
        return true;
    }
    /* The subfolder may be lost. Going back to whole files would hide that no night can be restored. */
    struct arena arena = {0};
    struct backup_file file = {0};
    const bool has_night = !failed(snapshot_folder_newest(path, newest)) &&
                           !failed(backup_file_open(newest, &arena, &file)) &&
                           backup_file_is_night(&file);
    backup_file_close(&file);
    arena_release(&arena);
    return has_night;
}

static struct status make_folder(const char *path)
{
    char parent[PATH_MAX];
    if (mkdir(path, 0700) != 0 && errno != EEXIST) {
        return fail_errno(errno, "make the folder %s", path);
    }
    /* What a link leads to keeps its owner. */
    const int fd = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0) {
        return errno == ENOTDIR || errno == ELOOP ? OK : fail_errno(errno, "open %s", path);
    }
    snapshot_folder_of(path, parent);
    const struct status status = draft_file_hand_over(fd, parent);
    (void)close(fd);
    return failed(status) ? status : file_sync_folder(parent);
}

struct status night_folder_make_incremental(const char *path)
{
    char marker[PATH_MAX];
    if (snprintf(marker, sizeof marker, "%s/" SNAPSHOT_PIECES_FOLDER, path) >= PATH_MAX) {
        return fail(STATUS_INVALID, "the name of the folder is too long");
    }
    return make_folder(marker);
}

struct status night_folder_open(struct night_folder *folder)
{
    char path[PIECE_FOLDER_PATH_SIZE];
    struct status status = piece_index_path(folder->path, folder->piece_folder, path);
    if (!failed(status) && access(path, F_OK) != 0) {
        status = night_folder_make_incremental(folder->path);
        if (!failed(status)) {
            status = make_folder(path);
        }
    }
    return failed(status) ? status : piece_index_open_folder(path, &folder->pieces);
}

/* ---- Nights ---- */

/* A file without a readable header may be a damaged night, unless it belongs to the user of another host. A
 * copy that root has made is not another host's. */
static bool may_be_night(const struct night_folder *folder, const struct snapshot_entry *entry)
{
    struct stat pieces;
    return slice_ends(slice_of(entry->name), SNAPSHOT_SUFFIX) &&
           (fstat(folder->pieces->lock, &pieces) != 0 || entry->owner == pieces.st_uid ||
            entry->owner == 0 || access(entry->path, R_OK) == 0);
}

static struct status visit_file(const struct night_folder *folder,
                                const struct snapshot_entry *entry, night_visit *visit,
                                void *context)
{
    struct arena arena = {0};
    struct backup_file file = {0};
    struct status status = OK;
    const bool is_ours =
        entry->has_header && slice_equal(entry->header.piece_folder, folder->piece_folder);
    /* Only the checksum shows whether a header that names another subfolder is true. */
    if (is_ours ||
        ((!entry->has_header || entry->header.pieces > 0) && may_be_night(folder, entry))) {
        status = backup_file_open(entry->path, &arena, &file);
    }
    if (failed(status) && entry->name[0] == '.') {
        /* The file is a part that rsync is writing, or has left. */
        status = OK;
    } else if (is_ours && failed(status)) {
        visit(&(struct backup_file){.path = entry->path,
                                    .inode = entry->inode,
                                    .header = entry->header},
              context);
    } else if (is_ours && backup_file_is_night(&file)) {
        status = backup_file_read_list(&file);
        visit(&file, context);
    }
    backup_file_close(&file);
    arena_release(&arena);
    return status;
}

struct status night_folder_visit(const struct night_folder *folder, night_visit *visit,
                                 void *context)
{
    struct arena arena = {0};
    struct codec_list list = {0};
    struct status status = snapshot_folder_list(folder->path, &arena, &list);
    const struct snapshot_entry *entries = list.items;
    for (size_t i = 0; i < list.count; i++) {
        const struct status visited = visit_file(folder, &entries[i], visit, context);
        if (failed(visited)) {
            status = visited;
        }
    }
    arena_release(&arena);
    return status;
}

/* ---- Damage ---- */

struct damage_report {
    const struct piece_index *pieces;
    bool is_all_read;
    struct read_back_log *log;
    size_t night_count;
};

/* `*first` says why the first of the lacking pieces cannot be used. */
static size_t count_lacking(const struct piece_index *pieces, const struct backup_file *night,
                            struct status *first)
{
    size_t count = 0;
    for (size_t i = 0; night->list.size > 0 && i < night->header.pieces; i++) {
        if (!piece_index_has(pieces, backup_file_name(night, i)) && count++ == 0) {
            *first = piece_index_explain(pieces, backup_file_name(night, i));
        }
    }
    return count;
}

static void count_night(const struct backup_file *night, void *context)
{
    struct damage_report *report = context;
    struct status first = OK;
    report->night_count += count_lacking(report->pieces, night, &first) > 0;
}

size_t night_folder_count_damaged(const struct night_folder *folder)
{
    struct damage_report report = {.pieces = folder->pieces};
    /* Pruning reports a night that cannot be read. */
    (void)failed(night_folder_visit(folder, count_night, &report));
    return report.night_count;
}

static void tell_night(const struct backup_file *night, void *context)
{
    struct damage_report *report = context;
    struct status first = OK;
    const size_t count = count_lacking(report->pieces, night, &first);
    const bool is_damaged = count > 0 || night->list.size == 0;
    if (is_damaged || report->is_all_read) {
        read_back_log_note(report->log, night->inode, night->header.taken_at_ms,
                           is_damaged ? READ_BACK_DAMAGED : READ_BACK_INTACT);
    }
    if (count == 0) {
        return;
    }
    struct arena arena = {0};
    report->night_count++;
    (void)fprintf(stderr, "%s lacks %zu piece%s: %s\n", output_safe(&arena, slice_of(night->path)),
                  count, count == 1 ? "" : "s", first.message);
    arena_release(&arena);
}

size_t night_folder_tell_damage(const struct night_folder *folder, bool is_all_read,
                                struct read_back_log *log)
{
    struct damage_report report = {folder->pieces, is_all_read, log, 0};
    (void)failed(night_folder_visit(folder, tell_night, &report));
    return report.night_count;
}
