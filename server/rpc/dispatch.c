/*
 * Dispatch. The way of a call:
 *
 *     name ─► row ─► role enough? ─► options ─► suspended ─► about itself, stale ─► handler
 *                                             │           └ otherwise ──────────► RPC_SUSPENDED
 *                                             ├ HERE ──────────────────────────► handler
 *                                             ├ READ, stale asked ─────────────► handler
 *                                             ├ READ, leading ─► read barrier ─► handler
 *                                             ├ LEADER, leading ───────────────► handler
 *                                             └ otherwise ─► the leader, as peer.forward
 *
 * The gate (node/level_gate.h) stands before all these ways.
 * Right before the handler, the params are decoded by the row's codec. A failure that the handler returns is answered here.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "dispatch.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "access/access_note.h"
#include "appliance_names.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/number.h"
#include "catalogue/access.h"
#include "catalogue/calls.h"
#include "catalogue/cluster.h"
#include "cluster/announce.h"
#include "cluster/leave.h"
#include "forward.h"
#include "handlers/handlers.h"
#include "handlers/session.h"
#include "mixed.h"
#include "node/daemon.h"
#include "node/level_gate.h"
#include "node/view_text.h"
#include "protocol/methods.h"
#include "protocol/rpc_frame.h"
#include "repair/restore_pause.h"
#include "rpc_turns.h"
#include "search/reads.h"

#define DENIED_EVERY_MS 1000U
/* Calls wait so long for a new node's first entries, and then it says what it can. A node whose election time-out was
 * raised for a slow machine waits longer. */
#define FOUNDING_MS_MIN 3000U
#define FOUNDING_ELECTIONS 3U

/* Each handler has its own type of params, so one function for each row passes them on. */
#define ROW(method, handler, ...)                                                                  \
    static struct status run_##handler(struct call *call)                                          \
    {                                                                                              \
        return handle_##handler(call, call->in);                                                   \
    }
RPC_METHODS(ROW)
#undef ROW

static const call_step handlers[RPC_METHOD_COUNT] = {
#define ROW(method, handler, ...) [method] = run_##handler,
    RPC_METHODS(ROW)
#undef ROW
};

static struct status run_handler(struct call *call)
{
    const enum rpc_method method = (enum rpc_method)(call->row - rpc_methods);
    assert(handlers[method] != NULL); /* peer.forward never comes as far as this. */
    struct status status = restore_pause_check(call->daemon->store, method);
    if (failed(status)) {
        return call_fail_unchanged(call, status);
    }
    status = call_decode(call);
    if (!failed(status)) {
        status = appliance_names_resolve(call);
    }
    return failed(status) ? status : handlers[method](call);
}

/* Continue a call that was held, unless the node has changed meanwhile. */
static void resume(struct call *call, call_step step)
{
    if (call->answered) {
        /* Its deadline passed meanwhile. */
    } else if (call->daemon->phase == DAEMON_CLOSING) {
        call_fail_unchanged(call, fail_as(STATUS_BUSY, CODED_DAEMON_STOPPING()));
    } else if (call->connection == NULL || !daemon_leads(call->daemon)) {
        call_fail(call, daemon_no_leader(call->daemon));
    } else {
        call_fail_if(call, step(call));
    }
    call_release(call);
}

static void on_turn(void *context)
{
    resume(context, run_handler);
}

/* One barrier may release thousands of reads, from all members. An admin's do not wait behind them. */
static struct status run_in_turn(struct call *call)
{
    struct rpc_turns *turns = call->daemon->turns;
    bool may_wait = call->caller.role <= RPC_ROLE_OPERATOR || call->caller.role == RPC_ROLE_FEED;
    if (!may_wait || turns == NULL || !rpc_turns_late(turns)) {
        return run_handler(call);
    }
    struct turn_work *work = arena_alloc(&call->arena, 1, sizeof *work);
    *work = (struct turn_work){.run = on_turn, .context = call};
    call_hold(call);
    rpc_turns_queue(turns, work, false);
    return OK;
}

static void on_barrier(struct read_barrier *barrier, struct status status)
{
    struct call *call = barrier->context;
    if (call->answered) {
        /* Its deadline passed meanwhile. */
    } else if (failed(status)) {
        call_fail(call, daemon_no_leader(call->daemon));
    } else {
        call_fail_if(call, run_in_turn(call));
    }
    call_release(call);
}

