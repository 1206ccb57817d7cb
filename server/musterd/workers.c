/*
 * The background workers: one row for each, and the four walks through the table.
 *
 *   start   The store is open, and consensus is not, because its callbacks use the workers. A start
 *           cannot fail. A worker without one lies in `struct life`, and is ready from the beginning.
 *   step    With every tick, if the daemon is in one of the row's modes.
 *   stop    The worker answers the calls that wait for it, and cancels its questions. The store,
 *           consensus and the RPC server close after all stops, so these answers still go out.
 *   free    The loop has ended, and the store is still open. Until then a proposal or a thread may
 *           come back to a stopped worker, so a stop frees nothing.
 *
 * Every walk goes from top to bottom. Where that order matters, the row says why. For work that needs
 * no stop, write a chore (node/chore.h) instead of a row.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "life.h"

#include "access/access_review.h"
#include "cluster/announce.h"
#include "cluster/doubt.h"
#include "cluster/join.h"
#include "cluster/leave.h"
#include "cluster/membership_worker.h"
#include "cluster/neighbours.h"
#include "cluster/saved.h"
#include "health/checkup.h"
#include "node/level_gate.h"
#include "repair/comparer.h"
#include "repair/rebuild.h"
#include "repair/recoverer.h"
#include "repair/resetter.h"
#include "repair/restorer.h"
#include "repair/snapshotter.h"
#include "response/readiness.h"

/* ---- The host and its users ---- */

static void step_host(struct daemon *daemon, uint64_t now_ms)
{
    host_duties_on_tick(daemon->duties, now_ms);
    access_log_step(daemon->access_log, now_ms);
    access_reviews_step(daemon->access_log, now_ms);
    directory_jobs_step(&daemon->directory->jobs, now_ms);
}

static void stop_host(struct daemon *daemon)
{
    access_reviews_step(daemon->access_log, UINT64_MAX);
    directory_jobs_step(&daemon->directory->jobs, UINT64_MAX);
    checkup_stop(daemon->checkup);
}

static void free_host(struct daemon *daemon)
{
    access_log_release(daemon->access_log);
    host_duties_release(daemon->duties);
}

/* ---- The membership of this node ---- */

static void step_member(struct daemon *daemon, uint64_t now_ms)
{
    struct life *life = life_of(daemon);
    membership_step(daemon->membership);
    renewal_step(&life->renewal, daemon);
    key_step(&life->key, now_ms);
    if (pace_on_tick(&life->pace, now_ms)) {
        announcer_on_tick(daemon->announcer);
        neighbours_on_tick(daemon->neighbours, now_ms);
    }
}

/* ---- Chores ---- */

/* The chores stand in the order in which each tick steps them. */
void workers_init(struct life *life)
{
    struct chore_runner *runner = &life->chores;
    runner->daemon = &life->daemon;
    access_log_init(&life->access_log, &life->daemon);
    upkeep_init(&life->upkeep, runner);
    victim_recorder_init(&life->victim_recorder, runner);
    deleter_init(&life->deleter, &life->upkeep.chores[UPKEEP_COMPRESS], runner);
    archiver_init(&life->archiver, runner);
    mover_init(&life->mover, runner);
    action_recorder_init(&life->action_recorder, runner);
    judgement_recorder_init(&life->judgement_recorder, runner);
    order_runner_init(&life->order_runner, runner);
    alerter_init(&life->alerter, runner);
    lookalike_recorder_init(&life->lookalike_recorder, runner);
    release_settler_init(&life->release_settler, runner);
    collector_init(&life->collector, runner);
    reporter_init(&life->reporter, runner);
    scrubber_init(&life->scrubber, runner);
    damaged_files_init(&life->damaged_files, runner);
    filter_maker_init(&life->filter_maker, runner);
    summary_maker_init(&life->summary_maker, runner);
    affected_pages_init(&life->affected_pages, runner);
    directory_tokens_init(&life->directory_tokens, runner);
}

static void step_chores(struct daemon *daemon, uint64_t now_ms)
{
    (void)now_ms;
    chore_runner_step(&life_of(daemon)->chores);
}

static void stop_chores(struct daemon *daemon)
{
    archiver_stop(daemon->archiver);
    daemon->collector->is_stopping = true;
}

static void free_chores(struct daemon *daemon)
{
    archiver_release(daemon->archiver);
    collector_release(daemon->collector);
    affected_pages_release(daemon->pages);
    mover_release(&life_of(daemon)->mover);
    order_runner_release(&life_of(daemon)->order_runner);
    alert_watches_release(&life_of(daemon)->alerter.watches);
    account_memory_release(&life_of(daemon)->alerter.accounts);
    domain_look_release(&life_of(daemon)->alerter.domains);
    lookalike_recorder_release(&life_of(daemon)->lookalike_recorder);
}

/* ---- Appliances, records and sessions ---- */

/* The workers that repair/restore_pause.h holds. Visits that an administrator asks for go on. */
static void step_outside(struct daemon *daemon, uint64_t now_ms)
{
    (void)now_ms;
    if (store_is_paused(daemon->store)) {
        visits_step(daemon);
        return;
    }
    archiver_share_mark(daemon->archiver);
    remedies_step(daemon);
    survey_step(&life_of(daemon)->rounds, daemon, readiness_watch);
}

static struct status propose_while_running(void *context, const struct command *command,
                                           file_verdicts_proposed done, void *argument)
{
    struct daemon *daemon = context;
    return daemon->phase == DAEMON_RUNNING ? daemon_propose(daemon, command, done, argument)
                                           : fail(STATUS_NOT_LEADER, "this node is stopping");
}

