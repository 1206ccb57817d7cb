/*
 * Storing and extending the periods of deleted records that were dated in the future.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "misdated_row.h"

#include "base/units.h"
#include "store/retention_view.h"

/* A date that is further from all periods is taken for another mistake. */
#define DISTANCE_MS_MAX (7 * DAY_MS)

void misdated_row_get(struct txn *txn, struct misdated *out)
{
    if (!row_get(txn, TABLE_META, slice_of("misdated"), &misdated_codec, out)) {
        *out = (struct misdated){0};
    }
}

bool misdated_meets(const union list_of_misdated_period *periods, uint64_t since_ms,
                    uint64_t until_ms)
{
    const struct misdated_period *items = periods->items;
    for (size_t i = 0; i < periods->count && since_ms <= until_ms; i++) {
        if (items[i].oldest_ms <= until_ms && items[i].newest_ms >= since_ms) {
            return true;
        }
    }
    return false;
}

/* Of a time outside the period. */
static uint64_t distance_ms(struct misdated_period period, uint64_t time_ms)
{
    return time_ms < period.oldest_ms ? period.oldest_ms - time_ms : time_ms - period.newest_ms;
}

void misdated_row_add(struct txn *txn, bool is_web, uint64_t time_ms)
{
    struct misdated row;
    misdated_row_get(txn, &row);
    union list_of_misdated_period *list = is_web ? &row.web : &row.mail;
    if (misdated_meets(list, time_ms, time_ms)) {
        return;
    }
    struct misdated_period periods[MISDATED_PERIODS_MAX];
    struct misdated_period *nearest = NULL;
    for (size_t i = 0; i < list->count; i++) {
        periods[i] = list->items[i];
        if (nearest == NULL || distance_ms(periods[i], time_ms) < distance_ms(*nearest, time_ms)) {
            nearest = &periods[i];
        }
    }
    if (nearest == NULL ||
        (distance_ms(*nearest, time_ms) > DISTANCE_MS_MAX && list->count < MISDATED_PERIODS_MAX)) {
        periods[list->count++] = (struct misdated_period){time_ms, time_ms};
    } else if (time_ms < nearest->oldest_ms) {
        nearest->oldest_ms = time_ms;
    } else {
        nearest->newest_ms = time_ms;
    }
    list->items = periods;
    row_put(txn, TABLE_META, slice_of("misdated"), &misdated_codec, &row);
}
