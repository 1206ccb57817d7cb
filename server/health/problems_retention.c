/*
 * Problems of retention: a plan waits or is far behind, records arrive too old, the store is full, or a limit will
 * soon delete records that should be kept.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/clock.h"
#include "base/text.h"
#include "catalogue/retention.h"
#include "forecast.h"
#include "problem_list.h"
#include "retention/intake.h"
#include "store/archive.h"
#include "store/command.h"

#define WARNING_DAYS 7U

static const char *cause_of(const struct deletion_plan *plan)
{
    if (plan->reason == DELETION_AGE) {
        return CODE_PHRASE_TOO_OLD;
    }
    return plan->reason == DELETION_RECORDS_MAX ? CODE_PHRASE_TOO_MANY : CODE_PHRASE_TOO_LARGE;
}

static void look_at_plan(struct problem_list *list, const struct deletion_plan *plan)
{
    const char *kind = retention_class_name(plan->retention_class);
    topic_of(list, "deletion",
             view_text(list->arena, "%s:%s", deletion_reason_name(plan->reason), kind));
    if (plan->reason == DELETION_FUTURE) {
        add(list, plan->count > 0 ? CODE_PROBLEM_DATED_IN_FUTURE : CODE_PROBLEM_DELETED_IN_FUTURE,
            VALUES(.count = plan->count, .kind = slice_of(kind), .from = plan->from_ms,
                   .until = plan->before_ms - 1, .now = clock_now_ms()));
        return;
    }
    add(list, plan->waits ? CODE_PROBLEM_DELETION_WAITS : CODE_PROBLEM_DELETION_BEHIND,
        VALUES(.more = plan->reason == DELETION_SPACE ? CODE_PHRASE_ABOUT : NULL,
               .count = plan->count, .kind = slice_of(kind), .from = plan->from_ms,
               .until = plan->before_ms - 1, .part = cause_of(plan), .days = plan->confirm.days,
               .limit = plan->confirm.limit, .now = clock_now_ms(),
               .advice = plan->reason == DELETION_AGE ? CODE_PHRASE_CHECK_TIME
                                                      : CODE_PHRASE_RAISE_LIMIT));
}

static void look_at_expired(struct problem_list *list, const struct expired_appliance *appliance)
{
    topic_of(list, "expired", slice_of(appliance->serial));
    add(list, CODE_PROBLEM_ARRIVE_EXPIRED,
        VALUES(.name = slice_of(appliance->serial),
               .kind = slice_of(retention_class_name(appliance->retention_class)),
               .at = appliance->stored_at_ms, .from = appliance->time_ms, .days = GRACE_DAYS));
}

static const char *stuck_remedy(struct daemon *daemon, struct arena *arena)
{
    struct archive_view archive;
    struct export_view export;
    if (store_is_paused(daemon->store)) {
        return CODE_PHRASE_AWAITS_RESUME;
    }
    if (store_records_outdated(daemon->store)) {
        return CODE_PHRASE_AWAITS_UPGRADE;
    }
    if (!failed(store_archive(daemon->store, arena, &archive))) {
        return CODE_PHRASE_AWAITS_ARCHIVE;
    }
    if (!failed(store_export(daemon->store, arena, &export)) && export.enabled &&
        export.pending > 0 && export.outbox_max != OUTBOX_UNLIMITED) {
        return CODE_PHRASE_AWAITS_EXPORT;
    }
    return CODE_PHRASE_RAISE_STORE;
}

static void look_at_deleter(struct daemon *daemon, struct problem_list *list)
{
    const struct deleter *deleter = daemon->deleter;
    if (deleter_is_stuck(deleter) && deleter->refusals.lacked_room) {
        topic(list, "outbox");
        add(list, CODE_PROBLEM_STORE_FULL, VALUES(.advice = stuck_remedy(daemon, list->arena)));
        severe(list);
    }
    for (size_t i = 0; i < deleter->plans.count; i++) {
        const struct deletion_plan *plan = &deleter->plans.items[i];
        const bool stops_feeds =
            deleter->refusals.met_future_mail && intake_is_filled_by(plan, daemon->store);
        if (plan->waits || plan->is_behind || stops_feeds) {
            look_at_plan(list, plan);
        }
        if (stops_feeds) {
            severe(list);
        }
    }
    for (size_t i = 0; i < deleter->plans.expired_count; i++) {
        look_at_expired(list, &deleter->plans.expired[i]);
    }
}

/* Was any class given a retention, be it "forever"? */
static bool has_retention(const struct retention_view *view)
{
    bool is_set = false;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        is_set = is_set || view->classes[i].days_set != 0;
    }
    return is_set;
}

void problems_retention(struct daemon *daemon, struct problem_list *list, bool is_store_named)
{
    struct retention_view view;
    struct rpc_retention_kind kinds[RETENTION_CLASS_COUNT];
    struct rpc_retention forecast;
    if (daemon->store == NULL || failed(store_retention(daemon->store, clock_now_ms(), &view))) {
        return;
    }
    look_at_deleter(daemon, list);
    forecast_make(&view, &daemon->deleter->plans, forecast_limits_of(daemon), kinds, &forecast);
    const bool is_full = slice_is(forecast.outlook, RETENTION_OUTLOOK_FULL);
    if (!is_full && (!slice_is(forecast.outlook, RETENTION_OUTLOOK_FILLS) ||
                     forecast.full_in_days > WARNING_DAYS)) {
        return;
    }
    const char *when =
        forecast.full_in_days == 0 ? CODE_PHRASE_IS_REACHED : CODE_PHRASE_WILL_BE_REACHED;
    topic(list, "retention");
    if (slice_is(forecast.limit, RETENTION_LIMIT_RECORDS_MAX)) {
        /* A records_max without any retention is how the administrator wants records to go. */
        if (has_retention(&view)) {
            add(list, CODE_PROBLEM_RECORDS_LIMIT,
                VALUES(.limit = forecast.records_max, .part = when, .days = forecast.full_in_days));
        }
    } else if (slice_is(forecast.limit, RETENTION_LIMIT_STORE) && !is_store_named) {
        add(list, CODE_PROBLEM_STORE_LIMIT, VALUES(.part = when, .days = forecast.full_in_days));
    } else if (slice_is(forecast.limit, RETENTION_LIMIT_DISK) && !is_full) {
        topic_of(list, "retention", slice_of(daemon->config.name));
        add(list, CODE_PROBLEM_DISK_LIMIT,
            VALUES(.node = slice_of(daemon->config.name), .part = when,
                   .days = forecast.full_in_days));
    }
    list->topic = (struct slice){0};
}
