/*
 * Queries on the list of appliances.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/appliance_row.h"
#include "store/appliance.h"
#include "store_state.h"

/* A period that `from_ms` lies in counts in proportion. */
static uint64_t sum_from(struct codec_list list, uint64_t from_ms, uint64_t period_ms)
{
    const struct appliance_count *counts = list.items;
    uint64_t sum = 0;
    for (size_t i = 0; i < list.count; i++) {
        if (counts[i].at_ms >= from_ms) {
            sum += counts[i].count;
        } else if (counts[i].at_ms + period_ms > from_ms) {
            sum += counts[i].count * (counts[i].at_ms + period_ms - from_ms) / period_ms;
        }
    }
    return sum;
}

static struct appliance_view view_of(const struct appliance_row *row, uint64_t now_ms)
{
    uint64_t hour_ago_ms = now_ms > APPLIANCE_HOUR_MS ? now_ms - APPLIANCE_HOUR_MS : 0;
    struct habit habit;
    appliance_row_get_habit(row, &habit);
    return (struct appliance_view){
        .serial = row->serial,
        .host = row->host,
        .logs = row->logs,
        .first_arrival_ms = row->first_arrival_ms,
        .last_arrival_ms = row->last_arrival_ms,
        .silent_at_ms = habit_silent_at_ms(&habit, row->last_arrival_ms),
        .records_last_hour = sum_from(row->records, hour_ago_ms, APPLIANCE_STEP_MS),
        .lines = sum_from(row->lines, 0, APPLIANCE_HOUR_MS),
        .lines_not_understood = sum_from(row->lines_not_understood, 0, APPLIANCE_HOUR_MS),
    };
}

struct status store_appliances(struct store *store, struct arena *arena, uint64_t now_ms,
                               struct codec_list *out)
{
    struct appliance_row *rows = arena_alloc(arena, STORE_APPLIANCES_MAX, sizeof *rows);
    struct appliance_view *views = arena_alloc(arena, STORE_APPLIANCES_MAX, sizeof *views);
    if (rows == NULL || views == NULL) {
        return fail(STATUS_NO_MEMORY, "read appliances");
    }
    struct txn txn;
    reader_begin(&txn, store, arena);
    size_t count = appliance_rows(&txn, rows);
    struct status status = reader_end(&txn, store, true, "appliances");
    *out = (struct codec_list){.items = views, .count = failed(status) ? 0 : count};
    for (size_t i = 0; i < out->count; i++) {
        views[i] = view_of(&rows[i], now_ms);
    }
    return status;
}

struct status store_appliance(struct store *store, struct arena *arena, uint64_t now_ms,
                              struct slice serial, struct appliance_view *out)
{
    struct txn txn;
    struct appliance_row row;
    reader_begin(&txn, store, arena);
    bool found = appliance_row_get(&txn, serial, &row);
    if (found) {
        *out = view_of(&row, now_ms);
    }
    return reader_end(&txn, store, found, "appliance");
}
