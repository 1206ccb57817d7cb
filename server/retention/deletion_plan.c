/*
 * Counting what is due, and deciding what waits.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "deletion_plan.h"

#include <string.h>

#include "base/units.h"
#include "merge/file_sweep.h"

/* Of the records that are too old, those stored last are looked at for their appliances: so many one by one, and as
 * many again at a distance from each other. */
#define EXPIRED_SAMPLE_COUNT 256U
#define EXPIRED_SAMPLE_STRIDE 64U

const struct deletion_plan *deletion_plans_find(const struct deletion_plans *plans,
                                                enum deletion_reason reason,
                                                enum retention_class retention_class)
{
    for (size_t i = 0; i < plans->count; i++) {
        if (plans->items[i].reason == reason &&
            plans->items[i].retention_class == retention_class) {
            return &plans->items[i];
        }
    }
    return NULL;
}

struct due_query deletion_plan_query(const struct deletion_confirm *confirm,
                                     const struct deletion_rules *rules)
{
    struct due_query query = {.retention_class = (enum retention_class)confirm->retention_class,
                              .before_ms = confirm->before_ms,
                              .sequence_max = confirm->sequence,
                              .now_ms = rules->now_ms};
    if (confirm->reason == DELETION_FUTURE) {
        const uint64_t present_ms = rules->classes[query.retention_class].future.stored_before_ms;
        query.stored_before_ms = confirm->before_ms < present_ms ? confirm->before_ms : present_ms;
        query.from_ms =
            confirm->limit > rules->future_from_ms ? confirm->limit : rules->future_from_ms;
        query.before_ms = query.stored_before_ms > 0 ? UINT64_MAX : 0;
    }
    return query;
}

struct due_query deletion_plan_overdue(const struct deletion_rules *rules,
                                       enum retention_class retention_class, uint64_t agreed_ms)
{
    return (struct due_query){.retention_class = retention_class,
                              .before_ms =
                                  retention_cutoff(rules->classes[retention_class].days, agreed_ms),
                              .sequence_max = rules->released[DELETION_AGE].sequence_max,
                              .now_ms = rules->now_ms};
}

/* ---- By age ---- */

static void note_expired(struct deletion_plans *plans, enum retention_class retention_class,
                         const struct record_view *record, bool is_long_expired)
{
    for (size_t i = 0; i < plans->expired_count; i++) {
        if (slice_equal(record->serial, slice_of(plans->expired[i].serial))) {
            plans->expired[i].has_long_expired |= is_long_expired;
            return;
        }
    }
    if (plans->expired_count < EXPIRED_APPLIANCES_MAX) {
        struct expired_appliance *appliance = &plans->expired[plans->expired_count];
        *appliance = (struct expired_appliance){.retention_class = retention_class,
                                                .time_ms = record->observed_at_ms,
                                                .stored_at_ms = record->stored_at_ms,
                                                .has_long_expired = is_long_expired};
        plans->expired_count +=
            slice_to_text(record->serial, appliance->serial, sizeof appliance->serial);
    }
}

/* muster itself stores old mail again when a file turns out to be malware. That says nothing about a clock. */
static bool is_malware(struct store *store, const struct record_view *record)
{
    const struct story_query query = {
        .kind = record->kind, .serial = record->serial, .id = record->id, .below = UINT64_MAX};
    struct arena arena = {0};
    struct codec_list list = {0};
    bool is_found = false;
    if (record->kind == RECORD_MESSAGE && !failed(message_stories(store, &arena, &query, &list))) {
        const struct message_story *stories = list.items;
        for (size_t i = 0; i < list.count && !is_found; i++) {
            const union codec_texts verdicts = stories[i].whole.verdicts;
            is_found = record_verdicts_have(verdicts.items, verdicts.count, FILE_FINDING);
        }
    }
    arena_release(&arena);
    return is_found;
}

