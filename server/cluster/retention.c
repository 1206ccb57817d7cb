/*
 * Retention: the next command that keeps the records within their limits.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "retention.h"

#include "base/clock.h"
#include "protocol/record.h"
#include "store/archive.h"

/* Records that one command deletes: a few ms of apply. */
#define TRIM_BATCH 2000U

_Static_assert(RETENTION_KIND_WEB == RECORD_WEB && RETENTION_KEY_CLASS == RECORD_KEY_CLASS &&
                   RETENTION_KEY_DISPOSITION == RECORD_KEY_DISPOSITION,
               "the store tells the classes by these");

struct plan {
    struct store *store;
    const struct config *config;
    uint64_t now_ms;
    struct export_view export;
    struct retention_view retention;
};

static uint64_t excess(uint64_t count, uint64_t limit)
{
    uint64_t over = count > limit ? count - limit : 0;
    return over < TRIM_BATCH ? over : TRIM_BATCH;
}

static uint64_t larger(uint64_t one, uint64_t other)
{
    return one > other ? one : other;
}

bool retention_is_set(const struct retention_view *view)
{
    bool is_set = false;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        is_set = is_set || view->classes[i].days_set != 0;
    }
    return is_set;
}

uint64_t retention_records_max(const struct config *config, const struct retention_view *view)
{
    if (config->records_max != 0) {
        return config->records_max;
    }
    return retention_is_set(view) ? UINT64_MAX : RETENTION_RECORDS_DEFAULT;
}

/* Is an archive enabled that lacks the oldest record? */
static bool waits_for_archive(struct store *store, const struct export_view *view)
{
    struct arena arena = {0};
    struct archive_view archive;
    const bool waits = !failed(store_archive(store, &arena, &archive)) &&
                       archive.mark <= view->trimmed && archive.mark < view->last_sequence;
    arena_release(&arena);
    return waits;
}

/* Of the record that was stored first. */
static enum retention_outlook outlook_of_oldest(struct store *store, const struct export_view *view)
{
    struct store_size size;
    store_size(store, &size);
    /* If something else fills the store, deleting records would not help. */
    if (size.used_by_records <= size.used / 2 || !store_takes(store, COMMAND_PENDING_TRIM) ||
        waits_for_archive(store, view)) {
        return RETENTION_DELETES_NOTHING;
    }
    if (!view->enabled || view->trimmed < view->mark) {
        return RETENTION_DELETES_OLDEST;
    }
    return view->outbox_max == OUTBOX_UNLIMITED ? RETENTION_DELETES_UNEXPORTED
                                                : RETENTION_DELETES_NOTHING;
}

enum retention_outlook retention_outlook(struct store *store, const struct export_view *view)
{
    const enum retention_outlook outlook = outlook_of_oldest(store, view);
    if (outlook != RETENTION_DELETES_OLDEST || !view->enabled) {
        return outlook;
    }
    /* Pending web requests go before exported mail. */
    for (unsigned i = RETENTION_WEB; i > RETENTION_MAIL; i--) {
        const struct records_expire settled = {.count = 1, .retention_class = i};
        const struct records_expire pending = {1, i, .with_pending = true, .for_space = true};
        if (store_expire_due(store, clock_now_ms(), &settled)) {
            break;
        }
        if (store_expire_due(store, clock_now_ms(), &pending)) {
            return RETENTION_DELETES_UNEXPORTED;
        }
    }
    return outlook;
}

static bool is_full(struct store *store)
{
    struct store_size size;
    store_size(store, &size);
    return size.used > size.max / 100 * RETENTION_FULL_PERCENT;
}

/* Where records must be kept, a full store closes the queue as outbox_max does. Otherwise the nodes
 * would be suspended, and could not export even when the cloud is back. */
static uint64_t wanted_limit(const struct plan *plan)
{
    const struct export_view *view = &plan->export;
    const uint64_t outbox_max = plan->config->outbox_max;
    if (is_full(plan->store) && waits_for_archive(plan->store, view)) {
        return OUTBOX_CLOSED;
    }
    if (outbox_max == 0) {
        return OUTBOX_UNLIMITED;
    }
    bool closes = view->enabled && view->trimmed == view->mark && view->pending > 0 &&
                  view->pending < outbox_max && is_full(plan->store);
    return closes ? view->pending : outbox_max;
}

