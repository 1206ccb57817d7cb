/*
 * Reading packs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "piece_index.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/hex.h"
#include "base/number.h"
#include "base/text.h"
#include "cli/cli_progress.h"

#define PACKS_MAX (1U << 20U)

void pack_name_format(uint64_t id, char out[PACK_NAME_SIZE])
{
    (void)snprintf(out, PACK_NAME_SIZE, "%016llx" PACK_SUFFIX, (unsigned long long)id);
}

bool pack_name_parse(struct slice name, uint64_t *id)
{
    char text[PACK_NAME_SIZE];
    if (!slice_to_text(name, text, sizeof text)) {
        return false;
    }
    *id = strtoull(text, NULL, 16);
    pack_name_format(*id, text);
    return slice_is(name, text);
}

struct status piece_index_path(const char *folder, struct slice piece_folder,
                               char out[PIECE_FOLDER_PATH_SIZE])
{
    if (!snapshot_is_piece_folder(piece_folder) ||
        snprintf(out, PIECE_FOLDER_PATH_SIZE, "%s/" SNAPSHOT_PIECES_FOLDER "/%.*s", folder,
                 SLICE_ARG(piece_folder)) >= PIECE_FOLDER_PATH_SIZE) {
        return fail(STATUS_INVALID, "no folder for pieces can be named in %.100s", folder);
    }
    return OK;
}

/* ---- Copies ---- */

int piece_copy_order_by_place(const void *left, const void *right)
{
    const struct piece_copy *one = left;
    const struct piece_copy *other = right;
    return one->pack != other->pack ? number_compare(one->pack, other->pack)
                                    : number_compare(one->offset, other->offset);
}

static int order_by_name(const void *left, const void *right)
{
    const struct piece_copy *one = left;
    const struct piece_copy *other = right;
    const int order = memcmp(one->name, other->name, STORED_NAME_SIZE);
    return order != 0 ? order : piece_copy_order_by_place(left, right);
}

static void sort(struct piece_index *index, int (*order)(const void *, const void *))
{
    if (index->copy_count > 0) {
        qsort(index->copies, index->copy_count, sizeof *index->copies, order);
    }
}

struct piece_copy *piece_index_find(const struct piece_index *index, const uint8_t *name,
                                    size_t *count)
{
    size_t first = 0;
    for (size_t end = index->copy_count; first < end;) {
        const size_t middle = first + (end - first) / 2;
        if (memcmp(index->copies[middle].name, name, STORED_NAME_SIZE) < 0) {
            first = middle + 1;
        } else {
            end = middle;
        }
    }
    *count = 0;
    while (first + *count < index->copy_count &&
           memcmp(index->copies[first + *count].name, name, STORED_NAME_SIZE) == 0) {
        ++*count;
    }
    return *count > 0 ? &index->copies[first] : NULL;
}

bool piece_index_has(const struct piece_index *index, const uint8_t *name)
{
    size_t count = 0;
    const struct piece_copy *copies = piece_index_find(index, name, &count);
    for (size_t i = 0; i < count; i++) {
        if (!copies[i].is_damaged) {
            return true;
        }
    }
    return false;
}

struct status piece_index_explain(const struct piece_index *index, const uint8_t *name)
{
    char digits[2 * STORED_NAME_SIZE + 1];
    char pack[PACK_NAME_SIZE];
    size_t count = 0;
    const struct piece_copy *copy = piece_index_find(index, name, &count);
    hex_encode((struct slice){name, STORED_NAME_SIZE}, digits);
    if (count == 0) {
        return fail(STATUS_CORRUPT, "the backup's piece %s is missing", digits);
    }
    pack_name_format(index->packs[copy->pack].id, pack);
    return fail(STATUS_CORRUPT, "the backup's piece %s%s%s is unreadable or fails its checksum",
                digits, index->folder[0] != '\0' ? " in " : "",
                index->folder[0] != '\0' ? pack : "");
}

/* ---- Reading pieces ---- */

