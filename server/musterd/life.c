/*
 * The daemon's life:
 *
 *     open identity, store, consensus, cloud, doors
 *          │
 *     RUNNING ──signal, leave, join, fatal──► DRAINING ──► HANDING OVER ──► CLOSING ──► gone
 *                                             cloud and     a leader lets    everything
 *                                             calls         another lead     is closed
 *
 * A fatal failure goes to CLOSING at once, and the daemon begins anew SUSPENDED (life_suspended.c):
 * without consensus, behind the same doors. Stopping again changes nothing, except that a stop for
 * good (a signal) wins over a restart.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "life.h"

#include <assert.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/called_off.h"
#include "actions/held_dangers.h"
#include "base/alloc.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/secret.h"
#include "base/tls.h"
#include "cluster/join.h"
#include "cluster/membership_worker.h"
#include "https/write_gate.h"
#include "m365/graph.h"
#include "node/call.h"
#include "node/level_gate.h"
#include "process.h"
#include "repair/snapshotter.h"
#include "rpc/dispatch.h"
#include "rpc/forward.h"
#include "rpc/rpc_server.h"

#define DRAIN_MS 2000 /* For calls under way when the daemon stops. */
#define HAND_OVER_AFTER_MS                                                                         \
    500 /* A leader lets go by then, whatever the cloud still answers: its late
                                  calls bear keys that make them harmless. */

/* ---- The loop's regular work ---- */

/* Who was removed is cut off at once, at every door. */
static void review_callers(struct life *life)
{
    struct daemon *daemon = &life->daemon;
    uint64_t version = store_callers_version(daemon->store);
    if (version != life->callers_version) {
        life->callers_version = version;
        rpc_server_review(daemon->rpc_server);
        consensus_review(daemon->consensus);
    }
}

/* A new node sets up its index before any record enters the log, so none is taken for an older release's. */
static void step_founding(struct life *life)
{
    struct daemon *daemon = &life->daemon;
    if (daemon->founding_since_ms != 0) {
        chore_step(&life->upkeep.chores[UPKEEP_CONVERT], clock_monotonic_ms());
        chore_step(&life->upkeep.chores[UPKEEP_REKEY], clock_monotonic_ms());
    }
    dispatch_early(daemon);
}

/* Once per turn of the loop, after everything that arrived in it was handled. */
static void on_check(uv_check_t *check)
{
    struct life *life = check->data;
    struct daemon *daemon = &life->daemon;
    if (!daemon->applied || daemon->phase != DAEMON_RUNNING) {
        return;
    }
    daemon->applied = false;
    key_step(&life->key, clock_monotonic_ms());
    /* The applied entry may have opened the gate. */
    cloud_on_leader(daemon->cloud, daemon_leads(daemon) && !level_gate_is_closed(daemon));
    cloud_on_applied(daemon->cloud);
    membership_step(daemon->membership);
    joiner_on_applied(daemon->joiner);
    arrivals_step(&life->arrivals, daemon, clock_monotonic_ms());
    /* Nothing is deleted for space that compressing would free. */
    const uint64_t now_ms = clock_monotonic_ms();
    const bool may_delete = now_ms >= life->deleter.chore.next_at_ms;
    upkeep_compress(&life->upkeep, now_ms, may_delete);
    if (may_delete) {
        chore_step(&life->deleter.chore, clock_monotonic_ms());
    }
    review_callers(life);
    step_founding(life);
}

static void close_parts(struct life *life);
static void on_drained(void *context);

static void on_tick(uv_timer_t *timer)
{
    struct life *life = timer->data;
    struct daemon *daemon = &life->daemon;
    uint64_t now_ms = clock_monotonic_ms();
    call_sweep(daemon, now_ms);
    step_founding(life);
    rpc_server_sweep(daemon->rpc_server, now_ms);
    if (daemon->forwarder != NULL) {
        forwarder_sweep(daemon->forwarder, now_ms);
    }
    if (daemon->phase == DAEMON_RUNNING && life->initialise && daemon_leads(daemon)) {
        life_initialise(life);
    }
    /* A worker may stop the daemon. The next tick acts on that. */
    const enum daemon_phase phase = daemon->phase;
    workers_step(life, now_ms);
    if (phase == DAEMON_SUSPENDED) {
        life_suspended_tick(life, now_ms);
    } else if (phase == DAEMON_DRAINING &&
               (life->drained || now_ms > life->stopped_at_ms + HAND_OVER_AFTER_MS)) {
        on_drained(life);
    } else if (phase == DAEMON_HANDED_OVER &&
               (daemon->call_count == 0 || now_ms > life->stopped_at_ms + DRAIN_MS)) {
        close_parts(life);
    }
}

