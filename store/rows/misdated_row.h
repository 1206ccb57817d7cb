/*
 * The row "misdated" of the meta table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_MISDATED_ROW_H
#define STORE_MISDATED_ROW_H

#include "db/txn.h"
#include "store/misdated.h"

/* Empty lists if there is no row yet. */
void misdated_row_get(struct txn *txn, struct misdated *out);

/* A record with this date in the future is deleted. */
void misdated_row_add(struct txn *txn, bool is_web, uint64_t time_ms);

#endif
