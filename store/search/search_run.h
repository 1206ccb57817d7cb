/*
 * Runs: what the search index consists of. A run is the sorted entries of a stretch of sequences, in
 * rows that fill one page of LMDB each.
 *
 * An entry is 60 bits, 40 of a key's hash and 20 of (sequence - 1): the same number on every level, so
 * that 16 runs of one level become one of the next by merging plain numbers. Runs of level 0, 1, 2 and 3
 * cover 2^8, 2^12, 2^16 and 2^20 sequences. Hashes may collide: whoever finds a record compares its keys.
 *
 *     row    entries of the run before this row 4, 16 checksums of 4, then the row's own entries, packed (search_row.h)
 *
 * The count before each row shows when a row is missing. Each checksum covers a sixteenth of the entries: a
 * search that finds nothing in a run verifies only the section that says so.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SEARCH_RUN_H
#define STORE_SEARCH_RUN_H

#include "search_row.h"

#define RUN_LEVELS 4U
#define RUN_FAN 16U /* Runs of one level that make one of the next. */
#define RUN_HASH_BITS 40U
#define RUN_ENTRY_BITS 20U
#define RUN_ENTRY_MASK ((UINT64_C(1) << RUN_ENTRY_BITS) - 1)

/* Of the sequences that a run of this level covers. */
static inline unsigned run_bits(unsigned level)
{
    return 8 + 4 * level;
}

/* The word of a run has this once for each pass of index_rekey that came before it, or built it. */
#define RUN_REKEYED (UINT64_C(1) << 48U)
#define RUN_NUMBER (RUN_REKEYED - 1)
#define RUN_GENERATION (SEARCH_ROW_NUMBER & ~RUN_NUMBER)

/* The first word of its rows' keys; the caller adds the generation. */
static inline uint64_t run_word(unsigned level, uint64_t number)
{
    return search_row_word(SEARCH_ROW_RUN + level, number);
}

static inline unsigned run_level(uint64_t run)
{
    return (unsigned)(run >> SEARCH_ROW_SHIFT) - SEARCH_ROW_RUN;
}

static inline uint64_t run_entry(uint64_t hash, uint64_t sequence)
{
    return hash << RUN_ENTRY_BITS | ((sequence - 1) & RUN_ENTRY_MASK);
}

struct run_page {
    uint64_t before; /* Entries of the run before this row. */
    struct numbers entries;
};

/* The page that holds the run's lowest entry at or above `entry`; false if there is none. */
bool run_seek(struct scan *scan, uint64_t run, uint64_t entry, struct run_page *out);

/* Turn from the page that the scan stands at to its neighbour; false if there is none. */
bool run_next(struct scan *scan, uint64_t run, struct run_page *page);
bool run_previous(struct scan *scan, uint64_t run, struct run_page *page);

/* False if the run has no page. */
bool run_last(struct scan *scan, uint64_t run, struct run_page *out);

#define RUN_SIFT_MAX 16U

/* Which runs may have an entry of a hash. Several are asked at once, because most of the time goes into waiting
 * for memory. */
struct run_sifting {
    uint64_t hash;
    uint64_t runs[RUN_SIFT_MAX];
    unsigned possible; /* Bit i for runs[i]. */
};

/* Rule out the runs whose pages certainly lack the hash. What is damaged is uncertain. */
void run_sift(struct scan *scan, struct run_sifting *sifting);

/* Sort entries, and let those that are there twice stand once: two keys of a record may be the same, or share
 * a hash. False when memory runs out. */
bool run_sort(struct buffer *entries);

/* Add ascending entries behind those that the run has, of which there are `before`. */
void run_append(struct txn *txn, uint64_t run, uint64_t before, const uint64_t *entries,
                size_t count);

/*
 * One of `steps_left` steps that merge the 16 runs below it into this one: the smallest entries move, an
 * equal share each step. How far the merge is, is the last entry of the new run.
 */
void run_merge(struct txn *txn, uint64_t run, uint64_t steps_left);

#endif
