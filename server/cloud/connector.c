/*
 * The calls to the vendor's connector program.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "connector.h"

#include <stdio.h>
#include <string.h>

#include "catalogue/cloud_calls.h"
#include "https/json_read.h"
#include "https/reason.h"
#include "protocol/json_write.h"

#define RESPONSE_SIZE_MAX 65536
#define PIECE_SIZE 8 /* Characters in a row of a token: no accident. */
/* INFERRED: keys as others send them. Calls of the cloud are forwarded to `uri`; muster answers none, and
 * nobody but root can listen at port 1. */
#define CALLS_URI "https://localhost:1/"
#define REFRESH_S 1200

static const struct {
    const char *method;
    const char *path;
    unsigned timeout_ms; /* INFERRED: none is published. */
} rows[] = {
    [CONNECTOR_LOOK] = {"GET", "/v1/contexts", 5000},
    [CONNECTOR_CREATE] = {"POST", "/v1/contexts/", 20000},
    [CONNECTOR_ACTIVATE] = {"POST", "/v1/contexts/default/activations", 60000},
    [CONNECTOR_DELETE] = {"DELETE", "/v1/contexts/default", 60000},
    [CONNECTOR_RESET] = {"POST", "/v1/action?type=reset", 20000},
};

static const char *const result_names[CONNECTOR_RESULT_COUNT] = {
    [CONNECTOR_WORKING] = "working", [CONNECTOR_DONE] = "done",     [CONNECTOR_ALREADY] = "already",
    [CONNECTOR_REFUSED] = "refused", [CONNECTOR_FAILED] = "failed",
};

const char *connector_result_name(enum connector_result result)
{
    return result_names[result];
}

enum connector_result connector_result_parse(struct slice name)
{
    for (unsigned i = 0; i < CONNECTOR_RESULT_COUNT; i++) {
        if (slice_equal(name, slice_of(result_names[i]))) {
            return (enum connector_result)i;
        }
    }
    return CONNECTOR_FAILED;
}

/* ---- What an answer means ---- */

/* Reasons are stored and shown: no part of the token may be in them. */
static bool repeats(const char *words, struct slice token)
{
    size_t size = token.size < PIECE_SIZE ? token.size : PIECE_SIZE;
    const char *bytes = token.data;

    for (size_t i = 0; size > 0 && i + size <= token.size; i++) {
        if (memmem(words, strlen(words), bytes + i, size) != NULL) {
            return true;
        }
    }
    return false;
}

/* What gateways say, and programs that do not know the call: neither is about our token. */
static bool may_pass(unsigned code)
{
    return code < 400 || code == 404 || code == 405 || code == 408 || code == 425 || code == 429 ||
           code >= 500;
}

static void read_refusal(enum connector_step step, const struct http_response *response,
                         struct slice token, struct connector_answer *out)
{
    char words[JSON_ERROR_SIZE];

    json_error_text(response->body, words);
    if (repeats(words, token)) {
        words[0] = '\0';
    }
    if (step == CONNECTOR_LOOK || may_pass(response->code)) {
        out->reason = reason_of(CODED_CONNECTOR_NOT_READY(response->code, SAID(words)));
        return;
    }
    bool token_refused = step == CONNECTOR_ACTIVATE;
    out->result = CONNECTOR_REFUSED;
    (void)snprintf(out->code, sizeof out->code, "%s",
                   token_refused ? "connector_token" : "connector_context");
    out->reason =
        reason_of(token_refused ? CODED_CONNECTOR_TOKEN_REFUSED(response->code, SAID(words))
                                : CODED_CONNECTOR_REFUSED(response->code, SAID(words)));
}

void connector_answer_read(enum connector_step step, const struct http_response *response,
                           struct slice token, struct connector_answer *out)
{
    *out = (struct connector_answer){.result = CONNECTOR_FAILED};
    if (step == CONNECTOR_RESET && response->status.code == STATUS_UNKNOWN) {
        out->result = CONNECTOR_DONE; /* It may end before it answers. */
        return;
    }
    if (failed(response->status)) {
        out->reason = reason_of(CODED_CONNECTOR_SILENT(&response->status));
    } else if (response->code < 300) {
        out->result = CONNECTOR_DONE;
    } else if ((response->code == 409 && step != CONNECTOR_LOOK) ||
               (response->code == 404 && step == CONNECTOR_DELETE)) {
        out->result = CONNECTOR_ALREADY;
    } else {
        read_refusal(step, response, token, out);
    }
}

