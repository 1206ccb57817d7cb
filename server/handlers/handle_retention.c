/*
 * Handlers of retention: how long records are kept, the plans to delete them, and what was deleted.
 *
 * Plans are counted on a worker thread, so each answer here is a read. A setting is first tried; what it newly makes
 * too old is confirmed, and only then is it set.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "archive/archive_month.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/units.h"
#include "catalogue/site.h"
#include "handlers.h"
#include "health/forecast.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/view_text.h"
#include "retention/deleter.h"
#include "search/reads.h"
#include "store/archive.h"
#include "store/command.h"
#include "store/imports.h"

#define LOG_LINES_DEFAULT 100U

_Static_assert(RPC_RETENTION_DAYS_MAX == RETENTION_DAYS_MAX, "what is accepted can be stored");
_Static_assert(PLANS_MAX <= RPC_DELETION_PLANS_MAX, "all plans fit into an answer");

/* The call's state. It outlives its read, because the proposals follow. */
struct retention_job {
    struct call *call;
    /* Called on the loop when the plans are made. */
    struct status (*planned)(struct retention_job *job);
    /* As they are, or as they would be with `set`. */
    struct retention_view view;
    struct deletion_rules rules;
    struct deletion_plans plans;

    /* Of retention.set. */
    bool has_setting;
    struct retention_set set;
    struct deletion_rules present_rules;
    struct deletion_plans present_plans;
    /* The next class whose plan may need a confirmation. */
    unsigned next_class;

    /* Of retention.confirm. */
    struct deletion_confirm confirm;
};

/* ---- The id of a plan: all that its confirmation says ---- */

static struct slice make_id(struct arena *arena, const struct deletion_confirm *confirm)
{
    return view_text(
        arena, "%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-%" PRIu64 "-%" PRIu64,
        confirm->reason, confirm->retention_class, confirm->before_ms, confirm->sequence,
        confirm->days, confirm->limit, confirm->record_count);
}

static bool read_id(struct slice id, struct deletion_confirm *out)
{
    uint64_t *const numbers[] = {
        &out->reason, &out->retention_class, &out->before_ms,   &out->sequence,
        &out->days,   &out->limit,           &out->record_count};
    const size_t count = COUNT(numbers);
    char text[RPC_ID_SIZE_MAX + 1];
    char *at = text;
    bool is_valid = slice_to_text(id, text, sizeof text);
    for (size_t i = 0; is_valid && i < count; i++) {
        is_valid = *at >= '0' && *at <= '9';
        *numbers[i] = strtoull(at, &at, 10);
        is_valid = is_valid && *at++ == (i + 1 < count ? '-' : '\0');
    }
    return is_valid && out->reason < DELETION_REASON_COUNT &&
           out->retention_class < RETENTION_CLASS_COUNT;
}

/* ---- Reading the plans ---- */

/* A kind is complete only after the last of its refused periods. */
static struct status allow_for_refused(struct call *call,
                                       struct rpc_retention_kind kinds[RETENTION_CLASS_COUNT])
{
    struct status status = OK;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT && !failed(status); i++) {
        union list_of_refused_period list = {0};
        status = store_refused(call->daemon->store, &call->arena, i != RETENTION_MAIL, &list);
        const struct refused_period *periods = list.items;
        for (size_t k = 0; k < list.count; k++) {
            kinds[i].complete_from_ms = MAX(kinds[i].complete_from_ms, periods[k].newest_ms + 1);
        }
    }
    return status;
}

