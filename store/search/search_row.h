/*
 * Rows of the search index: their keys, and the packed numbers that most of them hold.
 *
 * All of the index lies in one table, which is derived from the others and no part of the rolling
 * digest. The highest byte of a key's first word tells what a row is:
 *
 *     0      a block of the index of 0.1.0 (search_index.h): sequences / 4,096
 *     1-4    a page of a run of level 0 to 3 (search_run.h): run, last entry of the page
 *     5      a dead letter that outlived its run (search_index.h): hash, sequence
 *     6      the times of 256 records (search_time.h): sequences / 256
 *     7      the lowest and highest time of 65,536 records: sequences / 65,536
 *     8      how far the index is, and how far index_rekey is (search_index.h); see enum search_state_row
 *     9      the classes of 1,024 records (inventory.h): lot
 *     10     when a lot is due: class and time, lot
 *     11     expired records that the runs still have (search_purge.h): sequences / 2^20
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SEARCH_ROW_H
#define STORE_SEARCH_ROW_H

#include <endian.h>
#include <string.h>

#include "db/txn.h"

enum search_row {
    SEARCH_ROW_BLOCK = 0,
    SEARCH_ROW_RUN = 1, /* And the level. */
    SEARCH_ROW_LETTER = 5,
    SEARCH_ROW_TIMES = 6,
    SEARCH_ROW_SPAN = 7,
    SEARCH_ROW_STATE = 8,
    SEARCH_ROW_LOT = 9,
    SEARCH_ROW_DUE = 10,
    SEARCH_ROW_PURGE = 11,
};

/* The numbers of the rows of SEARCH_ROW_STATE. The index's own is 0. */
enum search_state_row {
    SEARCH_STATE_TOTALS = 1,
    SEARCH_STATE_PURGE = 2,
    SEARCH_STATE_SEAM = 3,
};

#define SEARCH_ROW_SHIFT 56U
#define SEARCH_ROW_NUMBER ((UINT64_C(1) << SEARCH_ROW_SHIFT) - 1)

/* The first word of a row's key. */
static inline uint64_t search_row_word(unsigned row, uint64_t number)
{
    return (uint64_t)row << SEARCH_ROW_SHIFT | number;
}

/* Two words as a key; `storage` holds its bytes. */
struct slice search_row_pair(uint64_t first, uint64_t second, uint64_t storage[2]);

/* The words of a key; false if it is no pair. */
bool search_row_words(struct slice key, uint64_t out[2]);

/* How many entries a purge that is under way has taken out of this run (search_purge.h). */
uint64_t search_row_seam(struct txn *txn, uint64_t run);

/* Numbers packed side by side, in any order: width 1, lowest 8, then for each number its difference to
 * the lowest, `width` bytes. Borrows from the row. */
struct numbers {
    uint64_t lowest;
    uint64_t mask;
    size_t width;
    size_t count;
    const uint8_t *differences;
};

#define NUMBERS_HEADER_SIZE ((size_t)9)

/* False if the bytes are none. */
bool numbers_parse(struct slice bytes, struct numbers *out);

/* Reads the eight bytes that end with the difference: before the first one stands the header. */
static inline uint64_t numbers_get(const struct numbers *numbers, size_t i)
{
    uint64_t word;
    memcpy(&word, numbers->differences + (i + 1) * numbers->width - sizeof word, sizeof word);
    return numbers->lowest + (be64toh(word) & numbers->mask);
}

/* How many of them are below this one; they ascend. */
size_t numbers_below(const struct numbers *numbers, uint64_t number);

/* The width that a difference needs: 1 to 8 bytes. */
size_t numbers_width(uint64_t difference);

/* Append the packed numbers; none is below `lowest`. False when memory runs out. */
bool numbers_append(struct buffer *out, const uint64_t *numbers, size_t count, uint64_t lowest,
                    size_t width);

#endif
