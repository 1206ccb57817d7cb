/*
 * Handlers of proxy.* and session.proxy: single sign-on through a reverse proxy.
 *
 * The proxy sends a secret, a name and groups with each request. The gateway passes them on unjudged, so
 * it cannot name a user by itself. This node checks the secret and derives the role anew each time; the
 * session that it returns serves that one request, and never reaches the browser.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <openssl/sha.h>
#include <stdio.h>

#include "access/access_note.h"
#include "base/hex.h"
#include "base/random.h"
#include "base/secret.h"
#include "base/text.h"
#include "catalogue/access.h"
#include "catalogue/refusals.h"
#include "catalogue/safeguards.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/schema/web.h"
#include "session.h"
#include "store/command.h"

#define PREFIX_SIZE (sizeof RPC_PROXY_SECRET_PREFIX - 1)
#define SECRET_SIZE (PREFIX_SIZE + 2 * (size_t)RPC_SECRET_SIZE)

_Static_assert(RPC_PROXY_GROUP_SIZE_MAX <= STORE_PROXY_GROUP_SIZE_MAX, "the state takes a group");

/* ---- Settings ---- */

struct status handle_proxy_status(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    struct proxy_enable row = {0};
    const struct status status = store_proxy(call->daemon->store, &call->arena, &row);
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        return status;
    }
    return call_reply(call, &(struct rpc_proxy){
                                .enabled = !failed(status),
                                .groups = {row.operators, row.viewers, row.helpdesk, row.sign_out,
                                           row.allow_delete},
                                .freshness = daemon_freshness(call->daemon, call->options.stale)});
}

/* The text lies in the call's arena, which is wiped. */
static struct slice make_secret(struct call *call, uint8_t hash[STORE_HASH_SIZE])
{
    uint8_t bytes[RPC_SECRET_SIZE];
    char *text = arena_alloc(&call->arena, SECRET_SIZE + 1, 1);
    random_bytes(bytes, sizeof bytes);
    memcpy(text, RPC_PROXY_SECRET_PREFIX, PREFIX_SIZE);
    hex_encode((struct slice){bytes, sizeof bytes}, text + PREFIX_SIZE);
    secret_wipe(bytes, sizeof bytes);
    (void)SHA256((const uint8_t *)text, SECRET_SIZE, hash);
    return slice_of(text);
}

struct status handle_proxy_enable(struct call *call, const struct rpc_proxy_groups *in)
{
    struct proxy_enable row = {0};
    uint8_t hash[STORE_HASH_SIZE];
    if (slice_has(in->operators, ",") || slice_has(in->viewers, ",") ||
        slice_has(in->helpdesk, ",")) {
        return fail_as(STATUS_INVALID, CODED_PROXY_GROUP_COMMA());
    }
    if (in->allow_delete && in->operators.size == 0) {
        return fail_as(STATUS_INVALID, CODED_PROXY_DELETE_NEEDS_OPERATORS());
    }
    if (in->sign_out.size > 0 && !slice_begins(in->sign_out, "/") &&
        !slice_begins(in->sign_out, "https://")) {
        return fail_as(STATUS_INVALID, CODED_PROXY_SIGN_OUT_INVALID());
    }
    struct rpc_proxy *answer = arena_alloc(&call->arena, 1, sizeof *answer);
    *answer = (struct rpc_proxy){.enabled = true, .groups = *in};
    const struct status status = store_proxy(call->daemon->store, &call->arena, &row);
    if (status.code == STATUS_NOT_FOUND) {
        answer->secret = make_secret(call, hash);
        row.hash = (struct slice){hash, sizeof hash};
    } else if (failed(status)) {
        return status;
    }
    struct command command = {.type = COMMAND_PROXY_ENABLE,
                              .body.proxy_enable = {row.hash, in->operators, in->viewers,
                                                    in->helpdesk, in->sign_out, in->allow_delete,
                                                    store_audit_last(call->daemon->store)}};
    return call_change_reply(call, &command, answer);
}

struct status handle_proxy_disable(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    return call_change(call, &(struct command){.type = COMMAND_PROXY_DISABLE},
                       "disabled; requests with the proxy's secret are refused");
}

/* ---- Requests ---- */

/* A comma after a backslash is part of a group's name, so `fun\,soc` is not `soc`. That holds after two
 * backslashes as well, because a proxy may escape commas only. */
static bool is_separator(const char *bytes, size_t at)
{
    return bytes[at] == ',' && (at == 0 || bytes[at - 1] != '\\');
}

