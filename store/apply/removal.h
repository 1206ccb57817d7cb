/*
 * Removal: taking records out of the middle of the sequence, with all that counts or lists them
 * (docs/developers/adr/0014-retention.md). It decides nothing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_REMOVAL_H
#define STORE_REMOVAL_H

#include "search/inventory.h"

/* Sequences that one command takes into the inventory. */
#define REMOVAL_COUNTED_MAX 8192U

struct removal {
    struct inventory inventory;
    uint64_t now_ms;
    /* Deletions that the purge was not told of yet, all in the lot of this sequence. */
    uint64_t unnoted;
    uint64_t unnoted_at;
};

/* Only if inventory_is_possible(). It writes nothing. */
void removal_begin(struct removal *removal, struct txn *txn, uint64_t now_ms);

/* Delete a record that the inventory covers. If it was pending, it counts as discarded. */
void removal_take(struct removal *removal, uint64_t sequence, const struct record_row *row);

/* After the inventory was flushed: note the work for the purge, and trim the gaps at the old end. */
void removal_end(struct removal *removal);

/* The last of the sequences that follow `trimmed` and have no record; `trimmed` if there is none. */
uint64_t removal_gap_end(struct txn *txn);

#endif
