/*
 * Recognising a file after logrotate or the like has renamed, copied or compressed it.
 *
 * A renamed file keeps its inode. A copy does not, but its text begins with the same bytes. That serves twice: reading
 * goes on in the copy of a file that is gone, and the copy of a file that was read is not taken for a new file.
 *
 * A rotated log remembers its last LOG_ROTATION_FILES_MAX files, even those that are gone. Files older than all of
 * these count as read.
 *
 * A file is also found under a name that log_files_is_rotated() rejects, and in a subfolder, as with logrotate's olddir.
 * But no further files are read from there.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_ROTATION_H
#define LOG_ROTATION_H

#include "log_folder.h"

#define LOG_ROTATION_FILES_MAX 256

/* Open the file of an identity, whatever its name, or else its best copy. The file itself must have
 * `size_min` bytes, but a copy may have been made before it had. -1 if there is neither. */
int log_rotation_find(const struct log_files *files, const struct log_file_identity *identity,
                      uint64_t size_min);

enum log_step {
    LOG_STEP_WHOLE,
    LOG_STEP_UNKNOWN, /* The first file is gone, and later ones may be. */
    LOG_STEP_SKIPS, /* A file lies between the two, with a name or in a folder that is not read. */
};

/* What it means to go on from the file of an identity to the open file `next`. */
enum log_step log_rotation_step(const struct log_files *files,
                                const struct log_file_identity *identity, int next);

/* Count the rotated files that were last changed before `before_ns` as read. Fails as log_folder_entry(). */
MUST_USE struct status log_rotation_skip_older(struct log_folder *folder,
                                               const struct log_files *files, uint64_t before_ns);

/* Count a file and its copies as not read. */
void log_rotation_reset(struct log_folder *folder, const struct log_file_identity *identity);

/* As log_folder_next(), for a rotated log whose open file `current` was read as far as `read` says. */
MUST_USE struct status log_rotation_next(struct log_folder *folder, const struct log_files *files,
                                         int current, const struct log_read_file *read,
                                         struct log_folder_file *out);

#endif
