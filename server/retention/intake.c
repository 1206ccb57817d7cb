/*
 * Letting feeds wait for space, and refusing old records at a limit.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "intake.h"

#include "base/clock.h"
#include "base/units.h"
#include "catalogue/records.h"
#include "protocol/protocol.h"
#include "protocol/record.h"
#include "store/archive.h"
#include "store/command.h"

/* Of the store's size. Records are taken up to so far above the limit, while the deleter works; the rest is for
 * LMDB, which copies the pages that it changes. */
#define ABOVE_LIMIT_PERCENT 2U

/* Deleting keeps the store up to so far below its limit. */
#define BELOW_LIMIT_PERCENT 2U

/* Until it is compressed, a record takes at most so many times its bytes: a large one has pages of its own. */
#define GROWTH_FACTOR 3U

/* Of all records. If more are dated in the future, today's mail is deleted soon after its storing. */
#define FUTURE_PERCENT_MAX 90U

/* The backlog of a feed that was down. */
#define LATE_MS (7 * DAY_MS)

/* One submission at a time always fits below the limit, so a large one does not wait for ever. */
static bool has_room(const struct intake *intake, const struct store_size *size, uint64_t size_max)
{
    const uint64_t wanted = GROWTH_FACTOR * (intake->in_flight_size + intake->size);
    return size->used + wanted <= size_max + size->max / 100 * ABOVE_LIMIT_PERCENT ||
           (size->used <= size_max && intake->in_flight_size == 0);
}

/* Today's traffic, or the backlog of a feed. */
static bool is_current(const struct record_put *put, uint64_t now_ms)
{
    return put->observed_at_ms + LATE_MS >= now_ms && put->observed_at_ms <= now_ms + DAY_MS;
}

/* The time from which on such a record is taken. It displaces an older record. Within its retention it also displaces
 * what goes first at any age: records past their retention and, if it is mail, allowed requests. */
static uint64_t find_oldest_taken(const struct deletion_rules *rules,
                                  const uint64_t oldest_ms[RETENTION_CLASS_COUNT], bool is_mail)
{
    const uint64_t cutoff_ms = rules->classes[is_mail ? RETENTION_MAIL : RETENTION_WEB].cutoff_ms;
    bool outranks = is_mail && oldest_ms[RETENTION_WEB] != UINT64_MAX;
    uint64_t from_ms = UINT64_MAX;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        outranks = outranks || oldest_ms[i] < rules->classes[i].cutoff_ms;
        if ((is_mail || i != RETENTION_MAIL) && oldest_ms[i] < from_ms) {
            from_ms = oldest_ms[i];
        }
    }
    if (from_ms == UINT64_MAX) {
        return 0;
    }
    return outranks && cutoff_ms < from_ms ? cutoff_ms : from_ms;
}

/* News of a stored message belongs to it, however old that is; and a duplicate takes no room. */
static bool is_of_stored_message(struct store *store, const struct record_put *put)
{
    const struct story_query query = {.kind = put->kind,
                                      .serial = put->serial,
                                      .id = put->id,
                                      .below = UINT64_MAX,
                                      .time_ms = put->observed_at_ms};
    struct arena arena = {0};
    struct record_view stored;
    const bool is_stored = !failed(store_earlier(store, &arena, &query, &stored)) &&
                           (put->kind == RECORD_WEB || stored.revision == put->revision ||
                            stored.observed_at_ms <= put->revision);
    arena_release(&arena);
    return is_stored;
}

/* What is left of a deleted period, such as a dead letter, makes no room. */
static uint64_t find_floor(uint64_t complete_from_ms, uint64_t now_ms)
{
    return complete_from_ms > 0 && complete_from_ms < now_ms ? complete_from_ms - 1 : 0;
}

/* The oldest time of each class, or UINT64_MAX. The tail, which the inventory lacks, has to be read record by record. */
static struct status read_oldest(struct store *store, bool with_tail,
                                 uint64_t out_ms[RETENTION_CLASS_COUNT])
{
    struct oldest_lot oldest[RETENTION_CLASS_COUNT];
    uint64_t complete_from_ms[RETENTION_CLASS_COUNT];
    const uint64_t now_ms = clock_now_ms();
    const struct status status = with_tail ? store_oldest_in_tail(store, out_ms) : OK;
    store_oldest(store, oldest);
    store_complete_from(store, now_ms, complete_from_ms);
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        const uint64_t floor_ms = find_floor(complete_from_ms[i], now_ms);
        if (!with_tail || oldest[i].time_ms < out_ms[i]) {
            out_ms[i] = oldest[i].time_ms;
        }
        if (out_ms[i] < floor_ms) {
            out_ms[i] = floor_ms;
        }
    }
    return status;
}

