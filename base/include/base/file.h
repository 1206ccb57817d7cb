/*
 * Small files that must be whole or absent: read within a bound, write by rename, sync.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_FILE_H
#define BASE_FILE_H

#include <sys/types.h>

#include "base/slice.h"
#include "base/status.h"

/* Append the file's bytes. STATUS_NOT_FOUND, STATUS_INVALID above `size_max`, STATUS_IO. */
MUST_USE struct status file_read(const char *path, size_t size_max, struct buffer *out);

/* Put `bytes` there, mode 0600: written beside, synced, renamed, the folder synced. After a failure
 * or a crash the old file is there, whole. */
MUST_USE struct status file_write(const char *path, struct slice bytes);

struct file_options {
    /* The file is no secret, and lies where a user chose: the umask decides its mode, and a folder that cannot be
     * synced is no failure. */
    bool is_ordinary;
    /* The file gets this group, and mode 0640. */
    const gid_t *readers;
    /* The bytes are first written to DRAFT.new, in the same folder, instead of PATH.new. */
    const char *draft;
};

/* As file_write(), whose options are all zero. A link is replaced, never followed. */
MUST_USE struct status file_replace(const char *path, struct slice bytes,
                                    const struct file_options *options);

/* Write all of `bytes` to an open file. The second also syncs the file, and names `path` in a failure. */
MUST_USE struct status file_write_all(int fd, struct slice bytes);
MUST_USE struct status file_write_synced(int fd, struct slice bytes, const char *path);

/* Whether a folder has a file or folder of this name. */
bool file_is_there(const char *folder, const char *name);

/* Make a folder, mode 0700, if it is not there, and sync its parent. The parent must be there. */
MUST_USE struct status file_make_folder(const char *path);

/* A new file's name is on disk only when its folder is. The second takes the path of the file. */
MUST_USE struct status file_sync_folder(const char *path);
MUST_USE struct status file_sync_folder_of(const char *path);

/* Remove a folder and what is in it; links are removed, not followed. */
MUST_USE struct status file_remove_tree(const char *path);

#endif
