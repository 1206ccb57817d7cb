/*
 * The table of sessions, and who has to wait before the next password.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "session.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdio.h>
#include <string.h>

#include "access/access_note.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/hex.h"
#include "base/random.h"
#include "base/secret.h"
#include "base/units.h"
#include "cases/containing.h"
#include "catalogue/access.h"
#include "catalogue/cluster.h"
#include "catalogue/refusals.h"
#include "factor_code.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/methods.h"
#include "protocol/retention_messages.h"
#include "protocol/schema/resume.h"
#include "protocol/schema/web.h"
#include "store/command.h"
#include "store/directory.h"
#include "token_call.h"

#define WAIT_MAX_S 60U
#define ORIGIN_ADDRESS_SIZE_MAX 50U /* In an origin; the longest address has 45 bytes. */
#define STRIKE_LIFE_MS HOUR_MS      /* After that long a wrong password is forgotten. */
#define DOUBLED_MAX 6U              /* 2^6 s is more than WAIT_MAX_S. */

/* ---- The table ---- */

static void hash_of(struct slice bytes, uint8_t out[STORE_HASH_SIZE])
{
    (void)SHA256(bytes.data, bytes.size, out);
}

static bool same_hash(const uint8_t left[STORE_HASH_SIZE], const uint8_t right[STORE_HASH_SIZE])
{
    return secret_equal((struct slice){.data = left, .size = STORE_HASH_SIZE},
                        (struct slice){.data = right, .size = STORE_HASH_SIZE});
}

bool session_lives(const struct session *session, uint64_t now_ms)
{
    return session->open && now_ms < session->began_at_ms + SESSION_LIFE_MS &&
           now_ms < session->used_at_ms + SESSION_IDLE_MS &&
           (session->generation == 0 || now_ms < session->verified_at_ms + SESSION_VERIFIED_MS);
}

static bool began_with(const struct session *session, struct slice password)
{
    uint8_t hash[STORE_HASH_SIZE];
    hash_of(password, hash);
    return password.size > 0 && same_hash(hash, session->password);
}

bool session_has_dn(const struct session *session, const char *dn)
{
    return began_with(session, slice_of(dn));
}

bool session_is_local_name(struct store *store, struct arena *arena, struct slice name)
{
    struct operator_view found;
    return !failed(store_operator(store, arena, name, &found)) && found.password.size > 0;
}

bool session_is_demotion(enum rpc_role before, enum rpc_role after)
{
    return before != RPC_ROLE_HELPDESK && (after == RPC_ROLE_HELPDESK || after < before);
}

/* The identity provider asks users of the proxy for their second factor, so they have none here. */
static bool read_factor_id(const struct session *session, struct store *store, struct arena *arena,
                           uint64_t *out)
{
    struct factor_view factor = {0};
    const struct slice account =
        factor_account(arena, slice_of(session->name), session->generation != 0);
    const bool is_read =
        session->is_proxied || !failed(store_factor(store, arena, account, &factor));
    *out = factor.id;
    return is_read;
}

static bool is_admitted(const struct session *session, struct store *store, struct arena *arena,
                        struct operator_view *found, uint64_t *factor_id)
{
    if (!read_factor_id(session, store, arena, factor_id) ||
        (*factor_id != session->factor_id &&
         (*factor_id == 0 || *factor_id != session->offered_id))) {
        return false;
    }
    const struct slice name = slice_of(session->name);
    struct directory_view directory;
    struct proxy_enable proxy;
    if (session->is_proxied) {
        *found = (struct operator_view){.name = name, .role = session->role};
        return !failed(store_proxy(store, arena, &proxy)) && began_with(session, proxy.hash) &&
               !session_is_local_name(store, arena, name);
    }
    if (session->generation == 0) {
        return !failed(store_operator(store, arena, name, found)) &&
               began_with(session, found->password) &&
               !session_is_demotion(session->role, (enum rpc_role)found->role);
    }
    *found = (struct operator_view){.name = name, .role = session->role};
    return !failed(store_directory(store, arena, &directory)) &&
           directory.generation == session->generation &&
           !session_is_local_name(store, arena, name);
}

bool session_operator(const struct session *session, struct store *store, struct arena *arena,
                      struct operator_view *found)
{
    uint64_t factor_id;
    return is_admitted(session, store, arena, found, &factor_id);
}

const char *session_account(const struct session *session)
{
    if (session->is_proxied) {
        return "proxy";
    }
    return session->generation != 0 ? "directory" : "local";
}

void session_end(struct session *session)
{
    secret_wipe(session, sizeof *session);
}

