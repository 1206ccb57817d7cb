/*
 * The archive's row in the meta table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_ARCHIVE_ROW_H
#define STORE_ARCHIVE_ROW_H

#include "db/txn.h"
#include "store/archive.h"

struct archive_expire;
struct archive_month;

/* Of the cluster: from it on the row has a ledger. */
#define ARCHIVE_LEDGER_LEVEL 4

/* Likewise, a gap. */
#define ARCHIVE_GAP_LEVEL 5

bool archive_month_is_due(const struct archive_month *month, const struct archive_expire *expire);

/* False while no archive is enabled; `*out` then has what outlives archive_disable. */
bool archive_row_get(struct txn *txn, struct archive_view *out);
void archive_row_put(struct txn *txn, const struct archive_view *row);

/* After a restore or a recovery, an enabled archive may be ahead of the state (server/archive/archive_gap.h). */
void archive_row_open_gap(struct txn *txn, uint64_t lineage, uint64_t now_ms);

/* The highest sequence that may be deleted: UINT64_MAX without an archive. */
uint64_t archive_row_limit(struct txn *txn);

#endif
