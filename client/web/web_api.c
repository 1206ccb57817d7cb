/*
 * The routes of the gateway.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_api.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/hex.h"
#include "base/secret.h"
#include "catalogue/access.h"
#include "catalogue/errors.h"
#include "catalogue/refusals.h"
#include "catalogue/web.h"
#include "client/json_params.h"
#include "client/json_view.h"
#include "page_files.h"
#include "web_file.h"
#include "web_openapi.h"
#include "web_params.h"
#include "web_proxy.h"

#define JSON_TYPE "application/json"
#define ASSETS "/assets/"
#define API "/api/"
#define CALL "/api/v1/call/"

enum http {
    HTTP_OK = 200,
    HTTP_FOUND = 302,
    HTTP_INVALID = 400,
    HTTP_SIGN_IN = 401,
    HTTP_FORBIDDEN = 403,
    HTTP_NOT_FOUND = 404,
    HTTP_NO_SUCH_VERB = 405,
    HTTP_REFUSED = 409,
    HTTP_WAIT = 429,
    HTTP_INTERNAL = 500,
    HTTP_UNAVAILABLE = 503,
};

bool web_api_offers(enum rpc_method method)
{
    return method < RPC_METHOD_COUNT && rpc_methods[method].web;
}

/* ---- Errors ---- */

static bool needs_sign_in(const struct connection_error *error)
{
    return strcmp(error->name, CODE_REFUSAL_SESSION) == 0 ||
           strcmp(error->name, CODE_API_TOKEN_EXPIRED) == 0 ||
           strcmp(error->name, CODE_API_TOKEN_INVALID) == 0;
}

static enum http http_of(const struct connection_error *error)
{
    switch ((enum rpc_error)(error->code > RPC_REFUSED ? RPC_REFUSED : error->code)) {
    case RPC_OK:
    case RPC_INTERNAL: return HTTP_INTERNAL;
    case RPC_INVALID: return HTTP_INVALID;
    case RPC_UNKNOWN_METHOD:
    case RPC_NOT_FOUND: return HTTP_NOT_FOUND;
    case RPC_UNAUTHORIZED: return needs_sign_in(error) ? HTTP_SIGN_IN : HTTP_FORBIDDEN;
    case RPC_BUSY: return HTTP_WAIT;
    case RPC_REFUSED: return HTTP_REFUSED;
    case RPC_NO_QUORUM:
    case RPC_UNREACHABLE:
    case RPC_OUTCOME_UNKNOWN:
    case RPC_TIMEOUT:
    case RPC_FULL:
    case RPC_SUSPENDED: return HTTP_UNAVAILABLE;
    }
    return HTTP_INTERNAL;
}

static void say_json(struct web_answer *answer, json_t *object)
{
    char *text = object == NULL ? NULL : json_dumps(object, JSON_COMPACT);
    answer->type = JSON_TYPE;
    if (text == NULL || !buffer_try_append(&answer->body, text, strlen(text))) {
        answer->status = HTTP_INTERNAL;
    }
    free(text);
    json_decref(object);
}

/* What helps stands after a newline. */
static json_t *error_object(uint64_t code, const char *message)
{
    size_t size = strcspn(message, "\n");
    const char *helps = message[size] == '\0' ? "" : message + size + 1;
    return json_pack("{s:I,s:s%,s:s}", "code", (json_int_t)code, "message", message, size, "helps",
                     helps);
}

/* A failure that is not the node's word, too. */
static void say_failure(struct web_answer *answer, struct status status,
                        struct connection_error *error)
{
    if (error->code == RPC_OK) {
        connection_error_of(status, error);
    }
    json_t *object = error_object(error->code, error->message);
    if (error->name[0] != '\0') {
        json_t *values = json_array();
        for (size_t i = 0; i < error->value_count; i++) {
            (void)json_array_append_new(values, json_string(error->values[i]));
        }
        (void)json_object_set_new(object, "name", json_string(error->name));
        (void)json_object_set_new(object, "values", values);
    }
    answer->status = http_of(error);
    say_json(answer, object);
}

