/*
 * The entries of a backlog's file (backlog.h): writing one, and reading them in order.
 *
 *     entry   u32 checksum (CRC-32C of all that follows), u32 size, u64 index, the entry's bytes
 *
 * Numbers are little-endian, and indexes follow one another. An entry of Raft's own has no bytes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BACKLOG_ENTRY_H
#define BACKLOG_ENTRY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"

#define BACKLOG_HEADER_SIZE 16U

/* After a failure, a part of the entry may be in the file. */
MUST_USE struct status backlog_write(int fd, uint64_t index, struct slice entry);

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