static struct status read_then_run(struct call *call)
{
    call->barrier.context = call;
    if (failed(consensus_read(call->daemon->consensus, &call->barrier, on_barrier))) {
        return daemon_no_leader(call->daemon);
    }
    call_hold(call);
    return OK;
}

static void on_deferred(struct call *call)
{
    resume(call, read_then_run);
}

static struct status check_level(struct call *call)
{
    const struct status status =
        level_gate_check(call->daemon, (enum rpc_method)(call->row - rpc_methods));
    return failed(status) ? status : mixed_check_call(call);
}

static struct status route(struct call *call)
{
    struct status status = check_level(call);
    if (failed(status)) {
        return status;
    }
    switch (call->row->routing) {
    case RPC_HERE: return run_handler(call);
    case RPC_READ:
        if (call->options.stale || is_found_here(call)) {
            return run_handler(call);
        }
        if (daemon_leads(call->daemon)) {
            return reads_defer(call, on_deferred) ? OK : read_then_run(call);
        }
        break;
    case RPC_LEADER:
        if (daemon_leads(call->daemon)) {
            return run_handler(call);
        }
        if (call->row == &rpc_methods[RPC_REGISTRATION_REGISTER]) {
            status = check_registration_register(call);
        }
        break;
    }
    if (!failed(status)) {
        forward_call(call->daemon->forwarder, call);
    }
    return status;
}

/* What a suspended node still answers: about itself, and, of its state, what may be stale. */
static bool answers_suspended(const struct call *call)
{
    const struct daemon *daemon = call->daemon;
    switch (call->row->suspended) {
    case RPC_WHEN_NEVER: return false;
    case RPC_WHEN_STALE: return daemon->store != NULL && call->options.stale;
    case RPC_WHEN_STATE: return daemon->store != NULL;
    case RPC_WHEN_DAMAGED:
        return daemon->resetter != NULL && daemon->suspension->kind == SUSPENSION_DAMAGED;
    case RPC_WHEN_ALWAYS: return true;
    }
    return false;
}

/* An operator who wants this node out of its cluster need not mend it first. */
static struct slice way_out(struct call *call)
{
    if (call->row == &rpc_methods[RPC_CLUSTER_LEAVE]) {
        return view_text(
            &call->arena,
            " To have it leave as it is: `muster cluster remove %s` on another member, "
            "then `muster cluster reset` on this one.",
            call->daemon->config.name);
    }
    return slice_of(call->row == &rpc_methods[RPC_CLUSTER_RESET] ? " Then reset it." : "");
}

static struct status route_suspended(struct call *call)
{
    char words[SUSPENSION_WORDS_SIZE];
    char all[RPC_ERROR_SIZE_MAX];
    if (answers_suspended(call) && !failed(check_level(call))) {
        return run_handler(call);
    }
    suspension_explain(call->daemon->suspension, clock_monotonic_ms(), words);
    const struct slice out = way_out(call);
    (void)snprintf(all, sizeof all, "%s%.*s", words, SLICE_ARG(out));
    const struct suspension *suspension = call->daemon->suspension;
    const struct coded coded =
        coded_make(&call->arena,
                   CODED_NODE_SUSPENDED(suspension_kind_name(suspension->kind), &suspension->reason,
                                        suspension_remedy(suspension->kind)));
    return call_named_error(call, RPC_SUSPENDED, slice_of(all),
                            coded_failure_of(&call->arena, &coded));
}

/* Options stand in the same map as the params. */
static struct status read_options(struct call *call)
{
    uint64_t deadline_ms = RPC_DEADLINE_DEFAULT_MS;
    if (call->params.size > 0) {
        struct status status = call_read_options(call, &call->options);
        if (failed(status)) {
            return status;
        }
        if (call->options.deadline_ms > 0) {
            deadline_ms = call->options.deadline_ms;
        }
    }
    /* A call that was passed on has its caller's deadline already; it can only come nearer. */
    uint64_t deadline_at_ms = clock_monotonic_ms() + deadline_ms;
    if (call->deadline_at_ms == 0 || deadline_at_ms < call->deadline_at_ms) {
        call->deadline_at_ms = deadline_at_ms;
    }
    return OK;
}

/* Who tries what he may not is told of in the log, and not in the audit: whoever reaches the door could
 * fill that. A second says no more than one. */
