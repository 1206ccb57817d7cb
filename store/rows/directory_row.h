/*
 * The directory's row in the meta table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_DIRECTORY_ROW_H
#define STORE_DIRECTORY_ROW_H

#include "rows.h"
#include "store/directory.h"

/* False while no directory is enabled; `*out` then has the last generation, and nothing else. */
bool directory_row_get(struct txn *txn, struct directory_view *out);
void directory_row_put(struct txn *txn, const struct directory_view *row);

#endif
