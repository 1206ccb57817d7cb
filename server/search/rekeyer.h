/*
 * The leader gives the records of earlier levels the keys of the present one, oldest first: one
 * index_rekey a tick (store/search/search_index.h). The position is in the replicated state, so any
 * leader continues where the last one stopped. Bodies, sequences and the export are not touched.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REKEYER_H
#define SERVER_REKEYER_H

#include "compressor.h"
#include "store/store.h"

struct daemon;

/* Zero-initialised is ready. */
struct rekeyer {
    struct compressor *compressor;
    bool is_proposing;
    /* Each of these is logged once. */
    bool has_begun;
    bool lacks_space;
    /* Monotonic; set after a failure. */
    uint64_t next_at_ms;
    /* The last sequence at the previous command. */
    uint64_t last_sequence;
};

/* With every tick. The compressor is sent back to the records that have got other keys. */
void rekeyer_step(struct rekeyer *rekeyer, struct daemon *daemon, struct compressor *compressor);

#endif
