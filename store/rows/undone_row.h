/*
 * Rows of the meta table for undone messages (store/imports.h): "undone/message/KIND SERIAL ID" for each,
 * "undone/order/NUMBER" with the key of that row, and "undone" with the last number and the highest revision.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_UNDONE_ROW_H
#define STORE_UNDONE_ROW_H

#include "record_row.h"
#include "store/imports.h"

/* Zero if no such message was undone. */
struct undone_message undone_row_get(struct txn *txn, uint64_t kind, struct slice serial,
                                     struct slice id);

/* 0 if nothing was undone. */
uint64_t undone_row_last_ms(struct txn *txn);

/* Note a record that is about to be undone. */
void undone_row_add(struct txn *txn, const struct record_row *record);

#endif
