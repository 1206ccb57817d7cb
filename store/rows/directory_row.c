/*
 * Reading and writing the directory's row.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "directory_row.h"

#include "store/command.h"

bool directory_row_get(struct txn *txn, struct directory_view *out)
{
    if (!row_get(txn, TABLE_META, slice_of("directory"), &directory_view_codec, out)) {
        *out = (struct directory_view){0};
    }
    return out->place.urls.size > 0;
}

void directory_row_put(struct txn *txn, const struct directory_view *row)
{
    row_put(txn, TABLE_META, slice_of("directory"), &directory_view_codec, row);
}

struct seal_purpose directory_seal_purpose(void)
{
    return seal_purpose_of(slice_of("directory_password"), 0);
}
