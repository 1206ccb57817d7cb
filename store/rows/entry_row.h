/*
 * The row in the meta table that holds all entries of appliances.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_ENTRY_ROW_H
#define STORE_ENTRY_ROW_H

#include "db/txn.h"
#include "store/entry.h"

/* False, with an empty view, if there has never been an entry. */
bool entry_row_get(struct txn *txn, struct entries_view *out);
void entry_row_put(struct txn *txn, const struct entries_view *row);

#endif