static void say_error(struct web_answer *answer, enum http status, uint64_t code,
                      const struct coded_draft *draft)
{
    const struct status failure = fail_as(STATUS_REFUSED, draft);
    struct connection_error error;
    connection_error_of(failure, &error);
    error.code = code;
    say_failure(answer, failure, &error);
    answer->status = status;
}

/* ---- Calls ---- */

static void say_result(struct web_answer *answer, const struct codec *codec, const void *result)
{
    struct status status = json_view(codec, result, false, &answer->body);
    answer->status = HTTP_OK;
    answer->type = JSON_TYPE;
    if (!failed(status) && answer->ignored[0] != '\0') {
        answer->body.size--; /* The closing brace. Nothing in the text needs an escape. */
        buffer_print(&answer->body, ",\"ignored\":\"%s\"}", answer->ignored);
    }
    if (failed(status)) {
        buffer_clear(&answer->body);
        say_error(answer, HTTP_INTERNAL, RPC_INTERNAL, CODED_ERROR_11(&status));
    }
}

static void say_sign_in(struct web_answer *answer, const struct web_request *request)
{
    say_error(answer, HTTP_SIGN_IN, RPC_UNAUTHORIZED,
              request->has_token ? CODED_WEB_TOKEN_MISTYPED() : CODED_WEB_SIGN_IN_FIRST());
}

static void call(const struct web_api *api, const struct web_request *request,
                 enum rpc_method method, struct web_answer *answer)
{
    const struct rpc_method_row *row = &rpc_methods[method];
    struct arena arena = {0};
    struct connection_request ask = {.method = method};
    struct connection_error error = {0};
    void *params = arena_alloc(&arena, 1, row->params->size);
    void *result = arena_alloc(&arena, 1, row->result->size);
    struct status status = web_params_check(request, row->params, answer);
    if (!failed(status)) {
        status = json_params(row->params, request->body, &arena, params);
    }
    if (!failed(status) && method == RPC_OPERATOR_ADD &&
        ((const struct rpc_operator_add *)params)->web.size == 0) {
        status = fail_as(STATUS_INVALID, CODED_WEB_PASSWORD_MISSING());
    }
    if (!failed(status)) {
        status = json_params(&rpc_web_options_codec, request->body, &arena, &ask.options);
    }
    if (!failed(status)) {
        ask.params = params;
        ask.options.session = request->session;
        ask.options.client_address = web_params_caller(request).client_address;
        status = web_node_call(api->node, &ask, &arena, result, &error);
    }
    if (failed(status)) {
        say_failure(answer, status, &error);
    } else {
        say_result(answer, row->result, result);
    }
    arena_wipe(&arena);
    arena_release(&arena);
}

static void handle_call(const struct web_api *api, const struct web_request *request,
                        struct web_answer *answer)
{
    enum rpc_method method = rpc_method_find(slice_of(request->path + strlen(CALL)));
    if (strcmp(request->verb, "POST") != 0) {
        say_error(answer, HTTP_NO_SUCH_VERB, RPC_INVALID, CODED_WEB_CALL_NEEDS_POST());
    } else if (request->session.size == 0) {
        say_sign_in(answer, request);
    } else if (method == RPC_METHOD_COUNT) {
        const struct slice name =
            slice_cut(slice_of(request->path + strlen(CALL)), RPC_NAME_SIZE_MAX);
        say_error(answer, HTTP_NOT_FOUND, RPC_UNKNOWN_METHOD,
                  CODED_WEB_METHOD_UNKNOWN(slice_is_text(name) ? name : slice_of("?")));
    } else if (!web_api_offers(method)) {
        say_error(answer, HTTP_NOT_FOUND, RPC_UNKNOWN_METHOD, CODED_WEB_METHOD_UNAVAILABLE());
    } else {
        call(api, request, method, answer);
    }
}

/* ---- Sessions ---- */

