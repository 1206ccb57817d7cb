/*
 * Joining, step by step:
 *
 *     IDLE ──cluster.join──► LOCKING ──applied──► ASKING ──admitted──► staged: restart
 *      ▲                        │                   │
 *      │                        │ refused           │ refused, unreachable, unknown
 *      └────────────────────────┴──── UNLOCKING ◄───┘
 *
 *     IDLE ──cluster.join --check──► CHECKING ──► answered, IDLE; nothing is changed
 *
 *     IDLE ──cluster.join, refused by this node──► CHECKING, which only tells the leader ──► refused, IDLE
 *
 * ASKING and CHECKING have three steps: the leader names its peer address, this node connects to it (join_route.h),
 * and only then asks in earnest. A leader before 0.4.0 takes the first question for the last.
 *
 * A join that fails is answered after UNLOCKING, so that the caller's next command finds the node as it was.
 * After joiner_stop() whatever comes back changes the state and nothing else.
 *
 * Why was a join refused? admission.h lists every refusal and where it is decided; store/apply/refusal.c has the wording.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "join.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "admission.h"
#include "base/address_scope.h"
#include "base/clock.h"
#include "base/fault.h"
#include "base/log.h"
#include "base/state_machine.h"
#include "base/tls.h"
#include "catalogue/maintenance.h"
#include "catalogue/refusals.h"
#include "join_obstacles.h"
#include "join_request.h"
#include "join_route.h"
#include "node/ask.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/rpc_frame.h"
#include "saved.h"
#include "store/command.h"

enum joiner_state {
    JOINER_IDLE,
    JOINER_LOCKING,
    JOINER_ASKING,
    JOINER_CHECKING,
    JOINER_UNLOCKING,
    JOINER_STATE_COUNT,
};

static const unsigned joiner_moves[JOINER_STATE_COUNT] = {
    [JOINER_IDLE] = TO(JOINER_LOCKING) | TO(JOINER_CHECKING) | TO(JOINER_UNLOCKING),
    [JOINER_LOCKING] = TO(JOINER_ASKING) | TO(JOINER_UNLOCKING) | TO(JOINER_IDLE),
    [JOINER_ASKING] = TO(JOINER_UNLOCKING) | TO(JOINER_IDLE),
    [JOINER_CHECKING] = TO(JOINER_IDLE),
    [JOINER_UNLOCKING] = TO(JOINER_IDLE),
};

struct joiner {
    struct daemon *daemon;
    enum joiner_state state;
    struct call *call; /* Held; NULL when nobody waits. */
    struct join_token token;
    struct admission own;            /* For a check: what this node itself says. */
    struct join_obstacles obstacles; /* Among this node's addresses. */
    bool keep_records;
    char unchecked[RPC_UNCHECKED_SIZE_MAX + 1];
    /* Why this node has given up, for the leader. Empty while it has not. */
    char refusal[RPC_TEXT_SIZE_MAX + 1];
    struct tls_context *tls;
    struct ask *ask;
    struct join_route *route;
    /* The leader's peer address. Empty until it has been named. */
    char leader[ADDRESS_SIZE];
    uint64_t error; /* UNLOCKING: what the call will be answered. */
    char message[RPC_ERROR_SIZE_MAX + 1];
    struct status failure; /* Gives that answer its code and values. */
    bool stopped;
};

static void become(struct joiner *joiner, enum joiner_state next)
{
    assert(state_may_move(joiner_moves[joiner->state], next));
    joiner->state = next;
}

void joiner_start(struct daemon *daemon)
{
    daemon->joiner = arena_alloc(&daemon->workers_arena, 1, sizeof *daemon->joiner);
    daemon->joiner->daemon = daemon;
}

/* The call, if somebody waits, so that it can be answered; the joiner forgets it. */
static struct call *take_call(struct joiner *joiner)
{
    struct call *call = joiner->call;
    joiner->call = NULL;
    return call;
}

static void answer_failure(struct joiner *joiner, struct status status)
{
    struct call *call = take_call(joiner);
    if (call != NULL) {
        log_event(LOG_LEVEL_NOTICE, "join failed", log_text("reason", status.message));
        call_fail(call, status);
        call_release(call);
    }
}

static void drop_connection(struct joiner *joiner)
{
    tls_context_destroy(joiner->tls);
    joiner->tls = NULL;
    joiner->ask = NULL;
    joiner->route = NULL;
    joiner->leader[0] = '\0';
    joiner->refusal[0] = '\0';
    secret_wipe(&joiner->token, sizeof joiner->token);
}

