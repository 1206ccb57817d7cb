/*
 * Copying one file to or from an SFTP server.
 *
 * An upload goes to a *part*, which is synced, closed, read back and compared. Only then does it get its name.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SFTP_COPY_H
#define SFTP_COPY_H

#include "cli/cli_progress.h"
#include "sftp_link.h"

#define SFTP_PART_SUFFIX ".part"

/* The progress of several files. The caller sets the first two, and ends `progress`. */
struct sftp_meter {
    const char *what;
    uint64_t total_size;
    /* An uploaded byte is half done when it is written, and done when it is read back. */
    uint64_t done_halves;
    struct progress progress;
};

struct sftp_upload {
    const char *path;
    /* The bytes are in memory, or else in the file `fd`. */
    const void *bytes;
    int fd;
    uint64_t size;
    /* NULL stands for the path and SFTP_PART_SUFFIX. A part that the caller names stays after a refused write, and is
     * continued if `part_size` says how much of it is there. */
    const char *part;
    uint64_t part_size;
    /* Optional. */
    struct sftp_meter *meter;
};

/* A file that has the path is replaced, and stays after a failure. On a server without posix-rename, both files are
 * for a moment named as the part with further SFTP_PART_SUFFIX. */
MUST_USE struct status sftp_upload(struct sftp_link *link, const struct sftp_upload *upload);

struct sftp_download {
    const char *path;
    uint64_t from;
    /* Fewer bytes come if the file ends before. */
    uint64_t size;
    /* Optional. */
    struct sftp_meter *meter;
};

/* The bytes replace those of `out`, which is empty after a failure. */
MUST_USE struct status sftp_download(struct sftp_link *link, const struct sftp_download *download,
                                     struct buffer *out);

/* Whether a download has failed because of that file, rather than because of the link or this host. */
bool sftp_is_refusal(struct status status);

#endif
