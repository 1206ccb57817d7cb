/*
 * Batches of commands for OpenSSH's sftp. They run in the folder of a destination, USER@HOST:FOLDER, and end with the
 * first command that fails. sftp explains a failure itself, on stderr.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SFTP_BATCH_H
#define SFTP_BATCH_H

#include "base/slice.h"

/* Holds this host's SSH key, `key` and `key.pub`, and the destination's in `known_hosts`. */
#define SFTP_KEYS "/var/lib/muster-copy"

/* Make the host's key if it has none. */
MUST_USE struct status sftp_provide_key(const char *destination);

/* Two copies at once would write the same parts, and remove each other's packs. STATUS_BUSY if one is running. The caller
 * closes `*out` unless it is -1, also after a failure. */
MUST_USE struct status sftp_lock(int *out);

MUST_USE struct status sftp_run(const char *destination, struct slice commands);

/* List the destination's folder, and `subfolder` unless that is NULL or absent. */
MUST_USE struct status sftp_list(const char *destination, const char *subfolder,
                                 struct buffer *out);

/* Take the next file of a listing; false at its end. The name is a path below the destination's folder. It has only
 * letters, digits and "_-./", so it can stand in a command. */
bool sftp_next_file(struct slice *listing, struct slice *name, uint64_t *size);

/* The size of a file in a listing; UINT64_MAX if it is not there. */
uint64_t sftp_size_of(struct slice listing, const char *name);

/* Append what uploads the file `path` of `size` bytes as `part`, or the rest of it if the listing has its beginning. So
 * the name `part` must never stand for other bytes. */
void sftp_append_upload(struct buffer *commands, struct slice listing, const char *path,
                        uint64_t size, const char *part);

#endif
