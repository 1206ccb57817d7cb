/*
 * Handlers of join tokens and of admission, on the leader.
 *
 * cluster.admit: token and statement are checked, the appliance is looked at if it was added, the
 * cloud is asked whether it lists the serial, a certificate is issued, and one command consumes the token and adds the member. Only
 * then is the cluster key given away.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>

#include "appliance/survey.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/fault.h"
#include "base/hex.h"
#include "base/log.h"
#include "base/random.h"
#include "base/text.h"
#include "base/x509.h"
#include "catalogue/cluster.h"
#include "cluster/admission.h"
#include "cluster/join_probe.h"
#include "handlers.h"
#include "health/views.h"
#include "node/ask.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/issue.h"
#include "node/names.h"
#include "node/view_text.h"
#include "protocol/answer_words.h"
#include "store/command.h"
#include "store/join_refusals.h"

#define TOKEN_TTL_DEFAULT_S 3600
#define TOKEN_TTL_MIN_S 60
#define STATEMENT_AGE_MAX_MS UINT64_C(600000) /* A statement is of now, give or take the clocks. */

_Static_assert(ASK_ADMIT_EXTRA_MS >= VISIT_MS_MAX, "a silent appliance leaves time for the cloud");

/* ---- Tokens ---- */

static void add_member(struct join_token *token, struct slice address, struct slice certificate)
{
    size_t at = token->address_count;
    if (at < RPC_JOIN_TOKEN_ADDRESSES_MAX && !failed(x509_key_hash(certificate, token->keys[at])) &&
        slice_to_text(address, token->addresses[at], sizeof token->addresses[at])) {
        token->address_count++;
    }
}

/* Members that a joiner may ask, and their keys: the leader itself first. */
static struct status add_members(struct call *call, struct join_token *token)
{
    struct daemon *daemon = call->daemon;
    union list_of_member members;
    const struct status status = store_members(daemon->store, &call->arena, &members);
    if (failed(status)) {
        return status;
    }
    const struct member *all = members.items;
    add_member(token, slice_of(daemon->config.rpc_address),
               buffer_slice(&daemon->identity.certificate));
    for (size_t i = 0; i < members.count; i++) {
        if (all[i].standing == STANDING_MEMBER && all[i].node_id != daemon->identity.node_id) {
            add_member(token, all[i].rpc_address, all[i].certificate);
        }
    }
    return OK;
}

/* As many members as the text has room for. */
static struct status format_token(struct join_token *token, struct buffer *out)
{
    struct status status = join_token_format(token, out);
    while (status.code == STATUS_FULL && token->address_count > 1) {
        token->address_count--;
        status = join_token_format(token, out);
    }
    return status;
}

/* `hash` is what the state keeps of the secret: see admission_of_token(). */
static struct status make_token(struct call *call, struct rpc_token_created *state,
                                uint8_t hash[32])
{
    struct join_token token = {0};
    struct slice cluster_id = slice_of(call->daemon->identity.cluster_id);
    char id[2 * sizeof token.id + 1];
    random_bytes(token.id, sizeof token.id);
    random_bytes(token.secret, sizeof token.secret);
    hex_encode((struct slice){.data = token.id, .size = sizeof token.id}, id);
    state->token_id = arena_copy(&call->arena, slice_of(id));
    struct status status = x509_fingerprint(buffer_slice(&call->daemon->identity.ca_certificate),
                                            token.ca_fingerprint);
    if (!failed(status) && !hex_decode(cluster_id, token.cluster_id, sizeof token.cluster_id)) {
        status = fail(STATUS_CORRUPT, "this node's identity does not name its cluster");
    }
    if (!failed(status)) {
        status = add_members(call, &token);
    }
    if (!failed(status)) {
        status = join_proof_key(&token, hash);
    }
    struct buffer text = {0};
    if (!failed(status)) {
        status = format_token(&token, &text);
    }
    if (!failed(status)) {
        state->token = arena_copy(&call->arena, buffer_slice(&text));
    }
    if (text.data != NULL) {
        secret_wipe(text.data, text.capacity);
    }
    buffer_release(&text);
    secret_wipe(&token, sizeof token);
    return status;
}

