/*
 * The nights of a folder, and the weekly check of their pieces.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "night_folder.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/number.h"
#include "base/text.h"
#include "cli/cli_output.h"
#include "draft_file.h"
#include "snapshot_folder.h"

#define DAY_MS UINT64_C(86400000)
#define WEEK_DAYS 7U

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
static bool may_be_night(const struct night_folder *folder, const char *path)
{
    struct stat file;
    struct stat pieces;
    return slice_ends(slice_of(path), ".snapshot") && stat(path, &file) == 0 &&
           (fstat(folder->pieces->lock, &pieces) != 0 || file.st_uid == pieces.st_uid ||
            file.st_uid == 0 || access(path, R_OK) == 0);
}

static struct status visit_file(const struct night_folder *folder, const char *path,
                                night_visit *visit, void *context)
{
    struct arena arena = {0};
    struct backup_file file = {0};
    struct status status = OK;
    const bool has_header = snapshot_folder_peek(path, &arena, &file.header);
    const bool is_ours = has_header && slice_equal(file.header.piece_folder, folder->piece_folder);
    /* Only the checksum shows whether a header that names another subfolder is true. */
    if (is_ours || ((!has_header || file.header.pieces > 0) && may_be_night(folder, path))) {
        status = backup_file_open(path, &arena, &file);
    }
    if (!failed(status) && is_ours && backup_file_is_night(&file)) {
        status = backup_file_read_list(&file);
        if (!failed(status)) {
            visit(&file, context);
        }
    }
    backup_file_close(&file);
    arena_release(&arena);
    return status;
}

struct status night_folder_visit(const struct night_folder *folder, night_visit *visit,
                                 void *context)
{
    struct dirent **names = NULL;
    const int count = scandir(folder->path, &names, NULL, alphasort);
    struct status status = count < 0 ? fail_errno(errno, "list %s", folder->path) : OK;
    for (int i = 0; i < count; i++) {
        char path[PATH_MAX];
        const bool is_named =
            fnmatch("*" DRAFT_PATTERN, names[i]->d_name, 0) != 0 &&
            snprintf(path, sizeof path, "%s/%s", folder->path, names[i]->d_name) < PATH_MAX;
        const struct status visited = is_named ? visit_file(folder, path, visit, context) : OK;
        if (failed(visited)) {
            status = visited;
        }
        free(names[i]);
    }
    free(names);
    return status;
}

/* ---- Damage ---- */

struct last_night {
    uint64_t today;
    uint64_t day;
};

static void note_day(const struct backup_file *night, void *context)
{
    struct last_night *last = context;
    const uint64_t day = night->header.taken_at_ms / DAY_MS;
    if (day <= last->today) {
        last->day = number_max(last->day, day);
    }
}

void night_folder_check(const struct night_folder *folder, bool checks_all)
{
    struct piece_index *pieces = folder->pieces;
    struct last_night last = {.today = clock_now_ms() / DAY_MS};
    /* A night that cannot be read only makes more packs due. */
    (void)failed(night_folder_visit(folder, note_day, &last));
    for (size_t i = 0; i < pieces->copy_count; i++) {
        const struct pack *pack = &pieces->packs[pieces->copies[i].pack];
        const uint64_t days_since_due = (last.today + pack->id % WEEK_DAYS) % WEEK_DAYS;
        pieces->copies[i].is_due =
            checks_all || pack->is_damaged || days_since_due < last.today - last.day;
    }
    piece_index_check(pieces);
}

struct damage_report {
    const struct piece_index *pieces;
    size_t night_count;
};

static void tell_night(const struct backup_file *night, void *context)
{
    struct damage_report *report = context;
    struct status first = OK;
    size_t count = 0;
    for (size_t i = 0; i < night->header.pieces; i++) {
        if (!piece_index_has(report->pieces, backup_file_name(night, i)) && count++ == 0) {
            first = piece_index_explain(report->pieces, backup_file_name(night, i));
        }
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

size_t night_folder_tell_damage(const struct night_folder *folder)
{
    struct damage_report report = {.pieces = folder->pieces};
    /* Pruning reports a night that cannot be read. */
    (void)failed(night_folder_visit(folder, tell_night, &report));
    return report.night_count;
}
