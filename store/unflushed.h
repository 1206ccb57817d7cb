/*
 * What was applied since the last flush, as far as a search could notice it: store_flush_for().
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_UNFLUSHED_H
#define STORE_UNFLUSHED_H

#include <stdbool.h>
#include <stdint.h>

#define UNFLUSHED_FILTER_WORDS 4096 /* For some ten thousand different keys. */

struct unflushed {
    bool concerns_all; /* More happened than that records came in. */
    uint64_t flushed;  /* The last sequence that is. */
    uint64_t noted; /* The filter has the keys of the messages of those above it, up to this one. */
    uint64_t filter[UNFLUSHED_FILTER_WORDS];
};

/* Everything up to this sequence is flushed. */
void unflushed_reset(struct unflushed *unflushed, uint64_t last_sequence);

#endif