void joiner_stop(struct daemon *daemon)
{
    struct joiner *joiner = daemon->joiner;
    joiner->stopped = true;
    ask_cancel(joiner->ask);
    join_route_cancel(joiner->route);
    answer_failure(joiner, fail_as(STATUS_UNKNOWN, CODED_STOPPING_OUTCOME_UNKNOWN()));
    drop_connection(joiner);
}

/* ---- Locking and unlocking ---- */

static void on_unlocked(void *argument, struct status status, struct apply_outcome outcome)
{
    struct joiner *joiner = argument;
    (void)outcome;
    if (failed(status)) {
        log_event(LOG_LEVEL_NOTICE, "not unlocked yet, will be tried again",
                  log_text("error", status.message));
    }
    become(joiner, JOINER_IDLE);
    struct call *call = take_call(joiner);
    if (call != NULL) {
        call_named_error(call, joiner->error, slice_of(joiner->message),
                         coded_failure_of_status(&joiner->failure));
        call_release(call);
    }
}

static void unlock(struct joiner *joiner)
{
    const struct command command = {
        .type = COMMAND_STANDING_SET,
        .body.standing_set = {.standing = STANDING_STANDALONE},
    };
    become(joiner, JOINER_UNLOCKING);
    struct status status = fault_fires(FAULT_JOIN_UNLOCK)
                               ? fail(STATUS_NO_MEMORY, "unlock")
                               : daemon_propose(joiner->daemon, &command, on_unlocked, joiner);
    if (failed(status)) {
        on_unlocked(joiner, status, (struct apply_outcome){0});
    }
}

/* `error` and `message` are the cluster's answer; without one, `error` is 0. */
static void give_up(struct joiner *joiner, struct status status, uint64_t error,
                    struct slice message)
{
    log_event(LOG_LEVEL_NOTICE, "join failed", log_text("reason", status.message));
    if (error == 0) {
        error = rpc_error_of_status(status.code);
        message = slice_of(status.message);
    }
    joiner->error = error;
    joiner->failure = status;
    (void)snprintf(joiner->message, sizeof joiner->message, "%.*s", SLICE_ARG(message));
    drop_connection(joiner);
    unlock(joiner);
}

/* ---- What the cluster answered ---- */

struct status join_switch_lineage(struct daemon *daemon, struct identity *staged)
{
    struct status status =
        identity_stage(daemon->config.data_directory, daemon->config.root_secret_file, staged);
    if (!failed(status)) {
        fault_step(FAULT_LINEAGE_STAGED);
        status = identity_switch(daemon->config.data_directory, staged->lineage);
        fault_step(FAULT_LINEAGE_SWITCHED);
    }
    return status;
}

static struct status follow(struct joiner *joiner, const struct rpc_admitted *admitted)
{
    struct identity staged = {0};
    struct status status = join_identity(joiner->daemon, &joiner->token, admitted, &staged);
    if (!failed(status)) {
        const struct saved_note note = {.submit = joiner->keep_records,
                                        .saved_at_ms = clock_now_ms()};
        status = saved_note_write(joiner->daemon->identity.path, &note);
    }
    if (!failed(status)) {
        status = join_switch_lineage(joiner->daemon, &staged);
    }
    identity_release(&staged);
    return failed(status) ? wrap(status, "follow the admission") : OK;
}

/* Records of this node that were never delivered. */
static uint64_t count_undelivered(struct store *store)
{
    struct arena arena = {0};
    struct export_view export = {0};
    if (failed(store_export(store, &arena, &export))) {
        export = (struct export_view){0}; /* The saved life will tell. */
    }
    arena_release(&arena);
    return export.pending + export.dead_lettered;
}

static void answer_admitted(struct joiner *joiner, const struct rpc_admitted *admitted)
{
    struct call *call = take_call(joiner);
    char message[STATUS_MESSAGE_SIZE];
    (void)snprintf(message, sizeof message,
                   "admitted to the cluster %.*s; this node is restarting as a member",
                   SLICE_ARG(admitted->cluster_name));
    const struct rpc_joined joined = {
        .cluster = admitted->cluster_name,
        .message = slice_of(message),
        .cloud_check = admitted->cloud_check,
        .appliance_check = admitted->appliance_check,
        .saved = slice_of(joiner->daemon->identity.path),
        .undelivered = count_undelivered(joiner->daemon->store),
    };
    if (call != NULL) {
        call_reply(call, &joined);
        call_release(call);
    }
}