/* A free place; else that of the session which was not used for longest, of that name if it has many. */
static struct session *make_room(struct sessions *sessions, struct slice name, uint64_t now_ms)
{
    struct session *oldest = &sessions->all[0];
    struct session *own = NULL;
    struct session *free_one = NULL;
    size_t own_count = 0;
    for (size_t i = 0; i < RPC_SESSIONS_MAX; i++) {
        struct session *session = &sessions->all[i];
        if (!session_lives(session, now_ms)) {
            free_one = session;
            continue;
        }
        oldest = session->used_at_ms < oldest->used_at_ms ? session : oldest;
        if (slice_equal(slice_of(session->name), name)) {
            own = own == NULL || session->used_at_ms < own->used_at_ms ? session : own;
            own_count++;
        }
    }
    if (own_count >= SESSION_PER_NAME_MAX) {
        return own;
    }
    return free_one != NULL ? free_one : oldest;
}

struct session *session_begin(struct sessions *sessions, const struct operator_view *found,
                              struct slice origin, uint64_t now_ms, uint8_t bytes[RPC_SECRET_SIZE])
{
    struct session *session = make_room(sessions, found->name, now_ms);
    session_end(session);
    random_bytes(bytes, RPC_SECRET_SIZE);
    hash_of((struct slice){.data = bytes, .size = RPC_SECRET_SIZE}, session->hash);
    hash_of(found->password, session->password);
    (void)slice_to_text(found->name, session->name, sizeof session->name);
    (void)slice_to_text(origin, session->origin, sizeof session->origin);
    session->role = (enum rpc_role)found->role;
    session->since_ms = clock_now_ms();
    session->began_at_ms = now_ms;
    session->used_at_ms = now_ms;
    session->confirmed_at_ms = now_ms;
    session->open = true;
    return session;
}

static struct session *find_open(struct sessions *sessions, struct slice bytes)
{
    uint8_t hash[STORE_HASH_SIZE];
    hash_of(bytes, hash);
    for (size_t i = 0; i < RPC_SESSIONS_MAX; i++) {
        if (sessions->all[i].open && same_hash(sessions->all[i].hash, hash)) {
            return &sessions->all[i];
        }
    }
    return NULL;
}

/* The table has only hashes, so the bytes of a proxy's session are derived anew for each request. */
static void derive_bytes(struct sessions *sessions, const struct operator_view *found,
                         struct slice origin, uint8_t bytes[RPC_SECRET_SIZE])
{
    struct {
        uint8_t name[STORE_HASH_SIZE];
        uint8_t origin[STORE_HASH_SIZE];
        uint8_t proxy[STORE_HASH_SIZE];
        uint8_t role;
    } facts = {.role = (uint8_t)found->role};
    _Static_assert(RPC_SECRET_SIZE == SHA256_DIGEST_LENGTH, "the HMAC fills the bytes");
    if (!sessions->has_proxy_key) {
        random_bytes(sessions->proxy_key, sizeof sessions->proxy_key);
        sessions->has_proxy_key = true;
    }
    hash_of(found->name, facts.name);
    hash_of(origin, facts.origin);
    hash_of(found->password, facts.proxy);
    if (HMAC(EVP_sha256(), sessions->proxy_key, sizeof sessions->proxy_key, (const uint8_t *)&facts,
             sizeof facts, bytes, NULL) == NULL) {
        random_bytes(bytes, RPC_SECRET_SIZE); /* This request gets a session of its own. */
    }
}

struct session *session_of_proxy(struct sessions *sessions, const struct operator_view *found,
                                 struct slice origin, uint8_t bytes[RPC_SECRET_SIZE], bool *is_new)
{
    const struct slice derived = {bytes, RPC_SECRET_SIZE};
    const uint64_t now_ms = clock_monotonic_ms();
    uint8_t unused[RPC_SECRET_SIZE];
    derive_bytes(sessions, found, origin, bytes);
    struct session *session = find_open(sessions, derived);
    /* One that is about to end must not do so before the request is served. */
    *is_new = session == NULL || !session_lives(session, now_ms + RPC_DEADLINE_DEFAULT_MS);
    if (!*is_new) {
        return session;
    }
    if (session != NULL) {
        session_end(session);
    }
    session = session_begin(sessions, found, origin, now_ms, unused);
    hash_of(derived, session->hash);
    session->is_proxied = true;
    return session;
}

