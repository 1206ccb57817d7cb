/*
 * Rows of the expiries of blocklist entries, in the table of names. Each key but the last ends with a time and a
 * term's id; the time is 0 where it is not named.
 *
 *   "block_expiry/"   struct block_expiry
 *   "block_due/"      by `due_ms`: the term's id
 *   "block_failed/"   by `expires_ms`, if it has a failure: the term's id
 *   "block_counts"    struct block_expiry_counts
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_BLOCK_EXPIRY_ROW_H
#define STORE_BLOCK_EXPIRY_ROW_H

#include "db/txn.h"
#include "store/block_expiry.h"
#include "store/schema/actions.h"

struct block_expiry_counts block_expiry_row_counts(struct txn *txn);

bool block_expiry_row_get(struct txn *txn, struct slice term_id, struct block_expiry *out);
bool block_expiry_row_next(struct txn *txn, struct block_expiry *out);
bool block_expiry_row_failed(struct txn *txn, struct block_expiry *out);

/* `term_id` has STORE_HASH_SIZE bytes. */
void block_expiry_row_put(struct txn *txn, const struct block_expiry *row);
void block_expiry_row_delete(struct txn *txn, struct slice term_id);

#endif
