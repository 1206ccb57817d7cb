/*
 * Handlers of api.token.*. The state has only the hash of a token; session.c looks it up at each call.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <openssl/sha.h>

#include "base/clock.h"
#include "base/hex.h"
#include "base/random.h"
#include "base/secret.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/web_messages.h"
#include "store/web_access.h"

#define DAY_MS UINT64_C(86400000)
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"

_Static_assert(STORE_API_TOKENS_MAX <= RPC_LIST_MAX, "one answer lists them all");

static bool has_token(struct codec_list tokens, struct slice name)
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
    for (size_t i = 0; i < sizeof roles / sizeof roles[0]; i++) {
        if (slice_equal(name, slice_of(rpc_role_name((enum rpc_role)roles[i])))) {
            *out = roles[i];
            return OK;
        }
    }
    return fail(STATUS_INVALID, "the role must be monitor, helpdesk, viewer, operator or admin");
}

static struct status check_name(struct call *call, struct slice name)
{
    char text[RPC_NAME_SIZE_MAX + 1];
    struct codec_list tokens;
    if (name.size == 0 || !slice_to_text(name, text, sizeof text) ||
        text[strspn(text, NAME_CHARACTERS)] != '\0') {
        return fail(STATUS_INVALID, "the name must be letters, digits, '.', '_' and '-'");
    }
    const struct status status = store_api_tokens(call->daemon->store, &call->arena, &tokens);
    if (failed(status)) {
        return status;
    }
    if (has_token(tokens, name)) {
        return fail_as("api_token_exists", STATUS_REFUSED,
                       "there is already an API token %s\nChoose another name, or revoke it first.",
                       text);
    }
    return tokens.count < STORE_API_TOKENS_MAX
               ? OK
               : fail(STATUS_REFUSED, "there are already %d API tokens\nRevoke one first.",
                      STORE_API_TOKENS_MAX);
}

/* The text lies in the call's arena, which is wiped. */
static struct status make_token(struct call *call, struct slice *token,
                                uint8_t hash[STORE_HASH_SIZE])
{
    uint8_t bytes[RPC_SECRET_SIZE];
    struct buffer text = {0};
    random_bytes(bytes, sizeof bytes);
    (void)SHA256(bytes, sizeof bytes, hash);
    const bool is_written = buffer_try_reserve(&text, 2 * (size_t)RPC_API_TOKEN_SIZE_MAX) &&
                            buffer_try_print(&text, RPC_API_TOKEN_PREFIX) &&
                            base64url_encode((struct slice){bytes, sizeof bytes}, &text);
    *token = is_written ? arena_try_copy(&call->arena, buffer_slice(&text)) : (struct slice){0};
    secret_wipe(bytes, sizeof bytes);
    secret_wipe_buffer(&text);
    return token->data != NULL ? OK : fail(STATUS_NO_MEMORY, "create a token");
}

static void on_created(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_reply(call, call->state);
}

void handle_api_token_create(struct call *call)
{
    struct rpc_api_token_create params;
    uint8_t hash[STORE_HASH_SIZE];
    uint64_t role = ROLE_NONE;
    if (!call_params(call, &params)) {
        return;
    }
    struct rpc_api_token *created = call->state = arena_try_alloc(&call->arena, 1, sizeof *created);
    if (created == NULL) {
        call_fail(call, fail(STATUS_NO_MEMORY, "create a token"));
        return;
    }
    const uint64_t now_ms = clock_now_ms();
    *created = (struct rpc_api_token){
        .name = params.name,
        .role = params.role,
        .created_at_ms = now_ms,
        .created_by = slice_of(call->caller.actor),
        .expires_at_ms = now_ms + (params.days > 0 ? params.days : RPC_API_TOKEN_DAYS) * DAY_MS,
    };
    struct status status = parse_role(params.role, &role);
    if (!failed(status)) {
        status = check_name(call, params.name);
    }
    if (!failed(status)) {
        status = make_token(call, &created->token, hash);
    }
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    struct command command = {
        .type = COMMAND_API_TOKEN_CREATE,
        .body.api_token_create = {params.name, role, {hash, sizeof hash}, created->expires_at_ms},
    };
    call_propose(call, &command, on_created);
}

void handle_api_token_list(struct call *call)
{
    struct codec_list tokens = {0};
    const struct status status = store_api_tokens(call->daemon->store, &call->arena, &tokens);
    struct rpc_api_token *rows = arena_try_alloc(&call->arena, tokens.count, sizeof *rows);
    if (failed(status) || rows == NULL) {
        call_fail(call, failed(status) ? status : fail(STATUS_NO_MEMORY, "list tokens"));
        return;
    }
    const struct api_token_view *all = tokens.items;
    for (size_t i = 0; i < tokens.count; i++) {
        rows[i] = (struct rpc_api_token){
            .name = all[i].name,
            .role = slice_of(rpc_role_name((enum rpc_role)all[i].role)),
            .created_at_ms = all[i].created_at_ms,
            .created_by = all[i].created_by,
            .expires_at_ms = all[i].expires_at_ms,
            .expired = clock_now_ms() >= all[i].expires_at_ms,
        };
    }
    const struct rpc_api_tokens view = {
        .tokens = {rows, tokens.count},
        .freshness = daemon_freshness(call->daemon, call->options.stale),
    };
    call_reply(call, &view);
}

static void on_revoked(struct call *call, struct apply_outcome outcome)
{
    (void)outcome;
    call_done(call, "revoked; each member refuses the token as soon as the change reaches it");
}

void handle_api_token_revoke(struct call *call)
{
    struct rpc_name params;
    struct codec_list tokens;
    if (!call_params(call, &params)) {
        return;
    }
    struct status status = store_api_tokens(call->daemon->store, &call->arena, &tokens);
    if (!failed(status) && !has_token(tokens, params.name)) {
        status = fail(STATUS_NOT_FOUND,
                      "there is no API token of that name\nList them: muster api token list.");
    }
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    struct command command = {.type = COMMAND_API_TOKEN_REVOKE,
                              .body.api_token_revoke = {params.name}};
    call_propose(call, &command, on_revoked);
}
