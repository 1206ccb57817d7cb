/*
 * When the indexed records were observed, apart from the records: so that a window of time is answered
 * without reading what lies outside it, and counted without reading what lies inside.
 *
 * One row holds the times of 256 records, another the lowest and highest of 65,536 sequences. Once half of the 256
 * have expired, the row is thinned: a byte 0, a bit for each sequence that has expired, and the times of the others.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SEARCH_TIME_H
#define STORE_SEARCH_TIME_H

#include "search_row.h"

#define TIME_BLOCK ((uint64_t)256)  /* Sequences of one row. */
#define TIME_SPAN ((uint64_t)65536) /* Sequences of one pair. */

/* The times of the 256 sequences from `first` on; where there is no record, any of the others. */
void search_time_put(struct txn *txn, uint64_t first, const uint64_t times_ms[TIME_BLOCK]);

/* Drop the times of the expired among the 256 sequences from `first` on, if that is worth it. */
void search_time_thin(struct txn *txn, uint64_t first, const uint64_t expired[TIME_BLOCK / 64]);

struct time_pair {
    uint64_t lowest_ms;
    uint64_t highest_ms;
};

/* Reading them, with a window of time in mind. Remembers the rows it read last. */
struct search_time {
    struct txn *txn;
    uint64_t since_ms;
    uint64_t until_ms; /* 0: no end. */
    uint64_t block;    /* Sequence it begins with; 0: none was read. */
    struct numbers times;
    /* For the times of a thinned row; in the transaction's arena. */
    uint8_t *expanded;
    uint64_t span;
    struct time_pair pair;
};

/* Do the times from the first to the second one touch the window? Do they all lie in it? */
bool search_time_touches(const struct search_time *time, uint64_t lowest_ms, uint64_t highest_ms);
bool search_time_holds(const struct search_time *time, uint64_t lowest_ms, uint64_t highest_ms);

/* The 65,536 sequences that this one is among; false if their times are not kept. */
bool search_time_span(struct search_time *time, uint64_t sequence, struct time_pair *out);

/* Go down, past the sequences of which is known that none lies in the window. */
uint64_t search_time_pass(struct search_time *time, uint64_t sequence);

/* Make `times` those of the 256 sequences that this one is among; false if they are not kept. */
bool search_time_block(struct search_time *time, uint64_t sequence);

/* This sequence if it may lie in the window. Otherwise the next lower one that may, but it goes
 * down at most to the end of the 256 before. */
uint64_t search_time_skip(struct search_time *time, uint64_t sequence);

#endif