/* -1 if it cannot be opened. */
static int open_pack(struct piece_index *index, uint32_t pack)
{
    char name[PACK_NAME_SIZE];
    if (index->folder[0] == '\0' || (index->file >= 0 && index->file_pack == pack)) {
        return index->file;
    }
    if (index->file >= 0) {
        (void)close(index->file);
    }
    pack_name_format(index->packs[pack].id, name);
    index->file = openat(index->lock, name, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
    index->file_pack = pack;
    return index->file;
}

static bool read_copy(struct piece_index *index, struct piece_copy *copy, struct buffer *out)
{
    buffer_reserve(out, copy->size);
    char *bytes = out->data + out->size;
    copy->is_read = true;
    copy->is_damaged =
        failed(snapshot_read_at(open_pack(index, copy->pack), bytes, copy->size, copy->offset)) ||
        !stored_piece_is_whole((struct slice){bytes, copy->size}) ||
        memcmp(stored_piece_name(bytes), copy->name, STORED_NAME_SIZE) != 0;
    if (copy->is_damaged) {
        index->packs[copy->pack].is_damaged = true;
        return false;
    }
    out->size += copy->size;
    return true;
}

struct status piece_index_read(struct piece_index *index, const uint8_t *name, struct buffer *out)
{
    size_t count = 0;
    struct piece_copy *copies = piece_index_find(index, name, &count);
    for (size_t i = 0; i < count; i++) {
        if (read_copy(index, &copies[i], out)) {
            return OK;
        }
    }
    return piece_index_explain(index, name);
}

static void uncache(int fd)
{
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED);
}

void piece_index_check(struct piece_index *index)
{
    struct progress progress = {0};
    struct buffer piece = {0};
    uint64_t total_size = 0;
    uint64_t done_size = 0;
    for (size_t i = 0; i < index->copy_count; i++) {
        total_size += index->copies[i].is_due ? index->copies[i].size : 0;
    }
    sort(index, piece_copy_order_by_place);
    for (size_t i = 0; i < index->copy_count; i++) {
        struct piece_copy *copy = &index->copies[i];
        if (copy->is_due) {
            copy->is_due = false;
            buffer_clear(&piece);
            (void)read_copy(index, copy, &piece);
            done_size += copy->size;
            progress_measure(&progress, "Reading back", done_size, total_size);
        }
        /* The node needs the cache for its store. */
        if (copy->pack == index->file_pack &&
            (i + 1 == index->copy_count || copy[1].pack != copy->pack)) {
            uncache(index->file);
        }
    }
    sort(index, order_by_name);
    progress_end(&progress);
    buffer_release(&piece);
}

void piece_index_check_all(struct piece_index *index)
{
    for (size_t i = 0; i < index->copy_count; i++) {
        index->copies[i].is_due = !index->copies[i].is_read;
    }
    piece_index_check(index);
}

/* ---- Loading packs ---- */

static bool read_index(int fd, uint64_t begin, uint64_t pack_size, struct buffer *heads)
{
    uint8_t end[PACK_INDEX_END_SIZE];
    if (pack_size < sizeof end ||
        failed(snapshot_read_at(fd, end, sizeof end, begin + pack_size - sizeof end))) {
        return false;
    }
    const size_t size = pack_index_size(end);
    if (size == 0 || size > pack_size || !buffer_try_reserve(heads, size) ||
        failed(snapshot_read_at(fd, heads->data, size, begin + pack_size - size)) ||
        !pack_index_is_whole((struct slice){heads->data, size}, pack_size)) {
        return false;
    }
    heads->size = size - sizeof end;
    return true;
}

static void scan_heads(int fd, uint64_t begin, uint64_t pack_size, struct buffer *heads)
{
    uint8_t head[STORED_HEAD_SIZE];
    for (uint64_t at = 0; heads->size / sizeof head < SNAPSHOT_PIECES_MAX &&
                          !failed(snapshot_read_at(fd, head, sizeof head, begin + at));) {
        at += stored_piece_size(head);
        if (stored_piece_size(head) == 0 || at > pack_size) {
            return;
        }
        buffer_append(heads, head, sizeof head);
    }
}

/* The copies are left unsorted. */
static struct status load_pack(struct piece_index *index, uint32_t number, uint64_t begin)
{
    struct pack *pack = &index->packs[number];
    struct buffer heads = {0};
    const int fd = open_pack(index, number);
    uncache(fd);
    pack->is_damaged = !read_index(fd, begin, pack->size, &heads);
    if (pack->is_damaged) {
        scan_heads(fd, begin, pack->size, &heads);
    }
    const size_t count = index->copy_count + heads.size / STORED_HEAD_SIZE;
    struct piece_copy *copies = alloc_try_resize(index->copies, (count + 1) * sizeof *copies);
    if (copies == NULL) {
        buffer_release(&heads);
        return fail(STATUS_NO_MEMORY, "list the backup's pieces");
    }
    index->copies = copies;
    for (size_t at = 0; at < heads.size; at += STORED_HEAD_SIZE) {
        struct piece_copy *copy = &copies[index->copy_count++];
        *copy = (struct piece_copy){
            .offset = begin, .size = (uint32_t)stored_piece_size(heads.data + at), .pack = number};
        memcpy(copy->name, stored_piece_name(heads.data + at), STORED_NAME_SIZE);
        begin += copy->size;
    }
    buffer_release(&heads);
    return OK;
}

