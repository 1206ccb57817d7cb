/*
 * Whose read is next. The daemon's loop ends only when all are back, and the store is closed after it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "reads.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "node/call.h"
#include "node/daemon.h"

#define GROUP_READS_MAX 8
#define GROUP_MS 10

/* Reads of one caller that one thread runs in order. Mostly there is only one. */
struct read_group {
    uv_work_t work;
    /* Only with more than one read. */
    uv_timer_t timer;
    struct reads *reads;
    /* In `running`. */
    size_t place;
    struct read_job *jobs[GROUP_READS_MAX];
    size_t count;
    /* The index of the next read to claim. The thread claims a read only when the one before is done. */
    atomic_size_t unclaimed;
    /* The loop's own: the range of `jobs` that still belongs to the group. */
    size_t first;
    size_t end;
};

/* In the call's arena. */
struct deferred_call {
    struct call *call;
    void (*resume)(struct call *call);
    struct deferred_call *next;
};

static void begin_next(struct reads *reads);
static void line_up(struct reads *reads, struct read_job *job);

static void destroy(struct read_job *job)
{
    if (job->kind->release != NULL) {
        job->kind->release(job);
    }
    arena_release(job->arena);
    free(job);
}

static void finish(struct read_job *job)
{
    struct call *call = job->call;
    struct daemon *daemon = call->daemon;
    struct status status = job->status;
    archive_reach_end(&job->reach);
    if (job->kind->is_always_done || (!failed(status) && !call->answered)) {
        call_fail_if(call, job->kind->done(job));
    } else {
        call_fail_if(call, status);
    }
    destroy(job);
    call_release(call);
    if (status.code == STATUS_CORRUPT && daemon->phase == DAEMON_RUNNING) {
        daemon_fail(daemon, status); /* A row that does not match its checksum. */
    }
}

/* True, too, if the archive cannot be asked: the answer then says that it is incomplete. */
static bool is_archived(struct archive_reach *reach, struct slice serial)
{
    if (archive_reach_cut_ms(reach, ARCHIVE_ALL) == 0) {
        return false;
    }
    struct archive_link *link = archive_reach_link(reach);
    if (link == NULL) {
        return true;
    }
    struct arena arena = {0};
    struct codec_list hits = {0};
    json_t *query = archive_query_all(json_pack(
        "[o,o]", archive_query_term(ARCHIVE_FIELD_SERIAL, serial), archive_query_period(0, 0)));
    const bool has_answered = archive_reach_note(
        reach, archive_query_find(link, query, (struct record_position){0}, 1, &arena, &hits));
    arena_release(&arena);
    return !has_answered || hits.count > 0;
}

static struct status check_serials(struct read_job *job)
{
    const struct unknown_serial *unknown = job->call->unknown_serials.items;
    for (size_t i = 0; i < job->call->unknown_serials.count; i++) {
        if (!is_archived(&job->reach, unknown[i].serial)) {
            return unknown[i].refusal;
        }
    }
    return archive_reach_check(&job->reach);
}

static void on_work(uv_work_t *work)
{
    struct read_group *group = work->data;
    for (size_t i = 0; i < group->count; i = atomic_fetch_add(&group->unclaimed, 1)) {
        struct read_job *job = group->jobs[i];
        job->status = check_serials(job);
        if (!failed(job->status)) {
            job->status = job->kind->run(job);
        }
    }
}

static void finish_or_repeat(struct read_job *job)
{
    if ((failed(job->status) && !job->reach.is_needed) ||
        !archive_reach_repeat(&job->reach, job->call->daemon)) {
        finish(job);
    } else {
        struct reads *waiting = job->call->daemon->reads->archive;
        line_up(waiting, job);
        begin_next(waiting);
    }
}

static void on_timer_closed(uv_handle_t *timer)
{
    free(timer->data);
}

static void on_worked(uv_work_t *work, int code)
{
    struct read_group *group = work->data;
    struct reads *reads = group->reads;
    reads->running[group->place] = NULL;
    for (size_t i = group->first; i < group->end; i++) {
        if (code != 0) {
            group->jobs[i]->status = fail(STATUS_IO, "read the state: %s", uv_strerror(code));
        }
        finish_or_repeat(group->jobs[i]);
    }
    if (group->count > 1) {
        uv_close((uv_handle_t *)&group->timer, on_timer_closed);
    } else {
        free(group);
    }
    begin_next(reads);
}