static struct status reply_with_plans(struct retention_job *job)
{
    struct call *call = job->call;
    struct rpc_retention_kind kinds[RETENTION_CLASS_COUNT];
    struct rpc_deletion_plan plans[PLANS_MAX];
    struct rpc_retention result;
    forecast_make(&job->view, &job->plans, forecast_limits_of(call->daemon), kinds, &result);
    for (size_t i = 0; i < job->plans.count; i++) {
        const struct deletion_plan *plan = &job->plans.items[i];
        plans[i] = (struct rpc_deletion_plan){
            .id = make_id(&call->arena, &plan->confirm),
            .kind = slice_of(retention_class_name(plan->retention_class)),
            .reason = slice_of(deletion_reason_name(plan->reason)),
            .records = plan->count,
            .from_ms = plan->from_ms,
            .before_ms = plan->before_ms,
            .waits = plan->waits,
            .is_estimate = plan->reason == DELETION_SPACE,
        };
    }
    result.plans = (union list_of_rpc_deletion_plan){.items = plans, .count = job->plans.count};
    result.has_archive = job->rules.archive_generation != 0;
    struct archive_view archive;
    if (!failed(store_archive(call->daemon->store, &call->arena, &archive)) &&
        archive.retention_days != 0) {
        result.archive_from_ms = archive_month_start_ms(
            archive_month_of(retention_cutoff(archive.retention_days, job->rules.now_ms)));
    }
    result.freshness = daemon_freshness(call->daemon, call->options.stale);
    const struct status status = allow_for_refused(call, kinds);
    return failed(status) ? status : call_reply(call, &result);
}

static struct status make_plans(struct read_job *read)
{
    struct retention_job *job = read->call->state;
    const struct status status = deletion_plans_make(read->store, &job->rules, &job->plans);
    if (failed(status) || !job->has_setting) {
        return status;
    }
    return deletion_plans_make(read->store, &job->present_rules, &job->present_plans);
}

static struct status on_read(struct read_job *read)
{
    struct retention_job *job = read->call->state;
    return job->planned(job);
}

static const struct read_kind planning = {.run = make_plans, .done = on_read};

static struct status begin_read(struct call *call, const struct read_kind *kind)
{
    return reads_begin(reads_create(call, kind, sizeof(struct read_job)), OK);
}

/* The job becomes the call's state. `set`, unless NULL, is taken as if it were stored. */
static struct status make_job(struct call *call, const struct retention_set *set,
                              struct status (*planned)(struct retention_job *))
{
    struct daemon *daemon = call->daemon;
    const uint64_t now_ms = clock_now_ms();
    struct retention_job *job = arena_alloc(&call->arena, 1, sizeof *job);
    job->call = call;
    job->planned = planned;
    call->state = job;
    struct status status = store_retention(daemon->store, now_ms, &job->view);
    if (!failed(status) && set != NULL) {
        status = deletion_rules_read(daemon->store, &daemon->config, &job->view, now_ms,
                                     &job->present_rules);
        job->has_setting = true;
        job->set = *set;
        retention_view_set(&job->view, set);
    }
    if (!failed(status)) {
        status =
            deletion_rules_read(daemon->store, &daemon->config, &job->view, now_ms, &job->rules);
    }
    return status;
}

/* A node with nothing to count answers at once, however many searches are waiting. */
static struct status begin_job(struct retention_job *job)
{
    if (deletion_rules_may_plan(&job->rules) ||
        (job->has_setting && deletion_rules_may_plan(&job->present_rules))) {
        return begin_read(job->call, &planning);
    }
    return job->planned(job);
}

struct status handle_retention_status(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    const struct status status = make_job(call, NULL, reply_with_plans);
    return failed(status) ? status : begin_job(call->state);
}

/* ---- Setting ---- */

/* Shortening a retention confirms what that makes too old. It does not confirm a plan that was a problem already,
 * for which a wrong clock may be the reason. NULL if there is nothing to confirm. */
static struct deletion_plan *find_caused_plan(struct retention_job *job, unsigned retention_class)
{
    const struct deletion_plan *present = deletion_plans_find(
        &job->present_plans, DELETION_AGE, (enum retention_class)retention_class);
    const struct deletion_plan *plan =
        deletion_plans_find(&job->plans, DELETION_AGE, (enum retention_class)retention_class);
    const bool is_shorter =
        job->rules.classes[retention_class].days < job->present_rules.classes[retention_class].days;
    if (plan == NULL || !is_shorter ||
        (present != NULL && (present->waits || present->is_behind))) {
        return NULL;
    }
    return &job->plans.items[plan - job->plans.items];
}

