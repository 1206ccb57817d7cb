/*
 * Directories and pieces of blocks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "block_table.h"

#include <stdlib.h>

#include "big_endian.h"
#include "block_cache.h"
#include "db/read_ahead.h"

#define KEY_SIZE 11U
#define DIRECTORY_PLACES ((uint64_t)256)
#define PLACE_SIZE 3U
#define FRAME_HEADER_SIZE 12U

/* LMDB gives a value of more than half a page a whole one. A rest below the first size would waste
 * more of it than small pieces waste of the pages that they share. */
#define LARGE_PIECE_SIZE_MIN ((size_t)3200)
#define SMALL_PIECE_SIZE ((size_t)480)

/* A transaction walks through the blocks once this many in a row lay at most two blocks from the one before. */
#define WALK_BLOCKS_MIN 3U
#define NEAR_DISTANCE_MAX ((uint64_t)2 * BLOCK_RECORDS_MAX)

#define BLOCK_READ_AHEAD_SIZE_MAX ((uint64_t)256 << 10U)

static struct slice key_of(uint64_t below, unsigned piece, uint8_t storage[KEY_SIZE])
{
    storage[0] = BLOCK_ROW_RECORDS;
    (void)big_endian_put(big_endian_put(storage + 1, below, 8), piece, 2);
    return (struct slice){.data = storage, .size = KEY_SIZE};
}

static void fail_block(struct txn *txn, uint64_t sequence, const char *what)
{
    txn_fail(txn, fail(STATUS_CORRUPT, "the block of record %llu %s", (unsigned long long)sequence,
                       what));
}

/* ---- Directories ---- */

struct directory {
    /* The sequence before its first. */
    uint64_t base;
    uint8_t places[DIRECTORY_PLACES * PLACE_SIZE];
};

static uint64_t base_of(uint64_t sequence)
{
    return (sequence - 1) / DIRECTORY_PLACES * DIRECTORY_PLACES;
}

/* The stored places of the sequences above `base`; NULL if there are none. */
static const uint8_t *find_places(struct txn *txn, uint64_t base)
{
    uint8_t key[KEY_SIZE];
    struct slice stored;
    if (!txn_get(txn, TABLE_BLOCK, key_of(base, 0, key), &stored)) {
        return NULL;
    }
    if (stored.size != DIRECTORY_PLACES * PLACE_SIZE) {
        fail_block(txn, base + 1, "has a directory that does not parse");
        return NULL;
    }
    return stored.data;
}

static struct block_place place_get(const uint8_t *places, uint64_t sequence)
{
    const uint8_t *at = places + (sequence - 1) % DIRECTORY_PLACES * PLACE_SIZE;
    const uint64_t number = big_endian_get(at, 2);
    return (struct block_place){.block = number == 0 ? 0 : block_span_base(sequence) + number,
                                .flags = at[2]};
}

static void place_set(uint8_t *places, uint64_t sequence, struct block_place place)
{
    uint8_t *at = places + (sequence - 1) % DIRECTORY_PLACES * PLACE_SIZE;
    at = big_endian_put(at, place.block == 0 ? 0 : place.block - block_span_base(sequence), 2);
    *at = (uint8_t)place.flags;
}

static void directory_get(struct txn *txn, uint64_t sequence, struct directory *out)
{
    *out = (struct directory){.base = base_of(sequence)};
    const uint8_t *places = find_places(txn, out->base);
    if (places != NULL) {
        memcpy(out->places, places, sizeof out->places);
    }
}

/* A directory without places is deleted. */
static void directory_put(struct txn *txn, const struct directory *directory)
{
    static const struct directory empty;
    const struct slice value = {.data = directory->places, .size = sizeof directory->places};
    uint8_t key[KEY_SIZE];
    if (memcmp(directory->places, empty.places, sizeof empty.places) == 0) {
        txn_delete(txn, TABLE_BLOCK, key_of(directory->base, 0, key));
    } else {
        txn_put(txn, TABLE_BLOCK, key_of(directory->base, 0, key), value);
    }
}

/* Let the places of the records name their block, with these flags; without flags, no block. */
static void set_places(struct txn *txn, const struct block_records *records, const uint8_t *flags)
{
    for (size_t i = 0; i < records->count;) {
        struct directory directory;
        directory_get(txn, records->sequences[i], &directory);
        for (; i < records->count && base_of(records->sequences[i]) == directory.base; i++) {
            place_set(directory.places, records->sequences[i],
                      flags == NULL ? (struct block_place){0}
                                    : (struct block_place){records->sequences[0], flags[i]});
        }
        directory_put(txn, &directory);
    }
}

