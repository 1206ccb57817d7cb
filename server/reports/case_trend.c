/*
 * Counting what the mail has of a case.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "case_trend.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/bits.h"
#include "base/clock.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/record.h"
#include "report_archive.h"
#include "search/question.h"
#include "search/reads.h"

#define TREND_MS_MAX 200U
#define DAY_MS UINT64_C(86400000)

struct trend {
    struct read_job job; /* First. */
    struct report report;
    struct rpc_case *casebook;
    case_trend_done done;
    uint64_t now_ms;
    /* The archive has counted what lies before it. */
    uint64_t cut_ms;
};

struct day_count {
    const uint64_t *requests;
    struct rpc_case_day *days;
    /* The day of step 0. */
    uint64_t first;
};

static void add_to_day(void *context, size_t word, uint64_t bits, uint64_t step)
{
    const struct day_count *count = context;
    const uint64_t day = count->first + step;
    if (day < RPC_CASE_DAYS) {
        count->days[day].messages += word_count_bits(bits);
        count->days[day].requests += word_count_bits(bits & count->requests[word]);
    }
}

/* Each day is 24 hours, and the last one ends now. */
static void count_days(struct trend *trend, const struct index_key *key, struct rpc_case_day *days)
{
    struct arena arena = {0};
    const uint64_t from_ms = trend->now_ms - RPC_CASE_DAYS * DAY_MS + 1;
    uint64_t since_ms = trend->cut_ms > from_ms ? trend->cut_ms : from_ms;
    while (since_ms <= trend->now_ms) {
        /* The day in which the cut lies is counted alone. */
        const uint64_t first = (since_ms - from_ms) / DAY_MS;
        const bool is_whole = (since_ms - from_ms) % DAY_MS == 0;
        const uint64_t until_ms = is_whole ? trend->now_ms : from_ms + (first + 1) * DAY_MS - 1;
        struct selection selection =
            report_selection_begin(&trend->report, &arena, since_ms, until_ms);
        const uint64_t *messages = selection_messages(&selection, key, 1);
        struct day_count count = {
            .requests = report_requests(&selection, messages), .days = days, .first = first};
        selection_steps(&selection, messages, DAY_MS, &count, add_to_day);
        report_selection_end(&trend->report, &selection);
        since_ms = until_ms + 1;
    }
}

/* Add what the cluster has from the cut on. False when the time is over, or after a failure. */
static bool count_by_index(struct trend *trend, const struct index_key *key,
                           struct rpc_case_observable *observable)
{
    struct arena arena = {0};
    struct selection selection = report_selection_begin(&trend->report, &arena, trend->cut_ms, 0);
    const uint64_t *messages = selection_messages(&selection, key, 1);
    const uint64_t total = selection_count(&selection, messages);
    const uint64_t requests = selection_count(&selection, report_requests(&selection, messages));
    const struct record_position newest = selection_newest(&selection, messages);
    report_selection_end(&trend->report, &selection);
    if (total > 0) {
        count_days(trend, key, observable->days.items);
    }
    if (failed(trend->report.status)) {
        observable->messages = UINT64_MAX;
        observable->requests = 0;
        observable->last_seen_ms = 0;
        observable->days.count = 0;
        return false;
    }
    /* Until something is counted, the number says "unknown". */
    if (trend->cut_ms == 0) {
        observable->messages = 0;
    }
    observable->messages += total;
    observable->requests += requests;
    if (total > 0) {
        observable->last_seen_ms = newest.time_ms;
    }
    observable->days.count = RPC_CASE_DAYS;
    return true;
}

struct tally {
    uint64_t now_ms;
    uint64_t messages;
    uint64_t requests;
    uint64_t last_seen_ms;
    struct rpc_case_day *days;
};

static void tally_message(void *context, const struct message_record *message)
{
    struct tally *tally = context;
    uint64_t time_ms = message->start_ms;
    const bool is_request = record_form_of(message)->kind == RECORD_WEB;
    tally->messages++;
    tally->requests += is_request;
    tally->last_seen_ms = time_ms > tally->last_seen_ms ? time_ms : tally->last_seen_ms;
    if (time_ms <= tally->now_ms && tally->now_ms - time_ms < RPC_CASE_DAYS * DAY_MS) {
        struct rpc_case_day *day =
            &tally->days[RPC_CASE_DAYS - 1 - (tally->now_ms - time_ms) / DAY_MS];
        day->messages++;
        day->requests += is_request;
    }
}

/* It takes at most half of the time that is left, so that the next observables are counted, too. */
static bool count_by_reading(struct trend *trend, const struct question *question,
                             struct rpc_case_observable *observable)
{
    struct tally tally = {.now_ms = trend->now_ms, .days = observable->days.items};
    uint64_t end_at_ms = (clock_monotonic_ms() + trend->report.end_at_ms) / 2;
    struct status status =
        question_read(trend->report.store, question, end_at_ms, &tally, tally_message);
    if (!failed(status)) {
        observable->messages = tally.messages;
        observable->requests = tally.requests;
        observable->last_seen_ms = tally.last_seen_ms;
        observable->days.count = RPC_CASE_DAYS;
    }
    return !failed(status) || status.code == STATUS_BUSY;
}

