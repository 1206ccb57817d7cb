/*
 * The leader gives the records of earlier levels the keys of the present one, oldest first: one
 * index_rekey a tick (store/search/search_index.h). The position is in the replicated state, so any
 * leader continues where the last one stopped. Bodies, sequences and the export are not touched.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REKEYER_H
#define SERVER_REKEYER_H

#include "store/store.h"

struct index_rekey;

/* Zero-initialised is ready. */
struct rekeyer {
    /* Each of these is logged once. */
    bool has_begun;
    bool lacks_space;
    /* The last sequence at the previous command. */
    uint64_t last_sequence;
};

/* The next command, in `arena`. STATUS_NOT_FOUND if none is due. */
MUST_USE struct status rekeyer_next(struct rekeyer *rekeyer, struct store *store,
                                    struct arena *arena, struct index_rekey *out);

/* It was applied. `is_done`: it was the last. */
void rekeyer_note(struct rekeyer *rekeyer, bool is_done);

#endif
