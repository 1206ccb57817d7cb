/*
 * Opening, checking and reading backups.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "backup_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/number.h"
#include "protocol/schema/recovery.h"
#include "snapshot_folder.h"

/* With one more piece, this usually fits one part. */
#define FILL_SIZE ((size_t)RPC_SNAPSHOT_PART_MAX / 4 * 3)

static struct status name_file(const struct backup_file *file, struct status status)
{
    return failed(status) ? wrap(status, "%s", file->path) : OK;
}

static struct status read_front(struct backup_file *file, struct arena *arena)
{
    struct stat facts;
    if (fstat(file->fd, &facts) != 0 || !S_ISREG(facts.st_mode)) {
        return fail(STATUS_INVALID, "it is not a file");
    }
    void *bytes = arena_alloc(arena, SNAPSHOT_FRONT_SIZE, 1);
    file->size = (uint64_t)facts.st_size;
    file->inode = facts.st_ino;
    file->front = (struct slice){bytes, number_min(file->size, SNAPSHOT_FRONT_SIZE)};
    file->lead.data = bytes;
    struct status status = snapshot_read_at(file->fd, bytes, file->front.size, 0);
    if (!failed(status)) {
        status = snapshot_header_decode(file->front, arena, &file->header, &file->lead.size);
    }
    if (failed(status)) {
        return status;
    }
    if (file->header.pieces > 0) {
        return snapshot_front_decode(file->front, &file->header, file->size, &file->pack_size);
    }
    return snapshot_check_size(file->size, snapshot_file_size(&file->header, file->lead.size));
}

struct status backup_file_open(const char *path, struct arena *arena, struct backup_file *out)
{
    *out = (struct backup_file){.fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)};
    if (out->fd < 0) {
        return fail_errno(errno, "open %s", path);
    }
    out->path = path;
    (void)posix_fadvise(out->fd, 0, 0, POSIX_FADV_DONTNEED);
    const struct status status = name_file(out, read_front(out, arena));
    /* A night's pieces lie beside its file, and not beside a link such as latest.snapshot. */
    struct stat link;
    if (!failed(status) && backup_file_is_night(out) && lstat(path, &link) == 0 &&
        S_ISLNK(link.st_mode)) {
        char *target = arena_alloc(arena, PATH_MAX, 1);
        out->path = realpath(path, target) != NULL ? target : path;
    }
    return status;
}

void backup_file_close(struct backup_file *file)
{
    piece_index_close(file->pieces);
    buffer_release(&file->list);
    if (file->path != NULL) {
        (void)close(file->fd);
    }
    file->pieces = NULL;
    file->path = NULL;
}

struct status backup_file_read_list(struct backup_file *file)
{
    const size_t size = snapshot_list_size(&file->header);
    if (file->header.pieces == 0 || file->list.size > 0) {
        return OK;
    }
    if (!buffer_try_reserve(&file->list, size)) {
        return fail(STATUS_NO_MEMORY, "read the list of %s", file->path);
    }
    struct status status = snapshot_read_at(file->fd, file->list.data, size, file->size - size);
    if (!failed(status) && !snapshot_checksum_matches((struct slice){file->list.data, size})) {
        status = fail(STATUS_CORRUPT, "the backup's list was changed: its checksum does not match");
    }
    if (!failed(status)) {
        file->list.size = size;
    }
    return name_file(file, status);
}

static struct status open_pieces(struct backup_file *file)
{
    char folder[PATH_MAX];
    char path[PIECE_FOLDER_PATH_SIZE];
    struct status status = backup_file_read_list(file);
    if (failed(status) || file->header.pieces == 0 || file->pieces != NULL) {
        return status;
    }
    if (!backup_file_is_night(file)) {
        return piece_index_open_file(file->fd, file->pack_size, &file->pieces);
    }
    snapshot_folder_of(file->path, folder);
    status = piece_index_path(folder, file->header.piece_folder, path);
    if (!failed(status)) {
        status = piece_index_open_folder(path, &file->pieces);
    }
    if (!failed(status) && file->pieces->lock < 0) {
        return fail(STATUS_CORRUPT,
                    "the backup's pieces are missing: there is no %.120s\n"
                    "Copy the folder " SNAPSHOT_PIECES_FOLDER " together with the backup.",
                    path);
    }
    return status;
}

