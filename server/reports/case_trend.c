/*
 * Counting what the mail has of a case.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "case_trend.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/record.h"
#include "search/reads.h"

#define TREND_MS_MAX 200U
#define DAY_MS UINT64_C(86400000)

struct trend {
    struct read_job job; /* First. */
    struct store *store;
    struct rpc_case *casebook;
    case_trend_done done;
    uint64_t now_ms;
    uint64_t end_at_ms; /* Monotonic. */
};

/* False when the time is over. */
static bool count_messages(struct trend *trend, struct record_query query, uint64_t *out)
{
    struct arena arena = {0};
    int64_t sum = 0;
    do {
        int64_t count = 0;
        trend->job.status =
            store_count(trend->store, &arena, &query, &count, &query.before_sequence);
        arena_release(&arena);
        sum += count;
        *out = sum < 0 ? 0 : (uint64_t)sum;
        if (failed(trend->job.status) || clock_monotonic_ms() > trend->end_at_ms) {
            return false;
        }
    } while (query.before_sequence != 0);
    return true;
}

static void find_last(struct trend *trend, const struct record_query *query, uint64_t *out)
{
    struct arena arena = {0};
    struct codec_list found = {0};
    uint64_t next;
    trend->job.status = store_find(trend->store, &arena, query, 1, &found, &next);
    if (!failed(trend->job.status) && found.count > 0) {
        *out = ((const struct record_view *)found.items)[0].observed_at_ms;
    }
    arena_release(&arena);
}

static bool look_for(struct trend *trend, struct rpc_case_observable *observable)
{
    enum record_key_kind kind = RECORD_KEY_SENDER;
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct record_query query = {.key_count = 1, .newest_only = true};
    struct rpc_case_day *days = observable->days.items;
    uint64_t total;
    if ((!record_key_kind_parse(observable->type, &kind) &&
         !slice_equal(observable->type, slice_of("email"))) ||
        !record_key_normalise(kind, observable->value, room, &query.keys[0].value)) {
        return true; /* Of a kind that no mail is found by. */
    }
    query.keys[0].kind = kind;
    if (!count_messages(trend, query, &total)) {
        return false;
    }
    for (size_t day = 0; day < RPC_CASE_DAYS && total > 0; day++) {
        /* Both ends belong to a query: no message is of two days. */
        query.since_ms = trend->now_ms - (RPC_CASE_DAYS - day) * DAY_MS + 1;
        query.until_ms = query.since_ms + DAY_MS - 1;
        if (!count_messages(trend, query, &days[day].messages)) {
            return false;
        }
    }
    query.since_ms = 0;
    query.until_ms = 0;
    if (total > 0) {
        find_last(trend, &query, &observable->last_seen_ms);
    }
    observable->messages = total;
    observable->days.count = RPC_CASE_DAYS;
    return !failed(trend->job.status);
}

static void run(struct read_job *job)
{
    struct trend *trend = (struct trend *)job;
    struct rpc_case_observable *observables = trend->casebook->observables.items;
    size_t i = 0;
    trend->end_at_ms = clock_monotonic_ms() + TREND_MS_MAX;
    while (i < trend->casebook->observables.count && look_for(trend, &observables[i])) {
        i++;
    }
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
    bool wanted =
        casebook->observables.count > 0 && !(call->changing && reads_are_busy(call->daemon->reads));
    struct trend *trend =
        wanted && make_room(call, casebook) ? alloc_zeroed(1, sizeof *trend) : NULL;
    if (trend == NULL) {
        done(call, casebook);
        return;
    }
    *trend = (struct trend){
        .job = {.call = call, .run = run, .done = on_done},
        .store = call->daemon->store,
        .casebook = casebook,
        .done = done,
        .now_ms = clock_now_ms(),
    };
    reads_begin(&trend->job);
}
