/*
 * Problems of retention: a limit will soon delete records that should be kept, or the clock has jumped.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "cluster/retention.h"
#include "forecast.h"
#include "problem_list.h"

#define WARNING_DAYS 7U

static void look_at_clock(struct problem_list *list, uint64_t waits_until_ms)
{
    char until[CLOCK_TEXT_SIZE];
    if (waits_until_ms != 0) {
        topic(list, "retention_clock");
        add(list,
            view_text(list->arena,
                      "the clock has advanced by more than a week at once, so nothing is deleted "
                      "for its age until %s",
                      clock_format(waits_until_ms, until)),
            "Correct the leader's clock if it is wrong. If the cluster was only switched off, "
            "wait, or repeat a `muster retention set`.");
    }
}

static struct slice when_text(struct arena *arena, uint64_t full_in_days)
{
    if (full_in_days == 0) {
        return slice_of("is reached");
    }
    return view_text(arena, "will be reached within %llu day%s", (unsigned long long)full_in_days,
                     full_in_days == 1 ? "" : "s");
}

static void look_at_records_max(struct daemon *daemon, struct problem_list *list,
                                const struct rpc_retention *forecast, struct slice when)
{
    add(list,
        view_text(list->arena,
                  "the limit of %llu records %.*s; beyond it the oldest are deleted, web "
                  "requests first",
                  (unsigned long long)forecast->records_max, SLICE_ARG(when)),
        daemon->config.records_max != 0
            ? "To keep what `muster retention status` lists, remove records_max from the "
              "configuration of every node."
            : "Say how long records are kept: `muster retention set mail DAYS`, and the same for "
              "web. That lifts this default limit.");
}

void problems_retention(struct daemon *daemon, struct problem_list *list, bool is_store_named)
{
    struct retention_view view;
    struct rpc_retention_kind kinds[RETENTION_CLASS_COUNT];
    struct rpc_retention forecast;
    if (daemon->store == NULL || failed(store_retention(daemon->store, clock_now_ms(), &view))) {
        return;
    }
    look_at_clock(list, view.waits_until_ms);
    forecast_make(&view, forecast_limits_of(daemon, &view), kinds, &forecast);
    const bool is_full = is(forecast.outlook, "full");
    if (!is_full && (!is(forecast.outlook, "fills") || forecast.full_in_days > WARNING_DAYS)) {
        return;
    }
    const struct slice when = when_text(list->arena, forecast.full_in_days);
    topic(list, "retention");
    if (is(forecast.limit, "records_max")) {
        /* A records_max without any retention is how the administrator wants records to go. */
        if (daemon->config.records_max == 0 || retention_is_set(&view)) {
            look_at_records_max(daemon, list, &forecast, when);
        }
    } else if (is(forecast.limit, "store") && !is_store_named) {
        add(list,
            view_text(list->arena,
                      "the store's limit %.*s; then the oldest records are deleted, web requests "
                      "first",
                      SLICE_ARG(when)),
            "To keep them, raise store_size_max_mib on every node. Otherwise keep fewer days: "
            "`muster retention set`.");
    } else if (is(forecast.limit, "disk") && !is_full) {
        topic_of(list, "retention", slice_of(daemon->config.name));
        add(list,
            view_text(list->arena, "the end of the disk of %s %.*s; then it stores nothing more",
                      daemon->config.name, SLICE_ARG(when)),
            "Enlarge the disk, or keep fewer days: `muster retention set`. With a "
            "store_size_max_mib that the disk can hold, the oldest records are deleted instead.");
    }
    list->topic = (struct slice){0};
}
