/*
 * Reading the index for whole segments, by way of excerpts in the summary cache: the records of a
 * frequent key as a set, and the times of a segment in coarse pieces.
 *
 * Only a settled segment has excerpts: none of it is trimmed, and the runs have all its records
 * with their final keys. From then on its entries and times are only ever deleted, with records
 * that expire, and the cache then drops the segment's excerpts. Revisions and retried dead letters
 * get new sequences and leave old entries as they are.
 *
 * Call inside a transaction, while no other state can be installed. Failures are latched in it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_INDEX_EXCERPT_H
#define STORE_INDEX_EXCERPT_H

#include "search_index.h"
#include "summary_cache.h"

/* Set the bits of the sequences that the runs list under the hash. The range begins with a segment,
 * and has no bit set in a settled one. */
void index_excerpt_mark(struct summary_cache *cache, struct txn *txn,
                        const struct search_state *state, uint64_t hash, struct bit_range range);

/* Sequences of one word of a segment. No record among them lies outside the two times. */
struct time_piece {
    uint64_t word;
    uint64_t bits;
    uint64_t lowest_ms;
    uint64_t highest_ms;
};

/* Make `out->content` the pieces of the segment that begins at `out->first`; each sequence is in
 * one. Most pieces lie within an hour of UTC. False if the segment is not settled, or for want of
 * memory. */
bool index_excerpt_times(struct summary_cache *cache, struct txn *txn, struct summary *out);

#endif
