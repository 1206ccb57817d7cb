/*
 * Rows of the meta table for the spans of imports (store/imports.h): "import/NUMBER", and "import" with the last number.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_IMPORT_ROW_H
#define STORE_IMPORT_ROW_H

#include "db/txn.h"
#include "store/imports.h"

/* 0 if there is no span. */
uint64_t import_row_last(struct txn *txn);

bool import_row_get(struct txn *txn, uint64_t number, struct import_span *out);

/* Extend the span that ends just before this one, or begin one. */
void import_row_add(struct txn *txn, struct import_span added);

#endif