/* What the page knows of its session; the secret goes into the cookie, which no script can read. */
struct web_session {
    struct slice name;
    struct slice role;
    uint64_t ends_ms;
    struct slice node;
    struct codec_list methods; /* That can be called; the page shows nothing that needs others. */
    bool directory;
    bool proxy;
    struct slice sign_out;
    bool factor;
};
static const struct codec_field web_session_fields[] = {
    CODEC_FIELD(struct web_session, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct web_session, 2, role, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct web_session, 3, ends_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct web_session, 4, node, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct web_session, 5, methods, CODEC_TEXTS, RPC_METHOD_COUNT),
    CODEC_OPTIONAL(struct web_session, 6, directory, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct web_session, 7, proxy, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct web_session, 8, sign_out, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct web_session, 9, factor, CODEC_BOOL, 1),
};
static const struct codec web_session_codec =
    CODEC(struct web_session, "web_session", web_session_fields);

/* A viewer's page lists the methods of higher roles too, and shows their buttons disabled. The roles below a
 * viewer get only their own. */
static enum rpc_role listed_role(const struct rpc_session *session)
{
    static const enum rpc_role narrow[] = {RPC_ROLE_HELPDESK, RPC_ROLE_MONITOR};
    for (size_t i = 0; i < COUNT(narrow); i++) {
        if (slice_equal(session->role, slice_of(rpc_role_name(narrow[i])))) {
            return narrow[i];
        }
    }
    return RPC_ROLE_ADMIN;
}

static void say_session(struct web_answer *answer, const struct rpc_session *session)
{
    struct slice methods[RPC_METHOD_COUNT];
    struct web_session shown = {
        .name = session->name,
        .role = session->role,
        .ends_ms = session->ends_ms,
        .node = session->node,
        .methods = {.items = methods},
        .directory = session->directory,
        .proxy = session->proxy,
        .sign_out = session->sign_out,
        .factor = session->factor,
    };
    for (size_t i = 0; i < RPC_METHOD_COUNT; i++) {
        if (web_api_offers((enum rpc_method)i) &&
            rpc_role_allows(listed_role(session), (enum rpc_method)i)) {
            methods[shown.methods.count++] = slice_of(rpc_methods[i].name);
        }
    }
    say_result(answer, &web_session_codec, &shown);
}

/* Returns listed_role(), or RPC_ROLE_ANYONE if the answer is an error. A user who must enrol gets only the session. */
static enum rpc_role show_session(const struct web_api *api, const struct web_request *request,
                                  struct web_answer *answer)
{
    struct arena arena = {0};
    struct rpc_session session = {0};
    struct connection_error error = {0};
    const struct connection_request ask = {.method = RPC_SESSION_SHOW,
                                           .params = &(struct rpc_empty){0},
                                           .options = web_params_caller(request)};
    if (request->session.size == 0) {
        say_sign_in(answer, request);
        return RPC_ROLE_ANYONE;
    }
    struct status status = web_node_call(api->node, &ask, &arena, &session, &error);
    if (failed(status)) {
        say_failure(answer, status, &error);
    } else if (session.must_enrol && strcmp(request->path, WEB_SESSION_PATH) != 0) {
        say_error(answer, HTTP_FORBIDDEN, RPC_UNAUTHORIZED, CODED_REFUSAL_ENROL());
    } else {
        say_session(answer, &session);
    }
    const enum rpc_role role = answer->status == HTTP_OK ? listed_role(&session) : RPC_ROLE_ANYONE;
    arena_release(&arena);
    return role;
}

