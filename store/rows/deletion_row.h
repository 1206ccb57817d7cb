/*
 * Rows of the meta table about deleting: "deletion" with the limits and confirmations, and "deletion/NUMBER" for
 * each line of the deletion log.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_DELETION_ROW_H
#define STORE_DELETION_ROW_H

#include "db/txn.h"
#include "store/deletion_view.h"

/* Zero if there is no row yet. */
void deletion_row_get(struct txn *txn, struct deletion_view *out);
void deletion_row_put(struct txn *txn, const struct deletion_view *row);

/* Where the row has the confirmation for this reason and class. */
struct confirmation *deletion_row_confirmation(struct deletion_view *row, uint64_t reason,
                                               uint64_t retention_class);

bool deletion_line_get(struct txn *txn, uint64_t number, struct deletion_line *out);

/* Add these figures to today's line of their kind, or begin a line; `row->last_line` follows. */
void deletion_line_add(struct txn *txn, struct deletion_view *row, struct deletion_line added);

#endif