struct status handle_token_create(struct call *call, const struct rpc_token_create *in)
{
    uint8_t hash[STORE_HASH_SIZE];
    struct rpc_token_created *state = arena_alloc(&call->arena, 1, sizeof *state);
    uint64_t ttl_s = in->ttl_s == 0 ? TOKEN_TTL_DEFAULT_S : in->ttl_s;
    if (ttl_s < TOKEN_TTL_MIN_S) {
        return fail_as(STATUS_INVALID, CODED_JOIN_TOKEN_TTL(TOKEN_TTL_MIN_S));
    }
    struct status status = make_token(call, state, hash);
    if (failed(status)) {
        return status;
    }
    state->expires_at_ms = clock_now_ms() + ttl_s * 1000;
    struct command command = {
        .type = COMMAND_JOIN_TOKEN_CREATE,
        .body.join_token_create =
            {
                .token_id = state->token_id,
                .secret_hash = {.data = hash, .size = sizeof hash},
                .expires_at_ms = state->expires_at_ms,
                .for_name = in->for_name,
            },
    };
    return call_change_reply(call, &command, state);
}

static const char *token_state_name(const struct join_token_view *token, uint64_t now_ms)
{
    if (token->revoked_at_ms != 0) {
        return "revoked";
    }
    if (token->used_at_ms != 0) {
        return "used";
    }
    return now_ms >= token->expires_at_ms ? "expired" : "usable";
}