/* ---- Calls ---- */

static void release(struct connector_call *call)
{
    secret_release(&call->body);
    secret_release(&call->token);
}

static void on_response(struct http_call *http, const struct http_response *response)
{
    struct connector_call *call = http->context;
    struct connector_answer answer;

    connector_answer_read(call->step, response, secret_slice(&call->token), &answer);
    release(call);
    call->done(call, &answer); /* May use the call again. */
}

static void write_context(struct json_writer *json, const struct connector_client *client)
{
    json_open(json, '{');
    json_key(json, "clientInfo");
    json_open(json, '{');
    json_member(json, "version", slice_of("1.0"));
    json_member(json, "description", slice_of("muster"));
    json_member(json, "name", client->name);
    json_member(json, "guid", slice_of(client->guid));
    json_member(json, "type", slice_of("Relay module"));
    json_member(json, "ip", client->ip);
    json_close(json, '}');
    json_key(json, "settings");
    json_open(json, '{');
    json_key(json, "client");
    json_open(json, '{');
    json_key(json, "administration");
    json_open(json, '{');
    json_key(json, "auth");
    json_open(json, '{');
    json_close(json, '}');
    json_member(json, "uri", slice_of(CALLS_URI));
    json_close(json, '}');
    json_close(json, '}');
    json_key(json, "exchange");
    json_open(json, '{');
    json_key(json, "registration");
    json_open(json, '{');
    json_key(json, "refreshInterval");
    json_put_u64(json, REFRESH_S);
    json_close(json, '}');
    json_member(json, "fqdn", slice_of(client->exchange_host));
    json_close(json, '}');
    json_close(json, '}');
    json_close(json, '}');
}

static struct status write_body(struct connector_call *call, const struct connector_client *client,
                                struct slice token)
{
    struct buffer text = {0};
    struct json_writer json = {.out = &text};

    /* All at once, so that growing leaves no copies of the token behind. */
    buffer_reserve(&text, 4096);
    if (call->step == CONNECTOR_CREATE) {
        write_context(&json, client);
    } else if (call->step == CONNECTOR_ACTIVATE) {
        json_open(&json, '{');
        json_member(&json, "token", token);
        json_close(&json, '}');
    }
    struct status status =
        json.failed ? fail(STATUS_NO_MEMORY, "write a request to the connector") : OK;
    if (!failed(status) && text.size > 0) {
        status = secret_copy(&call->body, buffer_slice(&text));
    }
    secret_wipe_buffer(&text);
    return status;
}

struct status connector_start(struct connector_call *call, struct http_client *http,
                              const char *url, enum connector_step step,
                              const struct connector_client *client, connector_done done)
{
    const struct slice token = client == NULL ? (struct slice){0} : client->token;
    call->step = step;
    call->done = done;
    (void)snprintf(call->url, sizeof call->url, "%s%s", url, rows[step].path);
    struct status status = write_body(call, client, token);
    if (!failed(status) && token.size > 0) {
        status = secret_copy(&call->token, token);
    }
    if (!failed(status)) {
        call->http = (struct http_call){
            .method = rows[step].method,
            .url = call->url,
            .headers = {"Accept: application/json", "Content-Type: application/json"},
            .body = secret_slice(&call->body),
            .timeout_ms = rows[step].timeout_ms,
            .response_size_max = RESPONSE_SIZE_MAX,
            .local = true,
            .patient = true,
            .context = call,
        };
        status = http_start(http, &call->http, on_response);
    }
    if (failed(status)) {
        release(call);
    }
    return status;
}

void connector_cancel(struct connector_call *call)
{
    http_cancel(&call->http);
    release(call);
}
