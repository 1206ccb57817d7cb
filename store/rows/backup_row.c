/*
 * Reading and writing the row about backups.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "backup_row.h"

void backup_row_get(struct txn *txn, struct backup_view *out)
{
    if (!row_get(txn, TABLE_META, slice_of("backup"), &backup_view_codec, out)) {
        *out = (struct backup_view){0};
    }
}

void backup_row_put(struct txn *txn, const struct backup_view *row)
{
    row_put(txn, TABLE_META, slice_of("backup"), &backup_view_codec, row);
}
