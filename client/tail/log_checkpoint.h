/*
 * The checkpoint file: from where on a log must be read after a restart.
 *
 * Written whole, to a temporary file that is synced and renamed, so that it is always either the
 * old or the new one. Sealed by a checksum: a damaged one is an error, not a fresh start.
 *
 * The temporary file, "NAME.new", stays between saves with its disk space allocated, and the two
 * files change places. So a checkpoint can be saved on a full disk.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_CHECKPOINT_H
#define LOG_CHECKPOINT_H

#include <stdint.h>

#include "base/arena.h"
#include "base/codec.h"
#include "base/slice.h"
#include "base/status.h"

#define LOG_CHECKPOINT_FILES_MAX 1024 /* Log files that the oldest open message lies back. */
#define LOG_FOLDER_FILES_MAX 8192     /* Files that a folder may hold. */
#define LOG_CHECKPOINT_CONTEXT_SIZE_MAX                                                            \
    32768 /* Bytes: serial, host and columns of 64 appliances. */

/* Which file it was: by its inode, and by its first bytes, for inodes are used again. */
struct log_file_identity {
    uint64_t device;
    uint64_t inode;
    uint64_t head_size; /* Bytes that `head_crc` covers; 0: the file was empty. */
    uint64_t head_crc;
};

/* A file of a folder, as it was when we read to its end. */
struct log_read_file {
    struct log_file_identity identity;
    /* 0: the file was not read to its end yet. */
    uint64_t size;
    uint64_t mtime_ns;
    /* Where reading continues if the file grows; of a compressed file, in the unpacked text.
     * 0 in a file that stays: a run with other options may be able to store it. */
    uint64_t offset;
    /* Not all of it is stored: it must not be removed. */
    bool stays;
    /* See LOG_KEEP_OLD. */
    bool is_old;
    /* When its oldest message began; 0 if it has no mail, or is not to be removed. */
    uint64_t oldest_mail_ms;

    /* Not saved: sets of enum log_keep (log_folder.h). */
    unsigned reasons;
    unsigned reported;
    /* Not saved: a file that could not be opened is tried again when its inode changes, or at this
     * monotonic time. */
    uint64_t refused_ctime_ns;
    uint64_t retry_at_ms;
};

struct log_checkpoint {
    struct codec_list files; /* struct log_file_identity, oldest first; never empty. */
    uint64_t offset;         /* In the first of them. */
    struct slice context;    /* Whatever the reader of the log needs to read on. */
    struct codec_list read;  /* struct log_read_file, of a folder; by device and inode. */
};

/* Fails with STATUS_NOT_FOUND if there is none, STATUS_CORRUPT if it is not a checkpoint, or as
 * fail_errno() says. All in `*out` lives in `arena`. */
MUST_USE struct status log_checkpoint_load(const char *path, struct arena *arena,
                                           struct log_checkpoint *out);

/* Fails as fail_errno() says; the checkpoint before it is still there then. */
MUST_USE struct status log_checkpoint_save(const char *path,
                                           const struct log_checkpoint *checkpoint);

/* The same two for another file of the feed's state, whose value `codec` describes. */
MUST_USE struct status log_state_load(const char *path, const struct codec *codec,
                                      struct arena *arena, void *out);
MUST_USE struct status log_state_save(const char *path, const struct codec *codec,
                                      const void *value);

#endif
