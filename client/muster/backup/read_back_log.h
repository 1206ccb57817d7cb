/*
 * When each backup of a folder was last read back, and whether it was intact.
 *
 * A backup's file never changes, so this stands in a hidden file beside it, .read-back-PIECE_FOLDER. Hosts that share
 * a folder thus write files of their own. A row names its backup by inode and time: a renamed backup keeps its row, and a
 * copy of the folder, which nobody has read, has none.
 *
 * Nothing depends on the log but what `muster backup list` shows. A log that is lost or damaged is therefore empty, and a
 * failure to write one is no failure of a backup.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef READ_BACK_LOG_H
#define READ_BACK_LOG_H

#include <limits.h>

#include "base/slice.h"

/* Beyond so many rows, the one that was noted longest ago goes. */
#define READ_BACK_ROWS_MAX 1000U

/* The numbers are stored. */
enum read_back_result {
    /* The checksums match. */
    READ_BACK_INTACT = 0,
    READ_BACK_DAMAGED = 1,
    /* The checksums match, but the recovery key has shown that the backup does not restore. */
    READ_BACK_UNUSABLE = 2,
    /* The recovery key has shown that it does. Only this result replaces READ_BACK_UNUSABLE. */
    READ_BACK_VERIFIED = 3,
};

/* Stored as four u64, little-endian. A checksum follows the last row. */
struct read_back {
    uint64_t inode;
    uint64_t taken_at_ms;
    /* 0: never. */
    uint64_t at_ms;
    enum read_back_result result;
};

static inline bool read_back_is_damaged(struct read_back read)
{
    return read.result == READ_BACK_DAMAGED || read.result == READ_BACK_UNUSABLE;
}

struct read_back_log {
    char path[PATH_MAX];
    struct buffer rows;
    /* The file was there when the log was opened. */
    bool is_stored;
};

/* `piece_folder` is that of a backup's header, and may be empty. */
void read_back_log_open(const char *folder, struct slice piece_folder, struct read_back_log *out);
void read_back_log_close(struct read_back_log *log);

struct read_back read_back_log_find(const struct read_back_log *log, uint64_t inode,
                                    uint64_t taken_at_ms);

/* This backup has been read just now. */
void read_back_log_note(struct read_back_log *log, uint64_t inode, uint64_t taken_at_ms,
                        enum read_back_result result);

bool read_back_log_has_damage(const struct read_back_log *log);

void read_back_log_store(const struct read_back_log *log);

#endif