/* The newest batch always stays. */
static uint64_t excess_of_size(const struct plan *plan)
{
    bool deletes = is_full(plan->store) &&
                   outlook_of_oldest(plan->store, &plan->export) != RETENTION_DELETES_NOTHING;
    return deletes ? excess(plan->export.retained, TRIM_BATCH) : 0;
}

/* How many of the oldest records go although they are pending. */
static uint64_t pending_to_delete(const struct plan *plan, uint64_t too_many, uint64_t too_large)
{
    if (plan->export.enabled) {
        return too_large;
    }
    uint64_t beyond_outbox = excess(plan->export.pending, plan->config->outbox_max);
    return larger(too_many < beyond_outbox ? too_many : beyond_outbox, too_large);
}

static bool expires(const struct plan *plan, struct records_expire expire, struct command *command)
{
    *command = (struct command){.type = COMMAND_RECORDS_EXPIRE, .body.records_expire = expire};
    return store_takes(plan->store, COMMAND_RECORDS_EXPIRE) &&
           store_expire_due(plan->store, plan->now_ms, &expire);
}

static bool surplus_of_web(const struct plan *plan, enum retention_class retention_class,
                           uint64_t too_many, uint64_t too_large, struct command *command)
{
    const struct records_expire settled = {.count = larger(too_many, too_large),
                                           .retention_class = retention_class};
    const struct records_expire pending = {.count = pending_to_delete(plan, too_many, too_large),
                                           .retention_class = retention_class,
                                           .with_pending = true,
                                           .for_space = too_large > 0};
    return (settled.count > 0 && expires(plan, settled, command)) ||
           (pending.count > 0 && expires(plan, pending, command));
}

/* In the order of storing. */
static bool surplus_of_all(const struct plan *plan, uint64_t too_many, uint64_t too_large,
                           struct command *command)
{
    const struct export_view *view = &plan->export;
    if (waits_for_archive(plan->store, view)) {
        return false;
    }
    if (view->trimmed < view->mark) {
        uint64_t count = larger(too_many, too_large);
        *command = (struct command){.type = COMMAND_RECORDS_TRIM,
                                    .body.records_trim.sequence = view->trimmed + 1 + count};
        return count > 0;
    }
    uint64_t count = pending_to_delete(plan, too_many, too_large);
    *command = (struct command){
        .type = COMMAND_PENDING_TRIM,
        .body.pending_trim = {.sequence = view->trimmed + 1 + count, .for_space = too_large > 0},
    };
    return count > 0 && store_takes(plan->store, COMMAND_PENDING_TRIM);
}

static bool surplus(const struct plan *plan, struct command *command)
{
    const struct retention_class_view *classes = plan->retention.classes;
    const uint64_t records_max = retention_records_max(plan->config, &plan->retention);
    const uint64_t too_many = excess(plan->export.retained, records_max);
    const uint64_t too_large = excess_of_size(plan);
    if (surplus_of_web(plan, RETENTION_WEB, too_many, too_large, command) ||
        surplus_of_web(plan, RETENTION_BLOCKED, too_many, too_large, command)) {
        return true;
    }
    /* Web requests that must stay do not count against mail. */
    const uint64_t web = classes[RETENTION_WEB].count + classes[RETENTION_BLOCKED].count;
    return surplus_of_all(plan, excess(plan->export.retained - web, records_max), too_large,
                          command);
}

bool retention_next(struct store *store, const struct config *config, uint64_t now_ms,
                    struct arena *arena, struct command *command)
{
    struct plan plan = {.store = store, .config = config, .now_ms = now_ms};
    if (failed(store_export(store, arena, &plan.export)) ||
        failed(store_retention(store, now_ms, &plan.retention))) {
        return false;
    }
    uint64_t limit = wanted_limit(&plan);
    if (plan.export.outbox_limit != limit && store_takes(store, COMMAND_OUTBOX_LIMIT)) {
        *command = (struct command){.type = COMMAND_OUTBOX_LIMIT, .body.outbox_limit = {limit}};
        return true;
    }
    return expires(&plan, (struct records_expire){0}, command) || surplus(&plan, command);
}
