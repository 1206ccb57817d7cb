/*
 * The backlog's row of files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "backlog.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backlog_entry.h"
#include "peers/image_file.h"

#define PREFIX "backlog"
#define NAME_FORMAT PREFIX "-%016" PRIx64 "-%016" PRIx64
#define NUMBER_SIZE 17U /* A hyphen and its digits. */
#define NAME_SIZE (sizeof PREFIX + (size_t)2 * NUMBER_SIZE)

/* ---- The row ---- */

size_t backlog_file_count(const struct backlog *backlog)
{
    return backlog->files.size / sizeof(struct backlog_file);
}

struct backlog_file backlog_file_at(const struct backlog *backlog, size_t number)
{
    struct backlog_file file;
    memcpy(&file, backlog->files.data + number * sizeof file, sizeof file);
    return file;
}

static void resize_newest(struct backlog *backlog, uint64_t size)
{
    struct backlog_file file = backlog_file_at(backlog, backlog_file_count(backlog) - 1);
    backlog->size = backlog->size - file.size + size;
    file.size = size;
    memcpy(backlog->files.data + backlog->files.size - sizeof file, &file, sizeof file);
}

uint64_t backlog_first_index(const struct backlog *backlog)
{
    return backlog_file_count(backlog) > 0 ? backlog_file_at(backlog, 0).first_index
                                           : backlog->next_index;
}

uint64_t backlog_file_end(const struct backlog *backlog, size_t number)
{
    return number + 1 < backlog_file_count(backlog)
               ? backlog_file_at(backlog, number + 1).first_index
               : backlog->next_index;
}

uint64_t backlog_size_after(const struct backlog *backlog, uint64_t index)
{
    uint64_t size = 0;
    for (size_t i = 0; i < backlog_file_count(backlog); i++) {
        const struct backlog_file file = backlog_file_at(backlog, i);
        uint64_t end = backlog_file_end(backlog, i);
        if (file.first_index > index) {
            size += file.size;
        } else if (end > index + 1) {
            size += file.size * (end - index - 1) / (end - file.first_index);
        }
    }
    return size;
}

static void path_of(const struct backlog *backlog, struct backlog_file file,
                    char out[IMAGE_PATH_SIZE])
{
    (void)snprintf(out, IMAGE_PATH_SIZE, "%s/" NAME_FORMAT, backlog->directory, file.first_index,
                   file.begun_at_ms);
}

/* ---- Writing and removing ---- */

static struct status begin_file(struct backlog *backlog, uint64_t now_ms)
{
    const struct backlog_file file = {.first_index = backlog->next_index, .begun_at_ms = now_ms};
    char path[IMAGE_PATH_SIZE];
    if (!buffer_try_append(&backlog->files, &file, sizeof file)) {
        return fail(STATUS_NO_MEMORY, "begin a file of the backlog");
    }
    path_of(backlog, file, path);
    backlog->fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600);
    backlog->is_writing = backlog->fd >= 0;
    return backlog->is_writing ? OK : fail_errno(errno, "make %s", path);
}

struct status backlog_append(struct backlog *backlog, struct slice entry, uint64_t now_ms)
{
    if (backlog->size == 0) {
        backlog_clear(backlog, backlog->next_index);
    }
    struct status status = backlog->is_writing ? OK : begin_file(backlog, now_ms);
    if (!failed(status)) {
        status = backlog_write(backlog->fd, backlog->next_index, entry);
    }
    if (failed(status)) {
        return status;
    }
    const struct backlog_file newest = backlog_file_at(backlog, backlog_file_count(backlog) - 1);
    resize_newest(backlog, newest.size + BACKLOG_HEADER_SIZE + entry.size);
    backlog->next_index++;
    return OK;
}

void backlog_keep_place(struct backlog *backlog, uint64_t now_ms)
{
    if (backlog_file_count(backlog) == 0 && failed(begin_file(backlog, now_ms))) {
        backlog_clear(backlog, backlog->next_index);
    }
}

void backlog_end_file(struct backlog *backlog)
{
    if (backlog->is_writing) {
        (void)close(backlog->fd);
        backlog->is_writing = false;
    }
}

void backlog_remove_oldest(struct backlog *backlog)
{
    const struct backlog_file file = backlog_file_at(backlog, 0);
    char path[IMAGE_PATH_SIZE];
    if (backlog_file_count(backlog) == 1) {
        backlog_end_file(backlog);
    }
    path_of(backlog, file, path);
    if (backlog->loop != NULL) {
        image_file_remove(backlog->loop, path);
    } else {
        (void)unlink(path);
    }
    backlog->size -= file.size;
    buffer_consume(&backlog->files, sizeof file);
}

void backlog_clear(struct backlog *backlog, uint64_t next_index)
{
    while (backlog_file_count(backlog) > 0) {
        backlog_remove_oldest(backlog);
    }
    backlog->next_index = next_index;
}

/* ---- Reading ---- */

/* Read on until the entry of `index` is next. `*next_index` is that of the entry at the reader's offset. */
static struct status skip_to(struct backlog_reader *reader, uint64_t index, uint64_t *next_index)
{
    for (; *next_index < index; *next_index += 1) {
        uint64_t found = 0;
        struct slice entry = {0};
        struct status status = backlog_read(reader, &found, &entry);
        if (failed(status)) {
            return status;
        }
    }
    return OK;
}