/* A revision is the time of its last line, so news of an old message does not count as expired. */
static struct status find_expired(struct store *store, const struct due_query *query, uint64_t days,
                                  uint64_t stride, struct deletion_plans *plans)
{
    struct arena arena = {0};
    struct codec_list latest = {0};
    const struct status status =
        store_due_latest(store, &arena, query, stride, EXPIRED_SAMPLE_COUNT, &latest);
    const struct due_record *records = latest.items;
    for (size_t i = 0; i < latest.count; i++) {
        const struct record_view *record = &records[i].record;
        const uint64_t cutoff_ms = retention_cutoff(days, record->stored_at_ms);
        if (record->observed_at_ms < cutoff_ms && record->revision < cutoff_ms &&
            record->stored_at_ms + GRACE_DAYS * DAY_MS > query->now_ms &&
            !is_malware(store, record)) {
            note_expired(plans, query->retention_class, record,
                         record->observed_at_ms + BRAKE_PAUSE_MS < cutoff_ms);
        }
    }
    arena_release(&arena);
    return status;
}

/* Nothing is wrong with a backlog or an import that began a little before the retention, and went on into it. */
static struct status drop_caught_up(struct store *store, const struct deletion_rules *rules,
                                    struct deletion_plans *plans)
{
    const size_t count = plans->expired_count;
    struct arena arena = {0};
    struct status status = OK;
    plans->expired_count = 0;
    for (size_t i = 0; i < count && !failed(status); i++) {
        const struct expired_appliance appliance = plans->expired[i];
        const struct record_query query = {.serial = slice_of(appliance.serial)};
        const uint64_t days = rules->classes[appliance.retention_class].days;
        struct codec_list found = {0};
        uint64_t next;
        status = store_find(store, &arena, &query, 1, &found, &next);
        const struct record_view *last = found.items;
        if (appliance.has_long_expired ||
            (found.count > 0 &&
             last->observed_at_ms < retention_cutoff(days, last->stored_at_ms))) {
            plans->expired[plans->expired_count++] = appliance;
        }
    }
    arena_release(&arena);
    return status;
}

/* For records that are long overdue. Those that were just imported, or that must stay, are not behind. */
static struct status judge_backlog(struct store *store, const struct deletion_rules *rules,
                                   struct due_query query, struct deletion_plan *plan)
{
    struct arena arena = {0};
    struct codec_list found = {0};
    uint64_t agreed_ms;
    struct status status = brake_find_agreed_time(store, rules->now_ms, &agreed_ms);
    plan->waits = agreed_ms + BRAKE_PAUSE_MS < rules->now_ms;
    if (failed(status) || plan->waits) {
        return status;
    }
    query.sequence_max = rules->released[DELETION_AGE].sequence_max;
    query.from_ms = rules->classes[query.retention_class].complete_from_ms;
    status = store_due_oldest(store, &arena, &query, NULL, 1, &found);
    const struct due_record *oldest = found.items;
    plan->is_behind = found.count > 0 && oldest->time_ms + BRAKE_BEHIND_MS < query.before_ms &&
                      oldest->record.stored_at_ms + BRAKE_BEHIND_MS < rules->now_ms;
    arena_release(&arena);
    return status;
}