struct block_place block_table_place(struct txn *txn, uint64_t sequence)
{
    const uint8_t *places = sequence == 0 ? NULL : find_places(txn, base_of(sequence));
    return places == NULL ? (struct block_place){0} : place_get(places, sequence);
}

void block_table_set(struct txn *txn, uint64_t sequence, struct block_place place)
{
    struct directory directory;
    directory_get(txn, sequence, &directory);
    place_set(directory.places, sequence, place);
    directory_put(txn, &directory);
}

/* The sequence that the nearest row is about: above the rows of `base`, or below them. 0: none. */
static uint64_t find_neighbour(struct txn *txn, uint64_t base, bool upwards)
{
    uint8_t key[KEY_SIZE];
    uint64_t sequence = 0;
    struct scan scan;
    scan_open(&scan, txn, TABLE_BLOCK);
    bool found = scan_seek(&scan, upwards ? key_of(base + DIRECTORY_PLACES - 1, UINT16_MAX, key)
                                          : key_of(base, 0, key));
    if (!upwards) {
        found = found ? scan_previous(&scan) : scan_last(&scan);
    }
    if (found && scan.key.size == KEY_SIZE &&
        *(const uint8_t *)scan.key.data == BLOCK_ROW_RECORDS) {
        sequence = big_endian_get((const uint8_t *)scan.key.data + 1, 8) + 1;
    }
    scan_close(&scan);
    return sequence != 0 && (upwards ? base_of(sequence) > base : base_of(sequence) < base)
               ? sequence
               : 0;
}

/* The nearest sequence from this one on that is in a block, within its directory. 0: none. */
static uint64_t find_in_directory(struct txn *txn, uint64_t from, bool upwards)
{
    const uint64_t base = base_of(from);
    const uint8_t *places = find_places(txn, base);
    for (; places != NULL && from != 0 && base_of(from) == base;
         from = upwards ? from + 1 : from - 1) {
        if (place_get(places, from).block != 0) {
            return from;
        }
    }
    return 0;
}

uint64_t block_table_next(struct txn *txn, uint64_t from)
{
    for (from += from == 0; from != 0; from = find_neighbour(txn, base_of(from), true)) {
        const uint64_t found = find_in_directory(txn, from, true);
        if (found != 0) {
            return found;
        }
    }
    return 0;
}

uint64_t block_table_previous(struct txn *txn, uint64_t from)
{
    while (from != 0) {
        const uint64_t found = find_in_directory(txn, from, false);
        if (found != 0) {
            return found;
        }
        from = find_neighbour(txn, base_of(from), false);
        from = from == 0 ? 0 : base_of(from) + DIRECTORY_PLACES;
    }
    return 0;
}

/* ---- Reading blocks ---- */

static bool get_piece(struct txn *txn, uint64_t first, unsigned piece, struct slice *out)
{
    uint8_t key[KEY_SIZE];
    return piece < UINT16_MAX && txn_get(txn, TABLE_BLOCK, key_of(first - 1, piece, key), out);
}

/* `piece` is the block's first. Failures are latched. */
static void join_pieces(struct txn *txn, uint64_t first, struct slice piece, struct buffer *out)
{
    const uint64_t size = FRAME_HEADER_SIZE + big_endian_get((const uint8_t *)piece.data + 8, 4);
    unsigned number = 1;
    /* Pieces that were written together mostly lie side by side, each behind the header of its page. */
    if (!txn->reads_ahead && size > 2 * piece.size) {
        read_ahead_range(piece.data,
                         size < BLOCK_READ_AHEAD_SIZE_MAX ? size : BLOCK_READ_AHEAD_SIZE_MAX);
    }
    do {
        if (!buffer_try_append(out, piece.data, piece.size)) {
            txn_fail(txn, fail(STATUS_NO_MEMORY, "read a record"));
        }
    } while (out->size < size && get_piece(txn, first, ++number, &piece));
    if (out->size != size) {
        fail_block(txn, first, "lacks a piece");
    }
}

static void detect_walk(struct txn *txn, uint64_t first)
{
    const uint64_t last = txn->last_block;
    const bool is_near = (first > last ? first - last : last - first) <= NEAR_DISTANCE_MAX;
    txn->near_block_count = is_near ? txn->near_block_count + 1 : 0;
    txn->last_block = first;
    txn_set_read_ahead(txn, txn->near_block_count >= WALK_BLOCKS_MIN);
}

static struct record_block *decode(struct txn *txn, uint64_t first, struct slice piece)
{
    struct record_block *block = NULL;
    struct buffer joined = {0};
    detect_walk(txn, first);
    join_pieces(txn, first, piece, &joined);
    if (!failed(txn->status)) {
        const struct slice frame = {.data = joined.data + FRAME_HEADER_SIZE,
                                    .size = joined.size - FRAME_HEADER_SIZE};
        const struct status status = record_block_decode(frame, &block);
        if (status.code == STATUS_NO_MEMORY) {
            txn_fail(txn, status);
        } else if (failed(status) || block->records.sequences[0] != first) {
            fail_block(txn, first, "does not parse");
            free(block);
            block = NULL;
        }
    }
    buffer_release(&joined);
    return block;
}

