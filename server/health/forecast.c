/*
 * Comparing the growth of the records with their limits.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "forecast.h"

#include "base/number.h"
#include "store/command.h"

#define HORIZON_DAYS 3653U

struct forecast_limits forecast_limits_of(struct daemon *daemon)
{
    const struct disk_watch *disk = &daemon->disk;
    struct store_size size;
    store_size(daemon->store, &size);
    const uint64_t others = number_minus(size.used, size.used_by_records);
    const uint64_t file_max = number_minus(size.on_disk + disk->space.free, disk->reserve);
    return (struct forecast_limits){
        .store_size = number_minus(size.max / 100 * RETENTION_FULL_PERCENT, others),
        .disk_size = disk->space.size == 0 ? UINT64_MAX : number_minus(file_max, others),
        .records_max = retention_records_max(&daemon->config),
    };
}

/* The records that count against a limit, and how long they stay. */
static struct retention_view counted_view(const struct retention_view *view,
                                          const struct deletion_plans *plans, bool is_disk)
{
    struct retention_view counted = *view;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        struct retention_class_view *kept = &counted.classes[i];
        const struct deletion_plan *plan =
            deletion_plans_find(plans, DELETION_AGE, (enum retention_class)i);
        if (plan != NULL && plan->waits) {
            kept->days = RETENTION_FOREVER;
        } else if (plan != NULL && !is_disk && kept->count > 0) {
            kept->size = number_minus(kept->size, kept->size / kept->count * plan->count);
            kept->count = number_minus(kept->count, plan->count);
        }
    }
    return counted;
}

/* What all classes take after so many days, in records or in bytes. */
static uint64_t taken_after(const struct retention_view *view, bool in_records, uint64_t days)
{
    uint64_t sum = 0;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        const struct retention_class_view *kept = &view->classes[i];
        const uint64_t daily = in_records ? kept->daily_count : kept->daily_size;
        const uint64_t grown = (in_records ? kept->count : kept->size) + days * daily;
        const bool is_bounded = days > 0 && daily > 0 && kept->days != RETENTION_FOREVER;
        sum += is_bounded && kept->days * daily < grown ? kept->days * daily : grown;
    }
    return sum;
}

struct reach {
    const char *limit;
    /* HORIZON_DAYS if it is not reached. */
    uint64_t full_in_days;
    /* UINT64_MAX if no rate is known. */
    uint64_t days_held;
};

static struct reach reach_of(const struct retention_view *view, const char *name, bool in_records,
                             uint64_t limit)
{
    struct reach reach = {.limit = name, .days_held = UINT64_MAX};
    uint64_t daily = 0;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        daily += in_records ? view->classes[i].daily_count : view->classes[i].daily_size;
    }
    if (daily > 0 && limit != UINT64_MAX) {
        reach.days_held = limit / daily;
    }
    /* Deleting keeps the records a little below their limit. */
    if (taken_after(view, in_records, 0) < limit - limit / 100) {
        reach.full_in_days = 1;
    }
    while (reach.full_in_days > 0 && reach.full_in_days < HORIZON_DAYS &&
           taken_after(view, in_records, reach.full_in_days) <= limit) {
        reach.full_in_days++;
    }
    return reach;
}

static const char *outlook_of(const struct retention_view *view, struct reach reach)
{
    if (!view->is_counted) {
        return "converting";
    }
    if (reach.full_in_days == 0) {
        return "full";
    }
    if (reach.days_held == UINT64_MAX) {
        return "unknown";
    }
    return reach.full_in_days == HORIZON_DAYS ? "fits" : "fills";
}

static struct rpc_retention_kind kind_of(const struct retention_view *view,
                                         enum retention_class retention_class)
{
    const struct retention_class_view *kept = &view->classes[retention_class];
    return (struct rpc_retention_kind){
        .kind = slice_of(retention_class_name(retention_class)),
        .days = kept->days == RETENTION_FOREVER ? 0 : kept->days,
        .is_set = kept->days_set == kept->days,
        .records = kept->count,
        .size = kept->size,
        .records_a_day = kept->daily_count,
        .oldest_ms = kept->oldest_ms,
        .complete_from_ms = kept->complete_from_ms,
        .grace_days = kept->days == RETENTION_FOREVER ? 0 : number_min(kept->days, GRACE_DAYS),
    };
}

void forecast_make(const struct retention_view *view, const struct deletion_plans *plans,
                   struct forecast_limits limits,
                   struct rpc_retention_kind kinds[RETENTION_CLASS_COUNT],
                   struct rpc_retention *out)
{
    const bool is_disk = limits.disk_size < limits.store_size;
    const uint64_t capacity = is_disk ? limits.disk_size : limits.store_size;
    const struct retention_view by_size = counted_view(view, plans, is_disk);
    const struct retention_view by_count = counted_view(view, plans, false);
    const struct reach size = reach_of(&by_size, is_disk ? "disk" : "store", false, capacity);
    const struct reach count = reach_of(&by_count, "records_max", true, limits.records_max);
    const bool is_count = count.full_in_days != size.full_in_days
                              ? count.full_in_days < size.full_in_days
                              : count.days_held < size.days_held;
    const struct reach first = is_count ? count : size;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        kinds[i] = kind_of(view, (enum retention_class)i);
    }
    *out = (struct rpc_retention){
        .kinds = {.items = kinds, .count = RETENTION_CLASS_COUNT},
        .outlook = slice_of(outlook_of(view, first)),
        .limit = slice_of(first.limit),
        .full_in_days = first.full_in_days == HORIZON_DAYS ? 0 : first.full_in_days,
        .days_held = first.days_held == UINT64_MAX ? 0 : first.days_held,
        .capacity = capacity,
        .records_max = limits.records_max == UINT64_MAX ? 0 : limits.records_max,
    };
}
