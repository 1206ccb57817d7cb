/*
 * Questions to the visibility service: the request, and the meaning of the answer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "visibility.h"

#include <stdio.h>
#include <string.h>

#include "base/secret.h"
#include "catalogue/cloud_calls.h"
#include "https/json_read.h"
#include "https/reason.h"

#define RESPONSE_SIZE_MAX ((size_t)4 << 20) /* 100 documents a module are some 100 KB. */

/* ---- What an answer means ---- */

static void explain(struct visibility_answer *out, enum visibility_result result,
                    const struct coded_draft *reason)
{
    out->result = result;
    out->reason = reason_of(reason);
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
            scope[0] != '\0' ? CODED_CLOUD_SCOPE_MISSING(scope) : CODED_CLOUD_FORBIDDEN());
    json_decref(value);
}

/* KNOWN: these errors. INFERRED: that their status is 404. A 404 without JSON is a gateway's. */
static bool says_absent(const struct http_response *response)
{
    json_t *value = json_read(response->body);
    const struct slice error = json_text(value, "error");
    const bool is_absent = (response->code == 404 && json_is_object(value)) ||
                           slice_equal(error, slice_of("module_instance_not_found")) ||
                           slice_equal(error, slice_of("module_type_not_found"));

    json_decref(value);
    return is_absent;
}

static void explain_code(const struct http_response *response, bool once,
                         struct visibility_answer *out)
{
    char detail[JSON_ERROR_SIZE];

    json_error_text(response->body, detail);
    out->is_absent = says_absent(response);
    if (response->code == 401) {
        explain(out, VISIBILITY_CREDENTIALS, CODED_CLOUD_TOKEN_REFUSED(SAID(detail)));
    } else if (response->code == 403 && json_blames_scope(response->body)) {
        explain_scope(response->body, out);
    } else if (response->code == 429) {
        explain(out, VISIBILITY_LIMITED, CODED_CLOUD_QUOTA());
    } else {
        bool refused = response->code >= 400 && response->code < 500 && response->code != 408;
        /* Behind an error of a gateway the work may have been done. */
        explain(out,
                refused ? VISIBILITY_REFUSED
                : once  ? VISIBILITY_UNKNOWN
                        : VISIBILITY_FAILED,
                CODED_CLOUD_STATUS(response->code, SAID(detail)));
    }
}

static void explain_failure(const struct http_response *response, bool once,
                            struct visibility_answer *out)
{
    enum status_code code = response->status.code;
    bool unsent = code == STATUS_UNREACHABLE || code == STATUS_TIMEOUT;

    explain(out, once && !unsent ? VISIBILITY_UNKNOWN : VISIBILITY_FAILED,
            CODED_CLOUD_FAILED(&response->status));
}

/* The caller releases it. */
static json_t *read_body(const struct http_response *response, bool once,
                         struct visibility_answer *out)
{
    json_t *body = json_read(response->body);

    out->body = body;
    out->result = VISIBILITY_ANSWERED;
    if (body == NULL) {
        explain(out, once ? VISIBILITY_UNKNOWN : VISIBILITY_FAILED, CODED_CLOUD_NOT_JSON());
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

    answer.reason = token->reason;
    return answer;
}

/* ---- The request ---- */

/* Returns the body of an answer that has one; the caller releases it. */
static json_t *read_response(const struct visibility_call *call,
                             const struct http_response *response, struct visibility_answer *out)
{
    *out = (struct visibility_answer){
        .code = response->code,
        .retry_after_s = response->retry_after_s,
        .quota_remaining = response->quota_remaining,
        .quota_limit = response->quota_limit == UINT64_MAX ? 0 : response->quota_limit,
    };
    if (failed(response->status)) {
        explain_failure(response, call->once, out);
    } else if (response->code == 204 && call->deletes) {
        out->result = VISIBILITY_ANSWERED;
    } else if (response->code != 200 && response->code != 201) {
        explain_code(response, call->once, out);
    } else {
        return read_body(response, call->once, out);
    }
    return NULL;
}

static void on_done(void *context, const struct authorised_outcome *outcome)
{
    struct visibility_call *call = context;
    struct visibility_answer answer;
    json_t *body = NULL;

    if (outcome->response != NULL) {
        body = read_response(call, outcome->response, &answer);
    } else {
        answer = answer_of_token(outcome->unsent);
    }
    answer.calls = outcome->sent_count;
    secret_wipe_buffer(&call->body);
    call->done(call, &answer);
    json_decref(body);
}

static struct status prepare(struct visibility_call *call, const struct authorised_target *target,
                             const struct visibility_request *request)
{
    int size =
        snprintf(call->url, sizeof call->url, "%s%s",
                 region_url(target->region, FAMILY_VISIBILITY, target->endpoints), request->path);

    if (size < 0 || (size_t)size >= sizeof call->url) {
        return fail_as(STATUS_INVALID, CODED_CLOUD_URL_TOO_LONG());
    }
    return buffer_try_append(&call->body, request->body.data, request->body.size)
               ? OK
               : fail(STATUS_NO_MEMORY, "ask Cisco XDR");
}

struct status visibility_start(struct visibility_call *call, const struct authorised_target *target,
                               const struct visibility_request *request, visibility_done done)
{
    struct status status = prepare(call, target, request);
    const struct authorised_request authorised = {
        .method = request->method != NULL ? request->method : "POST",
        .url = call->url,
        .body = buffer_slice(&call->body),
        .timeout_ms = request->timeout_ms,
        .once = request->once,
        .changes_nothing = request->changes_nothing,
        .response_size_max = RESPONSE_SIZE_MAX,
    };

    call->once = request->once;
    call->deletes = strcmp(authorised.method, "DELETE") == 0;
    call->done = done;
    if (!failed(status)) {
        status = authorised_start(&call->authorised, target, &authorised, call, on_done);
    }
    if (failed(status)) {
        secret_wipe_buffer(&call->body);
    }
    return status;
}

void visibility_cancel(struct visibility_call *call)
{
    authorised_cancel(&call->authorised);
    secret_wipe_buffer(&call->body);
}
