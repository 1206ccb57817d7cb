/*
 * The row "tenant" of TABLE_META.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_TENANT_ROW_H
#define STORE_TENANT_ROW_H

#include "db/txn.h"
#include "store/tenant.h"

/* Zero before it was ever put. */
void tenant_row_get(struct txn *txn, struct tenant_view *out);
void tenant_row_put(struct txn *txn, const struct tenant_view *row);

#endif
