/*
 * Writing stored pieces into the pack of one backup file, or into new pack files of a folder.
 *
 * A pack file is synced and named as soon as it is full, so an interrupted save keeps most of its work. It never changes
 * afterwards.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PACK_WRITER_H
#define PACK_WRITER_H

#include "backup_room.h"
#include "draft_file.h"

/* The caller sets `room`, and `folder` or `fd`, and zeroes the rest. */
struct pack_writer {
    struct backup_room room;
    const char *folder;
    /* The pack is written from this file's position on. */
    int fd;
    struct draft_file draft;
    struct buffer heads;
    /* The bytes of the present pack, and of all. */
    uint64_t size;
    uint64_t total_size;
};

MUST_USE struct status pack_writer_add(struct pack_writer *writer, struct slice piece);

/* Complete the present pack, if there is one. */
MUST_USE struct status pack_writer_finish(struct pack_writer *writer);

/* An incomplete pack file is removed. */
void pack_writer_release(struct pack_writer *writer);

#endif
