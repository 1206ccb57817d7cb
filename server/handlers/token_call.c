/*
 * Admitting or refusing an API token, and recording its last use.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "token_call.h"

#include <openssl/sha.h>
#include <stdio.h>

#include "access/access_note.h"
#include "base/clock.h"
#include "base/secret.h"
#include "base/units.h"
#include "catalogue/access.h"
#include "catalogue/refusals.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/methods.h"
#include "store/command.h"

#define USE_EVERY_MS HOUR_MS
#define USES_MAX 8U

static bool find(const struct call *call, union list_of_api_token_view tokens,
                 struct api_token_view *out)
{
    const struct api_token_view *all = tokens.items;
    uint8_t hash[STORE_HASH_SIZE];
    (void)SHA256(call->options.session.data, call->options.session.size, hash);
    for (size_t i = 0; i < tokens.count; i++) {
        if (secret_equal(all[i].hash, (struct slice){hash, sizeof hash})) {
            *out = all[i];
            return true;
        }
    }
    return false;
}

struct status token_call_find(struct call *call, struct api_token_view *out)
{
    union list_of_api_token_view tokens;
    const struct status status = store_api_tokens(call->daemon->store, &call->arena, &tokens);
    if (failed(status)) {
        return status;
    }
    return find(call, tokens, out) ? OK : fail_as(STATUS_UNAUTHORIZED, CODED_API_TOKEN_INVALID());
}

static void name_caller(struct call *call, const struct api_token_view *token)
{
    (void)snprintf(call->caller.actor, sizeof call->caller.actor, "token %.*s",
                   SLICE_ARG(token->name));
}

static void note_invalid(struct call *call)
{
    union list_of_api_token_view revoked;
    struct api_token_view token;
    if (!failed(store_revoked_tokens(call->daemon->store, &call->arena, &revoked)) &&
        find(call, revoked, &token)) {
        name_caller(call, &token);
        access_note_refusal(call, call->caller.actor, "token", "revoked");
    } else {
        access_note_refusal(call, "", "token", "unknown");
    }
}

static void on_use_reported(struct call *report, struct slice frame)
{
    unsigned *uses = report->connection;
    (void)frame;
    (*uses)--;
}

/* The call does not wait for the report. If that fails, the token's next call repeats it. */
static void report_use(struct call *call, struct slice name, unsigned *uses)
{
    struct buffer params = {0};
    struct caller node = call->caller;
    node.role = RPC_ROLE_ADMIN;
    if (!failed(codec_encode(&rpc_name_codec, CODEC_NAMES, &(struct rpc_name){name}, &params))) {
        const struct rpc_frame frame = {.id = 1,
                                        .method = slice_of(rpc_methods[RPC_API_TOKEN_USE].name),
                                        .params = buffer_slice(&params)};
        (*uses)++;
        if (!call->daemon->ops->dispatch(call->daemon, &frame, &node, uses, on_use_reported)) {
            (*uses)--;
        }
    }
    buffer_release(&params);
}

struct status token_call_admit(struct call *call, unsigned *uses)
{
    struct store *store = call->daemon->store;
    struct api_token_view token = {0};
    const uint64_t now_ms = clock_now_ms();
    const struct status status = token_call_find(call, &token);
    if (status.code == STATUS_UNAUTHORIZED) {
        note_invalid(call);
    }
    if (failed(status)) {
        return status;
    }
    name_caller(call, &token);
    if (now_ms >= token.expires_at_ms) {
        access_note_refusal(call, call->caller.actor, "token", "expired");
        return fail_as(STATUS_UNAUTHORIZED, CODED_API_TOKEN_EXPIRED(token.name));
    }
    if (store_is_paused(store)) {
        access_note_refusal(call, call->caller.actor, "token", "paused");
        return fail_as(STATUS_UNAUTHORIZED, CODED_REFUSAL_PAUSED());
    }
    call->caller.role = (enum rpc_role)token.role;
    if (now_ms > token.used_at_ms + USE_EVERY_MS && *uses < USES_MAX) {
        report_use(call, token.name, uses);
    }
    return OK;
}
