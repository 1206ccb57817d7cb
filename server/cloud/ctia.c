/*
 * Private intelligence: the request, and the meaning of the answer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "ctia.h"

#include <stdio.h>
#include <string.h>

#include "catalogue/cloud_calls.h"
#include "https/json_read.h"
#include "https/reason.h"
#include "protocol/sighting.h"

#define IMPORT_PATH "/ctia/bundle/import?external-key-prefixes=" SIGHTING_PREFIX
#define IMPORT_TIMEOUT_MS 60000
#define IMPORT_RESPONSE_SIZE_MAX ((size_t)8 << 20) /* 2,000 results of some 300 bytes, and room. */

/* ---- What an answer means ---- */

static void explain(struct ctia_answer *out, enum ctia_result result,
                    const struct coded_draft *reason)
{
    out->result = result;
    out->reason = reason_of(reason);
}

static void read_code(const struct http_response *response, const char *url,
                      struct ctia_answer *out)
{
    char detail[JSON_ERROR_SIZE];

    json_error_text(response->body, detail);
    out->body = response->body;
    switch (response->code) {
    case 200:
    case 201:
    case 204: out->result = CTIA_TAKEN; break;
    case 400:
    case 413:
    case 422: explain(out, CTIA_REFUSED, CODED_CLOUD_REFUSED(response->code, SAID(detail))); break;
    case 401: explain(out, CTIA_UNAUTHORIZED, CODED_CLOUD_TOKEN_REFUSED(SAID(detail))); break;
    case 403:
        out->lacks_scope = json_blames_scope(response->body);
        explain(out, CTIA_FORBIDDEN,
                out->lacks_scope ? CODED_CLOUD_INTEL_FORBIDDEN(SAID(detail))
                                 : CODED_CLOUD_INTEL_STATUS(response->code, SAID(detail)));
        break;
    case 404: explain(out, CTIA_MISROUTED, CODED_CLOUD_MISROUTED(SAID(url))); break;
    case 429: explain(out, CTIA_LIMITED, CODED_CLOUD_QUOTA()); break;
    default:
        explain(out, CTIA_FAILED, CODED_CLOUD_INTEL_STATUS(response->code, SAID(detail)));
        break;
    }
}

void ctia_answer_read(const struct http_response *response, const char *url,
                      struct ctia_answer *out)
{
    *out = (struct ctia_answer){
        .result = CTIA_FAILED,
        .retry_after_s = response->retry_after_s,
        .quota_remaining = response->quota_remaining,
        .quota_limit = response->quota_limit == UINT64_MAX ? 0 : response->quota_limit,
    };
    if (failed(response->status)) {
        explain(out, CTIA_FAILED, CODED_CLOUD_INTEL_FAILED(&response->status));
        return;
    }
    read_code(response, url, out);
}

static void answer_of_token(const struct oauth_answer *token, struct ctia_answer *out)
{
    *out = (struct ctia_answer){
        .result = CTIA_FAILED,
        .retry_after_s = token->retry_after_s,
        .quota_remaining = token->quota_remaining,
    };
    if (token->result == OAUTH_REFUSED) {
        out->result = CTIA_CREDENTIALS;
    } else if (token->result == OAUTH_LIMITED) {
        out->result = CTIA_LIMITED;
    }
    out->reason = token->reason;
}

/* ---- The request ---- */

static void on_done(void *context, const struct authorised_outcome *outcome)
{
    struct ctia_call *call = context;
    struct ctia_answer answer;

    if (outcome->response != NULL) {
        ctia_answer_read(outcome->response, call->url, &answer);
    } else {
        answer_of_token(outcome->unsent, &answer);
    }
    call->done(call, &answer);
}

struct status ctia_ask(struct ctia_call *call, const struct authorised_target *target,
                       const struct ctia_request *request, ctia_done done)
{
    const struct authorised_request authorised = {
        .method = request->method,
        .url = call->url,
        .body = request->body,
        .timeout_ms = request->timeout_ms != 0 ? request->timeout_ms : IMPORT_TIMEOUT_MS,
        .once = request->once,
        .response_size_max = IMPORT_RESPONSE_SIZE_MAX,
    };

    call->done = done;
    (void)snprintf(call->url, sizeof call->url, "%s%s",
                   region_url(target->region, FAMILY_PRIVATE_INTEL, target->endpoints),
                   request->path);
    return authorised_start(&call->authorised, target, &authorised, call, on_done);
}

struct status ctia_import(struct ctia_call *call, const struct authorised_target *target,
                          struct slice body, ctia_done done)
{
    const struct ctia_request request = {.method = "POST", .path = IMPORT_PATH, .body = body};
    return ctia_ask(call, target, &request, done);
}

void ctia_cancel(struct ctia_call *call)
{
    authorised_cancel(&call->authorised);
}