static void tell_denied(struct call *call)
{
    struct daemon *daemon = call->daemon;
    uint64_t now_ms = clock_monotonic_ms();
    /* A node that joins does not know all members yet. */
    if (call->caller.role == RPC_ROLE_ANYONE && strncmp(call->row->name, "peer.", 5) != 0) {
        const bool is_local = strncmp(call->caller.actor, "uid ", 4) == 0;
        access_note_refusal(call, call->caller.actor, is_local ? "local" : "certificate", "role");
    }
    daemon->denied++;
    if (now_ms < daemon->denied_next_ms) {
        return;
    }
    log_event(LOG_LEVEL_WARNING, "a call was not authorised", log_text("method", call->row->name),
              log_text("actor", call->caller.actor), log_text("origin", call->caller.origin),
              log_text("role", rpc_role_name(call->caller.role)), log_u64("calls", daemon->denied));
    daemon->denied = 0;
    daemon->denied_next_ms = now_ms + DENIED_EVERY_MS;
}

static struct status refuse_role(const struct call *call)
{
    /* The actor of a user of any role is "operator NAME". */
    static const char prefix[] = "operator ";
    const char *actor = call->caller.actor[0] == '\0' ? "the caller" : call->caller.actor;
    bool is_user = strncmp(actor, prefix, sizeof prefix - 1) == 0;
    if (call->caller.reason[0] != '\0') {
        return fail(STATUS_UNAUTHORIZED, "%s", call->caller.reason);
    }
    if (call->row->role == RPC_ROLE_GATEWAY && strncmp(actor, "uid ", 4) == 0) {
        return fail_as(STATUS_UNAUTHORIZED, CODED_WEB_USER_WRONG(call->row->name, actor));
    }
    return fail_as(
        STATUS_UNAUTHORIZED,
        CODED_ROLE_NEEDED(call->row->name, rpc_role_name(call->row->role), is_user ? "user " : "",
                          is_user ? actor + sizeof prefix - 1 : actor,
                          call->caller.role == RPC_ROLE_ANYONE ? "no role"
                                                               : rpc_role_name(call->caller.role)));
}

/* What a node that is out of its cluster (cluster/leave.h) still answers. Its users and tokens may have been revoked
 * since, so they learn only how it stands. */
static bool answers_out(const struct call *call)
{
    const enum rpc_method method = (enum rpc_method)(call->row - rpc_methods);
    const enum rpc_role needed = call->row->role;
    if (call->options.session.size > 0 || needed == RPC_ROLE_GATEWAY) {
        return false;
    }
    if (needed == RPC_ROLE_ANYONE || call->row->suspended == RPC_WHEN_ALWAYS ||
        method == RPC_CLUSTER_STATUS || method == RPC_CLUSTER_RESET) {
        return true;
    }
    return call->caller.role == RPC_ROLE_PEER ||
           (call->caller.is_local && call->caller.role == RPC_ROLE_ADMIN &&
            !rpc_role_allows(RPC_ROLE_FEED, method));
}

static struct status check_and_route(struct call *call)
{
    const enum rpc_method method = (enum rpc_method)(call->row - rpc_methods);
    if (!rpc_role_allows(call->caller.role, method) && !is_own_password(call)) {
        tell_denied(call);
        return refuse_role(call);
    }
    struct status status = restore_pause_admit(call->daemon->store, call->caller.actor, method);
    if (failed(status)) {
        access_note_refusal(call, call->caller.actor,
                            call->options.session.size > 0 ? "local" : "certificate", "paused");
        return status;
    }
    status = read_options(call);
    if (failed(status)) {
        return status;
    }
    if (leave_is_out(call->daemon) && !answers_out(call)) {
        return call->daemon->removed ? fail_as(STATUS_REFUSED, CODED_NODE_REMOVED())
                                     : fail_as(STATUS_REFUSED, CODED_NODE_LEFT());
    }
    call->route_again = check_and_route;
    if (daemon_is_suspended(call->daemon)) {
        return route_suspended(call);
    }
    if (call->daemon->founding_since_ms == 0) {
        return route(call);
    }
    call_hold(call);
    call->next_early = call->daemon->early_calls;
    call->daemon->early_calls = call;
    return OK;
}

