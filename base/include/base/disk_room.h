/*
 * The room that a large temporary file leaves on its disk, because the log and the store need that room more.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_DISK_ROOM_H
#define BASE_DISK_ROOM_H

#include <stdint.h>

#include "base/status.h"

/* Bytes that stay free: these, or a sixteenth of the file system if that is less. */
#define DISK_ROOM_KEPT ((uint64_t)128 << 20U)

/* The bytes that stay free on a file system of this size. */
uint64_t disk_room_kept(uint64_t disk_size);

/* STATUS_FULL if `size` more bytes in the open file would not leave that room. `path` is for the message. */
MUST_USE struct status disk_room_check(int fd, uint64_t size, const char *path);

#endif