static void start_service(struct daemon *daemon)
{
    const struct file_verdicts_options options = {
        .list = daemon->ingests, .propose = propose_while_running, .context = daemon};
    file_verdicts_create(&options, &daemon->file_verdicts);
}

static void step_service(struct daemon *daemon, uint64_t now_ms)
{
    arrivals_step(daemon->arrivals, daemon, now_ms);
    file_verdicts_step(daemon->file_verdicts, daemon->store,
                       daemon_leads(daemon) ? daemon->event.term : 0, now_ms);
    directory_sessions_step(daemon->directory, daemon, now_ms);
}

static void free_service(struct daemon *daemon)
{
    file_verdicts_destroy(daemon->file_verdicts);
}

/* ---- Readers of the store ---- */

static void step_readers(struct daemon *daemon, uint64_t now_ms)
{
    (void)now_ms;
    audit_journal_step(&life_of(daemon)->audit_journal, daemon);
    inspector_step(daemon->inspector, daemon);
    const struct status damage = store_damage(daemon->store);
    if (failed(damage) && daemon->phase == DAEMON_RUNNING) {
        daemon_fail(daemon, damage);
    }
}

static void stop_readers(struct daemon *daemon)
{
    audit_journal_end(&life_of(daemon)->audit_journal, daemon);
}

static void free_readers(struct daemon *daemon)
{
    inspector_stop(daemon->inspector);
}

/* ---- The table ---- */

#define WORKING WORKER_RUNNING
#define RUNNING (WORKER_RUNNING | WORKER_GATED)
#define ALWAYS (RUNNING | WORKER_SUSPENDED | WORKER_STOPPING)

static const struct worker {
    unsigned modes;
    void (*start)(struct daemon *daemon);
    void (*step)(struct daemon *daemon, uint64_t now_ms);
    void (*stop)(struct daemon *daemon);
    void (*free)(struct daemon *daemon);
} workers[] = {
    {ALWAYS, NULL, step_host, stop_host, free_host},
    {RUNNING, membership_start, step_member, membership_stop, NULL},
    {RUNNING, NULL, step_chores, stop_chores, free_chores},
    /* A response action is carried out in a visit, so the actions stop before the visits. */
    {WORKING, NULL, step_outside, remedies_stop, NULL},
    {WORKING, NULL, NULL, visits_stop, NULL},
    {WORKING, start_service, step_service, NULL, free_service},
    {RUNNING, doubt_start, doubt_step, doubt_stop, NULL},
    {RUNNING, announcer_start, NULL, announcer_stop, NULL},
    {RUNNING, neighbours_start, NULL, neighbours_stop, NULL},
    {RUNNING, NULL, life_disk_step, NULL, NULL},
    {RUNNING, joiner_start, NULL, joiner_stop, NULL},
    {RUNNING, leaver_start, leaver_step, leaver_stop, NULL},
    {WORKING, saved_start, saved_step, saved_stop, saved_free},
    {RUNNING, recoverer_start, NULL, recoverer_stop, NULL},
    {RUNNING, snapshotter_start, snapshotter_step, snapshotter_stop, snapshotter_free},
    {RUNNING, restorer_start, restorer_step, restorer_stop, restorer_free},
    {RUNNING | WORKER_SUSPENDED, rebuild_start, rebuild_step, rebuild_stop, NULL},
    {WORKER_SUSPENDED, resetter_start, NULL, resetter_stop, NULL},
    {WORKING, comparer_start, comparer_step, comparer_stop, NULL},
    /* Last, so that damage which any step has met suspends the node in the same tick. */
    {RUNNING, NULL, step_readers, stop_readers, free_readers},
};
#define WORKERS_END (workers + COUNT(workers))

static bool is_ready(const struct life *life, const struct worker *worker)
{
    return worker->start == NULL || (worker->modes & life->started_mode) != 0;
}

void workers_start(struct life *life, enum worker_mode mode)
{
    life->started_mode = mode;
    for (const struct worker *worker = workers; worker < WORKERS_END; worker++) {
        if (worker->start != NULL && is_ready(life, worker)) {
            worker->start(&life->daemon);
        }
    }
}

static enum worker_mode mode_of(const struct daemon *daemon)
{
    if (daemon->phase == DAEMON_RUNNING) {
        return level_gate_is_closed(daemon) ? WORKER_GATED : WORKER_RUNNING;
    }
    return daemon->phase == DAEMON_SUSPENDED ? WORKER_SUSPENDED : WORKER_STOPPING;
}

void workers_step(struct life *life, uint64_t now_ms)
{
    const enum worker_mode mode = mode_of(&life->daemon);
    for (const struct worker *worker = workers; worker < WORKERS_END; worker++) {
        if (worker->step != NULL && (worker->modes & mode) != 0 && is_ready(life, worker)) {
            worker->step(&life->daemon, now_ms);
        }
    }
}

void workers_stop(struct life *life)
{
    for (const struct worker *worker = workers; worker < WORKERS_END; worker++) {
        if (worker->stop != NULL && is_ready(life, worker)) {
            worker->stop(&life->daemon);
        }
    }
}

void workers_free(struct life *life)
{
    for (const struct worker *worker = workers; worker < WORKERS_END; worker++) {
        if (worker->free != NULL && is_ready(life, worker)) {
            worker->free(&life->daemon);
        }
    }
    arena_release(&life->daemon.workers_arena);
}