bool case_key_kind(struct slice type, enum record_key_kind *out)
{
    static const struct {
        const char *type;
        enum record_key_kind kind;
    } others[] = {
        {"email", RECORD_KEY_SENDER},
        {"email_messageid", RECORD_KEY_MESSAGE_ID},
        {"file_name", RECORD_KEY_FILE},
    };
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        if (slice_equal(type, slice_of(others[i].type))) {
            *out = others[i].kind;
            return true;
        }
    }
    return record_key_kind_parse(type, out);
}

/* A case may hold a value in any form: of an earlier release, or from the cloud. */
static bool look_for(struct trend *trend, struct rpc_case_observable *observable)
{
    struct question question = {.parts = {{.text = observable->value}}};
    enum record_key_kind *kind = &question.parts[0].kind;
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal;
    struct arena arena = {0};
    struct record_key_list keys;
    if (!case_key_kind(observable->type, kind) ||
        !record_key_normalise(*kind, observable->value, buffer, &normal)) {
        return true;
    }
    bool goes_on = !failed(record_question(*kind, observable->value, &arena, &keys));
    if (goes_on && keys.count > 0) {
        question_add_key(&question.query, &keys.items[0]);
        goes_on = question_outruns_index(trend->report.store, &question.query)
                      ? count_by_reading(trend, &question, observable)
                      : count_by_index(trend, &question.query.keys[0], observable);
    }
    arena_release(&arena);
    return goes_on;
}

/* False for an observable that no record can be found by. */
static bool prepare_total(struct arena *arena, struct rpc_case_observable *observable,
                          struct archive_total *total)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    enum record_key_kind kind;
    struct record_key_list keys = {0};
    struct slice normal;
    if (!case_key_kind(observable->type, &kind) ||
        !record_key_normalise(kind, observable->value, buffer, &normal) ||
        failed(record_question(kind, observable->value, arena, &keys)) || keys.count == 0) {
        return false;
    }
    *total = (struct archive_total){.key = keys.items[0], .observable = observable};
    return true;
}

/* A case cannot say that a period is missing, so without an answer nothing is counted. */
static void count_in_archive(struct trend *trend)
{
    struct arena arena = {0};
    const struct codec_list *list = &trend->casebook->observables;
    struct rpc_case_observable *observables = list->items;
    struct archive_total *totals = arena_alloc(&arena, list->count, sizeof *totals);
    size_t count = 0;
    for (size_t i = 0; totals != NULL && i < list->count; i++) {
        count += prepare_total(&arena, &observables[i], &totals[count]);
    }
    if (count > 0) {
        trend->cut_ms = report_archive_totals(&trend->report, trend->now_ms, totals, count);
    }
    trend->report.end_at_ms = clock_monotonic_ms() + TREND_MS_MAX;
    for (size_t i = 0; trend->cut_ms != 0 && i < count; i++) {
        const struct index_key key = {.kind = totals[i].key.kind, .value = totals[i].key.value};
        (void)count_by_index(trend, &key, totals[i].observable);
    }
    arena_release(&arena);
}

static void run(struct read_job *job)
{
    struct trend *trend = (struct trend *)job;
    struct rpc_case_observable *observables = trend->casebook->observables.items;
    size_t i = 0;
    if (job->reach.complete_from_ms[ARCHIVE_ALL] > 0) {
        trend->report.reach = &job->reach;
        trend->report.status = OK;
        count_in_archive(trend);
        return;
    }
    trend->report.end_at_ms = clock_monotonic_ms() + TREND_MS_MAX;
    while (i < trend->casebook->observables.count && look_for(trend, &observables[i])) {
        i++;
    }
    job->status = trend->report.status.code == STATUS_BUSY ? OK : trend->report.status;
}

/* Whatever was counted. */
static void on_done(struct read_job *job)
{
    struct trend *trend = (struct trend *)job;
    if (!job->call->answered) {
        trend->done(job->call, trend->casebook);
    }
    free(trend);
}

/* Room for the days of all; `count` stays 0 until they are counted. */
static bool make_room(struct call *call, struct rpc_case *casebook)
{
    struct rpc_case_observable *observables = casebook->observables.items;
    size_t count = casebook->observables.count;
    struct rpc_case_day *days = arena_alloc(&call->arena, count * RPC_CASE_DAYS, sizeof *days);
    for (size_t i = 0; days != NULL && i < count; i++) {
        observables[i].days.items = days + i * RPC_CASE_DAYS;
    }
    return days != NULL;
}

void case_trend_begin(struct call *call, struct rpc_case *casebook, case_trend_done done)
{
    /* What is changed already is answered, and not after a deadline as a change that may not have been made. */
    const struct reads *reads = call->daemon->reads;
    const bool is_busy =
        reads_are_busy(reads) || (reads->archive != NULL && reads_are_busy(reads->archive));
    bool wanted = casebook->observables.count > 0 && !(call->changing && is_busy);
    struct trend *trend =
        wanted && make_room(call, casebook) ? alloc_zeroed(1, sizeof *trend) : NULL;
    if (trend == NULL) {
        done(call, casebook);
        return;
    }
    *trend = (struct trend){
        .job = {.call = call, .run = run, .may_reach = true, .done = on_done},
        .report.store = call->daemon->store,
        .casebook = casebook,
        .done = done,
        .now_ms = clock_now_ms(),
    };
    reads_begin(&trend->job);
}