bool intake_is_filled_by(const struct deletion_plan *plan, struct store *store)
{
    struct store_size size;
    if (plan == NULL || plan->reason != DELETION_FUTURE ||
        plan->retention_class != RETENTION_MAIL) {
        return false;
    }
    store_size(store, &size);
    return plan->count * 100 > size.record_count * FUTURE_PERCENT_MAX;
}

static bool has_current_mail(const struct records_put *put)
{
    const struct record_put *records = put->records.items;
    const uint64_t now_ms = clock_now_ms();
    for (size_t i = 0; i < put->records.count; i++) {
        if (records[i].kind != RECORD_WEB && is_current(&records[i], now_ms)) {
            return true;
        }
    }
    return false;
}

/* For current mail. If a limit has deleted mail of the future, the next survey is sure to make a plan. */
static struct status check_future(struct intake *intake, const char *limit)
{
    const struct deleter *deleter = intake->deleter;
    struct intake_refusals *refusals = &intake->deleter->refusals;
    const struct deletion_rules *rules = &deleter->round.rules;
    const struct deletion_plan *plan =
        deletion_plans_find(&deleter->plans, DELETION_FUTURE, RETENTION_MAIL);
    if (plan == NULL && rules->can_plan &&
        rules->classes[RETENTION_MAIL].future.complete_from_ms != 0) {
        return fail_as(STATUS_BUSY, CODED_STORE_COUNTING(limit));
    }
    refusals->met_future_mail = intake_is_filled_by(plan, intake->store);
    if (refusals->met_future_mail) {
        return fail_as(STATUS_FULL, CODED_STORE_FULL_OF_FUTURE(limit));
    }
    return OK;
}

/* The first `room` records fit without displacing any. */
static struct status check_ages(struct intake *intake, const struct records_put *put, uint64_t room,
                                const char *limit, bool with_tail)
{
    struct store *store = intake->store;
    const struct record_put *records = put->records.items;
    uint64_t oldest_ms[RETENTION_CLASS_COUNT];
    struct status status = read_oldest(store, with_tail, oldest_ms);
    if (failed(status)) {
        return status;
    }
    for (size_t i = room; i < put->records.count; i++) {
        const uint64_t from_ms = find_oldest_taken(&intake->deleter->round.rules, oldest_ms,
                                                   records[i].kind != RECORD_WEB);
        intake->is_too_old[i] =
            records[i].observed_at_ms < from_ms && !is_of_stored_message(store, &records[i]);
        if (intake->is_too_old[i] && !failed(status)) {
            /* Feeds of every release leave out an invalid record, and count it. */
            status = fail_as(STATUS_INVALID,
                             CODED_RECORD_TOO_OLD(CODED_STORE_TAKES_NEWER(limit, from_ms)));
        }
    }
    return status;
}

struct status intake_is_beyond_limit(const struct intake *intake, bool *out)
{
    struct deleter *deleter = intake->deleter;
    struct store_size size;
    const struct status status = deleter_learn_limits(deleter, intake->store, intake->config);
    store_size(intake->store, &size);
    *out = !deleter_is_stuck(deleter) &&
           (size.used > deleter->size_max || size.record_count > deleter->records_max);
    return status;
}

struct status intake_admit(struct intake *intake, const struct records_put *put)
{
    struct deleter *deleter = intake->deleter;
    struct store_size size;
    struct status status = deleter_learn_limits(deleter, intake->store, intake->config);
    if (failed(status) || deleter->is_far_from_limits) {
        return status;
    }
    store_size(intake->store, &size);
    const uint64_t size_max = deleter->size_max;
    if (size.used > size_max) {
        deleter_hurry(deleter);
    }
    deleter->refusals.lacked_room = !has_room(intake, &size, size_max);
    if (deleter->refusals.lacked_room) {
        return deleter_is_stuck(deleter) ? fail_as(STATUS_FULL, CODED_STORE_STUCK())
                                         : fail_as(STATUS_BUSY, CODED_STORE_MAKING_ROOM());
    }
    const bool is_full = size.used + size.max / 100 * BELOW_LIMIT_PERCENT > size_max;
    const bool has_too_many = size.record_count + put->records.count > deleter->records_max;
    intake->is_at_limit = is_full || has_too_many;
    if (!intake->is_at_limit) {
        return OK;
    }
    const char *limit = is_full ? "store_size_max_mib" : "records_max";
    status = has_current_mail(put) ? check_future(intake, limit) : OK;
    const uint64_t room = is_full || size.record_count > deleter->records_max
                              ? 0
                              : deleter->records_max - size.record_count;
    /* Only a refusal is worth reading the tail. */
    if (!failed(status) && failed(check_ages(intake, put, room, limit, false))) {
        status = check_ages(intake, put, room, limit, true);
    }
    return status;
}