/* The caller holds what is returned. */
static struct record_block *fetch(struct txn *txn, uint64_t first)
{
    struct slice piece;
    if (!get_piece(txn, first, 1, &piece) || piece.size < FRAME_HEADER_SIZE) {
        fail_block(txn, first, "is missing");
        return NULL;
    }
    const uint64_t checksum = big_endian_get(piece.data, 8);
    struct record_block *block = block_cache_find(txn->block_cache, first, checksum);
    txn->blocks_read++;
    if (block == NULL) {
        block = decode(txn, first, piece);
        if (block != NULL && txn->bypasses_cache) {
            block_cache_bypass(block, checksum);
        } else if (block != NULL) {
            block_cache_add(txn->block_cache, block, checksum);
        }
    }
    return block;
}

static bool is_block(const struct record_block *block, uint64_t first)
{
    return block != NULL && block->records.sequences[0] == first;
}

/* `blocks` has the one that was used last in front. */
const struct record_block *block_table_read(struct txn *txn, uint64_t first, bool briefly)
{
    struct record_block **held = briefly ? &txn->brief_block : txn->blocks;
    const size_t last = briefly ? 0 : TXN_BLOCKS_HELD - 1;
    size_t at = 0;
    while (at < last && !is_block(held[at], first)) {
        at++;
    }
    struct record_block *block = held[at];
    if (!is_block(block, first)) {
        block_cache_release(txn->block_cache, block);
        block = fetch(txn, first);
    }
    for (; at > 0; at--) {
        held[at] = held[at - 1];
    }
    held[0] = block;
    return block;
}

void block_table_release(struct txn *txn)
{
    for (size_t i = 0; i < TXN_BLOCKS_HELD; i++) {
        block_cache_release(txn->block_cache, txn->blocks[i]);
        txn->blocks[i] = NULL;
    }
    block_cache_release(txn->block_cache, txn->brief_block);
    txn->brief_block = NULL;
}

/* ---- Adding and removing blocks ---- */

static const uint8_t count_key = BLOCK_ROW_COUNT;

bool block_table_count(struct txn *txn, uint64_t *out)
{
    struct slice stored;
    const bool found = txn_get(txn, TABLE_BLOCK, (struct slice){&count_key, 1}, &stored);
    *out = found ? u64_of_key(txn, stored) : 0;
    return found;
}

static void change_count(struct txn *txn, size_t added, size_t removed)
{
    uint64_t count;
    uint64_t storage;
    (void)block_table_count(txn, &count);
    txn_put(txn, TABLE_BLOCK, (struct slice){&count_key, 1},
            u64_key(count + added - removed, &storage));
}

void block_table_add(struct txn *txn, struct slice frame, const struct block_records *records,
                     const uint8_t flags[BLOCK_RECORDS_MAX])
{
    struct buffer *joined = &txn->scratch;
    uint8_t header[FRAME_HEADER_SIZE];
    (void)big_endian_put(big_endian_put(header, mix_page(0, frame), 8), frame.size, 4);
    buffer_clear(joined);
    if (!buffer_try_append(joined, header, sizeof header) ||
        !buffer_try_append(joined, frame.data, frame.size)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "store a block of records"));
        return;
    }
    set_places(txn, records, flags);
    unsigned number = 1;
    for (size_t at = 0; at < joined->size; number++) {
        const size_t left = joined->size - at;
        const size_t size_max = left < LARGE_PIECE_SIZE_MIN ? SMALL_PIECE_SIZE : BLOCK_PAGE_SIZE;
        const struct slice piece = {.data = joined->data + at,
                                    .size = left < size_max ? left : size_max};
        uint8_t key[KEY_SIZE];
        txn_put(txn, TABLE_BLOCK, key_of(records->sequences[0] - 1, number, key), piece);
        at += piece.size;
    }
    change_count(txn, records->count, 0);
}

void block_table_remove(struct txn *txn, const struct record_block *block)
{
    const uint64_t first = block->records.sequences[0];
    struct slice piece;
    uint8_t key[KEY_SIZE];
    for (unsigned number = 1; get_piece(txn, first, number, &piece); number++) {
        txn_delete(txn, TABLE_BLOCK, key_of(first - 1, number, key));
    }
    set_places(txn, &block->records, NULL);
    change_count(txn, 0, block->records.count);
    block_cache_drop(txn->block_cache, block->checksum);
}