struct session *session_find(struct sessions *sessions, struct store *store, struct arena *arena,
                             struct slice bytes, uint64_t now_ms, struct operator_view *found)
{
    struct session *session = find_open(sessions, bytes);
    if (session == NULL) {
        return NULL;
    }
    uint64_t factor_id;
    if (!session_lives(session, now_ms) || !is_admitted(session, store, arena, found, &factor_id)) {
        session_end(session);
        return NULL;
    }
    if (factor_id != session->factor_id) {
        session->factor_id = factor_id;
        session->offered_id = 0;
        secret_wipe(session->offered_secret, sizeof session->offered_secret);
    }
    session->role = (enum rpc_role)found->role;
    return session;
}

struct session *session_of_call(struct call *call, struct operator_view *found)
{
    if (call->options.session.size == 0 || call->options.client_address.size > 0 ||
        call->daemon->store == NULL) {
        return NULL;
    }
    return session_find(call->daemon->sessions, call->daemon->store, &call->arena,
                        call->options.session, clock_monotonic_ms(), found);
}

/* ---- The invitation ---- */

void session_invite(struct sessions *sessions, struct slice name, const char *actor,
                    uint64_t now_ms, char code[2 * RPC_SECRET_SIZE + 1])
{
    struct invitation *invitation = &sessions->invitation;
    uint8_t bytes[RPC_SECRET_SIZE];
    random_bytes(bytes, sizeof bytes);
    hex_encode((struct slice){.data = bytes, .size = sizeof bytes}, code);
    secret_wipe(bytes, sizeof bytes);
    (void)slice_to_text(name, invitation->name, sizeof invitation->name);
    (void)slice_to_text(slice_of(actor), invitation->invited_by, sizeof invitation->invited_by);
    hash_of(slice_of(code), invitation->hash);
    invitation->ends_at_ms = now_ms + SESSION_INVITED_MS;
}

bool session_take_invitation(struct sessions *sessions, struct slice name, struct slice code,
                             uint64_t now_ms)
{
    struct invitation *invitation = &sessions->invitation;
    uint8_t hash[STORE_HASH_SIZE];
    hash_of(code, hash);
    if (now_ms >= invitation->ends_at_ms || !same_hash(hash, invitation->hash) ||
        !slice_equal(name, slice_of(invitation->name))) {
        return false;
    }
    *invitation = (struct invitation){0};
    return true;
}

/* ---- Calls ---- */

/* A trial changes nothing, and shows the figures for which the password is then given. */
static bool is_trial(struct call *call)
{
    union {
        struct rpc_retention_set retention;
        struct rpc_resume resume;
    } params = {0};
    const bool sets_retention = call->row == &rpc_methods[RPC_RETENTION_SET];
    if ((!sets_retention && call->row != &rpc_methods[RPC_CLUSTER_RESUME]) ||
        failed(codec_decode(call->row->params, CODEC_NAMES, buffer_slice(&call->params),
                            &call->arena, &params))) {
        return false;
    }
    return sets_retention ? params.retention.trial : params.resume.trial;
}

static bool wants_password(struct call *call)
{
    if (call->row == &rpc_methods[RPC_CASE_CONFIRM]) {
        return containing_deletes(call);
    }
    return call->row->needs_password && !is_trial(call);
}

/* Below feature level 9 nobody can enrol, so nothing needs a second factor. */
static bool wants_factor(struct call *call)
{
    static const enum rpc_method always_open[] = {RPC_SESSION_SHOW, RPC_SESSION_CONFIRM,
                                                  RPC_SESSION_CLOSE, RPC_FACTOR_OFFER,
                                                  RPC_FACTOR_ENROL};
    const enum rpc_method method = (enum rpc_method)(call->row - rpc_methods);
    struct store *store = call->daemon->store;
    for (size_t i = 0; i < COUNT(always_open); i++) {
        if (method == always_open[i]) {
            return false;
        }
    }
    if (!store_takes(store, COMMAND_FACTOR_PUT) ||
        (!rpc_role_allows(call->caller.role, method) && !is_own_password(call))) {
        return false;
    }
    return method == RPC_REMOVAL_CONFIRM || method == RPC_REMOVAL_ADD ||
           (method == RPC_CASE_CONFIRM && containing_removes(call)) ||
           store_requires_factor(store, &call->arena);
}

/* A follower may get the leader's answer to an enrolment before it has applied that enrolment. */
static bool has_factor(const struct session *session, uint64_t now_ms)
{
    return session->factor_id != 0 || (session->enrolled_at_ms != 0 &&
                                       now_ms < session->enrolled_at_ms + RPC_DEADLINE_DEFAULT_MS);
}

