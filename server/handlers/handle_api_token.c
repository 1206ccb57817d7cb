/*
 * Handlers of api.token.*. The state has only the hash of a token; token_call.c looks it up at each call.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <openssl/sha.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/hex.h"
#include "base/random.h"
#include "base/secret.h"
#include "base/units.h"
#include "catalogue/access.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/schema/web.h"
#include "store/command.h"
#include "store/web_access.h"

#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

_Static_assert(STORE_API_TOKENS_MAX <= RPC_LIST_MAX, "one answer lists them all");

static bool has_token(union list_of_api_token_view tokens, struct slice name)
{
    const struct api_token_view *all = tokens.items;
    for (size_t i = 0; i < tokens.count; i++) {
        if (slice_equal(all[i].name, name)) {
            return true;
        }
    }
    return false;
}

static struct status parse_role(struct slice name, uint64_t *out)
{
    static const enum role roles[] = {ROLE_MONITOR, ROLE_HELPDESK, ROLE_VIEWER, ROLE_OPERATOR,
                                      ROLE_ADMIN};
    for (size_t i = 0; i < COUNT(roles); i++) {
        if (slice_equal(name, slice_of(rpc_role_name((enum rpc_role)roles[i])))) {
            *out = roles[i];
            return OK;
        }
    }
    return fail_as(STATUS_INVALID, CODED_API_TOKEN_ROLE());
}

static struct status check_name(struct call *call, struct slice name)
{
    char text[RPC_NAME_SIZE_MAX + 1];
    union list_of_api_token_view tokens;
    if (name.size == 0 || !slice_to_text(name, text, sizeof text) ||
        text[strspn(text, NAME_CHARACTERS)] != '\0') {
        return fail_as(STATUS_INVALID, CODED_API_TOKEN_NAME());
    }
    const struct status status = store_api_tokens(call->daemon->store, &call->arena, &tokens);
    if (failed(status)) {
        return status;
    }
    if (has_token(tokens, name)) {
        return fail_as(STATUS_REFUSED, CODED_API_TOKEN_EXISTS(text));
    }
    return tokens.count < STORE_API_TOKENS_MAX
               ? OK
               : fail_as(STATUS_REFUSED, CODED_API_TOKENS_FULL(STORE_API_TOKENS_MAX));
}

/* The text lies in the call's arena, which is wiped. */
static struct status make_token(struct call *call, struct slice *token,
                                uint8_t hash[STORE_HASH_SIZE])
{
    uint8_t bytes[RPC_SECRET_SIZE];
    struct buffer text = {0};
    random_bytes(bytes, sizeof bytes);
    (void)SHA256(bytes, sizeof bytes, hash);
    buffer_reserve(&text, 2 * (size_t)RPC_API_TOKEN_SIZE_MAX);
    buffer_print(&text, RPC_API_TOKEN_PREFIX);
    const bool is_written = base64url_encode((struct slice){bytes, sizeof bytes}, &text);
    *token = is_written ? arena_copy(&call->arena, buffer_slice(&text)) : (struct slice){0};
    secret_wipe(bytes, sizeof bytes);
    secret_wipe_buffer(&text);
    return token->data != NULL ? OK : fail(STATUS_NO_MEMORY, "create a token");
}

struct status handle_api_token_create(struct call *call, const struct rpc_api_token_create *in)
{
    uint8_t hash[STORE_HASH_SIZE];
    uint64_t role = ROLE_NONE;
    struct rpc_api_token *created = arena_alloc(&call->arena, 1, sizeof *created);
    const uint64_t now_ms = clock_now_ms();
    *created = (struct rpc_api_token){
        .name = in->name,
        .role = in->role,
        .created_at_ms = now_ms,
        .created_by = slice_of(call->caller.actor),
        .expires_at_ms = now_ms + (in->days > 0 ? in->days : RPC_API_TOKEN_DAYS) * DAY_MS,
    };
    struct status status = parse_role(in->role, &role);
    if (!failed(status)) {
        status = check_name(call, in->name);
    }
    if (!failed(status)) {
        status = make_token(call, &created->token, hash);
    }
    if (failed(status)) {
        return status;
    }
    struct command command = {
        .type = COMMAND_API_TOKEN_CREATE,
        .body.api_token_create = {in->name, role, {hash, sizeof hash}, created->expires_at_ms},
    };
    return call_change_reply(call, &command, created);
}

struct status handle_api_token_list(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    union list_of_api_token_view tokens = {0};
    const struct status status = store_api_tokens(call->daemon->store, &call->arena, &tokens);
    if (failed(status)) {
        return status;
    }
    struct rpc_api_token *rows = arena_alloc(&call->arena, tokens.count, sizeof *rows);
    const struct api_token_view *all = tokens.items;
    for (size_t i = 0; i < tokens.count; i++) {
        rows[i] = (struct rpc_api_token){
            .name = all[i].name,
            .role = slice_of(rpc_role_name((enum rpc_role)all[i].role)),
            .created_at_ms = all[i].created_at_ms,
            .created_by = all[i].created_by,
            .expires_at_ms = all[i].expires_at_ms,
            .used_at_ms = all[i].used_at_ms,
            .expired = clock_now_ms() >= all[i].expires_at_ms,
        };
    }
    const struct rpc_api_tokens view = {
        .tokens = {.items = rows, .count = tokens.count},
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    return call_reply(call, &view);
}

struct status handle_api_token_revoke(struct call *call, const struct rpc_name *in)
{
    union list_of_api_token_view tokens;
    struct status status = store_api_tokens(call->daemon->store, &call->arena, &tokens);
    if (!failed(status) && !has_token(tokens, in->name)) {
        status = fail_as(STATUS_NOT_FOUND, CODED_API_TOKEN_UNKNOWN());
    }
    if (failed(status)) {
        return status;
    }
    struct command command = {.type = COMMAND_API_TOKEN_REVOKE,
                              .body.api_token_revoke = {in->name}};
    return call_change(call, &command,
                       "revoked; each member refuses the token as soon as the change reaches it");
}

struct status handle_api_token_use(struct call *call, const struct rpc_name *in)
{
    struct command command = {.type = COMMAND_API_TOKEN_USE, .body.api_token_use = {in->name}};
    return call_change(call, &command, "noted");
}