/*
 * Signals stay blocked for as long as the process lives, and the loop reads them from a signalfd. A
 * signal that no run has read stays pending for the next. A handler would lose it when a run
 * closes before its loop has looked.
 */
static sigset_t handled_signals(void)
{
    sigset_t signals;
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGINT);
    (void)sigaddset(&signals, SIGHUP);
    return signals;
}

void life_hold_signals(void)
{
    const sigset_t signals = handled_signals();
    (void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
}

static bool is_stop_pending(void)
{
    sigset_t pending;
    return sigpending(&pending) == 0 &&
           (sigismember(&pending, SIGTERM) == 1 || sigismember(&pending, SIGINT) == 1);
}

static void on_signal(uv_poll_t *poll, int status, int events)
{
    struct life *life = poll->data;
    struct signalfd_siginfo signal;
    (void)status;
    (void)events;
    if (read(life->signal_fd, &signal, sizeof signal) != (ssize_t)sizeof signal) {
        return;
    }
    if (signal.ssi_signo == SIGHUP) {
        daemon_retry(&life->daemon);
    } else {
        daemon_stop(&life->daemon, false, signal.ssi_signo == SIGTERM ? "SIGTERM" : "SIGINT");
    }
}

/* ---- Stopping ---- */

static void on_part_closed(void *context)
{
    struct life *life = context;
    life->parts_open--;
}

static void on_handle_closed(uv_handle_t *handle)
{
    on_part_closed(handle->data);
}

static void close_handles(struct life *life)
{
    uv_handle_t *const handles[] = {
        (uv_handle_t *)&life->daemon.flush_timer,
        (uv_handle_t *)&life->tick_timer,
        (uv_handle_t *)&life->applied_check,
        (uv_handle_t *)&life->signal_poll,
    };
    for (size_t i = 0; i < COUNT(handles); i++) {
        life->parts_open++;
        uv_close(handles[i], on_handle_closed);
    }
}

static void on_worker_closed(void *context)
{
    struct life *life = context;
    struct daemon *daemon = &life->daemon;
    life->workers_open--;
    if (life->workers_open == 0 && daemon->rpc_server != NULL) {
        life->parts_open++;
        rpc_server_close(daemon->rpc_server, on_part_closed, life);
        daemon->rpc_server = NULL;
    }
}

/*
 * First what answers calls, all at once, for they wait for each other: consensus answers the
 * proposals of the cloud, the joiner and the leaver, whose memory stays until the loop has ended.
 * When all is answered the doors are closed, so that the answers still go out.
 */
static void close_parts(struct life *life)
{
    struct daemon *daemon = &life->daemon;
    daemon->phase = DAEMON_CLOSING;
    close_handles(life);
    dispatch_early(daemon);
    workers_stop(life);
    life->workers_open++; /* Until all have been asked to close. */
    if (daemon->cloud != NULL) {
        life->workers_open++;
        cloud_destroy(daemon->cloud, on_worker_closed, life);
    }
    if (daemon->graph != NULL) {
        life->workers_open++;
        graph_close(daemon->graph, on_worker_closed, life);
    }
    write_gate_close(daemon->write_gate);
    if (daemon->forwarder != NULL) {
        life->workers_open++;
        forwarder_close(daemon->forwarder, on_worker_closed, life);
    }
    if (daemon->consensus != NULL) {
        life->workers_open++;
        consensus_close(daemon->consensus, on_worker_closed, life);
    }
    on_worker_closed(life);
}

static void on_handed_over(struct membership_change *change, struct status status)
{
    struct life *life = change->context;
    (void)status; /* It was an offer; the others elect one anyway. */
    life->daemon.phase = DAEMON_HANDED_OVER;
}

/* A leader goes when the others can do without it, which may take it a few steps, and not in the middle of
 * a change of the members; but it does go. */
static void on_drained(void *context)
{
    struct life *life = context;
    struct daemon *daemon = &life->daemon;
    if (daemon->phase != DAEMON_DRAINING) {
        return;
    }
    bool leads = daemon->event.role == CONSENSUS_LEADER;
    bool has_time = leads && membership_has_time(daemon->membership,
                                                 clock_monotonic_ms() - life->stopped_at_ms);
    struct status status = OK;
    life->drained = true;
    if (has_time && !membership_lets_stop(daemon->membership)) {
        return; /* Again at the next tick. */
    }
    if (leads) {
        life->hand_over.context = life;
        status = consensus_transfer(daemon->consensus, 0, 0, &life->hand_over, on_handed_over);
    }
    if (status.code != STATUS_BUSY || !has_time) {
        daemon->phase = leads && !failed(status) ? DAEMON_HANDING_OVER : DAEMON_HANDED_OVER;
    }
}

static void life_stop(struct daemon *daemon, bool restart, const char *reason)
{
    struct life *life = life_of(daemon);
    if (daemon->phase > DAEMON_RUNNING) {
        life->restart = life->restart && restart; /* Who wants it to end for good prevails. */
        return;
    }
    life->restart = restart;
    if (daemon->phase == DAEMON_STARTING) {
        life->stop_early = true;
        return;
    }
    log_event(LOG_LEVEL_NOTICE, restart ? "restarting" : "stopping", log_text("reason", reason));
    fault_step(FAULT_DAEMON_STOPPING);
    daemon->stopping = true;
    life->stopped_at_ms = clock_monotonic_ms();
    snapshotter_stop(daemon);
    rpc_server_drain(daemon->rpc_server);
    if (life->fatal || daemon->consensus == NULL) {
        daemon->phase = DAEMON_HANDED_OVER;
        return;
    }
    daemon->phase = DAEMON_DRAINING;
    cloud_drain(daemon->cloud, on_drained, life);
}

/* ---- Starting ---- */

/* If this fails, no handle is open. */
static struct status open_handles(struct life *life)
{
    struct daemon *daemon = &life->daemon;
    const sigset_t signals = handled_signals();
    life_hold_signals();
    life->signal_fd = signalfd(-1, &signals, SFD_NONBLOCK | SFD_CLOEXEC);
    if (life->signal_fd < 0) {
        return fail_errno(errno, "listen for signals");
    }
    int rv = uv_poll_init(daemon->loop, &life->signal_poll, life->signal_fd);
    if (rv != 0) {
        return fail_errno(-rv, "listen for signals");
    }
    (void)uv_timer_init(daemon->loop, &daemon->flush_timer);
    (void)uv_timer_init(daemon->loop, &life->tick_timer);
    (void)uv_check_init(daemon->loop, &life->applied_check);
    daemon->flush_timer.data = daemon;
    life->tick_timer.data = life;
    life->applied_check.data = life;
    life->signal_poll.data = life;
    (void)uv_poll_start(&life->signal_poll, UV_READABLE, on_signal);
    return OK;
}

/* After the loop has ended, which it does only when nothing is under way. */
static void release(struct life *life)
{
    struct daemon *daemon = &life->daemon;
    assert(daemon->calls == NULL && life->parts_open + life->workers_open == 0);
    assert(chore_runner_is_idle(&life->chores));
    fault_step(FAULT_DAEMON_CLOSED);
    if (daemon->store != NULL && daemon->consensus != NULL) {
        struct status status = store_sync(daemon->store);
        if (failed(status)) {
            log_event(LOG_LEVEL_WARNING, "the store was not synced; the log will be replayed",
                      log_text("error", status.message));
        }
    }
    workers_free(life);
    store_close(daemon->store);
    tls_context_destroy(daemon->tls_server);
    tls_context_destroy(daemon->tls_client);
    identity_release(&daemon->identity);
    secret_wipe_buffer(&daemon->scratch);
}

static void start(struct life *life)
{
    struct daemon *daemon = &life->daemon;
    bool suspended = daemon->suspension->active && !daemon->suspension->trying;
    struct status status = suspended ? life_open_suspended(life) : life_open(life);
    if (failed(status) && !suspended && life->unusable) {
        daemon_fail(daemon, status);
        close_parts(life);
        return;
    }
    if (failed(status)) {
        log_event(LOG_LEVEL_ERROR, "cannot start", log_text("reason", status.message),
                  log_text("code", status_name(status.code)));
        life->exit_code = status.code == STATUS_INVALID ? 78 : 1;
        close_parts(life);
        return;
    }
    daemon->phase = suspended ? DAEMON_SUSPENDED : DAEMON_RUNNING;
    (void)uv_timer_start(&life->tick_timer, on_tick, DAEMON_TICK_MS, DAEMON_TICK_MS);
    (void)uv_check_start(&life->applied_check, on_check);
    process_report_ready();
    log_event(LOG_LEVEL_NOTICE, suspended ? "suspended, only its doors are open" : "started",
              log_text("name", daemon->config.name), log_text("version", MUSTER_VERSION),
              log_text("lineage", daemon->identity.lineage),
              log_text("cluster", daemon->identity.cluster_id));
    if (!suspended && daemon->suspension->active) {
        suspension_end(daemon->suspension, clock_monotonic_ms());
        log_event(LOG_LEVEL_NOTICE, "this node takes part again",
                  log_u64("tries", daemon->suspension->attempts));
    }
    if (life->stop_early) {
        daemon_stop(daemon, life->restart, "asked while starting");
    }
}

/* Everything is closed: now, if ever. */
static void succeed(struct life *life, struct life_next *next)
{
    next->restart = life->restart && life->exit_code == 0;
    next->setback[0] = '\0';
    if (next->restart && life->succession.kind != SUCCESSION_NONE) {
        struct status status = succession_carry_out(&life->daemon.config, &life->succession);
        if (failed(status)) {
            (void)snprintf(next->setback, sizeof next->setback, "%s", status.message);
        }
    }
    secret_release(&life->succession.cluster_key);
    /* A run that fails while it opens never reads a signal, and might follow itself for ever. */
    next->restart = next->restart && !is_stop_pending();
}

static bool is_recording(struct daemon *daemon, uint64_t action)
{
    return action_recorder_is_due(&life_of(daemon)->action_recorder, action);
}

static const struct daemon_ops daemon_ops = {
    .stop = life_stop,
    .suspend = life_suspend,
    .fail = life_fail,
    .retry = life_retry,
    .rpc_counts = rpc_server_counts,
    .is_recording = is_recording,
    .check_release = held_dangers_check_release,
    .check_removal = called_off_check,
    .dispatch = dispatch,
};

int life_run(const struct config *config, struct life_next *next)
{
    uv_loop_t loop;
    if (uv_loop_init(&loop) != 0) {
        return 1;
    }
    struct life *life = alloc_zeroed(1, sizeof *life);
    struct daemon *daemon = &life->daemon;
    daemon->ops = &daemon_ops;
    daemon->key = &life->key;
    daemon->damage = &life->damage;
    daemon->damaged_files = &life->damaged_files;
    daemon->succession = &life->succession;
    daemon->sessions = &life->sessions;
    daemon->reads = &life->reads;
    daemon->reads->archive = &life->archive_reads;
    daemon->pages = &life->affected_pages;
    daemon->archiver = &life->archiver;
    daemon->deleter = &life->deleter;
    daemon->write_gate = write_gate_create();
    daemon->visits = &life->visits;
    daemon->remedies = &life->remedies;
    daemon->alerter = &life->alerter;
    daemon->collector = &life->collector;
    daemon->ingests = &life->ingests;
    daemon->arrivals = &life->arrivals;
    daemon->duties = &life->duties;
    daemon->inspector = &life->inspector;
    daemon->loop = &loop;
    daemon->config = *config;
    daemon->directory = &life->directory;
    daemon->access_log = &life->access_log;
    workers_init(life);
    daemon->suspension = &next->suspension;
    (void)snprintf(daemon->setback, sizeof daemon->setback, "%s", next->setback);
    next->restart = false;
    daemon->started_at_ms = clock_monotonic_ms();
    daemon->leaderless_since_ms = daemon->started_at_ms;
    disk_watch_init(&daemon->disk, config->disk_reserve_mib << 20U, config->disk_alarm_percent);
    life_look_at_disk(life);
    struct status status = open_handles(life);
    if (failed(status)) {
        log_event(LOG_LEVEL_ERROR, "cannot start", log_text("reason", status.message));
        life->exit_code = 1;
    } else {
        start(life);
    }
    (void)uv_run(&loop, UV_RUN_DEFAULT);
    if (life->signal_fd >= 0) {
        (void)close(life->signal_fd);
    }
    release(life);
    write_gate_destroy(daemon->write_gate);
    int busy = uv_loop_close(&loop);
    assert(busy == 0); /* A handle left open would be one more at every restart. */
    (void)busy;
    int exit_code = life->exit_code;
    succeed(life, next);
    free(life);
    return exit_code;
}