static struct status add_pack(struct piece_index *index, struct pack pack, uint64_t begin)
{
    struct pack *packs = index->pack_count < PACKS_MAX
                             ? alloc_try_resize(index->packs, (index->pack_count + 1) * sizeof pack)
                             : NULL;
    if (packs == NULL) {
        return fail(STATUS_NO_MEMORY, "list more than %zu packs", index->pack_count);
    }
    index->packs = packs;
    packs[index->pack_count] = pack;
    return load_pack(index, (uint32_t)index->pack_count++, begin);
}

uint64_t piece_index_written_ms(const struct stat *file)
{
    return 1000 * (uint64_t)file->st_mtim.tv_sec + (uint64_t)file->st_mtim.tv_nsec / 1000000;
}

static bool has_pack(const struct piece_index *index, size_t count, uint64_t id)
{
    for (size_t i = 0; i < count; i++) {
        if (index->packs[i].id == id && !index->packs[i].is_removed) {
            return true;
        }
    }
    return false;
}

struct status piece_index_refresh(struct piece_index *index)
{
    const size_t known_count = index->pack_count;
    size_t seen_count = 0;
    for (size_t i = 0; i < known_count; i++) {
        seen_count += index->packs[i].is_removed;
    }
    struct dirent **names = NULL;
    const int count = scandirat(index->lock, ".", &names, NULL, alphasort);
    struct status status = count < 0 ? fail_errno(errno, "list %s", index->folder) : OK;
    for (int i = 0; i < count; i++) {
        struct stat file = {0};
        uint64_t id = 0;
        if (failed(status) || !pack_name_parse(slice_of(names[i]->d_name), &id)) {
            /* The file is no pack. */
        } else if (has_pack(index, known_count, id)) {
            seen_count++;
        } else {
            (void)fstatat(index->lock, names[i]->d_name, &file, 0);
            const struct pack pack = {.id = id,
                                      .size = (uint64_t)file.st_size,
                                      .written_ms = piece_index_written_ms(&file)};
            status = add_pack(index, pack, 0);
        }
        free(names[i]);
    }
    free(names);
    sort(index, order_by_name);
    if (!failed(status) && seen_count < known_count) {
        return fail(STATUS_BUSY, "another program has removed packs from %s", index->folder);
    }
    return status;
}

struct status piece_index_remove(struct piece_index *index, size_t pack)
{
    char name[PACK_NAME_SIZE];
    size_t count = 0;
    /* A file that is open keeps its space. */
    if (index->file >= 0) {
        (void)close(index->file);
        index->file = -1;
    }
    pack_name_format(index->packs[pack].id, name);
    if (unlinkat(index->lock, name, 0) != 0) {
        return fail_errno(errno, "remove %s/%s", index->folder, name);
    }
    index->packs[pack].is_removed = true;
    for (size_t i = 0; i < index->copy_count; i++) {
        if (index->copies[i].pack != pack) {
            index->copies[count++] = index->copies[i];
        }
    }
    index->copy_count = count;
    return OK;
}

uint64_t piece_index_size(const struct piece_index *index)
{
    uint64_t size = 0;
    for (size_t i = 0; i < index->pack_count; i++) {
        size += index->packs[i].is_removed ? 0 : index->packs[i].size;
    }
    return size;
}

/* ---- Opening and closing ---- */

void piece_index_close(struct piece_index *index)
{
    if (index == NULL) {
        return;
    }
    if (index->lock >= 0) {
        (void)close(index->lock);
    }
    if (index->folder[0] != '\0' && index->file >= 0) {
        (void)close(index->file);
    }
    free(index->packs);
    free(index->copies);
    free(index);
}

static struct status hand_out(struct status status, struct piece_index *index,
                              struct piece_index **out)
{
    if (failed(status)) {
        piece_index_close(index);
        return status;
    }
    *out = index;
    return OK;
}

struct status piece_index_open_file(int fd, uint64_t pack_size, struct piece_index **out)
{
    struct piece_index *index = alloc_zeroed(1, sizeof *index);
    index->lock = -1;
    index->file = fd;
    const struct status status =
        add_pack(index, (struct pack){.size = pack_size}, SNAPSHOT_FRONT_SIZE);
    sort(index, order_by_name);
    return hand_out(status, index, out);
}

struct status piece_index_open_folder(const char *path, struct piece_index **out)
{
    struct piece_index *index = alloc_zeroed(1, sizeof *index);
    (void)snprintf(index->folder, sizeof index->folder, "%s", path);
    index->file = -1;
    index->lock = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (index->lock < 0) {
        return hand_out(errno == ENOENT ? OK : fail_errno(errno, "open %s", path), index, out);
    }
    /* Where a folder cannot be locked, nothing is removed from it either. */
    (void)flock(index->lock, LOCK_SH);
    return hand_out(piece_index_refresh(index), index, out);
}
