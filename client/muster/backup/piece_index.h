/*
 * Finding stored pieces by name, in the pack of one backup file or in a folder of pack files (protocol/snapshot_pieces.h).
 *
 * A piece may have copies in several packs. Damage is no failure here: it is marked on the copy and on its pack, and a
 * reader takes another copy. If the index of a pack is damaged, its pieces are found by their heads.
 *
 * A pack is dropped from the system's cache when it is loaded, so whatever is read of it afterwards comes from the disk.
 *
 * An open folder is under a shared lock. Packs are removed only under the exclusive one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PIECE_INDEX_H
#define PIECE_INDEX_H

#include <limits.h>
#include <sys/stat.h>

#include "protocol/snapshot_pieces.h"

/* A pack file is named by a random number, as 16 hex digits and this suffix. */
#define PACK_SUFFIX ".pack"
#define PACK_NAME_SIZE (16 + sizeof PACK_SUFFIX)
#define PIECE_FOLDER_PATH_SIZE (PATH_MAX - 64)

struct pack {
    uint64_t id;
    uint64_t size;
    /* The file's time of modification. */
    uint64_t written_ms;
    bool is_damaged;
    /* piece_index_remove() has removed the file. No copy refers to such a pack. */
    bool is_removed;
};

struct piece_copy {
    uint8_t name[STORED_NAME_SIZE];
    uint64_t offset;
    uint32_t size;
    /* The index of the piece's pack in `packs`. */
    uint32_t pack;
    bool is_damaged;
    /* The copy has been read since the index was opened, so `is_damaged` is known. */
    bool is_read;
    /* The next piece_index_check() reads it. */
    bool is_due;
};

struct piece_index {
    /* Empty for the pack of a backup file. */
    char folder[PIECE_FOLDER_PATH_SIZE];
    /* The folder, which carries the lock; -1 if there is none. */
    int lock;
    /* The pack that was read last, or -1. */
    int file;
    uint32_t file_pack;
    struct pack *packs;
    size_t pack_count;
    /* In the order of their names. */
    struct piece_copy *copies;
    size_t copy_count;
};

/* For qsort(): the order in which copies lie on the disk. */
int piece_copy_order_by_place(const void *left, const void *right);

/* A file's time of modification, as struct pack has it. */
uint64_t piece_index_written_ms(const struct stat *file);

void pack_name_format(uint64_t id, char out[PACK_NAME_SIZE]);
bool pack_name_parse(struct slice name, uint64_t *id);

/* The path of the packs for the nights in `folder` that have this `piece_folder`. */
MUST_USE struct status piece_index_path(const char *folder, struct slice piece_folder,
                                        char out[PIECE_FOLDER_PATH_SIZE]);

/* A folder that does not exist has no packs. */
MUST_USE struct status piece_index_open_folder(const char *path, struct piece_index **out);

/* `fd` is borrowed. */
MUST_USE struct status piece_index_open_file(int fd, uint64_t pack_size, struct piece_index **out);

/* NULL is ignored. */
void piece_index_close(struct piece_index *index);

/* Add the folder's new packs. STATUS_BUSY if a known one is gone. */
MUST_USE struct status piece_index_refresh(struct piece_index *index);

/* Under the exclusive lock: remove a pack's file, and forget its copies. */
MUST_USE struct status piece_index_remove(struct piece_index *index, size_t pack);

/* The bytes of all packs. */
uint64_t piece_index_size(const struct piece_index *index);

/* The copies of a piece lie side by side; `*count` may be 0. */
struct piece_copy *piece_index_find(const struct piece_index *index, const uint8_t *name,
                                    size_t *count);

/* Whether the piece has a copy that is not known to be damaged. */
bool piece_index_has(const struct piece_index *index, const uint8_t *name);

/* The failure of a piece that has none: STATUS_CORRUPT. */
MUST_USE struct status piece_index_explain(const struct piece_index *index, const uint8_t *name);

/* Append a copy that matches its checksum, or fail as piece_index_explain(). */
MUST_USE struct status piece_index_read(struct piece_index *index, const uint8_t *name,
                                        struct buffer *out);

/* Read the copies that are due, in the order in which they lie on the disk, and show the progress. */
void piece_index_check(struct piece_index *index);

/* The same for every copy that has not been read yet. */
void piece_index_check_all(struct piece_index *index);

#endif