static void sign_in(const struct web_api *api, const struct web_request *request,
                    struct web_answer *answer)
{
    struct arena arena = {0};
    struct rpc_session_open open = {0};
    struct rpc_session session = {0};
    struct connection_error error = {0};
    struct buffer cookie = {0};
    const struct connection_request ask = {.method = RPC_SESSION_OPEN, .params = &open};
    struct status status = web_params_check(request, &rpc_session_open_codec, answer);
    if (!failed(status)) {
        status = json_params(&rpc_session_open_codec, request->body, &arena, &open);
    }
    open.origin = slice_of(request->address);
    if (!failed(status)) {
        status = web_node_call(api->node, &ask, &arena, &session, &error);
    }
    if (!failed(status) &&
        (!base64url_encode(session.session, &cookie) ||
         !slice_to_text(buffer_slice(&cookie), answer->cookie, sizeof answer->cookie))) {
        status = fail(STATUS_NO_MEMORY, "sign in");
    }
    if (failed(status)) {
        say_failure(answer, status, &error);
        /* The node or its socket may also refuse muster-web itself. */
        if (failed_as(status, CODE_SIGN_IN_WRONG)) {
            answer->status = HTTP_SIGN_IN;
        }
    } else {
        say_session(answer, &session);
    }
    secret_wipe_buffer(&cookie);
    arena_wipe(&arena);
    arena_release(&arena);
}

static void sign_out(const struct web_api *api, const struct web_request *request,
                     struct web_answer *answer)
{
    struct arena arena = {0};
    struct rpc_done done = {0};
    struct connection_error error = {0};
    const struct connection_request ask = {.method = RPC_SESSION_CLOSE,
                                           .params = &(struct rpc_empty){0},
                                           .options = web_params_caller(request)};
    struct status status =
        request->session.size == 0 ? OK : web_node_call(api->node, &ask, &arena, &done, &error);
    answer->forget = true;
    if (failed(status) && error.code != RPC_UNAUTHORIZED) { /* Over already is as good. */
        say_failure(answer, status, &error);
    } else {
        answer->status = HTTP_OK;
        say_json(answer, json_object());
    }
    arena_release(&arena);
}

static void handle_session(struct web_api *api, const struct web_request *request,
                           struct web_answer *answer)
{
    if (strcmp(request->verb, "POST") == 0) {
        if (atomic_fetch_add(&api->signing_in, 1) < WEB_SIGNING_IN_MAX) {
            sign_in(api, request, answer);
        } else {
            say_failure(answer, fail_as(STATUS_BUSY, CODED_SIGN_INS_BUSY()),
                        &(struct connection_error){0});
        }
        (void)atomic_fetch_sub(&api->signing_in, 1);
    } else if (strcmp(request->verb, "DELETE") == 0) {
        sign_out(api, request, answer);
    } else {
        (void)show_session(api, request, answer);
    }
}

static void handle_events(const struct web_api *api, const struct web_request *request,
                          struct web_answer *answer)
{
    const enum rpc_role role = show_session(api, request, answer);
    if (role == RPC_ROLE_ANYONE) {
        return;
    }
    buffer_release(&answer->body);
    if (request->has_token || !rpc_role_allows(role, RPC_CLUSTER_STATUS)) {
        say_error(answer, HTTP_FORBIDDEN, RPC_UNAUTHORIZED, CODED_WEB_EVENTS_FORBIDDEN());
        return;
    }
    answer->stream = web_events_open(api->events, request->session);
    answer->type = "text/event-stream";
    if (answer->stream == NULL) {
        say_error(answer, HTTP_WAIT, RPC_BUSY, CODED_WEB_PAGES_TOO_MANY());
    }
}

static bool find_download(const char *path, enum web_file *out)
{
    for (size_t i = 0; i < WEB_FILE_COUNT; i++) {
        if (strcmp(path, web_files[i].path) == 0) {
            *out = (enum web_file)i;
            return true;
        }
    }
    return false;
}

static void handle_download(const struct web_api *api, const struct web_request *request,
                            enum web_file file, struct web_answer *answer)
{
    struct connection_error error = {0};
    if (request->session.size == 0) {
        say_sign_in(answer, request);
        return;
    }
    struct status status =
        web_params_check(request, rpc_methods[web_files[file].method].params, answer);
    if (!failed(status)) {
        status = web_file_write(api->node, file, request, answer, &error);
    }
    answer->status = HTTP_OK;
    answer->type = web_files[file].type;
    answer->file_name = web_files[file].name;
    if (failed(status)) {
        buffer_clear(&answer->body);
        answer->file_name = NULL;
        say_failure(answer, status, &error);
    }
}

