/*
 * Questions to the visibility service: the request, its token, the meaning of the answer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "visibility.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/secret.h"
#include "base/state_machine.h"
#include "https/json_read.h"

#define RESPONSE_SIZE_MAX ((size_t)4 << 20) /* 100 documents a module are some 100 KB. */

static const unsigned visibility_moves[VISIBILITY_STATE_COUNT] = {
    [VISIBILITY_IDLE] = TO(VISIBILITY_WAITING) | TO(VISIBILITY_SENDING),
    [VISIBILITY_WAITING] = TO(VISIBILITY_SENDING) | TO(VISIBILITY_IDLE),
    [VISIBILITY_SENDING] = TO(VISIBILITY_WAITING) | TO(VISIBILITY_IDLE),
};

static void become(struct visibility_call *call, enum visibility_state next)
{
    assert(state_may_move(visibility_moves[call->state], next));
    call->state = next;
}

/* ---- What an answer means ---- */

static void explain(struct visibility_answer *out, enum visibility_result result, const char *words,
                    const char *detail)
{
    out->result = result;
    reason_say(out->reason, "%s%s%s", words, detail[0] != '\0' ? ": " : "", detail);
}

/* The body of a 403 names the scopes (KNOWN, "missing-scopes"). */
static void explain_scope(struct slice body, struct visibility_answer *out)
{
    json_t *value = json_read(body);
    const json_t *missing = json_array_get(json_object_get(value, "missing-scopes"), 0);
    char scope[JSON_ERROR_SIZE] = "";

    if (json_is_string(missing)) {
        json_quote(slice_of(json_string_value(missing)), scope);
    }
    explain(out, VISIBILITY_FORBIDDEN,
            scope[0] != '\0' ? "the API client lacks a scope" : "the API client may not do this",
            scope);
    json_decref(value);
}

static void explain_code(const struct http_response *response, bool once,
                         struct visibility_answer *out)
{
    char detail[JSON_ERROR_SIZE];
    char words[64];

    json_error_text(response->body, detail);
    if (response->code == 401) {
        explain(out, VISIBILITY_CREDENTIALS, "the cloud does not accept the token", detail);
    } else if (response->code == 403) {
        explain_scope(response->body, out);
    } else if (response->code == 429) {
        explain(out, VISIBILITY_LIMITED, "the organisation's quota of API calls is used up", "");
    } else {
        bool refused = response->code >= 400 && response->code < 500 && response->code != 408;
        (void)snprintf(words, sizeof words, "Threat Response: HTTP status %u", response->code);
        /* Behind an error of a gateway the work may have been done. */
        explain(out,
                refused ? VISIBILITY_REFUSED
                : once  ? VISIBILITY_UNKNOWN
                        : VISIBILITY_FAILED,
                words, detail);
    }
}

static void explain_failure(const struct http_response *response, bool once,
                            struct visibility_answer *out)
{
    enum status_code code = response->status.code;
    bool unsent = code == STATUS_UNREACHABLE || code == STATUS_TIMEOUT;

    explain(out, once && !unsent ? VISIBILITY_UNKNOWN : VISIBILITY_FAILED, "Threat Response",
            response->status.message);
}

/* The caller releases it. */
static json_t *read_body(const struct http_response *response, bool once,
                         struct visibility_answer *out)
{
    json_t *body = json_read(response->body);

    out->body = body;
    out->result = VISIBILITY_ANSWERED;
    if (body == NULL) {
        explain(out, once ? VISIBILITY_UNKNOWN : VISIBILITY_FAILED, "Threat Response",
                "the answer is not JSON");
    }
    return body;
}

static struct visibility_answer answer_of_token(const struct oauth_answer *token)
{
    struct visibility_answer answer = {
        .result = token->result == OAUTH_REFUSED   ? VISIBILITY_CREDENTIALS
                  : token->result == OAUTH_LIMITED ? VISIBILITY_LIMITED
                                                   : VISIBILITY_FAILED,
        .retry_after_s = token->retry_after_s,
        .quota_remaining = token->quota_remaining,
    };

    reason_say(answer.reason, "%s", token->reason);
    return answer;
}

/* ---- The request ---- */

static struct status send_with_token(struct visibility_call *call);
static struct status wait_for_token(struct visibility_call *call);

static void release(struct visibility_call *call)
{
    if (call->token != NULL) {
        oauth_give_back(call->token);
        call->token = NULL;
    }
}

static void end(struct visibility_call *call, struct visibility_answer *answer)
{
    become(call, VISIBILITY_IDLE);
    release(call);
    secret_wipe_buffer(&call->body);
    answer->calls = call->calls;
    call->done(call, answer); /* May start the call again, or free it. */
}

