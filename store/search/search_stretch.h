/*
 * The runs that are in use: neither merged away nor trimmed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SEARCH_STRETCH_H
#define STORE_SEARCH_STRETCH_H

#include "search_index.h"

/* A run that is in use, and which of its entries: a merge under way moves them, the lowest first. */
struct stretch {
    uint64_t run;
    uint64_t first_sequence;
    uint64_t last_sequence;
    uint64_t from; /* Those below are in the run that it is merged into. */
    uint64_t end;  /* Those from this one on are still in the runs that are merged into it. */
};

struct stretches {
    struct stretch *items; /* The newest first, in the transaction's arena. */
    size_t count;
};

/* None after a failure. */
struct stretches stretches_find(struct txn *txn, const struct search_state *state);

#endif
