/*
 * Handlers of report.*: each is worked out on a worker thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "reports/report.h"
#include "search/question.h"
#include "search/reads.h"

/* A count that must read records, as one without a key does, gives up soon. */
#define KEYLESS_COUNT_MS_MAX 500

/* A report under way. What it needs lies in its own arena: its call may be answered meanwhile, by its
 * deadline. */
struct job {
    struct read_job read; /* First. */
    struct report report;
    void (*run)(struct job *job);
    union {
        struct rpc_search search;
        struct rpc_flow_query flow;
        struct rpc_top_query top;
    } asked;
    struct record_query query; /* Of a count. */
    /* The same for reading, while the index lacks the keys of older records. */
    struct question question;
    bool uncountable;
    union {
        struct rpc_count count;
        struct rpc_flow flow;
        struct rpc_top top;
    } view;
    struct rpc_freshness *freshness; /* In `view`. */
};

/* ---- Beginning and ending ---- */

static void end_job(struct job *job)
{
    arena_release(&job->report.arena);
    free(job);
}

/* A job with the decoded params; NULL: answered. */
static struct job *begin_job(struct call *call, void (*run)(struct job *job))
{
    static const char empty_map = (char)0x80;
    struct job *job = alloc_zeroed(1, sizeof *job);
    if (job == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "make a report"));
        return NULL;
    }
    struct slice params = arena_copy(&job->report.arena, buffer_slice(&call->params));
    if (params.size == 0) {
        params = (struct slice){.data = &empty_map, .size = 1};
    }
    struct status status =
        codec_decode(call->row->params, CODEC_NAMES, params, &job->report.arena, &job->asked);
    if (failed(status)) {
        end_job(job);
        call_fail(call, status);
        return NULL;
    }
    job->read.call = call;
    job->run = run;
    return job;
}

static void run_job(struct read_job *read)
{
    struct job *job = (struct job *)read;
    job->report.end_at_ms = clock_monotonic_ms() + REPORT_MS_MAX;
    job->run(job);
    read->status = job->report.status;
}

static void on_done(struct read_job *read)
{
    struct job *job = (struct job *)read;
    struct call *call = read->call;
    if (!call->answered && failed(read->status)) {
        call_fail(call, read->status);
    } else if (!call->answered) {
        *job->freshness = daemon_freshness(call->daemon, call->options.stale);
        call_reply(call, &job->view);
    }
    end_job(job);
}

/* Let a thread work, unless `status` says that it cannot. */
static void start_job(struct job *job, struct status status)
{
    struct call *call = job->read.call;
    if (failed(status)) {
        end_job(job);
        call_fail(call, status);
        return;
    }
    job->report.store = call->daemon->store;
    job->read.run = run_job;
    job->read.done = on_done;
    reads_begin(&job->read);
}

/* ---- report.count ---- */

/* All keys that an answer has. Where that does not make it one yet, the messages would have to be read. */
static struct status add_question(struct job *job, struct slice name, struct slice value)
{
    struct record_query *query = &job->query;
    enum record_key_kind kind;
    struct record_key_list keys;
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal;
    if (!record_key_kind_parse(name, &kind)) {
        return fail(STATUS_INVALID, "records cannot be searched by that key");
    }
    struct status status = record_question(kind, value, &job->report.arena, &keys);
    if (!failed(status) && keys.count == 0) {
        return fail(STATUS_INVALID, "not a valid %s", record_key_kind_name(kind));
    }
    job->uncountable = job->uncountable || !record_key_normalise(kind, value, room, &normal) ||
                       query->key_count == STORE_QUERY_KEYS_MAX;
    if (!failed(status) && !job->uncountable) {
        job->question.parts[query->key_count] = (struct question_part){kind, value};
        question_add_key(&job->question.query, &keys.items[0]);
        report_add_key(query, keys.items[0].kind, keys.items[0].value);
    }
    return status;
}

/* Whether records that lack a key of the question might answer it. Only a search reads them. */
static bool misses_keys(struct report *report, struct record_query query)
{
    bool misses = false;
    for (size_t i = 0; i < query.key_count; i++) {
        query.loose[i] = query.keys[i].kind == RECORD_KEY_SERIAL ||
                         record_key_may_be_missing((enum record_key_kind)query.keys[i].kind);
    }
    for (size_t i = 0; i < query.key_count; i++) {
        struct record_query rest = query;
        bool more = query.loose[i];
        rest.keys[i].value = slice_of(RECORD_KEY_OVERFLOW);
        while (more && !misses && report_goes_on(report)) {
            struct codec_list found = {0};
            report->status =
                store_find(report->store, &report->arena, &rest, 1, &found, &rest.before_sequence);
            misses = found.count > 0;
            more = rest.before_sequence != 0;
        }
    }
    return misses;
}

static void count_message(void *context, const struct message_record *message)
{
    (void)message;
    (*(uint64_t *)context)++;
}

static void count_by_reading(struct job *job)
{
    uint64_t count = 0;
    struct status status =
        question_read(job->report.store, &job->question,
                      clock_monotonic_ms() + KEYLESS_COUNT_MS_MAX, &count, count_message);
    job->view.count.count = failed(status) ? UINT64_MAX : count;
    job->report.status = status.code == STATUS_BUSY ? OK : status;
}

