/*
 * A client of SFTP version 3 (draft-ietf-secsh-filexfer-02), on a socket that leads to a server.
 *
 * muster speaks the protocol itself because sftp(1) reports success after a refused write or a failed sync. Reads and
 * writes keep SFTP_WINDOW_SIZE bytes in flight, so that a line with delay stays busy.
 *
 * A call fails in one of two ways. If the server refuses a request, the link remains usable, and the status is
 * STATUS_NOT_FOUND or STATUS_IO. If the connection ends or the server breaks the protocol, the link is *broken*, and
 * every further call fails with STATUS_UNREACHABLE. Any answer is safe.
 *
 * Paths are relative to the link's folder.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SFTP_LINK_H
#define SFTP_LINK_H

#include "base/arena.h"

#define SFTP_WINDOW_SIZE ((size_t)2 << 20U)
#define SFTP_NAME_SIZE_MAX 255U
#define SFTP_PATH_SIZE 512

struct sftp_link {
    /* Both are borrowed. */
    int fd;
    const char *folder;

    /* The caller zeroes the rest. */
    struct status broken;
    bool has_fsync;
    bool has_posix_rename;
    uint32_t last_id;
    struct buffer requests;
    /* Where the last of `requests` begins. */
    size_t request_at;
    struct buffer answers;
    /* The bytes of `answers` that have been decoded. */
    size_t taken_size;
};

/* A regular file. Its name has only letters, digits and "_-.", and others are not listed. */
struct sftp_file {
    const char *name;
    uint64_t size;
};

struct sftp_listing {
    struct sftp_file *files;
    size_t count;
};

/* The bytes of a file from `from` up to `to`. */
struct sftp_transfer {
    const char *path;
    uint64_t from;
    uint64_t to;
    /* Gives the bytes to write, or takes those that were read, which come in any order. A failure ends the transfer. */
    struct status (*on_bytes)(void *context, uint64_t offset, void *bytes, size_t size);
    void *context;
};

/* Agree on the version. Release the link also after a failure. */
MUST_USE struct status sftp_link_init(struct sftp_link *link);
void sftp_link_release(struct sftp_link *link);

/* `*out` lives in the arena, and is empty after a failure. */
MUST_USE struct status sftp_list(struct sftp_link *link, const char *path, struct arena *arena,
                                 struct sftp_listing *out);

/* If the file ends before `transfer->to`, that is lowered to its end. */
MUST_USE struct status sftp_read(struct sftp_link *link, struct sftp_transfer *transfer);

/* Write, sync if the server can, and close. A transfer from 0 makes an empty file first, with mode 0600. A failed sync
 * or close is STATUS_CORRUPT, because it leaves unknown what the file holds. */
MUST_USE struct status sftp_write(struct sftp_link *link, const struct sftp_transfer *transfer);

MUST_USE struct status sftp_make_folder(struct sftp_link *link, const char *path);

/* A file that is absent counts as removed. */
MUST_USE struct status sftp_remove(struct sftp_link *link, const char *path);

/* Only a server with OpenSSH's posix-rename is sure to replace a file that exists. */
MUST_USE struct status sftp_rename(struct sftp_link *link, const char *from, const char *to);

#endif