/* The role is checked first, so that only those who may ask can have a mail read. */
static void handle_triage(struct web_api *api, const struct web_request *request,
                          struct web_answer *answer)
{
    if (strcmp(request->verb, "POST") != 0) {
        say_error(answer, HTTP_NO_SUCH_VERB, RPC_INVALID, CODED_WEB_MAIL_NEEDS_POST());
        return;
    }
    const enum rpc_role role = show_session(api, request, answer);
    if (role == RPC_ROLE_ANYONE) {
        return;
    }
    buffer_clear(&answer->body);
    if (!rpc_role_allows(role, RPC_REPORT_TRIAGE)) {
        say_error(answer, HTTP_FORBIDDEN, RPC_UNAUTHORIZED, CODED_WEB_TRIAGE_ROLE());
        return;
    }
    if (request->asks_to_upload) {
        return;
    }
    struct arena arena = {0};
    struct rpc_triage triage = {0};
    struct connection_error error = {0};
    const struct status status =
        web_triage_call(&api->triage, api->node, request, &arena, &triage, &error);
    if (failed(status)) {
        say_failure(answer, status, &error);
    } else {
        say_result(answer, &rpc_triage_codec, &triage);
    }
    arena_release(&arena);
}

/* ---- Files, and what monitoring asks ---- */

static void handle_file(const struct web_request *request, struct web_answer *answer)
{
    static const char no_page[] =
        "muster-web runs, but was built without its page.\n"
        "Install npm (deploy/packages build) and build again with -DWEB_PAGE=ON.\n";
    static const char not_in_manual[] =
        "<!doctype html><html lang=en><title>Not found</title><main><h1>The manual has no such "
        "page</h1><a href=/manual/index.html>Open its contents</a></main>";
    for (size_t i = 0; i < page_file_count; i++) {
        const struct page_file *file = &page_files[i];
        if (strcmp(file->path, request->path) == 0) {
            answer->status = HTTP_OK;
            answer->type = file->type;
            answer->tag = file->hash;
            answer->fixed = (struct slice){.data = file->gzip, .size = file->gzip_size};
            answer->forever = strncmp(file->path, ASSETS, strlen(ASSETS)) == 0;
            return;
        }
    }
    if (page_file_count == 0 && strcmp(request->path, "/") == 0) {
        answer->status = HTTP_OK;
        buffer_append(&answer->body, no_page, sizeof no_page - 1);
    } else if (slice_begins(slice_of(request->path), "/manual/")) {
        answer->status = HTTP_NOT_FOUND;
        answer->type = "text/html; charset=utf-8";
        buffer_append(&answer->body, not_in_manual, sizeof not_in_manual - 1);
    } else {
        say_error(answer, HTTP_NOT_FOUND, RPC_NOT_FOUND, CODED_WEB_PAGE_UNKNOWN());
    }
}

/* The addresses at which people look for the manual. */
static bool leads_to_manual(const char *path)
{
    static const char *const paths[] = {"/manual", "/manual/", "/docs",
                                        "/docs/",  "/help",    "/help/"};
    return texts_have(paths, COUNT(paths), slice_of(path));
}

static void say_word(struct web_answer *answer, bool good, const char *word)
{
    answer->status = good ? HTTP_OK : HTTP_UNAVAILABLE;
    buffer_print(&answer->body, "%s\n", word);
}

/* False: answered. A node that is down cannot check a token, so its metrics are then refused. */
static bool may_read_metrics(const struct web_api *api, const struct web_request *request,
                             struct web_answer *answer)
{
    if (!request->has_token) {
        say_error(answer, HTTP_FORBIDDEN, RPC_UNAUTHORIZED, CODED_WEB_METRICS_NEED_TOKEN());
        return false;
    }
    const enum rpc_role role = show_session(api, request, answer);
    if (role == RPC_ROLE_ANYONE) {
        return false;
    }
    buffer_clear(&answer->body);
    answer->status = HTTP_INTERNAL;
    if (role != RPC_ROLE_MONITOR && !rpc_role_allows(role, RPC_CLUSTER_STATUS)) {
        say_error(answer, HTTP_FORBIDDEN, RPC_UNAUTHORIZED, CODED_WEB_METRICS_ROLE());
        return false;
    }
    return true;
}