static struct status on_tried(struct retention_job *job)
{
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        struct deletion_plan *plan = find_caused_plan(job, i);
        if (plan != NULL) {
            plan->waits = false;
        }
    }
    return reply_with_plans(job);
}

static struct status on_set(struct call *call)
{
    deleter_wake(call->daemon->deleter);
    return on_tried(call->state);
}

/* A confirmation holds only while the retention is the one that it names, so it can come first. */
static struct status propose_next(struct call *call)
{
    struct retention_job *job = call->state;
    while (job->rules.can_plan && job->next_class < RETENTION_CLASS_COUNT) {
        const struct deletion_plan *plan = find_caused_plan(job, job->next_class++);
        if (plan != NULL) {
            struct command command = {.type = COMMAND_DELETION_CONFIRM,
                                      .body.deletion_confirm = plan->confirm};
            command.body.deletion_confirm.record_count = plan->count;
            return call_propose(call, &command, propose_next);
        }
    }
    return call_propose(
        call, &(struct command){.type = COMMAND_RETENTION_SET, .body.retention_set = job->set},
        on_set);
}

static struct status on_planned_to_set(struct retention_job *job)
{
    return propose_next(job->call);
}

static struct status read_setting(const struct rpc_retention_set *params, struct retention_set *out)
{
    if (params->forever == (params->days != 0)) {
        return fail_as(STATUS_INVALID, CODED_RETENTION_DAYS_INVALID(RETENTION_DAYS_MAX));
    }
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        if (slice_equal(params->kind, slice_of(retention_class_name((enum retention_class)i)))) {
            *out = (struct retention_set){
                .retention_class = i, .days = params->forever ? RETENTION_FOREVER : params->days};
            return OK;
        }
    }
    return fail_as(STATUS_INVALID, CODED_RETENTION_KIND_INVALID());
}

/* Plan only with the records that the trial has seen. */
static struct status keep_to_trial(struct retention_job *job, struct slice id)
{
    struct deletion_confirm shown = {0};
    if (!read_id(id, &shown) || shown.reason != DELETION_AGE ||
        shown.sequence > job->rules.last_sequence ||
        job->rules.classes[shown.retention_class].cutoff_ms > shown.before_ms + DAY_MS) {
        return call_fail_unchanged(job->call, fail_as(STATUS_NOT_FOUND, CODED_FIGURES_OUTDATED()));
    }
    job->rules.last_sequence = shown.sequence;
    return OK;
}

struct status handle_retention_set(struct call *call, const struct rpc_retention_set *in)
{
    struct retention_set set;
    struct status status = read_setting(in, &set);
    if (failed(status)) {
        return call_fail_unchanged(call, status);
    }
    status = make_job(call, &set, in->trial ? on_tried : on_planned_to_set);
    if (!failed(status) && in->shown.size > 0) {
        status = keep_to_trial(call->state, in->shown);
    }
    return failed(status) ? status : begin_job(call->state);
}

/* ---- Confirming ---- */

static struct status on_confirmed(struct call *call)
{
    const struct retention_job *job = call->state;
    deleter_wake(call->daemon->deleter);
    return call_done(call, "confirmed; %" PRIu64 " records are being deleted",
                     job->confirm.record_count);
}

/* 0 if no such plan waits, or if it has grown well beyond what was shown. */
static uint64_t count_beyond_limit(const struct deletion_plans *plans,
                                   const struct deletion_confirm *shown)
{
    for (size_t i = 0; i < plans->count; i++) {
        const struct deletion_confirm *present = &plans->items[i].confirm;
        if (present->reason == shown->reason && present->limit == shown->limit &&
            present->record_count - present->record_count / 10 <= shown->record_count) {
            return present->record_count;
        }
    }
    return 0;
}