struct status backup_file_find_pieces(struct backup_file *file)
{
    const struct status status = open_pieces(file);
    for (size_t i = 0; !failed(status) && i < file->header.pieces; i++) {
        if (!piece_index_has(file->pieces, backup_file_name(file, i))) {
            return name_file(file, piece_index_explain(file->pieces, backup_file_name(file, i)));
        }
    }
    return status;
}

/* All of a single file must be intact, also the pieces that its list does not name. */
static struct status check_own_pack(struct backup_file *file)
{
    piece_index_check_all(file->pieces);
    const struct status status = backup_file_find_pieces(file);
    if (!failed(status) && file->pieces->packs[0].is_damaged) {
        return name_file(file,
                         fail(STATUS_CORRUPT, "the backup was changed: a checksum does not match"));
    }
    return status;
}

static struct status check_night(struct backup_file *file)
{
    for (size_t i = 0; i < file->header.pieces; i++) {
        size_t count = 0;
        struct piece_copy *copies =
            piece_index_find(file->pieces, backup_file_name(file, i), &count);
        for (size_t j = 0; j < count; j++) {
            copies[j].is_due = true;
        }
    }
    piece_index_check(file->pieces);
    return backup_file_find_pieces(file);
}

struct status backup_file_check(struct backup_file *file)
{
    if (file->header.pieces == 0) {
        struct arena arena = {0};
        const struct status status = snapshot_check(file->fd, &arena, &(struct snapshot_header){0});
        arena_release(&arena);
        return name_file(file, status);
    }
    const struct status status = open_pieces(file);
    if (failed(status)) {
        return status;
    }
    return backup_file_is_night(file) ? check_night(file) : check_own_pack(file);
}

/* ---- Reading ---- */

static struct status fill_from_file(struct backup_reading *reading)
{
    const size_t size = number_min(reading->file->size - reading->done_size, RPC_SNAPSHOT_PART_MAX);
    reading->total_size = reading->file->size;
    buffer_reserve(&reading->bytes, size);
    reading->bytes.size = size;
    return snapshot_read_at(reading->file->fd, reading->bytes.data, size, reading->done_size);
}

static struct status fill_from_pieces(struct backup_reading *reading)
{
    const struct backup_file *file = reading->file;
    struct status status = OK;
    if (reading->done_size == 0) {
        buffer_append(&reading->bytes, file->list.data, file->list.size);
        reading->total_size = file->list.size;
        for (size_t i = 0, count = 0; i < file->header.pieces; i++) {
            reading->total_size +=
                piece_index_find(file->pieces, backup_file_name(file, i), &count)->size;
        }
    }
    while (!failed(status) && reading->number < file->header.pieces &&
           reading->bytes.size < FILL_SIZE) {
        status = piece_index_read(file->pieces, backup_file_name(file, reading->number++),
                                  &reading->bytes);
    }
    return status;
}

struct slice backup_reading_next(struct backup_reading *reading)
{
    if (!failed(reading->status) && reading->taken_size == reading->bytes.size) {
        buffer_clear(&reading->bytes);
        reading->taken_size = 0;
        reading->status =
            reading->file->header.pieces > 0 ? fill_from_pieces(reading) : fill_from_file(reading);
    }
    if (failed(reading->status) || reading->bytes.size == 0) {
        return (struct slice){0};
    }
    const struct slice part = {
        reading->bytes.data + reading->taken_size,
        number_min(reading->bytes.size - reading->taken_size, RPC_SNAPSHOT_PART_MAX)};
    progress_measure(&reading->progress, reading->what, reading->done_size, reading->total_size);
    reading->taken_size += part.size;
    reading->done_size += part.size;
    return part;
}

struct status backup_reading_end(struct backup_reading *reading)
{
    progress_end(&reading->progress);
    buffer_release(&reading->bytes);
    return name_file(reading->file, reading->status);
}