static void run_count(struct job *job)
{
    struct report *report = &job->report;
    if (!job->uncountable && question_outruns_index(report->store, &job->question.query)) {
        count_by_reading(job);
        return;
    }
    if (job->query.key_count == 0) {
        report->end_at_ms = clock_monotonic_ms() + KEYLESS_COUNT_MS_MAX;
    }
    job->uncountable = job->uncountable || misses_keys(report, job->query);
    uint64_t count = job->uncountable ? 0 : report_count(report, &job->query);
    bool known = !job->uncountable && !failed(report->status);
    job->view.count.count = known ? count : UINT64_MAX;
    report->status = report->status.code == STATUS_BUSY ? OK : report->status;
}

void handle_report_count(struct call *call)
{
    struct job *job = begin_job(call, run_count);
    if (job == NULL) {
        return;
    }
    const struct rpc_search *asked = &job->asked.search;
    const struct rpc_search_key *also = asked->also.items;
    struct status status = OK;
    job->freshness = &job->view.count.freshness;
    job->query = (struct record_query){.since_ms = asked->since_ms, .until_ms = asked->until_ms};
    job->question.query = job->query;
    if (asked->key.size > 0) {
        status = add_question(job, asked->key, asked->value);
    }
    for (size_t i = 0; i < asked->also.count && !failed(status); i++) {
        status = add_question(job, also[i].key, also[i].value);
    }
    if (!failed(status) && asked->serial.size > 0) {
        status = add_question(job, slice_of("serial"), asked->serial);
    }
    start_job(job, status);
}

/* ---- report.flow ---- */

static void run_flow(struct job *job)
{
    report_flow(&job->report, &job->asked.flow, &job->view.flow);
}

/* The members, as the state has them now, in a list that has space for other appliances. */
static struct status list_appliances(struct job *job)
{
    struct arena *arena = &job->report.arena;
    struct codec_list members = {0};
    struct status status = store_members(job->read.call->daemon->store, arena, &members);
    const struct member *member = members.items;
    struct rpc_flow_appliance *rows = arena_alloc(arena, RPC_MEMBERS_MAX, sizeof *rows);
    if (!failed(status) && rows == NULL) {
        status = fail(STATUS_NO_MEMORY, "make a report");
    }
    size_t count = 0;
    for (size_t i = 0; i < members.count && !failed(status); i++) {
        if (member[i].standing != STANDING_REMOVED && count < RPC_MEMBERS_MAX) {
            rows[count++] =
                (struct rpc_flow_appliance){.serial = member[i].serial, .name = member[i].name};
        }
    }
    job->view.flow.appliances = (struct codec_list){.items = rows, .count = count};
    return status;
}

static struct status check_window(uint64_t from_ms, uint64_t until_ms)
{
    return from_ms < until_ms ? OK : fail(STATUS_INVALID, "`until` must be after `from`");
}

void handle_report_flow(struct call *call)
{
    struct job *job = begin_job(call, run_flow);
    if (job == NULL) {
        return;
    }
    const struct rpc_flow_query *asked = &job->asked.flow;
    bool daily = slice_equal(asked->step, slice_of("day"));
    uint64_t steps_ms = RPC_FLOW_STEPS_MAX * REPORT_HOUR_MS * (daily ? 24 : 1);
    struct status status = check_window(asked->from_ms, asked->until_ms);
    job->freshness = &job->view.flow.freshness;
    if (!failed(status) && asked->until_ms - asked->from_ms > steps_ms) {
        status = fail(STATUS_INVALID, "a report has at most %d steps", RPC_FLOW_STEPS_MAX);
    }
    if (!failed(status) && asked->step.size > 0 && !daily &&
        !slice_equal(asked->step, slice_of("hour"))) {
        status = fail(STATUS_INVALID, "the step must be hour or day");
    }
    if (!failed(status) && asked->serial.size == 0) {
        status = list_appliances(job);
    }
    start_job(job, status);
}

/* ---- report.top ---- */

static struct status check_top(const struct rpc_top_query *asked)
{
    static const char *const kinds[] = {"domain",   "sender",        "ip",      "recipient",
                                        "url",      "sha256",        "verdict", "user",
                                        "category", "sender_domain", "threat"};
    bool by_messages = asked->by.size == 0 || slice_equal(asked->by, slice_of("messages"));
    bool by_blocked = slice_equal(asked->by, slice_of("blocked")) &&
                      slice_equal(asked->direction, slice_of(RECORD_DIRECTION_WEB));
    if (!by_messages && !by_blocked && !slice_equal(asked->by, slice_of("threats"))) {
        return fail(STATUS_INVALID,
                    "the order must be messages or threats, or blocked for web requests");
    }
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (slice_equal(asked->kind, slice_of(kinds[i]))) {
            return check_window(asked->from_ms, asked->until_ms);
        }
    }
    return fail(STATUS_INVALID,
                "reports are available by sender, sender_domain, domain, ip, recipient, url, "
                "sha256, threat, verdict, user or category");
}

static void run_top(struct job *job)
{
    report_top(&job->report, &job->asked.top, &job->view.top);
}

void handle_report_top(struct call *call)
{
    struct job *job = begin_job(call, run_top);
    if (job != NULL) {
        job->freshness = &job->view.top.freshness;
        start_job(job, check_top(&job->asked.top));
    }
}
