/*
 * Retention: its settings, and the commands by which the leader deletes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply.h"
#include "expiry.h"
#include "rows/retention_row.h"
#include "search/search_purge.h"
#include "store/command.h"

enum refusal apply_retention_set(struct apply *apply, const struct retention_set *set)
{
    struct retention_row row;
    if (set->days == 0 || (set->days > RETENTION_DAYS_MAX && set->days != RETENTION_FOREVER)) {
        return REFUSAL_FIELD;
    }
    retention_row_get(apply->txn, apply->stamp->at_ms, &row);
    row.days_set[set->retention_class] = set->days;
    row.clock_ms = apply->stamp->at_ms;
    row.waits_until_ms = 0;
    retention_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}

enum refusal apply_records_expire(struct apply *apply, const struct records_expire *expire)
{
    if (expire->count == 0 && expire->for_space) {
        return REFUSAL_FIELD;
    }
    apply->value = (uint32_t)expiry_run(apply->txn, apply->stamp->at_ms, expire);
    return REFUSAL_NONE;
}

enum refusal apply_index_purge(struct apply *apply, const struct index_purge *purge)
{
    if (purge->entries == 0) {
        return REFUSAL_FIELD;
    }
    search_purge_step(apply->txn, apply->stamp->at_ms, purge->entries);
    return REFUSAL_NONE;
}
