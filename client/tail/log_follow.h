/*
 * Following a log: its bytes as one stream, across rotations and restarts.
 *
 * The stream is pulled: log_follow_read() gives the next bytes, or none when all that is there was
 * read; the caller decides when to ask again (the folder changed, or a second passed). Nothing here
 * waits.
 *
 * A log is a folder that appliances push files into, or one file with its rotated predecessors. Both are read in the same
 * way: a file is read to its end, and then comes the oldest one that is not read yet (log_folder.h). When the file is
 * truncated, or after a restart, reading goes on in whichever file of the folder begins with the same bytes, be it
 * renamed, copied or compressed (log_rotation.h). If there is none, or a later file is passed over for its name or its
 * folder, the stream has a hole. A file that ends within a line has that line ended.
 *
 * Files that were rotated before the first run are not read. A file that is neither followed nor has a checkpoint is
 * read alone.
 *
 * The bytes of an archive or an export are those of its stage (log_stage.h). Any change of the file may change all of
 * them, so it is read from its beginning after a change and after a restart.
 *
 * Positions in the stream are counted from an arbitrary beginning, for one object only; a
 * checkpoint says which file and which byte of it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_FOLLOW_H
#define LOG_FOLLOW_H

#include <stdbool.h>
#include <stdint.h>

#include "log_checkpoint.h"
#include "log_folder.h"

#define LOG_FOLLOW_CHUNK_SIZE ((size_t)128 << 10) /* Bytes given at a time. */

struct log_follow_counts {
    uint64_t rotations;
    uint64_t truncations;
    uint64_t gaps; /* Files of the checkpoint that were gone. */
    /* Places at which the stream may lack lines. Each is counted before the first line behind it is given. */
    uint64_t holes;
    const char *last_hole; /* Why, as a clause. */
    uint64_t cuts;         /* Compressed files that are cut, damaged, or too large when unpacked. */
    struct status last_cut; /* Why the last of them was. */
    uint64_t others;        /* Files of a folder that are of another kind, and were left out. */
    uint64_t unread;        /* See log_folder.unread. */
};

struct log_follow;

/*
 * Open a log, at the checkpoint in `checkpoint_path` if there is one, else at its beginning.
 * `checkpoint_path` may be NULL: then nothing is remembered. `*context` gets a copy of the
 * checkpoint's context, empty if there is none.
 *
 * Fails with STATUS_NOT_FOUND if the log does not exist, STATUS_INVALID if it is no file,
 * STATUS_BUSY if another process uses the same checkpoint, or as log_checkpoint_load() does.
 */
MUST_USE struct status log_follow_open(const char *path, const char *checkpoint_path,
                                       struct buffer *context, struct log_follow **out);
void log_follow_close(struct log_follow *follow); /* Takes NULL. Saves nothing. */

bool log_follow_is_folder(const struct log_follow *follow);

/* Whether each file continues the one before it, unless a hole is counted. So it is in a rotated log and a spool. */
bool log_follow_is_continuous(const struct log_follow *follow);

/* The path of the folder that has the log's files. */
const char *log_follow_folder(const struct log_follow *follow);

/* The kind of the file at which reading begins, or log_folder_survey() of a folder. To be called
 * before the first read. */
bool log_follow_survey(const struct log_follow *follow, const char *subfolder, const char *charset,
                       enum log_kind *out);

/* Whether the first file is an archive or an export. */
bool log_follow_has_parts(const struct log_follow *follow);

/* Whether the file being read has a stage. Known after log_follow_choose(). */
bool log_follow_is_staged(const struct log_follow *follow);

/* How to read the log. To be called before the first read.
 * Fails as fail_errno() says, or as log_stage_create(). */
MUST_USE struct status log_follow_choose(struct log_follow *follow,
                                         const struct log_folder_options *options);

/* The bytes of the stream from `first` to `last` are not all stored: the files of a folder that
 * hold them must stay. `first` must not lie before the checkpoint. Fails as log_folder_entry(). */
MUST_USE struct status log_follow_keep(struct log_follow *follow, uint64_t first, uint64_t last,
                                       enum log_keep reason);

/* Report and remove files of a folder as a read does, without reading. */
MUST_USE struct status log_follow_sweep(struct log_follow *follow);

/* These bytes have a message that began at `start_ms`: only log_follow_remove_mail() removes their files. Fails as
 * log_follow_keep(). */
MUST_USE struct status log_follow_note_mail(struct log_follow *follow, uint64_t first,
                                            uint64_t last, uint64_t start_ms);

/* Whether that call is due. Before all is read, it is only if the folder has too many files to wait. */
bool log_follow_awaits_cluster(const struct log_follow *follow, bool is_all_read);

/* A sweep, for which the cluster has just said that it has deleted no mail from `from_ms` on. */
MUST_USE struct status log_follow_remove_mail(struct log_follow *follow, uint64_t from_ms);

/* Whether the next file of a folder is still being written. */
bool log_follow_waits(const struct log_follow *follow);

/* Whether the last line is better left to the next run: there is a checkpoint, the line has no end, and the file
 * changed within a minute of `now_s` (UTC). */
bool log_follow_line_waits(const struct log_follow *follow, int64_t now_s);

/* In the stream, of the next byte to be read. */
uint64_t log_follow_position(const struct log_follow *follow);

/* The next bytes, valid until the next call; empty if there are none now. A spool gives whole lines. Fails as fail_errno()
 * says, or with STATUS_FULL if the last checkpoint lies LOG_CHECKPOINT_FILES_MAX files back. */
MUST_USE struct status log_follow_read(struct log_follow *follow, struct slice *out);

/* Whether the chunk that was just read is the first of a file, or of an archive's member. */
bool log_follow_begins_file(const struct log_follow *follow, struct slice chunk);

/* Remember that reading must go on at `position`, which must not be before that of the last call.
 * A spool is synced up to there first. Nothing is written if there is no checkpoint file. Earlier files may be removed even if writing
 * fails: on a full disk, that is what makes the next call succeed. */
MUST_USE struct status log_follow_save(struct log_follow *follow, uint64_t position,
                                       struct slice context);

/* What lies before `position` need not be read again, and nothing is to be remembered. */
void log_follow_forget(struct log_follow *follow, uint64_t position);

const struct log_follow_counts *log_follow_counts(struct log_follow *follow);

/* Whether a new checkpoint would know more first bytes of the newest file, by which that is found after a rotation. */
bool log_follow_has_longer_head(const struct log_follow *follow);

/* Files that a checkpoint needs now, up to LOG_CHECKPOINT_FILES_MAX. */
size_t log_follow_held(const struct log_follow *follow);

/* Bytes of the file being read that are not read yet, for progress. */
uint64_t log_follow_remaining(const struct log_follow *follow);

#endif