/* As an ask_done's arguments tell: no member has read the request. */
static bool is_unreached(struct status status, uint64_t error)
{
    return failed(status) && error == 0 && status.code != STATUS_UNKNOWN &&
           status.code != STATUS_NO_MEMORY;
}

/* The error's number. An impostor is not the caller's lack of a right. */
static uint64_t explain_unreached(const struct joiner *joiner, struct status status,
                                  char message[RPC_ERROR_SIZE_MAX])
{
    join_obstacles_explain_token(&joiner->token, status, message);
    return status.code == STATUS_UNAUTHORIZED ? RPC_UNREACHABLE : rpc_error_of_status(status.code);
}

static void on_admitted(void *context, struct status status, uint64_t error, struct slice result)
{
    struct joiner *joiner = context;
    char message[RPC_ERROR_SIZE_MAX];
    if (is_unreached(status, error)) {
        error = explain_unreached(joiner, status, message);
        result = slice_of(message);
    }
    struct rpc_admitted admitted = {0};
    struct arena arena = {0};
    if (!failed(status)) {
        status = codec_decode(&rpc_admitted_codec, CODEC_NAMES, result, &arena, &admitted);
    }
    if (!failed(status)) {
        fault_step(FAULT_JOIN_ADMITTED);
        status = follow(joiner, &admitted);
    } else if (status.code == STATUS_UNKNOWN) {
        status = wrap(status, "the cluster did not answer; wait until it no longer lists this node "
                              "as joining, then try again with a new token");
    }
    if (!failed(status)) {
        answer_admitted(joiner, &admitted);
        fault_step(FAULT_JOIN_ANSWERED);
        become(joiner, JOINER_IDLE);
        drop_connection(joiner);
        daemon_stop(joiner->daemon, true, "this node joined a cluster");
    } else {
        give_up(joiner, status, error, result);
    }
    arena_wipe(&arena);
}

static void on_checked(void *context, struct status status, uint64_t error, struct slice result)
{
    struct joiner *joiner = context;
    struct call *call = take_call(joiner);
    struct arena arena = {0};
    struct rpc_admitted admitted = {0};
    struct rpc_joined joined = {.check = true};
    char message[RPC_ERROR_SIZE_MAX];
    if (is_unreached(status, error)) {
        error = explain_unreached(joiner, status, message);
        result = slice_of(message);
    }
    become(joiner, JOINER_IDLE);
    drop_connection(joiner);
    if (!failed(status)) {
        status = codec_decode(&rpc_admitted_codec, CODEC_NAMES, result, &arena, &admitted);
    }
    if (!failed(status)) {
        join_obstacles_append(&joiner->obstacles, &arena, &admitted.problems);
        admission_merge(&joiner->own, &admitted.problems, &arena, &joined.problems);
    }
    if (failed(status) && error != 0) {
        call_named_error(call, error, result, coded_failure_of_status(&status));
    } else if (failed(status)) {
        call_fail(call, status);
    } else {
        joined.cluster = admitted.cluster_name;
        joined.cloud_check = admitted.cloud_check;
        joined.appliance_check = admitted.appliance_check;
        joined.saved = slice_of(joiner->daemon->identity.path);
        joined.undelivered = count_undelivered(joiner->daemon->store);
        joined.message =
            slice_of(joined.problems.count == 0 ? "this node can join; nothing was changed"
                                                : "this node cannot join yet; nothing was changed");
        call_reply(call, &joined);
    }
    arena_release(&arena);
    call_release(call);
}

/* ---- Asking ---- */

/* The members that the token names, by their whole keys: another node of the cluster's CA may have been
 * removed, or be in the hands of a thief who can sign with the CA's key. */
static bool is_named(void *context, const uint8_t hash[32])
{
    const struct joiner *joiner = context;
    return join_token_names(&joiner->token, hash);
}

/* Such a node only checks, to learn whether it could join after a reset. That needs no leader here. */
static bool is_member(const struct joiner *joiner)
{
    return joiner->own.count > 0 && joiner->own.reasons[0] == REFUSAL_ALREADY_MEMBER;
}

static struct status compose(void *context, const uint8_t binding[32], struct buffer *out)
{
    struct joiner *joiner = context;
    if (joiner->refusal[0] != '\0') {
        return join_request(joiner->daemon, &joiner->token, JOIN_REFUSED | JOIN_AS_RESET,
                            slice_of(joiner->refusal), binding, out);
    }
    const unsigned check = JOIN_CHECK | (is_member(joiner) ? JOIN_AS_RESET : 0U);
    const unsigned question = (joiner->state == JOINER_CHECKING ? check : 0U) |
                              (joiner->leader[0] == '\0' ? JOIN_ROUTE : 0U);
    return join_request(joiner->daemon, &joiner->token, question, slice_of(joiner->unchecked),
                        binding, out);
}

