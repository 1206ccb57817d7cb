/*
 * Where the blocks are stored, and how a sequence leads to its block. The first byte of a key in
 * TABLE_BLOCK tells what a row is:
 *
 *     0                          how many records are in blocks 8; there from the first block on
 *     1, ...                     a page of identities (identity_pages.h)
 *     2, sequence 8, 0 0         the directory of the 256 sequences above this one. For each:
 *                                its block 2, its flags 1
 *     2, sequence 8, piece 2     piece 1, 2, ... of the block that begins above this sequence.
 *                                Together: checksum of the frame 8, its size 4, the frame
 *
 * A directory names a block by the place of its first sequence in the span, from 1 on; 0 is none.
 * Flags lie outside the block because they change. No piece is larger than a page, so LMDB never
 * needs free pages that lie side by side.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_BLOCK_TABLE_H
#define STORE_BLOCK_TABLE_H

#include "record_block.h"

enum block_row {
    BLOCK_ROW_COUNT = 0,
    BLOCK_ROW_IDENTITIES = 1,
    BLOCK_ROW_RECORDS = 2,
};

/* With the checksum of 8 bytes and LMDB's header of 16, a value of this size fills a page. */
#define BLOCK_PAGE_SIZE ((size_t)4072)

/* What a directory says of one sequence. */
struct block_place {
    /* The first sequence of its block; 0 if it is in none. */
    uint64_t block;
    unsigned flags;
};

/* ---- Reading ---- */

struct block_place block_table_place(struct txn *txn, uint64_t sequence);

/* The nearest sequence that is in a block: at or above `from`, or at or below it. 0: none. */
uint64_t block_table_next(struct txn *txn, uint64_t from);
uint64_t block_table_previous(struct txn *txn, uint64_t from);

/* A block that exists; NULL after a failure. The transaction holds it until it has read
 * TXN_BLOCKS_HELD - 1 others. A block that is read `briefly` displaces only the last such one. */
const struct record_block *block_table_read(struct txn *txn, uint64_t first, bool briefly);

/* Let go of all blocks that the transaction holds. */
void block_table_release(struct txn *txn);

/* False if there never was a block. Otherwise `*out` is how many records are in blocks. */
bool block_table_count(struct txn *txn, uint64_t *out);

/* ---- Changes ---- */

/* Store the frame of these records, and their places with these flags. */
void block_table_add(struct txn *txn, struct slice frame, const struct block_records *records,
                     const uint8_t flags[BLOCK_RECORDS_MAX]);

/* Change the place of a sequence that is in a block. */
void block_table_set(struct txn *txn, uint64_t sequence, struct block_place place);

/* Delete a block that the transaction holds, and the places that still name it. */
void block_table_remove(struct txn *txn, const struct record_block *block);

#endif
