/*
 * The forecast: what is kept of each kind of record, and when a limit is reached at the present rates.
 *
 * Each class grows by its daily rate until it has its retention's days. The store, the disk and records_max
 * are compared with the sum, day by day. A plan that waits is taken to go on waiting. Other overdue records count only
 * against the disk, because the two limits delete them first, at no loss.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_FORECAST_H
#define SERVER_FORECAST_H

#include "node/daemon.h"
#include "protocol/retention_messages.h"
#include "retention/deletion_plan.h"

/* What records may take. UINT64_MAX: no limit. */
struct forecast_limits {
    uint64_t store_size;
    uint64_t disk_size;
    uint64_t records_max;
};

/* Of this node. */
struct forecast_limits forecast_limits_of(struct daemon *daemon);

/* All of `out` but its freshness. It borrows `kinds`. */
void forecast_make(const struct retention_view *view, const struct deletion_plans *plans,
                   struct forecast_limits limits,
                   struct rpc_retention_kind kinds[RETENTION_CLASS_COUNT],
                   struct rpc_retention *out);

#endif
