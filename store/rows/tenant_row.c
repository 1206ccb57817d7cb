/*
 * Reading and writing the row of the connection to Microsoft 365.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "tenant_row.h"

void tenant_row_get(struct txn *txn, struct tenant_view *out)
{
    if (!row_get(txn, TABLE_META, slice_of(tenant_view_codec.name), &tenant_view_codec, out)) {
        *out = (struct tenant_view){0};
    }
}

void tenant_row_put(struct txn *txn, const struct tenant_view *row)
{
    row_put(txn, TABLE_META, slice_of(tenant_view_codec.name), &tenant_view_codec, row);
}

struct seal_purpose tenant_seal_purpose(void)
{
    return seal_purpose_of(slice_of("tenant_key"), 0);
}
