/*
 * The tail: the newest records, which are in no run yet. Instead of reading all of them for every search, the
 * searches share a filter of each one's keys. It is made by the first search that needs it, and
 * holds until index_rekey gives records other keys.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SEARCH_TAIL_H
#define STORE_SEARCH_TAIL_H

#include <pthread.h>

#include "search_index.h"

#define TAIL_FILTER_WORDS 32

struct search_tail {
    pthread_mutex_t lock;
    /* Of struct search_state, when the filters were made. */
    uint64_t keyed;
    uint64_t generation;
    uint64_t sequences[INDEX_STEP]; /* Whose filter stands at this place; 0: nobody's. */
    /* A search reads the same few words of each filter, so these stand together. */
    uint64_t filters[TAIL_FILTER_WORDS][INDEX_STEP];
};

/* When the store gets another state. No search runs meanwhile. */
void search_tail_forget(struct search_tail *tail);

/* The sequences from `last` down to `first`, at most INDEX_STEP, that may fit the query. Returns how many. */
size_t search_tail_sift(struct search_tail *tail, struct txn *txn, const struct record_query *query,
                        uint64_t first, uint64_t last, uint64_t out[INDEX_STEP]);

#endif