/* The figures are those of the records that nobody has confirmed; if there are none, of the confirmed ones. */
static struct status plan_age(struct store *store, const struct deletion_rules *all,
                              enum retention_class retention_class, struct deletion_plans *plans)
{
    const struct class_rules *rules = &all->classes[retention_class];
    const struct deletion_confirm confirm = {.reason = DELETION_AGE,
                                             .retention_class = retention_class,
                                             .before_ms = rules->cutoff_ms,
                                             .sequence = all->last_sequence,
                                             .days = rules->days};
    const struct due_query due = deletion_plan_query(&confirm, all);
    struct deletion_plan plan = {
        .reason = DELETION_AGE, .retention_class = retention_class, .confirm = confirm};
    struct due_query unconfirmed = due;
    struct due_tally tally;
    unconfirmed.except_before_ms = rules->confirmed_before_ms;
    unconfirmed.except_sequence = rules->confirmed_sequence;
    struct status status = store_due_count(store, &unconfirmed, &tally);
    if (!failed(status) && tally.count > 0 && tally.oldest_ms + BRAKE_PAUSE_MS < rules->cutoff_ms) {
        status = judge_backlog(store, all, unconfirmed, &plan);
    }
    if (!failed(status) && tally.count > 0) {
        status = find_expired(store, &unconfirmed, rules->days, 1, plans);
    }
    if (!failed(status) && tally.count > EXPIRED_SAMPLE_COUNT) {
        status = find_expired(store, &unconfirmed, rules->days, EXPIRED_SAMPLE_STRIDE, plans);
    }
    if (!failed(status) && !plan.waits && rules->confirmed_before_ms > 0) {
        status = store_due_count(store, &due, &tally);
    }
    if (!failed(status) && tally.count > 0) {
        plan.count = tally.count;
        plan.from_ms = tally.oldest_ms;
        plan.before_ms = tally.newest_ms + 1;
        plans->items[plans->count++] = plan;
    }
    return status;
}

/* ---- For dates in the future ---- */

static struct status count_due(struct store *store, const struct deletion_confirm *confirm,
                               const struct deletion_rules *rules, struct due_tally *out)
{
    const struct due_query query = deletion_plan_query(confirm, rules);
    return store_due_count(store, &query, out);
}

static struct status plan_future(struct store *store, const struct deletion_rules *all,
                                 enum retention_class retention_class, struct deletion_plans *plans)
{
    const struct future_rules *rules = &all->classes[retention_class].future;
    const struct deletion_confirm confirm = {.reason = DELETION_FUTURE,
                                             .retention_class = retention_class,
                                             .before_ms = rules->stored_before_ms,
                                             .sequence = all->last_sequence,
                                             .limit = all->future_from_ms};
    struct due_tally tally = {0};
    struct due_tally confirmed;
    /* In this order, records that are deleted between the counts do not seem unconfirmed. */
    struct status status = count_due(store, &rules->confirmed, all, &confirmed);
    if (!failed(status)) {
        status = count_due(store, &confirm, all, &tally);
    }
    if (failed(status) || (tally.count == 0 && rules->complete_from_ms == 0)) {
        return status;
    }
    if (tally.count == 0) {
        tally.oldest_ms = tally.newest_ms = rules->complete_from_ms - 1;
    }
    plans->items[plans->count++] = (struct deletion_plan){.reason = DELETION_FUTURE,
                                                          .retention_class = retention_class,
                                                          .count = tally.count,
                                                          .from_ms = tally.oldest_ms,
                                                          .before_ms = tally.newest_ms + 1,
                                                          .waits = tally.count > confirmed.count ||
                                                                   rules->complete_from_ms != 0,
                                                          .confirm = confirm};
    return status;
}

/* ---- For a limit that has fallen ---- */

/* Find the period of the plan's oldest records, to a minute. */
static struct status find_period(struct store *store, const struct deletion_rules *rules,
                                 struct deletion_plan *plan)
{
    struct due_query query = {.retention_class = plan->retention_class,
                              .before_ms = UINT64_MAX,
                              .sequence_max = UINT64_MAX,
                              .now_ms = rules->now_ms};
    struct due_tally tally;
    struct status status = store_due_count(store, &query, &tally);
    uint64_t too_early_ms = tally.count > plan->count ? tally.oldest_ms : tally.newest_ms;
    plan->from_ms = tally.oldest_ms;
    plan->before_ms = tally.newest_ms + 1;
    while (!failed(status) && plan->before_ms - too_early_ms > HOUR_MS / 60) {
        query.before_ms = too_early_ms + (plan->before_ms - too_early_ms) / 2;
        status = store_due_count(store, &query, &tally);
        if (tally.count >= plan->count) {
            plan->before_ms = tally.newest_ms + 1;
        } else {
            too_early_ms = query.before_ms;
        }
        if (plan->before_ms < too_early_ms) {
            break;
        }
    }
    return status;
}

