/*
 * The backlog: applied entries in a row of files, for members that lack what was cut from the log. catch_up_backlog.c
 * says how much is kept. A member gets a part of one file at a time.
 *
 * A file is named backlog-FIRST-BEGUN, by its first index and by when it was begun (ms since 1970), both in hexadecimal.
 * backlog_entry.h has its content.
 *
 * The files are never synced. A start cuts the newest one behind its last whole entry, and reads no other. A member that
 * is sent a damaged entry notices that, and fetches the state instead.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BACKLOG_H
#define BACKLOG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"

struct uv_loop_s;

struct backlog_file {
    uint64_t first_index;
    uint64_t begun_at_ms;
    uint64_t size;
};

/* Zero-initialised is closed. */
struct backlog {
    /* Files are removed on its threads. NULL: at once. */
    struct uv_loop_s *loop;
    /* Borrowed. */
    const char *directory;
    /* The files as struct backlog_file, the oldest first. */
    struct buffer files;
    /* The newest file takes more entries, through `fd`. */
    bool is_writing;
    int fd;
    /* Of the entry to be appended next. 0 after opening a folder without files. */
    uint64_t next_index;
    /* Bytes of all files. */
    uint64_t size;
};

/* Find the files of this folder. What cannot be used is removed, so this never fails. */
void backlog_open(struct backlog *backlog, const char *directory);

/* The files stay. */
void backlog_close(struct backlog *backlog);

size_t backlog_file_count(const struct backlog *backlog);
struct backlog_file backlog_file_at(const struct backlog *backlog, size_t number);

/* Of the oldest entry; `next_index` if there is none. */
uint64_t backlog_first_index(const struct backlog *backlog);

/* The index after the last entry of a file. */
uint64_t backlog_file_end(const struct backlog *backlog, size_t number);

/* Append the entry of `next_index`, to a new file if the last one was ended. After a failure, only clearing is left. */
MUST_USE struct status backlog_append(struct backlog *backlog, struct slice entry, uint64_t now_ms);

/* If there is no file, make an empty one, by which the next start knows `next_index`. The first entry replaces it. */
void backlog_keep_place(struct backlog *backlog, uint64_t now_ms);

/* The next entry begins a new file. */
void backlog_end_file(struct backlog *backlog);

void backlog_remove_oldest(struct backlog *backlog);

/* Remove all files, and go on with this index. */
void backlog_clear(struct backlog *backlog, uint64_t next_index);

/* About how many bytes the entries after `index` have. */
uint64_t backlog_size_after(const struct backlog *backlog, uint64_t index);

/* Open the file that has the entry after `index`. Its next `*size` bytes have that entry and those that follow it there,
 * up to `last_index`. The caller closes `*fd`. STATUS_NOT_FOUND if that entry is not kept; STATUS_CORRUPT or STATUS_IO. */
MUST_USE struct status backlog_open_part(const struct backlog *backlog, uint64_t index,
                                         uint64_t last_index, int *fd, uint64_t *size);

#endif
