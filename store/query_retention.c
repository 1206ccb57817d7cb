/*
 * Queries on retention: the settings, the inventory's totals, and what the leader has to propose.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/units.h"
#include "rows/record_store.h"
#include "rows/retention_row.h"
#include "search/inventory.h"
#include "search/search_purge.h"
#include "store/command.h"
#include "store/retention_view.h"
#include "store_state.h"

/* Days before today that a rate is taken over. */
#define RATE_DAYS (INVENTORY_DAYS - 2)

/* Add the records that the inventory has not taken in yet. False if they are too many to read. */
static bool add_tail(struct txn *txn, uint64_t now_ms, struct inventory_total *totals,
                     struct retention_view *out)
{
    const struct export_counters *export = &txn->head->export;
    uint64_t sequence = export->counted > export->trimmed ? export->counted : export->trimmed;
    if (export->last_sequence - sequence > LOT_SIZE) {
        return false;
    }
    while (++sequence <= export->last_sequence) {
        struct record_row row;
        if (!record_row_get(txn, sequence, &row)) {
            continue;
        }
        const enum retention_class retention_class = record_retention_class(&row);
        struct retention_class_view *view = &out->classes[retention_class];
        const uint64_t time_ms = record_age_time(&row, now_ms);
        if (totals[retention_class].count == 0 || time_ms < view->oldest_ms) {
            view->oldest_ms = time_ms;
        }
        inventory_total_add(&totals[retention_class], &row);
    }
    return true;
}

/* `scale` makes bytes of the inventory's weights. */
static void find_rate(const struct inventory_total *total, uint64_t now_ms, double scale,
                      struct retention_class_view *out)
{
    struct inventory_day sum = {.first_ms = now_ms};
    for (unsigned i = 0; i < INVENTORY_DAYS; i++) {
        const struct inventory_day *day = &total->days[i];
        if (day->count == 0 || day->first_ms > now_ms ||
            day->first_ms / DAY_MS + RATE_DAYS < now_ms / DAY_MS) {
            continue;
        }
        sum.first_ms = day->first_ms < sum.first_ms ? day->first_ms : sum.first_ms;
        sum.count += day->count;
        sum.size += day->size;
        if (day->count > out->busiest_day_count) {
            out->busiest_day_count = day->count;
        }
    }
    const double days = (double)(now_ms - sum.first_ms) / (double)DAY_MS;
    if (days >= 1) {
        out->daily_count = (uint64_t)((double)sum.count / days) + 1;
        out->daily_size = (uint64_t)((double)sum.size * scale / days) + 1;
    }
}

static void count_classes(struct txn *txn, uint64_t now_ms, uint64_t size,
                          struct retention_view *out)
{
    struct retention_view counted = *out;
    struct inventory inventory;
    uint64_t weight = 0;
    inventory_open(&inventory, txn);
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        struct lot_due first = {0};
        if (inventory_next_due(txn, (enum retention_class)i, UINT64_MAX, &first)) {
            counted.classes[i].oldest_ms = first.due_ms;
        }
        struct lot_due ahead = {.due_ms = now_ms + RECORD_AHEAD_MS_MAX};
        counted.classes[i].has_misdated =
            inventory_next_due(txn, (enum retention_class)i, UINT64_MAX, &ahead);
    }
    if (!add_tail(txn, now_ms, inventory.totals, &counted)) {
        return;
    }
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        weight += inventory.totals[i].size;
    }
    const double scale = weight == 0 ? 1 : (double)size / (double)weight;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        struct retention_class_view *view = &counted.classes[i];
        view->count = inventory.totals[i].count;
        view->size = (uint64_t)((double)inventory.totals[i].size * scale);
        view->oldest_ms = view->oldest_ms < now_ms ? view->oldest_ms : now_ms;
        find_rate(&inventory.totals[i], now_ms, scale, view);
    }
    counted.is_counted = true;
    *out = counted;
}

struct status store_retention(struct store *store, uint64_t now_ms, struct retention_view *out)
{
    struct arena arena = {0};
    struct retention_row row;
    struct store_size size;
    struct txn txn;
    store_size(store, &size);
    reader_begin(&txn, store, &arena);
    retention_row_get(&txn, now_ms, &row);
    *out = (struct retention_view){0};
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        out->classes[i] = (struct retention_class_view){
            .days_set = row.days_set[i],
            .days = retention_row_days(&row, (enum retention_class)i),
            .complete_from_ms = row.complete_from_ms[i],
        };
    }
    if (inventory_is_possible(&txn)) {
        count_classes(&txn, now_ms, size.used_by_records, out);
    }
    arena_release(&arena);
    return reader_end(&txn, store, true, "retention");
}

struct status store_retention_days_min(struct store *store, uint64_t now_ms, uint64_t *out)
{
    struct arena arena = {0};
    struct retention_row row;
    struct txn txn;
    reader_begin(&txn, store, &arena);
    retention_row_get(&txn, now_ms, &row);
    *out = UINT64_MAX;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        const uint64_t days = retention_row_days(&row, (enum retention_class)i);
        *out = days < *out ? days : *out;
    }
    arena_release(&arena);
    return reader_end(&txn, store, true, "retention");
}

void retention_view_set(struct retention_view *view, const struct retention_set *set)
{
    struct retention_row row = {0};
    view->classes[set->retention_class].days_set = set->days;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        row.days_set[i] = view->classes[i].days_set;
    }
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        view->classes[i].days = retention_row_days(&row, (enum retention_class)i);
    }
}

bool store_purge_due(struct store *store, uint64_t now_ms)
{
    struct txn txn;
    reader_begin(&txn, store, NULL);
    const bool due = search_purge_due(&txn, now_ms);
    return !failed(reader_end(&txn, store, true, "index")) && due;
}