static struct status ask_leader(struct joiner *joiner, ask_done done)
{
    struct ask_question question = {
        .addresses = {.count = joiner->token.address_count},
        .compose = compose,
        .extra_ms = ASK_ADMIT_EXTRA_MS,
        .believe_key = is_named,
        .done = done,
        .context = joiner,
    };
    for (size_t i = 0; i < question.addresses.count; i++) {
        (void)snprintf(question.addresses.texts[i], ADDRESS_SIZE, "%s", joiner->token.addresses[i]);
    }
    return ask_start(joiner->daemon->loop, joiner->tls, &question, &joiner->ask);
}

static void refuse_by_itself(struct joiner *joiner, struct call *call)
{
    if (joiner->own.count > 0) {
        admission_refuse(&joiner->own, call);
    } else {
        join_obstacles_refuse(&joiner->obstacles, call);
    }
}

/* The refusal stands, whatever the leader has answered, and even if none was reached. */
static void on_told(void *context, struct status status, uint64_t error, struct slice result)
{
    struct joiner *joiner = context;
    (void)status;
    (void)error;
    (void)result;
    if (joiner->state == JOINER_ASKING) {
        char message[RPC_ERROR_SIZE_MAX];
        join_obstacles_message(&joiner->obstacles, message);
        give_up(joiner, joiner->failure, RPC_REFUSED, slice_of(message));
        return;
    }
    struct call *call = take_call(joiner);
    become(joiner, JOINER_IDLE);
    drop_connection(joiner);
    refuse_by_itself(joiner, call);
    call_release(call);
}

static ask_done last_step(const struct joiner *joiner)
{
    if (joiner->refusal[0] != '\0') {
        return on_told;
    }
    return joiner->state == JOINER_CHECKING ? on_checked : on_admitted;
}

static void on_route_tried(void *context, struct status reason)
{
    struct joiner *joiner = context;
    joiner->route = NULL;
    if (failed(reason)) {
        join_obstacles_add_no_route(&joiner->obstacles, joiner->leader, reason);
    }
    if (failed(reason) && joiner->state == JOINER_ASKING) {
        joiner->failure = wrap(reason, "%s", joiner->leader);
        admission_summary(&joiner->own, &joiner->obstacles, joiner->refusal);
    }
    const struct status status = ask_leader(joiner, last_step(joiner));
    if (failed(status)) {
        last_step(joiner)(joiner, status, 0, slice_of(""));
    }
}

static void on_leader_named(void *context, struct status status, uint64_t error,
                            struct slice result)
{
    struct joiner *joiner = context;
    struct arena arena = {0};
    struct rpc_admitted admitted = {0};
    const bool has_address =
        !failed(status) &&
        !failed(codec_decode(&rpc_admitted_codec, CODEC_NAMES, result, &arena, &admitted)) &&
        admitted.peer_address.size > 0 &&
        slice_to_text(admitted.peer_address, joiner->leader, sizeof joiner->leader);
    arena_wipe(&arena);
    joiner->ask = NULL;
    if (!has_address) {
        last_step(joiner)(joiner, status, error, result);
        return;
    }
    /* This node could only wait at the gate there, and that cluster may lose what it brings along. */
    if (admitted.level < STORE_LEVEL_MIN) {
        status = fail_as(STATUS_REFUSED, CODED_REFUSAL_LEVEL());
        last_step(joiner)(joiner, status, rpc_error_of_status(status.code),
                          slice_of(status.message));
        return;
    }
    /* The leader itself judges a loopback or wildcard address. */
    if (address_scope_of(joiner->leader) != ADDRESS_NETWORK) {
        on_route_tried(joiner, OK);
        return;
    }
    status = join_route_start(joiner->daemon->loop, joiner->tls, joiner->leader, joiner,
                              on_route_tried, &joiner->route);
    if (failed(status)) {
        on_route_tried(joiner, status);
    }
}

static struct status ask_cluster(struct joiner *joiner)
{
    struct tls_options options = {
        .verify = TLS_VERIFY_FINGERPRINT,
    };
    memcpy(options.ca_fingerprint, joiner->token.ca_fingerprint, sizeof options.ca_fingerprint);
    struct status status = tls_context_create(&options, &joiner->tls);
    if (!failed(status) && fault_fires(FAULT_JOIN_ASK)) {
        status = fail(STATUS_NO_MEMORY, "ask to join");
    }
    if (!failed(status)) {
        status = ask_leader(joiner, joiner->refusal[0] != '\0' ? on_told : on_leader_named);
    }
    return status;
}

