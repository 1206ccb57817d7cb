/*
 * A state as a list of named pieces: the one form in which a state is transferred, backed up and restored.
 * docs/developers/adr/0015-pieces.md gives the reasons.
 *
 * A piece holds all rows of one table in a range of keys:
 *
 *     u8 table, u8 1 if the range runs to the table's end and else 0, u16 size of a key, that key
 *     for each row: u16 size of the key, u32 size of the value, the key, the value with its checksum
 *
 * Numbers are little-endian. The range begins after the key in the first line, or at the table's beginning if that key
 * is empty. It ends with the last row, or at the table's end. The pieces of a state cover every table without a gap.
 *
 * Whether a piece ends after a row depends on that row's key and size, and not on the row's position. So equal rows
 * give equal pieces on every member and in every night, and a changed row changes only the piece around it. A piece is
 * named by the hash of its bytes.
 *
 * A *walk* cuts a store into pieces while the store keeps changing, and holds no read transaction while its caller
 * waits for a disk or a network:
 *
 *   1. The first pass gives every piece, each from a short read transaction of its own. Meanwhile the store tells the
 *      walk which keys it changes.
 *   2. piece_walk_settle() fixes the state that the walk will describe, by beginning one more read transaction.
 *   3. The second pass cuts the pieces that have changed into a temporary file, ends that transaction, and gives them.
 *
 * A *builder* makes a store's data file from pieces. Adding a piece replaces all rows of its range. So a file that is
 * given all pieces of a walk in order ends up with the walk's state, whatever the file held before; and pieces of the
 * first pass that the file holds already can be left out.
 *
 * A walk or a builder is used by one thread at a time, which may be any thread unless a function says otherwise.
 * After a failure it can only be closed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_PIECE_H
#define STORE_PIECE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"

/* Bytes. A piece has about 100 KiB, and ends at 1 MiB at the latest, but never within a row. */
#define PIECE_SIZE_MAX ((size_t)16 << 20U)
#define PIECE_NAME_SIZE 32U

struct store;

/* The first bytes of the piece's BLAKE2b-512. Anybody who guesses the rows can compute the name, so a name is as secret
 * as the rows. */
struct piece_name {
    uint8_t bytes[PIECE_NAME_SIZE];
};

/* STATUS_NO_MEMORY. */
MUST_USE struct status piece_name_of(struct slice piece, struct piece_name *out);

/* Bytes of pieces. The total is an estimate that gets better on the way. */
struct piece_progress {
    uint64_t done_size;
    uint64_t total_size;
};

/* ---- Cutting a store into pieces ---- */

struct piece_walk;

/* The state that a finished walk describes. */
struct piece_list {
    /* Of the last entry in the state. */
    uint64_t index;
    uint64_t row_count;
    /* Bytes of the pages that the state fills in the store. */
    uint64_t store_size;
    /* The state's pieces in the order of their keys, each as its number among all that the walk has given, from 0. The
     * first pass may have given others, which the second has replaced. The walk owns the array. */
    const uint64_t *numbers;
    size_t count;
};

/* Flush the store and begin a walk, on the thread that applies. Until the walk is closed, the store must stay open, and
 * store_image_install() answers STATUS_BUSY. */
MUST_USE struct status piece_walk_open(struct store *store, struct piece_walk **out);

/*
 * Do one short step. `*out` is the next piece, valid until the next call; or it is empty, and then the caller must call
 * again without waiting for anything, because a read transaction is open. STATUS_NOT_FOUND at the end of either pass.
 * STATUS_FULL or STATUS_IO for the temporary file, STATUS_NO_MEMORY.
 *
 * STATUS_CORRUPT if the store is damaged, which store_damage() also tells once the walk is closed. Rows that a damaged
 * page hides are missed only after the first pass, so no piece counts before the second pass has ended.
 */
MUST_USE struct status piece_walk_next(struct piece_walk *walk, struct slice *out);

/* Once, after the first pass: the walk will describe what the store has flushed by now. The thread that applies can
 * call this right after store_flush(), and then learns about the same state from the store's queries. */
MUST_USE struct status piece_walk_settle(struct piece_walk *walk);

struct piece_progress piece_walk_progress(const struct piece_walk *walk);

/* After the second pass. */
struct piece_list piece_walk_list(const struct piece_walk *walk);

/* On the thread that applies. NULL is ignored. */
void piece_walk_close(struct piece_walk *walk);

/* ---- Building a data file from pieces ---- */

struct piece_builder;

struct piece_builder_options {
    /* The data file. It is made if it is absent or empty; no lock file appears beside it. */
    const char *path;
    /* Bytes that the file may grow to. */
    size_t map_size;
    /* The file is thrown away afterwards, so it is never synced. */
    bool is_scratch;
};

/* STATUS_CORRUPT if the file is there and is no data file. STATUS_IO, STATUS_FULL, STATUS_NO_MEMORY. */
MUST_USE struct status piece_builder_open(const struct piece_builder_options *options,
                                          struct piece_builder **out);

/*
 * Replace the rows of the piece's range. What was added reaches the disk a few MiB later, and survives a crash from then
 * on. STATUS_CORRUPT if the bytes are no piece, or a row does not match its checksum. STATUS_FULL if the file would
 * outgrow map_size, or leave its disk nearly full. STATUS_IO, STATUS_NO_MEMORY.
 */
MUST_USE struct status piece_builder_add(struct piece_builder *builder, struct slice piece);

/*
 * Before the first piece is added: do one short step towards knowing which pieces the file holds, and append their
 * names to `names`. The rows of `seed` that lie beyond the file's last row are copied first, so that a member starts
 * from its own outdated state. `seed` must stay open and in place meanwhile. STATUS_NOT_FOUND when all names are there;
 * otherwise as piece_builder_add().
 */
MUST_USE struct status piece_builder_survey(struct piece_builder *builder, struct store *seed,
                                            struct buffer *names);

/* Write and sync the rest. STATUS_CORRUPT unless the file has so many rows, as struct piece_list says. Afterwards
 * store_image_install() takes the file, and so does store_open() under the name data.mdb. */
MUST_USE struct status piece_builder_finish(struct piece_builder *builder, uint64_t row_count);

/* The file stays with all that was added, for a later builder to go on with. NULL is ignored. */
void piece_builder_close(struct piece_builder *builder);

#endif