void dispatch_early(struct daemon *daemon)
{
    const uint64_t wait_ms =
        number_max(FOUNDING_MS_MIN, FOUNDING_ELECTIONS * daemon->config.election_timeout_ms);
    if (daemon->founding_since_ms == 0 ||
        (daemon->phase <= DAEMON_RUNNING && store_convert_due(daemon->store) &&
         clock_monotonic_ms() < daemon->founding_since_ms + wait_ms)) {
        return;
    }
    struct call *oldest = NULL;
    daemon->founding_since_ms = 0;
    while (daemon->early_calls != NULL) {
        struct call *call = daemon->early_calls;
        daemon->early_calls = call->next_early;
        call->next_early = oldest;
        oldest = call;
    }
    while (oldest != NULL) {
        struct call *call = oldest;
        oldest = call->next_early;
        if (call->answered) {
            /* Its deadline passed meanwhile. */
        } else if (daemon->phase > DAEMON_RUNNING) {
            call_fail_unchanged(call, fail_as(STATUS_BUSY, CODED_DAEMON_STOPPING()));
        } else {
            call_fail_if(call, route(call));
        }
        call_release(call);
    }
}

/* A member passes on what somebody asked it: the call becomes that somebody's. */
static struct status unwrap_forward(struct call *call)
{
    const struct status status = call_decode(call);
    if (failed(status)) {
        return status;
    }
    const struct rpc_forward *forward = call->in;
    enum rpc_method method = rpc_method_find(forward->method);
    if (method == RPC_METHOD_COUNT || rpc_methods[method].routing == RPC_HERE ||
        forward->role >= RPC_ROLE_PEER) {
        return fail_as(STATUS_INVALID, CODED_CALL_NOT_FORWARDABLE());
    }
    if (forward->node_id != call->caller.peer_id || forward->actor.size == 0) {
        return fail(STATUS_INVALID,
                    "a member passes on only what it was asked itself, and says by whom");
    }
    if (forward->deadline_ms > 0) {
        call->deadline_at_ms = clock_monotonic_ms() + forward->deadline_ms;
    }
    if (!daemon_leads(call->daemon)) {
        return call_fail_unchanged(call, fail_as(STATUS_UNREACHABLE, CODED_LEADER_ASKED_IN_VAIN()));
    }
    struct buffer params = {0};
    if (!slice_to_text(forward->actor, call->caller.actor, sizeof call->caller.actor) ||
        !slice_to_text(forward->origin, call->caller.origin, sizeof call->caller.origin) ||
        !buffer_try_append(&params, forward->params.data, forward->params.size)) {
        return fail(STATUS_INVALID, "the caller's name or origin is too long");
    }
    memset(call->caller.binding, 0, sizeof call->caller.binding);
    if (forward->binding.size == sizeof call->caller.binding) {
        memcpy(call->caller.binding, forward->binding.data, forward->binding.size);
    }
    call->caller.role = (enum rpc_role)forward->role;
    call->caller.node_id = forward->node_id;
    call->caller.peer_id = 0;
    call->row = &rpc_methods[method];
    call->in = NULL;
    secret_wipe_buffer(&call->params);
    call->params = params;
    call->has_sent_options = false;
    return check_and_route(call);
}

static struct status find_and_route(struct call *call, struct slice name)
{
    enum rpc_method method = rpc_method_find(name);
    if (method == RPC_METHOD_COUNT) {
        const struct slice shown =
            name.size > RPC_METHOD_SIZE_MAX ? slice_of("with such a long name") : name;
        return call_error_as(call, RPC_UNKNOWN_METHOD, CODED_METHOD_UNKNOWN(shown));
    }
    call->row = &rpc_methods[method];
    if (method == RPC_PEER_FORWARD && call->caller.role == RPC_ROLE_PEER) {
        call->deadline_at_ms = clock_monotonic_ms() + RPC_DEADLINE_MAX_MS;
        call->is_passed_on = true;
        return unwrap_forward(call);
    }
    access_note_call(call);
    struct status status = session_take_call(call);
    if (!failed(status)) {
        status = access_note_admit(call);
    }
    return failed(status) ? status : check_and_route(call);
}

bool dispatch(struct daemon *daemon, const struct rpc_frame *frame, const struct caller *caller,
              void *connection, call_answer answer)
{
    struct call *call = call_create(daemon, frame, caller, connection, answer);
    if (call == NULL) {
        return false;
    }
    if (daemon->calls_size > CALLS_SIZE_MAX) {
        call_fail(call, fail_as(STATUS_BUSY, CODED_CALLS_TOO_LARGE(CALLS_SIZE_MAX >> 20U)));
    } else {
        call_fail_if(call, find_and_route(call, frame->method));
    }
    call_release(call);
    return true;
}