struct status handle_token_list(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    union list_of_join_token_view tokens;
    struct status status = store_join_tokens(call->daemon->store, &call->arena, &tokens);
    if (failed(status)) {
        return status;
    }
    struct rpc_token *rows = arena_alloc(&call->arena, tokens.count, sizeof *rows);
    const struct join_token_view *all = tokens.items;
    for (size_t i = 0; i < tokens.count; i++) {
        rows[i] = (struct rpc_token){
            .token_id = all[i].token_id,
            .state = slice_of(token_state_name(&all[i], clock_now_ms())),
            .created_at_ms = all[i].created_at_ms,
            .expires_at_ms = all[i].expires_at_ms,
            .used_at_ms = all[i].used_at_ms,
            .used_by = all[i].used_by,
            .for_name = all[i].for_name,
            .created_by = all[i].created_by,
            .refused_at_ms = all[i].refused_at_ms,
            .refused_name = all[i].refused_name,
            .refusal = all[i].refusal,
            .refusal_coded = audit_join_comment(all[i].refusal, &call->arena),
        };
    }
    const struct rpc_tokens view = {
        .tokens = {.items = rows, .count = tokens.count},
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    return call_reply(call, &view);
}

struct status handle_token_revoke(struct call *call, const struct rpc_token_id *in)
{
    struct command command = {
        .type = COMMAND_JOIN_TOKEN_REVOKE,
        .body.join_token_revoke = {.token_id = in->token_id},
    };
    return call_change(call, &command, "revoked");
}

/* ---- Admission ---- */

struct admit_state {
    struct rpc_admit admit;
    uint64_t node_id;
    struct slice statement;
    struct slice issued;
    enum cloud_check cloud;
    struct admission admission;
    struct admission_look look;
    struct join_obstacles obstacles;
    union list_of_registration_leftover leftovers;
    struct status failure; /* Of the joiner's statement. */
    bool surveys_all;      /* The joiner knows of a registered appliance. */
};

static struct status verify_statement(struct call *call, struct admit_state *state)
{
    uint8_t hash[X509_HASH_SIZE];
    struct buffer statement = {0};
    uint64_t now_ms = clock_now_ms();
    struct status status = rpc_admit_statement(&state->admit, &statement);
    if (!failed(status)) {
        status =
            x509_verify(state->admit.request, buffer_slice(&statement), state->admit.signature);
    }
    if (!failed(status)) {
        status = x509_key_hash(state->admit.request, hash);
    }
    if (!failed(status)) {
        state->node_id = node_id_of_key_hash(hash);
        state->statement = arena_copy(&call->arena, buffer_slice(&statement));
    }
    buffer_release(&statement);
    if (!failed(status) && (state->admit.stated_at_ms > now_ms + STATEMENT_AGE_MAX_MS ||
                            now_ms > state->admit.stated_at_ms + STATEMENT_AGE_MAX_MS)) {
        status = fail_as(STATUS_INVALID, CODED_JOIN_CLOCKS());
    }
    return status;
}

static const char *cloud_check_name(enum cloud_check check)
{
    switch (check) {
    case CLOUD_CHECK_UNREGISTERED: return "unregistered";
    case CLOUD_CHECK_REGISTERED: return "registered";
    case CLOUD_CHECK_UNREACHABLE: return "unreachable";
    }
    return "unreachable";
}

/* No region, no API client, and no other cloud in the configuration. */
static bool is_cloud_unused(struct call *call)
{
    struct store *store = call->daemon->store;
    struct registration_view registration;
    union list_of_credential_view clients;
    return call->daemon->config.visibility_url[0] == '\0' &&
           !failed(store_registration(store, &call->arena, &registration)) &&
           registration.region.size == 0 &&
           !failed(store_credentials(store, &call->arena, &clients)) && clients.count == 0;
}

static struct status reply_admitted(struct call *call, bool with_secrets)
{
    struct daemon *daemon = call->daemon;
    const struct admit_state *state = call->state;
    const struct identity *identity = &daemon->identity;
    struct consensus_status *raft = arena_alloc(&call->arena, 1, sizeof *raft);
    struct cluster_view cluster = {0};
    struct rpc_admitted admitted = {0};
    struct status status = store_cluster(daemon->store, &call->arena, &cluster);
    if (!failed(status)) {
        admission_problems(&state->admission, &call->arena, &admitted.problems);
        join_obstacles_append(&state->obstacles, &call->arena, &admitted.problems);
    }
    if (!failed(status) && with_secrets) {
        consensus_status(daemon->consensus, raft);
        status = view_members(daemon, &call->arena, raft, &admitted.members);
    }
    if (failed(status)) {
        return status;
    }
    admitted.cluster_name = cluster.name;
    admitted.appliance_check = state->look.words;
    admitted.cloud_check =
        slice_of(is_cloud_unused(call) ? JOIN_CLOUD_CHECK_UNUSED : cloud_check_name(state->cloud));
    if (with_secrets && keyring_find(&identity->keys, cluster.key_epoch).size == 0) {
        return fail_as(STATUS_UNREACHABLE, CODED_CLUSTER_KEY_MISSING());
    }
    if (with_secrets) {
        admitted.cluster_id = slice_of(identity->cluster_id);
        admitted.ca_certificate = buffer_slice(&identity->ca_certificate);
        admitted.certificate = state->issued;
        admitted.cluster_key = keyring_find(&identity->keys, cluster.key_epoch);
        admitted.key_epoch = cluster.key_epoch;
    }
    return call_reply(call, &admitted);
}

static struct status on_admitted(struct call *call)
{
    const struct admit_state *state = call->state;
    fault_step(FAULT_ADMIT_APPLIED);
    log_event(LOG_LEVEL_NOTICE, "admitted a node", log_slice("node", state->admit.name),
              log_slice("serial", state->admit.serial),
              log_text("cloud_check", cloud_check_name(state->cloud)));
    return reply_admitted(call, true);
}

static struct slice audit_comment(const struct admit_state *state, struct arena *arena)
{
    const char *const brought = "knows of a registration that may still be in the cloud";
    const struct slice look = state->look.words;
    if (state->leftovers.count == 0) {
        return look.size > 0 ? look : slice_of("not registered, on the administrator's word");
    }
    return look.size > 0 ? view_text(arena, "%.*s; %s", SLICE_ARG(look), brought)
                         : slice_of(brought);
}

static struct status propose_admission(struct call *call, struct admit_state *state)
{
    enum registration_state registration = REGISTRATION_REGISTERED;
    fault_step(FAULT_ADMIT_ISSUED);
    (void)registration_state_parse(state->admit.registration, &registration);
    struct command command = {
        .type = COMMAND_MEMBER_ADMIT,
        .body.member_admit =
            {
                .token_id = state->admit.token_id,
                .registration_state = registration,
                .statement = state->statement,
                .cloud_check = state->cloud,
                .unchecked = state->look.is_waived,
                .leftovers = state->leftovers,
                .member =
                    {
                        .node_id = state->node_id,
                        .name = state->admit.name,
                        .serial = state->admit.serial,
                        .model = state->admit.model,
                        .version = state->admit.version,
                        .peer_address = state->admit.peer_address,
                        .rpc_address = state->admit.rpc_address,
                        .certificate = state->issued,
                        .standing = STANDING_JOINING,
                        .since_ms = clock_now_ms(),
                        .level = state->admit.level,
                    },
            },
    };
    call->options.comment = audit_comment(state, &call->arena);
    return call_propose(call, &command, on_admitted);
}

static struct status certify_and_propose(struct call *call, struct admit_state *state)
{
    struct buffer certificate = {0};
    struct status status = issue_certificate(call->daemon, ISSUE_NODE, state->admit.request,
                                             state->admit.name, ISSUE_NODE_DAYS, &certificate);
    if (!failed(status)) {
        state->issued = arena_copy(&call->arena, buffer_slice(&certificate));
        status = propose_admission(call, state);
    }
    buffer_release(&certificate);
    return status;
}

static void answer_refusal(struct call *call)
{
    const struct admit_state *state = call->state;
    if (failed(state->failure)) {
        call_fail(call, state->failure);
    } else if (state->admission.count > 0) {
        admission_refuse(&state->admission, call);
    } else if (state->obstacles.count > 0) {
        join_obstacles_refuse(&state->obstacles, call);
    } else {
        call_error(call, RPC_REFUSED, state->admit.refusal);
    }
}

static void on_refusal_recorded(void *argument, struct status status, struct apply_outcome outcome)
{
    struct call *call = argument;
    (void)status; /* The join is refused, even if the audit could not be written. */
    (void)outcome;
    if (!call->answered) {
        answer_refusal(call);
    }
    call_release(call);
}

/* A refusal needs no entry in the log once the audit has stopped counting. */
static bool is_news(struct call *call, struct join_refuse refuse, struct slice refusal)
{
    struct join_token_view token;
    uint64_t level;
    return !failed(store_join_token(call->daemon->store, &call->arena, refuse.token_id, &token)) &&
           (token.refusal_count < STORE_JOIN_REFUSALS_MAX ||
            (token.refusal_count < JOIN_OTHER_REFUSALS_MAX &&
             !failed(store_level(call->daemon->store, &level)) && level >= JOIN_REFUSAL_LEVEL &&
             (!slice_equal(token.refusal, refusal) ||
              !slice_equal(token.refused_name, refuse.name))));
}

/* A node finds only the reasons of admission_of_self(). Anything else is its claim, and must not read as the leader's. */
static struct slice own_refusal(struct slice said, struct arena *arena)
{
    static const enum refusal own[] = {REFUSAL_ALREADY_MEMBER, REFUSAL_STANDING_JOINING,
                                       REFUSAL_REGISTERED, REFUSAL_REGISTRATION_IN_DOUBT};
    for (struct slice rest = said; rest.size > 0;) {
        const struct slice word = slice_take_until(&rest, " ");
        bool is_own = false;
        for (size_t i = 0; i < COUNT(own); i++) {
            is_own = is_own || slice_equal(word, view_text(arena, "[%s]", refusal_name(own[i])));
        }
        if (!is_own) {
            return view_text(arena, "the node says: %.*s", SLICE_ARG(said));
        }
    }
    return said;
}

/* Only for a caller who has shown that it holds the token, and has signed its statement. */
static void refuse_join(struct call *call)
{
    const struct admit_state *state = call->state;
    char summary[RPC_TEXT_SIZE_MAX + 1];
    admission_summary(&state->admission, &state->obstacles, summary);
    const struct slice refusal = failed(state->failure) ? slice_of(state->failure.message)
                                 : summary[0] != '\0'
                                     ? slice_of(summary)
                                     : own_refusal(state->admit.refusal, &call->arena);
    const struct command command = {
        .type = COMMAND_JOIN_REFUSE,
        .stamp.comment = slice_cut(refusal, STORE_TEXT_SIZE_MAX),
        .body.join_refuse = {state->admit.token_id, state->admit.name},
    };
    if (is_news(call, command.body.join_refuse, command.stamp.comment) &&
        !failed(daemon_propose(call->daemon, &command, on_refusal_recorded, call))) {
        call_hold(call);
    } else {
        answer_refusal(call);
    }
}

static void on_looked_up(void *argument, enum cloud_check answer, struct status reason)
{
    struct call *call = argument;
    struct admit_state *state = call->state;
    state->cloud = answer;
    fault_step(FAULT_ADMIT_LOOKED_UP);
    if (call->answered) {
        call_release(call);
        return;
    }
    /* The cloud is not unreachable then: it is for another leader to ask. */
    if (!daemon_leads(call->daemon) || call->daemon->stopping) {
        call_fail_unchanged(call, fail_as(STATUS_UNREACHABLE, CODED_LEADER_STEPPED_DOWN()));
        call_release(call);
        return;
    }
    if (state->cloud == CLOUD_CHECK_REGISTERED) {
        admission_add(&state->admission, REFUSAL_CLOUD_LISTS_SERIAL);
    } else if (state->cloud == CLOUD_CHECK_UNREACHABLE && !is_cloud_unused(call)) {
        log_event(LOG_LEVEL_NOTICE, "Cisco XDR could not be asked about a joining node",
                  log_slice("node", state->admit.name), log_text("reason", reason.message));
    }
    if (state->admit.check) {
        call_fail_if(call, reply_admitted(call, false));
    } else if (state->admission.count > 0 || state->obstacles.count > 0) {
        refuse_join(call);
    } else {
        call_fail_if(call, certify_and_propose(call, state));
    }
    call_release(call);
}

static void on_surveyed(struct call *call)
{
    struct admit_state *state = call->state;
    struct status status = admission_of_appliance(call->daemon->store, &state->admit, &call->arena,
                                                  &state->admission, &state->look);
    if (!failed(status)) {
        status = store_leftovers_filter(call->daemon->store, &call->arena, &state->leftovers);
    }
    if (failed(status)) {
        call_fail_unchanged(call, status);
        return;
    }
    if (state->look.words.size == 0 && !state->surveys_all) { /* Nothing was looked at. */
        call->deadline_at_ms -= ASK_ADMIT_EXTRA_MS;
    }
    call_hold(call);
    cloud_lookup(call->daemon->cloud, state->admit.serial, on_looked_up, call);
}

static void on_probed(struct call *call)
{
    struct admit_state *state = call->state;
    const struct registration_leftover *leftovers = state->leftovers.items;
    for (size_t i = 0; i < state->leftovers.count; i++) {
        if (registration_method(leftovers[i].through)->is_recorded) {
            state->surveys_all = true;
        }
    }
    if (state->surveys_all) {
        survey_before(call, slice_of(""), on_surveyed);
    } else if (state->admit.serial.size == 0) {
        on_surveyed(call);
    } else {
        survey_before(call, state->admit.serial, on_surveyed);
    }
}

static struct status check_room(struct daemon *daemon, struct admit_state *state)
{
    const struct config *config = &daemon->config;
    struct disk_space space;
    struct store_size size;
    const struct status status = disk_space_of(config->data_directory, &space);
    if (failed(status)) {
        return status;
    }
    store_size(daemon->store, &size);
    const struct admission_leader leader = {
        .name = slice_of(config->name),
        .store_used = size.used,
        .disk_free = space.free,
        .store_size_max_mib = config->store_size_max_mib,
        .disk_reserve_mib = config->disk_reserve_mib,
    };
    admission_of_room(&state->admit, &leader, &state->admission);
    return OK;
}

/* `status` is that of the node's statement. */
static struct status examine(struct call *call, struct admit_state *state, struct status status)
{
    if (!failed(status)) {
        status = store_leftovers_unpack(state->admit.leftovers, &call->arena, &state->leftovers);
    }
    if (!failed(status)) {
        status = admission_of_joiner(call->daemon->store, &state->admit, state->node_id,
                                     &state->admission);
    }
    if (!failed(status)) {
        status = check_room(call->daemon, state);
    }
    call->deadline_at_ms += ASK_ADMIT_EXTRA_MS;
    if (failed(status)) {
        return status;
    }
    join_probe_start(call, &state->admit, &state->obstacles, on_probed);
    return OK;
}

static struct status reply_route(struct call *call)
{
    struct rpc_admitted route = {.peer_address = slice_of(call->daemon->config.peer_address)};
    const struct status status = store_level(call->daemon->store, &route.level);
    return failed(status) ? status : call_reply(call, &route);
}

struct status handle_cluster_admit(struct call *call, const struct rpc_admit *in)
{
    struct admit_state *state = arena_alloc(&call->arena, 1, sizeof *state);
    call->state = state;
    state->admit = *in;
    /* A node without a good token learns nothing else, and costs no look at a key and no call to the cloud. */
    const struct slice binding = {.data = call->caller.binding,
                                  .size = sizeof call->caller.binding};
    enum refusal reason =
        admission_of_token(call->daemon->store, &state->admit, binding, clock_now_ms());
    const bool is_trial = in->check && in->refusal.size == 0;
    if (reason == REFUSAL_TOKEN_UNKNOWN || (reason != REFUSAL_NONE && is_trial)) {
        return call_refuse(call, reason);
    }
    const bool is_refused = reason != REFUSAL_NONE || in->refusal.size > 0;
    if (state->admit.route && !is_refused) {
        return reply_route(call);
    }
    struct status status = verify_statement(call, state);
    if (state->statement.size == 0) { /* It is not signed, so nothing of it is stored. */
        return reason != REFUSAL_NONE ? call_refuse(call, reason) : status;
    }
    if (is_refused || (failed(status) && !is_trial)) {
        admission_add(&state->admission, reason);
        state->failure = is_refused ? OK : status;
        refuse_join(call);
        return OK;
    }
    return examine(call, state, status);
}