/* From within an event: what could not be started is an answer that may pass. */
static void end_unless_started(struct visibility_call *call, struct status status)
{
    struct visibility_answer answer = {.result = VISIBILITY_FAILED, .quota_remaining = UINT64_MAX};

    if (failed(status)) {
        reason_say(answer.reason, "%s", status.message);
        end(call, &answer);
    }
}

static void on_token(struct oauth_waiter *waiter, const struct oauth_answer *token)
{
    struct visibility_call *call = waiter->context;

    assert(call->state == VISIBILITY_WAITING);
    if (token->result != OAUTH_GRANTED) {
        struct visibility_answer answer = answer_of_token(token);
        end(call, &answer);
        return;
    }
    end_unless_started(call, send_with_token(call));
}

static void on_response(struct http_call *http, const struct http_response *response)
{
    struct visibility_call *call = http->context;
    struct visibility_answer answer = {
        .code = response->code,
        .retry_after_s = response->retry_after_s,
        .quota_remaining = response->quota_remaining,
        .quota_limit = response->quota_limit == UINT64_MAX ? 0 : response->quota_limit,
    };
    json_t *body = NULL;

    assert(call->state == VISIBILITY_SENDING);
    call->calls++;
    if (response->code == 401 && call->calls == 1) { /* It was not done: no harm in asking again. */
        oauth_drop(call->oauth, call->token);
        release(call);
        end_unless_started(call, wait_for_token(call));
        return;
    }
    if (failed(response->status)) {
        explain_failure(response, call->once, &answer);
    } else if (response->code == 204 && strcmp(call->method, "DELETE") == 0) {
        answer.result = VISIBILITY_ANSWERED;
    } else if (response->code != 200 && response->code != 201) {
        explain_code(response, call->once, &answer);
    } else {
        body = read_body(response, call->once, &answer);
    }
    end(call, &answer);
    json_decref(body);
}

static struct status wait_for_token(struct visibility_call *call)
{
    call->waiter.context = call;
    become(call, VISIBILITY_WAITING);
    return oauth_wait(call->oauth, &call->waiter, on_token);
}

/* Moves to SENDING, or fails with nothing under way. */
static struct status send_with_token(struct visibility_call *call)
{
    call->token = oauth_take(call->oauth);
    if (call->token == NULL) {
        return fail(STATUS_BUSY, "the token expired before it could be used");
    }
    call->call = (struct http_call){
        .method = call->method,
        .url = call->url,
        .headers = {call->token->line.pages, "Content-Type: application/json",
                    "Accept: application/json"},
        .body = buffer_slice(&call->body),
        .timeout_ms = call->timeout_ms,
        .patient = true, /* Modules take their time: 62 s were seen. */
        .once = call->once,
        .response_size_max = RESPONSE_SIZE_MAX,
        .ca_pem = call->ca_pem,
        .context = call,
    };
    become(call, VISIBILITY_SENDING);
    return http_start(call->http, &call->call, on_response);
}

static struct status prepare(struct visibility_call *call, const struct visibility_target *target,
                             const struct visibility_request *request)
{
    int size =
        snprintf(call->url, sizeof call->url, "%s%s",
                 region_url(target->region, FAMILY_VISIBILITY, target->endpoints), request->path);

    if (size < 0 || (size_t)size >= sizeof call->url) {
        return fail(STATUS_INVALID, "the URL of this request is too long");
    }
    return buffer_append(&call->body, request->body.data, request->body.size)
               ? OK
               : fail(STATUS_NO_MEMORY, "ask Threat Response");
}

struct status visibility_start(struct visibility_call *call, const struct visibility_target *target,
                               const struct visibility_request *request, visibility_done done)
{
    assert(call->state == VISIBILITY_IDLE);
    call->http = target->http;
    call->oauth = target->oauth;
    call->ca_pem = target->endpoints != NULL ? target->endpoints->ca_pem : (struct slice){0};
    call->timeout_ms = request->timeout_ms;
    call->once = request->once;
    call->method = request->method != NULL ? request->method : "POST";
    call->calls = 0;
    call->done = done;
    struct status status = prepare(call, target, request);
    if (!failed(status)) {
        struct oauth_token *token = oauth_take(call->oauth);
        if (token != NULL) {
            oauth_give_back(token); /* Taken for good in a moment. */
        }
        status = token != NULL ? send_with_token(call) : wait_for_token(call);
    }
    if (failed(status)) {
        release(call);
        secret_wipe_buffer(&call->body);
        if (call->state != VISIBILITY_IDLE) {
            become(call, VISIBILITY_IDLE);
        }
    }
    return status;
}

void visibility_cancel(struct visibility_call *call)
{
    if (call->state == VISIBILITY_IDLE) {
        return;
    }
    if (call->state == VISIBILITY_WAITING) {
        oauth_leave(call->oauth, &call->waiter);
    } else {
        http_cancel(&call->call);
    }
    release(call);
    secret_wipe_buffer(&call->body);
    become(call, VISIBILITY_IDLE);
}