static void set_origin(struct call *call, struct slice address, const char *way)
{
    (void)snprintf(call->caller.origin, sizeof call->caller.origin, "%.*s, %s on %.64s",
                   SLICE_ARG(slice_cut(address, ORIGIN_ADDRESS_SIZE_MAX)), way,
                   call->daemon->config.name);
}

/* For callers who have no password to give. */
static struct status check_without_password(struct call *call, const char *who)
{
    return wants_password(call)
               ? fail_as(STATUS_UNAUTHORIZED, CODED_PASSWORD_NEEDED(call->row->name, who))
               : OK;
}

static struct status become_token(struct call *call, struct slice address)
{
    set_origin(call, address, "API");
    const struct status status = token_call_admit(call, &call->daemon->sessions->token_uses);
    return failed(status) ? status : check_without_password(call, "a token");
}

static struct status check_proxied(struct call *call)
{
    struct proxy_enable proxy;
    const bool deletes_held_mail = call->row == &rpc_methods[RPC_QUARANTINE_DELETE] ||
                                   call->row == &rpc_methods[RPC_REMEDY_DELETE] ||
                                   call->row == &rpc_methods[RPC_CASE_CONFIRM];
    if (deletes_held_mail && !failed(store_proxy(call->daemon->store, &call->arena, &proxy)) &&
        proxy.allow_delete) {
        return OK;
    }
    return check_without_password(call, "a user of the single sign-on");
}

static struct status become_operator(struct call *call)
{
    const uint64_t now_ms = clock_monotonic_ms();
    struct operator_view found;
    struct session *session = session_find(call->daemon->sessions, call->daemon->store,
                                           &call->arena, call->options.session, now_ms, &found);
    if (session == NULL) {
        return fail_as(STATUS_UNAUTHORIZED, CODED_REFUSAL_SESSION());
    }
    if (call->row != &rpc_methods[RPC_SESSION_SHOW]) { /* A page that is left open asks that. */
        session->used_at_ms = now_ms;
    }
    call->caller.role = (enum rpc_role)found.role;
    access_print_actor(found.name, session_account(session), call->caller.actor);
    set_origin(call, slice_of(session->origin), "web");
    if (session->is_proxied) {
        return check_proxied(call);
    }
    if (session->generation != 0 && found.role != RPC_ROLE_ADMIN &&
        call->row == &rpc_methods[RPC_OPERATOR_PASSWORD]) {
        return fail_as(STATUS_UNAUTHORIZED, CODED_PASSWORD_IN_DIRECTORY());
    }
    if (now_ms > session->confirmed_at_ms + SESSION_CONFIRMED_MS && wants_password(call)) {
        return fail_as(STATUS_UNAUTHORIZED, CODED_REFUSAL_CONFIRM());
    }
    if (!has_factor(session, now_ms) && wants_factor(call)) {
        return fail_as(STATUS_UNAUTHORIZED, CODED_REFUSAL_ENROL());
    }
    return OK;
}

struct status session_take_call(struct call *call)
{
    struct daemon *daemon = call->daemon;
    struct rpc_options options = {0};
    /* Only who may open sessions passes on calls of theirs. With a certificate of another role, the option means
     * nothing. Another local user is refused: it may be muster-web, whose own rights a token must not get. */
    const bool may_pass =
        call->caller.role == RPC_ROLE_GATEWAY || call->caller.role == RPC_ROLE_ADMIN;
    if (call->params.size == 0 || (!may_pass && !call->caller.is_local)) {
        return OK;
    }
    struct status status = call_read_options(call, &options);
    if (failed(status) ? !may_pass : options.session.size == 0) {
        return OK;
    }
    call->options.session = options.session; /* So that it is wiped, however this ends. */
    call->options.named_errors = options.named_errors;
    if (!may_pass) {
        return fail_as(STATUS_UNAUTHORIZED,
                       CODED_WEB_USER_WRONG(call->row->name, call->caller.actor));
    }
    if (!failed(status) && daemon->store == NULL) {
        status = fail_as(STATUS_UNREACHABLE, CODED_NODE_CLOSED());
    }
    if (!failed(status)) {
        status = options.client_address.size > 0 ? become_token(call, options.client_address)
                                                 : become_operator(call);
    }
    return status;
}

void session_strip_call(struct call *call)
{
    struct slice session = call->options.session; /* Borrowed from the params. */
    if (session.size > 0) {
        secret_wipe(call->params.data + ((const char *)session.data - call->params.data),
                    session.size);
    }
}

/* ---- Wrong passwords ---- */

