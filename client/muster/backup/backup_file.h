/*
 * Reading a backup of any format, as far as that needs no key.
 *
 * STATUS_CORRUPT says what is damaged or missing, and STATUS_INVALID that the file is no backup or has a newer format.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BACKUP_FILE_H
#define BACKUP_FILE_H

#include "cli/cli_progress.h"
#include "piece_index.h"

/* Zero-initialised, it can be closed. */
struct backup_file {
    const char *path;
    int fd;
    uint64_t size;
    uint64_t inode;
    /* The first SNAPSHOT_FRONT_SIZE bytes, if there are so many, and the lead among them. */
    struct slice front;
    struct slice lead;
    struct snapshot_header header;

    /* The rest is only for format 4. */
    uint64_t pack_size;
    struct buffer list;
    /* NULL until the pieces are looked for. */
    struct piece_index *pieces;
};

/* Read the header into the arena, and check the file's size. The file is dropped from the system's cache, so what was
 * synced is read from the disk. `path` is borrowed. Close the file also after a failure. */
MUST_USE struct status backup_file_open(const char *path, struct arena *arena,
                                        struct backup_file *out);
void backup_file_close(struct backup_file *file);

/* Whether the file has only a list, and its pieces lie in packs beside it. */
static inline bool backup_file_is_night(const struct backup_file *file)
{
    return file->header.pieces > 0 && file->pack_size == 0;
}

/* The name of a piece, after backup_file_read_list(). */
static inline const uint8_t *backup_file_name(const struct backup_file *file, size_t number)
{
    return (const uint8_t *)file->list.data + number * STORED_NAME_SIZE;
}

/* Each of these includes the one before. The first two do nothing for the older formats, and read no piece. */
MUST_USE struct status backup_file_read_list(struct backup_file *file);
MUST_USE struct status backup_file_find_pieces(struct backup_file *file);
MUST_USE struct status backup_file_check(struct backup_file *file);

/* What a node needs of a backup whose pieces were found: the list and its pieces, or all of an older format. */
struct backup_reading {
    struct backup_file *file;
    /* The word for the progress. */
    const char *what;

    /* The caller zeroes the rest. */
    struct status status;
    uint64_t done_size;
    uint64_t total_size;
    size_t number;
    struct buffer bytes;
    size_t taken_size;
    struct progress progress;
};

/* The next part, of at most RPC_SNAPSHOT_PART_MAX bytes. It is empty at the end and after a failure. */
struct slice backup_reading_next(struct backup_reading *reading);

/* Release the reading, and return its failure, if any. */
MUST_USE struct status backup_reading_end(struct backup_reading *reading);

#endif