/* `groups` may be any bytes: a group in another encoding matches nothing. */
static bool is_member(struct slice groups, struct slice wanted)
{
    const char *bytes = groups.data;
    for (size_t start = 0, end = 0; wanted.size > 0 && start < groups.size; start = ++end) {
        while (end < groups.size && !is_separator(bytes, end)) {
            end++;
        }
        while (start < end && bytes[start] == ' ') {
            start++;
        }
        if (slice_equal((struct slice){bytes + start, end - start}, wanted)) {
            return true;
        }
    }
    return false;
}

static enum rpc_role role_of(const struct proxy_enable *proxy, struct slice groups)
{
    if (is_member(groups, proxy->operators)) {
        return RPC_ROLE_OPERATOR;
    }
    if (is_member(groups, proxy->viewers)) {
        return RPC_ROLE_VIEWER;
    }
    return is_member(groups, proxy->helpdesk) ? RPC_ROLE_HELPDESK : RPC_ROLE_ANYONE;
}

static bool is_plain_name(struct slice name)
{
    unsigned code;
    for (size_t at = 0; at < name.size; at++) {
        if (slice_control_at(name, at, &code) > 0) {
            return false;
        }
    }
    return name.size > 0;
}

/* A proxy that converts to Latin-1 writes '?' for other characters, so two users would share a name. */
static struct status check_encoding(struct slice name)
{
    if (name.size > 0 && (!slice_is_text(name) || memchr(name.data, '?', name.size) != NULL)) {
        return fail_as(STATUS_INVALID, CODED_PROXY_ENCODING());
    }
    return OK;
}

static struct status check_secret(struct call *call, struct slice secret, struct proxy_enable *out)
{
    uint8_t hash[STORE_HASH_SIZE];
    const struct status status = store_proxy(call->daemon->store, &call->arena, out);
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        return status;
    }
    (void)SHA256(secret.data, secret.size, hash);
    return !failed(status) && secret_equal(out->hash, (struct slice){hash, sizeof hash})
               ? OK
               : fail_as(STATUS_REFUSED, CODED_PROXY_SECRET_UNKNOWN());
}

static struct status reply_with_session(struct call *call, const struct operator_view *user,
                                        struct slice origin)
{
    uint8_t bytes[RPC_SECRET_SIZE];
    bool is_new = false;
    (void)session_of_proxy(call->daemon->sessions, user, origin, bytes, &is_new);
    if (is_new) {
        access_note_sign_in(call, user->name, "proxy", true);
    }
    call_reply(call, &(struct rpc_session){
                         .session = {bytes, sizeof bytes},
                         .name = user->name,
                         .role = slice_of(rpc_role_name((enum rpc_role)user->role)),
                         .origin = origin,
                         .node = slice_of(call->daemon->config.name),
                         .proxy = true,
                     });
    secret_wipe(bytes, sizeof bytes);
    return OK;
}

static struct status judge_user(struct call *call, const struct rpc_proxy_claim *in,
                                const struct proxy_enable *proxy)
{
    static const struct rpc_session nobody;
    const struct operator_view user = {
        .name = in->name, .role = role_of(proxy, in->groups), .password = proxy->hash};
    char actor[ACCESS_ACTOR_SIZE];
    /* Such a request goes on with its own password, cookie or token. */
    if (in->name.size == 0 || session_is_local_name(call->daemon->store, &call->arena, in->name)) {
        return call_reply(call, &nobody);
    }
    const struct status status = check_encoding(in->name);
    if (failed(status) || !is_plain_name(in->name)) {
        access_note_refusal(call, "", "proxy", "name");
        return failed(status) ? status : call_reply(call, &nobody);
    }
    access_print_actor(in->name, "proxy", actor);
    if (user.role == RPC_ROLE_ANYONE) {
        access_note_refusal(call, actor, "proxy", "role");
        return call_reply(call, &nobody);
    }
    if (store_is_paused(call->daemon->store)) {
        access_note_refusal(call, actor, "proxy", "paused");
        return fail_as(STATUS_REFUSED, CODED_REFUSAL_PAUSED());
    }
    return reply_with_session(call, &user, in->origin);
}

struct status handle_session_proxy(struct call *call, const struct rpc_proxy_claim *in)
{
    struct proxy_enable proxy = {0};
    const struct status status = check_secret(call, in->secret, &proxy);
    /* Without the secret, the address in the headers proves nothing. */
    (void)slice_to_text(failed(status) ? call->options.client_address : in->origin,
                        call->caller.origin, sizeof call->caller.origin);
    if (status.code == STATUS_REFUSED) {
        access_note_refusal(call, "", "proxy", "secret");
    }
    return failed(status) ? status : judge_user(call, in, &proxy);
}
