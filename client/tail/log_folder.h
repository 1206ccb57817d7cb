/*
 * A folder that appliances push their logs into: which files were read, and which one comes next.
 *
 * The next file is the oldest one, by the time in its name ("mail.@20200302T100000.s") or else by its
 * last change. It is whole when it did not change for LOG_FOLDER_QUIET_MS; those after it wait for it. If
 * it grows all the same, what came is read later. Files of another kind of log are left out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LOG_FOLDER_H
#define LOG_FOLDER_H

#include "log_files.h"
#include "parse/log_kind.h"

#define LOG_FOLDER_QUIET_MS 5000

struct log_folder_options {
    enum log_kind kind; /* Of the files to be read; LOG_KIND_UNKNOWN: all of them. */
    bool removes;       /* Files that nobody needs any more. */
    bool is_live; /* Files are only ever appended to, and one after the other: nothing waits. */
};

/* An open file, and where in its text to begin. */
struct log_folder_file {
    int file; /* -1: none. */
    uint64_t offset;
};

struct log_folder {
    struct log_folder_options options;
    bool waits;      /* A file is still being written. */
    uint64_t others; /* Files of other kinds, left out. */
    enum log_kind other_kind;

    struct log_read_file files[LOG_FOLDER_FILES_MAX]; /* By device and inode. */
    size_t count;
};

/* A file was read to its end. STATUS_FULL if there are more than LOG_FOLDER_FILES_MAX of them. */
MUST_USE struct status log_folder_note(struct log_folder *folder, const struct log_read_file *file);

/*
 * Open the file to be read after the open file `current`, if there is one now. The `needed` files may have to
 * be read again, and stay. Fails as log_folder_note() does, or as fail_errno() says.
 */
MUST_USE struct status log_folder_next(struct log_folder *folder, const struct log_files *files,
                                       int current, const struct log_file_identity *needed,
                                       size_t needed_count, struct log_folder_file *out);

#endif