/* Add up to `count_max` records of the class to `*count`, for the surplus that is `*left` of a limit. */
static void take_share(const struct class_rules *kept, enum deletion_reason reason,
                       uint64_t count_max, double *left, uint64_t *count)
{
    if (*left <= 0 || kept->count == 0) {
        return;
    }
    const double each =
        reason == DELETION_SPACE ? (double)(kept->size + 1) / (double)kept->count : 1;
    const uint64_t wanted = (uint64_t)(*left / each + 0.5);
    *count += wanted < count_max ? wanted : count_max;
    *left -= (double)count_max * each;
}

/* How many records of each class a surplus costs, in the order of deletion_choose_for_limit(). `out` begins as zero. */
static struct status share_surplus(struct store *store, const struct deletion_rules *rules,
                                   enum deletion_reason reason, double left,
                                   uint64_t out[RETENTION_CLASS_COUNT])
{
    uint64_t agreed_ms;
    struct status status = brake_find_agreed_time(store, rules->now_ms, &agreed_ms);
    for (unsigned i = RETENTION_CLASS_COUNT; i-- > 0 && !failed(status);) {
        const struct due_query query =
            deletion_plan_overdue(rules, (enum retention_class)i, agreed_ms);
        struct due_tally overdue;
        status = store_due_count(store, &query, &overdue);
        take_share(&rules->classes[i], reason, overdue.count, &left, &out[i]);
    }
    for (unsigned i = RETENTION_CLASS_COUNT; i-- > 0;) {
        if (out[i] < rules->classes[i].count) {
            take_share(&rules->classes[i], reason, rules->classes[i].count - out[i], &left,
                       &out[i]);
        }
    }
    return status;
}

static struct status plan_limit(struct store *store, const struct deletion_rules *rules,
                                enum deletion_reason reason, struct deletion_plans *plans)
{
    const struct limit_rules *limit = reason == DELETION_SPACE ? &rules->space : &rules->records;
    if (limit->in_force <= limit->configured || limit->amount <= limit->configured) {
        return OK;
    }
    const size_t first = plans->count;
    uint64_t total = 0;
    uint64_t counts[RETENTION_CLASS_COUNT] = {0};
    struct status status =
        share_surplus(store, rules, reason, (double)(limit->amount - limit->configured), counts);
    for (unsigned i = RETENTION_CLASS_COUNT; i-- > 0 && !failed(status);) {
        if (counts[i] == 0) {
            continue;
        }
        struct deletion_plan *plan = &plans->items[plans->count++];
        *plan = (struct deletion_plan){
            .reason = reason,
            .retention_class = (enum retention_class)i,
            .count = counts[i],
            .waits = true,
            .confirm = {.reason = reason, .limit = limit->configured},
        };
        status = find_period(store, rules, plan);
        total += plan->count;
    }
    for (size_t i = first; i < plans->count; i++) {
        plans->items[i].confirm.record_count = total;
    }
    return status;
}

struct status deletion_plans_make(struct store *store, const struct deletion_rules *rules,
                                  struct deletion_plans *out)
{
    struct status status = OK;
    memset(out, 0, sizeof *out);
    if (!rules->can_plan) {
        return OK;
    }
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT && !failed(status); i++) {
        status = plan_age(store, rules, (enum retention_class)i, out);
    }
    if (!failed(status)) {
        status = drop_caught_up(store, rules, out);
    }
    for (unsigned i = DELETION_RECORDS_MAX; i <= DELETION_SPACE && !failed(status); i++) {
        status = plan_limit(store, rules, (enum deletion_reason)i, out);
    }
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT && !failed(status); i++) {
        status = plan_future(store, rules, (enum retention_class)i, out);
    }
    return status;
}