static bool has_running(const struct reads *reads, const struct call *call)
{
    for (size_t i = 0; i < READS_AT_ONCE; i++) {
        if (reads->running[i] != NULL &&
            strcmp(reads->running[i]->call->caller.actor, call->caller.actor) == 0) {
            return true;
        }
    }
    return false;
}

/* Take the next one off the list; NULL if none waits. */
static struct read_job *take_next(struct reads *reads)
{
    struct read_job **best = NULL;
    bool best_runs = false;
    for (struct read_job **at = &reads->first; *at != NULL; at = &(*at)->other) {
        bool runs = has_running(reads, (*at)->call);
        if (best == NULL || (runs == best_runs ? (*at)->number < (*best)->number : best_runs)) {
            best = at;
            best_runs = runs;
        }
    }
    if (best == NULL) {
        return NULL;
    }
    struct read_job *job = *best;
    if (job->next != NULL) {
        job->next->last = job->last;
        job->next->other = job->other;
    }
    *best = job->next != NULL ? job->next : job->other;
    reads->taken_count++;
    return job;
}

/* Where the first waiting read of this call's caller is, or would be. */
static struct read_job **queue_of(struct reads *reads, const struct call *call)
{
    struct read_job **first = &reads->first;
    while (*first != NULL && strcmp((*first)->call->caller.actor, call->caller.actor) != 0) {
        first = &(*first)->other;
    }
    return first;
}

static void line_up(struct reads *reads, struct read_job *job)
{
    struct read_job **first = queue_of(reads, job->call);
    job->reads = reads;
    job->number = reads->count++;
    job->next = job->other = NULL;
    if (*first == NULL) {
        *first = job;
    } else {
        (*first)->last->next = job;
    }
    (*first)->last = job;
}

/* A call that has proposed a change runs to its end without its caller: a containment still has alerts to close. */
static bool is_awaited(const struct call *call)
{
    return !call->answered && (call->connection != NULL || call->changing) &&
           call->daemon->phase != DAEMON_CLOSING;
}

/* READS_AT_ONCE: there is none. */
static size_t free_place(const struct reads *reads)
{
    size_t place = 0;
    while (place < READS_AT_ONCE && reads->running[place] != NULL) {
        place++;
    }
    return place;
}

bool reads_are_busy(const struct reads *reads)
{
    return free_place(reads) == READS_AT_ONCE;
}

static bool has_long_queue(struct reads *reads, const struct call *call)
{
    const struct read_job *job = *queue_of(reads, call);
    for (size_t i = 0; i < READS_LONG_QUEUE; i++, job = job->next) {
        if (job == NULL || job->call->row != call->row) {
            return false;
        }
    }
    return true;
}

bool reads_defer(struct call *call, void (*resume)(struct call *call))
{
    struct reads *reads = call->daemon->reads;
    if (!has_long_queue(reads, call)) {
        return false;
    }
    struct deferred_call *deferred = arena_alloc(&call->arena, 1, sizeof *deferred);
    *deferred = (struct deferred_call){.call = call, .resume = resume};
    if (reads->deferred == NULL) {
        reads->deferred = deferred;
        reads->taken_count = 0;
    } else {
        reads->last_deferred->next = deferred;
    }
    reads->last_deferred = deferred;
    call_hold(call);
    return true;
}

static void resume_deferred(struct reads *reads)
{
    const struct deferred_call *next = reads->deferred;
    reads->deferred = NULL;
    while (next != NULL) {
        const struct deferred_call deferred = *next; /* It may be freed with its call. */
        next = deferred.next;
        deferred.resume(deferred.call);
    }
}

/* Undo take_next(). */
static void put_back(struct reads *reads, struct read_job *job)
{
    struct read_job **first = queue_of(reads, job->call);
    job->next = *first;
    job->last = *first != NULL ? (*first)->last : job;
    job->other = *first != NULL ? (*first)->other : NULL;
    *first = job;
}

/* The thread keeps the read that it claimed last. Those before it are done, and those after it wait again. */
static void dissolve(uv_timer_t *timer)
{
    struct read_group *group = timer->data;
    const size_t unclaimed = atomic_exchange(&group->unclaimed, group->count);
    group->end = number_min(unclaimed, group->count);
    group->first = group->end - 1;
    group->reads->running[group->place] = group->jobs[group->first];
    for (size_t i = group->count; i > group->end; i--) {
        put_back(group->reads, group->jobs[i - 1]);
    }
    for (size_t i = 0; i < group->first; i++) {
        finish_or_repeat(group->jobs[i]);
    }
    begin_next(group->reads);
}