static void handle_metrics(const struct web_api *api, const struct web_request *request,
                           struct web_answer *answer)
{
    if (may_read_metrics(api, request, answer)) {
        web_metrics_print(api->node, &answer->body);
        web_metrics_print_certificates(&api->certificates, &answer->body);
        web_relay_print_metrics(&api->relay, &answer->body);
        answer->status = HTTP_OK;
        answer->type = "text/plain; version=0.0.4; charset=utf-8";
    }
}

static void route(struct web_api *api, const struct web_request *request, struct web_answer *answer)
{
    const char *path = request->path;
    bool reads = strcmp(request->verb, "GET") == 0 || strcmp(request->verb, "HEAD") == 0;
    const char *word = NULL;
    enum web_file file;
    if (strcmp(path, WEB_SESSION_PATH) == 0) {
        handle_session(api, request, answer);
    } else if (strncmp(path, CALL, strlen(CALL)) == 0) {
        handle_call(api, request, answer);
    } else if (strcmp(path, WEB_UPLOAD_PATH) == 0) {
        handle_triage(api, request, answer);
    } else if (strcmp(path, web_files[WEB_FILE_TRIAGE].path) == 0 &&
               strcmp(request->verb, "POST") == 0) {
        handle_download(api, request, WEB_FILE_TRIAGE, answer);
    } else if (!reads) {
        say_error(answer, HTTP_NO_SUCH_VERB, RPC_INVALID, CODED_WEB_READ_ONLY());
    } else if (strcmp(path, "/api/v1/openapi.json") == 0) {
        answer->status = HTTP_OK;
        say_json(answer, web_openapi_make(&rpc_web_options_codec, &web_session_codec));
    } else if (strcmp(path, "/api/v1/events") == 0) {
        handle_events(api, request, answer);
    } else if (find_download(path, &file)) {
        handle_download(api, request, file, answer);
    } else if (strcmp(path, "/livez") == 0) {
        say_word(answer, true, "alive");
    } else if (strcmp(path, "/readyz") == 0) {
        bool ready = web_metrics_ready(api->node, &api->ready, &word);
        say_word(answer, ready, word);
    } else if (strcmp(path, "/metrics") == 0) {
        handle_metrics(api, request, answer);
    } else if (leads_to_manual(path)) {
        answer->status = HTTP_FOUND;
        answer->location = "/manual/index.html";
    } else {
        handle_file(request, answer);
    }
}

void web_api_handle(void *context, const struct web_request *request, struct web_answer *answer)
{
    struct web_api *api = context;
    struct web_request identified = *request;
    struct arena arena = {0};
    struct connection_error error = {0};
    /* The page's files and the probes are the same for everybody, and need no node. */
    const bool is_proxied =
        request->proxy.secret.data != NULL &&
        (strncmp(request->path, API, strlen(API)) == 0 || strcmp(request->path, "/metrics") == 0);
    const struct status status =
        is_proxied ? web_proxy_identify(api->node, &identified, &arena, &error) : OK;
    if (failed(status)) {
        say_failure(answer, status, &error);
        answer->status = answer->status == HTTP_REFUSED ? HTTP_FORBIDDEN : answer->status;
    } else {
        answer->is_for_proxy = is_proxied;
        route(api, &identified, answer);
    }
    arena_wipe(&arena);
    arena_release(&arena);
}

void web_api_handle_relay(void *context, const struct web_request *request,
                          struct web_answer *answer)
{
    struct web_api *api = context;
    /* For a load balancer. */
    if (strcmp(request->path, "/livez") == 0 || strcmp(request->path, "/readyz") == 0) {
        web_api_handle(api, request, answer);
    } else {
        web_relay_handle(&api->relay, request, answer);
    }
}