/* Do the present rules still allow the plan that was shown? Not for that of a limit. */
static bool is_current(const struct retention_job *job)
{
    const struct deletion_confirm *shown = &job->confirm;
    const struct class_rules *rules = &job->rules.classes[shown->retention_class];
    return job->rules.can_plan && shown->sequence <= job->rules.last_sequence &&
           (shown->reason == DELETION_FUTURE ||
            (shown->days == rules->days && shown->before_ms <= rules->cutoff_ms));
}

static struct status on_planned_to_confirm(struct retention_job *job)
{
    struct call *call = job->call;
    struct deletion_confirm *confirm = &job->confirm;
    if (deletion_is_for_limit(confirm->reason)) {
        confirm->record_count = count_beyond_limit(&job->plans, confirm);
    }
    /* A plan within the brake goes on while the administrator reads it. */
    if (confirm->record_count == 0 && confirm->reason == DELETION_AGE && is_current(job)) {
        return call_done(call, "these records have been deleted already");
    }
    const bool corrects_period =
        confirm->reason == DELETION_FUTURE &&
        job->rules.classes[confirm->retention_class].future.complete_from_ms != 0;
    if (confirm->record_count == 0 && !corrects_period) {
        return call_fail_unchanged(call, fail_as(STATUS_NOT_FOUND, CODED_PLAN_OUTDATED()));
    }
    return call_propose(
        call,
        &(struct command){.type = COMMAND_DELETION_CONFIRM, .body.deletion_confirm = *confirm},
        on_confirmed);
}

/* What was shown is confirmed, not what has become too old since. */
static struct status count_confirmed(struct read_job *read)
{
    struct retention_job *job = read->call->state;
    const struct due_query query = deletion_plan_query(&job->confirm, &job->rules);
    struct due_tally tally = {0};
    const struct status status =
        is_current(job) ? store_due_count(read->store, &query, &tally) : OK;
    job->confirm.record_count = tally.count;
    return status;
}

static const struct read_kind counting = {.run = count_confirmed, .done = on_read};

struct status handle_retention_confirm(struct call *call, const struct rpc_retention_confirm *in)
{
    struct deletion_confirm confirm = {0};
    if (!read_id(in->id, &confirm)) {
        return call_fail_unchanged(call, fail_as(STATUS_INVALID, CODED_PLAN_ID_INVALID()));
    }
    const struct status status = make_job(call, NULL, on_planned_to_confirm);
    if (failed(status)) {
        return status;
    }
    struct retention_job *job = call->state;
    job->confirm = confirm;
    return begin_read(call, deletion_is_for_limit(confirm.reason) ? &planning : &counting);
}

/* ---- The deletion log ---- */

static struct rpc_deletion_line line_of(const struct deletion_line *line)
{
    return (struct rpc_deletion_line){
        .number = line->number,
        .began_ms = line->began_ms,
        .ended_ms = line->ended_ms,
        .kind = slice_of(retention_class_name((enum retention_class)line->retention_class)),
        .reason = slice_of(deletion_reason_name((enum deletion_reason)line->reason)),
        .messages = line->message_count,
        .records = line->record_count,
        .unexported = line->unexported_count,
        .oldest_ms = line->oldest_ms,
        .newest_ms = line->newest_ms,
        .confirmed_by = line->confirmed_by,
    };
}

struct status handle_retention_log(struct call *call, const struct rpc_deletion_query *in)
{
    union list_of_deletion_line stored;
    const size_t count_max = in->limit == 0 ? LOG_LINES_DEFAULT : (size_t)in->limit;
    struct rpc_deletion_line *lines = arena_alloc(&call->arena, count_max, sizeof *lines);
    const struct status status =
        store_deletion_log(call->daemon->store, &call->arena, in->before, count_max + 1, &stored);
    if (failed(status)) {
        return status;
    }
    struct rpc_deletion_log log = {
        .lines.items = lines, .freshness = daemon_freshness(call->daemon, call->options.stale)};
    for (; log.lines.count < stored.count && log.lines.count < count_max; log.lines.count++) {
        lines[log.lines.count] = line_of(stored.items + log.lines.count);
    }
    if (stored.count > count_max) {
        log.next = lines[count_max - 1].number;
    }
    return call_reply(call, &log);
}
