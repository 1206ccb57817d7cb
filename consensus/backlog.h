/*
 * The backlog: committed entries in a file, for a member that catches up for longer than the log
 * fits into the leader's memory. The leader appends, the member gets the file's end and reads it.
 *
 *     entry   u32 checksum (CRC-32C of all that follows), u32 size, u64 index, the entry's bytes
 *
 * Numbers are little-endian, and indexes follow one another. An entry of Raft's own has no bytes.
 * The file is never synced and does not outlive the process: without it, the member gets an image.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BACKLOG_H
#define BACKLOG_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"

#define BACKLOG_HEADER_SIZE 16U

/* Zero-initialised is closed. */
struct backlog {
    bool is_open;
    int fd;
    uint64_t first_index;
    uint64_t next_index;
    uint64_t size;
    struct buffer marks; /* Where some entries begin, one for each MiB. */
};

/* Begin an empty file, whose first entry will have this index. */
MUST_USE struct status backlog_create(struct backlog *backlog, const char *path,
                                      uint64_t first_index);

/* Append the entry of `next_index`. STATUS_FULL once the file is larger than what it leaves free.
 * After a failure it can only be closed. */
MUST_USE struct status backlog_append(struct backlog *backlog, struct slice entry);

/* Where to read in order to get all entries after `index`, and a few before it. False if the next
 * one is not in the file. */
bool backlog_find(const struct backlog *backlog, uint64_t index, uint64_t *offset);

void backlog_close(struct backlog *backlog);

/* Zero-initialised is closed. */
struct backlog_reader {
    bool is_open;
    int fd;
    uint64_t offset;
    struct buffer bytes;
};

MUST_USE struct status backlog_reader_open(struct backlog_reader *reader, const char *path);

/* The next entry, which is valid until the next call. STATUS_NOT_FOUND at the end of the file,
 * STATUS_CORRUPT if it does not verify. */
MUST_USE struct status backlog_read(struct backlog_reader *reader, uint64_t *index,
                                    struct slice *entry);

void backlog_reader_close(struct backlog_reader *reader);

#endif