/* The number of the file that has this entry, or the count of files. */
static size_t find_file(const struct backlog *backlog, uint64_t index)
{
    size_t count = backlog_file_count(backlog);
    size_t number = index < backlog_first_index(backlog) ? count : 0;
    while (number < count && backlog_file_end(backlog, number) <= index) {
        number++;
    }
    return number;
}

struct status backlog_open_part(const struct backlog *backlog, uint64_t index, uint64_t last_index,
                                int *fd, uint64_t *size)
{
    size_t number = find_file(backlog, index + 1);
    if (number == backlog_file_count(backlog)) {
        return fail(STATUS_NOT_FOUND, "entry %" PRIu64 " is not kept", index + 1);
    }
    const struct backlog_file file = backlog_file_at(backlog, number);
    struct backlog_reader reader = {0};
    char path[IMAGE_PATH_SIZE];
    uint64_t next_index = file.first_index;
    path_of(backlog, file, path);
    struct status status = backlog_reader_open(&reader, path);
    if (!failed(status)) {
        status = skip_to(&reader, index + 1, &next_index);
    }
    uint64_t begin = reader.offset;
    uint64_t end = file.size;
    if (!failed(status) && last_index + 1 < backlog_file_end(backlog, number)) {
        status = skip_to(&reader, last_index + 1, &next_index);
        end = reader.offset;
    }
    if (status.code == STATUS_NOT_FOUND || (!failed(status) && end <= begin)) {
        status = fail(STATUS_CORRUPT, "%s lacks entries", path);
    }
    if (!failed(status) && lseek(reader.fd, (off_t)begin, SEEK_SET) < 0) {
        status = fail_errno(errno, "read %s", path);
    }
    if (!failed(status)) {
        *fd = reader.fd;
        *size = end - begin;
        reader.is_open = false; /* The descriptor is the caller's now. */
    }
    backlog_reader_close(&reader);
    return status;
}

/* ---- Opening and closing ---- */

static bool parse_name(const char *name, struct backlog_file *out)
{
    char again[NAME_SIZE];
    if (strlen(name) != NAME_SIZE - 1) {
        return false;
    }
    out->first_index = strtoull(name + sizeof PREFIX, NULL, 16);
    out->begun_at_ms = strtoull(name + sizeof PREFIX + NUMBER_SIZE, NULL, 16);
    (void)snprintf(again, sizeof again, NAME_FORMAT, out->first_index, out->begun_at_ms);
    return strcmp(name, again) == 0;
}

/* Other names with the prefix are files that were being removed, or the one file of releases up to 0.7.0. */
static void list_file(struct backlog *backlog, int folder, const char *name)
{
    struct backlog_file file = {0};
    struct stat facts;
    if (parse_name(name, &file) && fstatat(folder, name, &facts, AT_SYMLINK_NOFOLLOW) == 0) {
        file.size = (uint64_t)facts.st_size;
        if (buffer_try_append(&backlog->files, &file, sizeof file)) {
            backlog->size += file.size;
            return;
        }
    }
    (void)unlinkat(folder, name, 0);
}

static int compare_files(const void *one, const void *other)
{
    uint64_t first = ((const struct backlog_file *)one)->first_index;
    uint64_t second = ((const struct backlog_file *)other)->first_index;
    return (first > second) - (first < second);
}

/* Cut the newest file behind its last whole entry, and write on there. */
static bool continue_newest(struct backlog *backlog)
{
    const struct backlog_file file = backlog_file_at(backlog, backlog_file_count(backlog) - 1);
    struct backlog_reader reader = {0};
    char path[IMAGE_PATH_SIZE];
    path_of(backlog, file, path);
    if (failed(backlog_reader_open(&reader, path))) {
        return false;
    }
    backlog->next_index = file.first_index;
    (void)failed(
        skip_to(&reader, UINT64_MAX, &backlog->next_index)); /* Reading fails at the end. */
    uint64_t size = reader.offset;
    backlog_reader_close(&reader);
    resize_newest(backlog, size);
    backlog->fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC | O_NOFOLLOW);
    backlog->is_writing = backlog->fd >= 0;
    return backlog->is_writing && ftruncate(backlog->fd, (off_t)size) == 0;
}

void backlog_open(struct backlog *backlog, const char *directory)
{
    *backlog = (struct backlog){.directory = directory};
    DIR *folder = opendir(directory);
    if (folder == NULL) {
        return;
    }
    for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        if (strncmp(entry->d_name, PREFIX, sizeof PREFIX - 1) == 0) {
            list_file(backlog, dirfd(folder), entry->d_name);
        }
    }
    (void)closedir(folder);
    if (backlog_file_count(backlog) == 0) {
        return;
    }
    qsort(backlog->files.data, backlog_file_count(backlog), sizeof(struct backlog_file),
          compare_files);
    if (!continue_newest(backlog)) {
        backlog_clear(backlog, 0);
    }
}

void backlog_close(struct backlog *backlog)
{
    backlog_end_file(backlog);
    buffer_release(&backlog->files);
    *backlog = (struct backlog){0};
}
