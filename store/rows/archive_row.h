/*
 * The archive's row in the meta table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_ARCHIVE_ROW_H
#define STORE_ARCHIVE_ROW_H

#include "db/txn.h"
#include "store/archive.h"

extern const struct codec archive_place_codec;

/* False while no archive is enabled; `*out` then has the last generation, and nothing else. */
bool archive_row_get(struct txn *txn, struct archive_view *out);
void archive_row_put(struct txn *txn, const struct archive_view *row);

/* The highest sequence that may be deleted: UINT64_MAX without an archive. */
uint64_t archive_row_limit(struct txn *txn);

#endif