/* Of version 6 addresses a customer has 2^64 and more: the network counts. */
static struct slice source_of(struct slice origin, uint8_t room[sizeof(struct in6_addr)])
{
    char text[INET6_ADDRSTRLEN];
    if (!slice_to_text(origin, text, sizeof text) || inet_pton(AF_INET6, text, room) != 1) {
        return origin;
    }
    return (struct slice){.data = room, .size = sizeof(struct in6_addr) / 2};
}

/* "Ada", "CORP\ada" and "ada@corp.example" become "ada". Never empty if `name` is not. */
static struct slice fold_name(struct slice name, char room[RPC_NAME_SIZE_MAX])
{
    const unsigned char *bytes = name.data;
    size_t size = 0;
    for (size_t i = 0; i < name.size && size < RPC_NAME_SIZE_MAX && bytes[i] != '@'; i++) {
        if (bytes[i] == '\\') {
            size = 0;
        } else if (bytes[i] != ' ') {
            room[size++] = (char)tolower(bytes[i]);
        }
    }
    return size > 0 ? (struct slice){room, size} : name;
}

static uint64_t key_of(struct slice name, struct slice origin)
{
    uint8_t room[sizeof(struct in6_addr)];
    uint8_t hashes[2 * STORE_HASH_SIZE];
    uint8_t hash[STORE_HASH_SIZE];
    char folded[RPC_NAME_SIZE_MAX];
    uint64_t key;
    hash_of(fold_name(name, folded), hashes);
    hash_of(source_of(origin, room), hashes + STORE_HASH_SIZE);
    hash_of((struct slice){.data = hashes, .size = sizeof hashes}, hash);
    memcpy(&key, hash, sizeof key);
    return key;
}

/* The one with this key, or a place for it. */
static struct strike *find_strike(struct sessions *sessions, uint64_t key, uint64_t now_ms)
{
    struct strike *oldest = &sessions->strikes[0];
    for (size_t i = 0; i < SESSION_STRIKES_MAX; i++) {
        struct strike *strike = &sessions->strikes[i];
        if (strike->count > 0 && strike->key == key && now_ms < strike->at_ms + STRIKE_LIFE_MS) {
            return strike;
        }
        oldest = strike->count == 0 || strike->at_ms < oldest->at_ms ? strike : oldest;
    }
    *oldest = (struct strike){.key = key};
    return oldest;
}

static uint64_t wait_of(const struct strike *strike, uint64_t free_count, uint64_t now_ms)
{
    if (strike->count <= free_count) {
        return 0;
    }
    uint64_t doubled = strike->count - free_count - 1;
    uint64_t wait_s = doubled >= DOUBLED_MAX ? WAIT_MAX_S : UINT64_C(1) << doubled;
    uint64_t until_ms = strike->at_ms + wait_s * 1000;
    return until_ms > now_ms ? until_ms - now_ms : 0;
}

uint64_t session_try(struct sessions *sessions, struct slice name, struct slice origin,
                     uint64_t now_ms)
{
    uint64_t wait_ms = 0;
    const struct slice names[] = {name, {0}};
    const uint64_t free_counts[] = {0, SESSION_FREE_TRIES};
    for (size_t i = 0; i < 2; i++) {
        const struct strike *strike = find_strike(sessions, key_of(names[i], origin), now_ms);
        uint64_t one_ms = wait_of(strike, free_counts[i], now_ms);
        wait_ms = one_ms > wait_ms ? one_ms : wait_ms;
    }
    for (size_t i = 0; i < 2 && wait_ms == 0; i++) {
        struct strike *strike = find_strike(sessions, key_of(names[i], origin), now_ms);
        strike->count++;
        strike->before_ms = strike->at_ms;
        strike->at_ms = now_ms;
    }
    return wait_ms;
}

static void take_back(struct strike *strike)
{
    strike->count -= strike->count > 0;
    strike->at_ms = strike->before_ms;
}

void session_untry(struct sessions *sessions, struct slice name, struct slice origin)
{
    const struct slice names[] = {name, {0}};
    for (size_t i = 0; i < 2; i++) {
        take_back(find_strike(sessions, key_of(names[i], origin), clock_monotonic_ms()));
    }
}

void session_forgive(struct sessions *sessions, struct slice name, struct slice origin)
{
    uint64_t now_ms = clock_monotonic_ms();
    struct strike *strike = find_strike(sessions, key_of(name, origin), now_ms);
    *strike = (struct strike){0};
    take_back(find_strike(sessions, key_of((struct slice){0}, origin), now_ms));
}