static void on_locked(void *argument, struct status status, struct apply_outcome outcome)
{
    struct joiner *joiner = argument;
    if (joiner->stopped) { /* The next start unlocks. */
        return;
    }
    if (!failed(status) && outcome.refusal != REFUSAL_NONE) {
        struct call *call = take_call(joiner);
        if (call != NULL) {
            call_refuse(call, (enum refusal)outcome.refusal);
            call_release(call);
        }
        drop_connection(joiner);
        become(joiner, JOINER_IDLE);
        return;
    }
    if (!failed(status)) {
        fault_step(FAULT_JOIN_LOCKED);
        become(joiner, JOINER_ASKING);
        status = ask_cluster(joiner);
    }
    if (failed(status)) {
        give_up(joiner, status, 0, slice_of(""));
    }
}

static struct status begin_check(struct joiner *joiner)
{
    become(joiner, JOINER_CHECKING);
    struct status status = ask_cluster(joiner);
    if (failed(status)) {
        drop_connection(joiner);
        become(joiner, JOINER_IDLE);
    }
    return status;
}

static struct status begin_lock(struct joiner *joiner)
{
    const struct command command = {
        .type = COMMAND_STANDING_SET,
        .body.standing_set = {.standing = STANDING_JOINING},
    };
    become(joiner, JOINER_LOCKING);
    struct status status = daemon_propose(joiner->daemon, &command, on_locked, joiner);
    if (failed(status)) {
        become(joiner, JOINER_IDLE);
    }
    return status;
}

static void begin_call(struct joiner *joiner, struct call *call, const struct rpc_join *join)
{
    joiner->call = call;
    joiner->keep_records = join->keep_records;
    (void)slice_to_text(join->unchecked, joiner->unchecked, sizeof joiner->unchecked);
    call_hold(call);
    call->deadline_at_ms = clock_monotonic_ms() + RPC_DEADLINE_MAX_MS;
    call->changing = !join->check && joiner->refusal[0] == '\0';
    const struct status status = call->changing ? begin_lock(joiner) : begin_check(joiner);
    if (failed(status)) {
        joiner->call = NULL;
        drop_connection(joiner);
        call_fail(call, status);
        call_release(call);
    }
}

void joiner_begin(struct joiner *joiner, struct call *call, const struct rpc_join *in)
{
    struct admission own;
    struct status status = admission_of_self(joiner->daemon->store, &own);
    if (joiner->daemon->identity.previous[0] != '\0') {
        /* Though its entries may not be here yet. */
        admission_add(&own, REFUSAL_ALREADY_MEMBER);
        status = OK;
    } else if (saved_is_full(joiner->daemon->saved)) {
        admission_add(&own, REFUSAL_SAVED_FULL);
    }
    const bool is_refused = !failed(status) && own.count > 0 && !in->check;
    if (joiner->state == JOINER_IDLE) {
        joiner->own = own;
    } else {
        status = fail_as(STATUS_BUSY, CODED_JOIN_RUNNING());
    }
    if (!failed(status) && !is_refused && !is_member(joiner) && !daemon_leads(joiner->daemon)) {
        status = daemon_no_leader(joiner->daemon);
    }
    if (!failed(status)) {
        status = join_token_parse(in->token, &joiner->token);
    }
    if (failed(status) && is_refused) {
        admission_refuse(&own, call);
        return;
    }
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    joiner->obstacles.count = 0;
    join_obstacles_of_self(&joiner->obstacles, &joiner->daemon->config, &joiner->token);
    if (!in->check) {
        admission_summary(&joiner->own, &joiner->obstacles, joiner->refusal);
    }
    begin_call(joiner, call, in);
}

/* Left over from a join that a crash cut short: nothing was staged, so nothing was joined. */
static bool is_locked_in_vain(const struct daemon *daemon)
{
    struct arena arena = {0};
    struct cluster_view cluster;
    bool locked = daemon->identity.bootstrap && daemon_leads(daemon) &&
                  !failed(store_cluster(daemon->store, &arena, &cluster)) &&
                  cluster.standing == STANDING_JOINING;
    arena_release(&arena);
    return locked;
}

void joiner_on_applied(struct joiner *joiner)
{
    if (joiner->state == JOINER_IDLE && is_locked_in_vain(joiner->daemon)) {
        unlock(joiner);
    }
}

/* ---- Leaving ---- */