static void begin_group(struct reads *reads, struct read_job *job)
{
    uv_loop_t *loop = job->call->daemon->loop;
    struct read_group *group = alloc_zeroed(1, sizeof *group);
    group->work.data = group;
    group->reads = reads;
    group->place = free_place(reads);
    group->jobs[group->count++] = job;
    if (has_long_queue(reads, job->call) && reads->first->other == NULL) {
        while (group->count < GROUP_READS_MAX && is_awaited(reads->first->call)) {
            group->jobs[group->count++] = take_next(reads);
        }
    }
    atomic_init(&group->unclaimed, 1);
    group->end = group->count;
    reads->running[group->place] = job;
    if (group->count > 1) {
        (void)uv_timer_init(loop, &group->timer);
        group->timer.data = group;
        (void)uv_timer_start(&group->timer, dissolve, GROUP_MS, 0);
    }
    /* libuv refuses only a request without a function. */
    const int error = uv_queue_work(loop, &group->work, on_work, on_worked);
    assert(error == 0);
}

static void begin_next(struct reads *reads)
{
    struct read_job *job = reads_are_busy(reads) ? NULL : take_next(reads);
    while (job != NULL) {
        if (is_awaited(job->call)) {
            begin_group(reads, job);
        } else {
            job->status = fail(STATUS_TIMEOUT, "read the state: %s", uv_strerror(UV_ECANCELED));
            finish(job);
        }
        job = reads_are_busy(reads) ? NULL : take_next(reads);
    }
    if (reads->taken_count >= READS_LONG_QUEUE / 2) {
        resume_deferred(reads);
    }
}

/* An answer warns of missing recipients, links and files, and of lone scans, even if the search does not find those records. */
static struct status flush_for(struct store *store, const struct record_query *query)
{
    const struct index_key gaps[] = {
        {.kind = RECORD_KEY_RECIPIENT, .value = slice_of(RECORD_KEY_OVERFLOW)},
        {.kind = RECORD_KEY_NOT_STORED, .value = slice_of(NOT_STORED_MESSAGE)},
        {.kind = RECORD_KEY_NOT_STORED, .value = slice_of(NOT_STORED_LINKS)},
        {.kind = RECORD_KEY_NOT_STORED, .value = slice_of(NOT_STORED_FILES)},
    };
    struct status status = store_flush_for(store, query);
    for (size_t i = 0; !failed(status) && i < COUNT(gaps); i++) {
        status = store_flush_for(store, &(struct record_query){.keys = {gaps[i]}, .key_count = 1});
    }
    return status;
}

void *reads_create(struct call *call, const struct read_kind *kind, size_t size)
{
    struct read_job *job = alloc_zeroed(1, size);
    job->call = call;
    job->store = call->daemon->store;
    job->arena = &job->own_arena;
    job->reach.may_wait = kind->asks_archive;
    job->kind = kind;
    return job;
}

struct status reads_begin(struct read_job *job, struct status prepared)
{
    struct daemon *daemon = job->call->daemon;
    if (failed(prepared)) {
        destroy(job);
        return prepared;
    }
    call_hold(job->call);
    daemon->searched_at_ms = uv_now(daemon->loop);
    job->status = flush_for(daemon->store, job->query);
    if (failed(job->status)) {
        finish(job);
        return OK;
    }
    job->awaits_link_keys = store_is_reindexing(daemon->store) &&
                            store_key_level(daemon->store) < RECORD_DELIVERY_LEVEL;
    job->has_outdated_results =
        job->awaits_link_keys && store_key_level(daemon->store) < RECORD_LINKS_LEVEL;
    if (job->kind->may_reach) {
        archive_reach_begin(&job->reach, daemon, reads_end_at_ms(job->call));
    }
    struct reads *reads = job->reach.may_wait ? daemon->reads->archive : daemon->reads;
    line_up(reads, job);
    begin_next(reads);
    return OK;
}

uint64_t reads_end_at_ms(const struct call *call)
{
    const uint64_t now_ms = clock_monotonic_ms();
    return now_ms + (call->deadline_at_ms > now_ms ? call->deadline_at_ms - now_ms : 0) / 4 * 3;
}

struct rpc_freshness reads_freshness(const struct read_job *job)
{
    struct rpc_freshness freshness = daemon_freshness(job->call->daemon, job->call->options.stale);
    freshness.missing = archive_reach_show_missing(&job->reach, &job->call->arena);
    freshness.deleted = job->reach.deleted;
    freshness.reindexing = job->has_outdated_results;
    return freshness;
}
