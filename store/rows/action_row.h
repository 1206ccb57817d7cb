/*
 * Rows of response actions, in the table of names: "action/" and its number, and "action_request/" and the id of the
 * request that asked for it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_ACTION_ROW_H
#define STORE_ACTION_ROW_H

#include "db/txn.h"
#include "store/store.h"

bool action_row_get(struct txn *txn, uint64_t number, struct action_view *out);
void action_row_put(struct txn *txn, const struct action_view *row);
void action_row_delete(struct txn *txn, const struct action_view *row);

/* The number of the request's first action; 0 if there is none. */
uint64_t action_row_find(struct txn *txn, struct slice request_id);

/* The highest number; 0 before the first. Numbers have no gaps. */
uint64_t action_row_last(struct txn *txn);

#endif
