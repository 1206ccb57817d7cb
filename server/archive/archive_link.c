/*
 * Blocking calls to OpenSearch, and what their failures mean.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_link.h"

#include <stdlib.h>
#include <uv.h>

#include "base/alloc.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "catalogue/opensearch.h"
#include "catalogue/requests.h"
#include "https/http_client.h"
#include "https/http_login.h"
#include "https/json_read.h"
#include "https/reason.h"

#define STOP_LOOK_MS 100
#define SHARD_START_MS 1500U
#define ANSWER_SIZE_MAX ((size_t)64 << 20U)

/* A parsed value takes up to 250 bytes. The largest answer, the days of a full case, has a third as many. */
#define ANSWER_VALUES_MAX 300000U

#define PREFIX_LETTERS "abcdefghijklmnopqrstuvwxyz0123456789_"
#define AUTHORIZATION "Authorization: Basic "

struct archive_link {
    struct archive_shared *shared;
    /* Holds the texts below. */
    struct arena arena;
    struct slice urls[ARCHIVE_URLS_MAX];
    size_t url_count;
    struct slice prefix;
    struct slice instance;
    struct slice ca_pem;
    /* The header line and a zero byte; empty without a user. */
    struct secret authorization;
    struct secret password;
    uint64_t end_at_ms;

    /* Loop and timer are open from the first call on. */
    bool has_loop;
    uv_loop_t loop;
    uv_timer_t timer;
    struct http_client *http;

    /* Of the last call. */
    struct http_call call;
    bool is_calling;
    struct status status;
    unsigned code;
    unsigned retry_after_s;
    json_t *answer;
};

/* ---- Places ---- */

/* Returns how many there are; only the first ARCHIVE_URLS_MAX are written. */
static size_t split_urls(struct slice list, struct slice out[ARCHIVE_URLS_MAX])
{
    const char *bytes = list.data;
    size_t count = 0;
    size_t from = 0;
    for (size_t i = 0; i <= list.size && list.size > 0; i++) {
        if (i < list.size && bytes[i] != ',') {
            continue;
        }
        if (count < ARCHIVE_URLS_MAX) {
            out[count] = (struct slice){bytes + from, i - from - (i > from && bytes[i - 1] == '/')};
        }
        count++;
        from = i + 1;
    }
    return count;
}

static bool is_plain_url(struct slice url)
{
    static const char scheme[] = "https://";
    const size_t host_at = sizeof scheme - 1;
    const char *bytes = url.data;
    bool is_plain =
        url.size > host_at && memcmp(bytes, scheme, host_at) == 0 && bytes[host_at] != '/';
    for (size_t i = 0; i < url.size && is_plain; i++) {
        is_plain = bytes[i] > ' ' && bytes[i] <= '~' && strchr("@?#\\", bytes[i]) == NULL;
    }
    return is_plain;
}

struct status archive_place_check(const struct archive_place *place)
{
    struct slice urls[ARCHIVE_URLS_MAX];
    char prefix[STORE_NAME_SIZE_MAX + 1];
    const size_t count = split_urls(place->urls, urls);
    if (count == 0 || count > ARCHIVE_URLS_MAX) {
        return fail_as(STATUS_INVALID, CODED_ARCHIVE_URLS_COUNT(ARCHIVE_URLS_MAX));
    }
    for (size_t i = 0; i < count; i++) {
        /* The text is not repeated: it may have a password in it. */
        if (!is_plain_url(urls[i])) {
            return fail_as(STATUS_INVALID, CODED_ARCHIVE_URL_INVALID());
        }
    }
    if (!slice_to_text(place->prefix, prefix, sizeof prefix) || prefix[0] == '\0' ||
        prefix[0] == '_' || prefix[strspn(prefix, PREFIX_LETTERS)] != '\0') {
        return fail_as(STATUS_INVALID, CODED_ARCHIVE_PREFIX_INVALID());
    }
    if (place->user.size > 0 && memchr(place->user.data, ':', place->user.size) != NULL) {
        return fail_as(STATUS_INVALID, CODED_ARCHIVE_USER_INVALID());
    }
    return OK;
}

/* ---- Links ---- */

struct status archive_link_create(struct archive_shared *shared, const struct archive_place *place,
                                  struct slice password, struct archive_link **out)
{
    struct archive_link *link = alloc_zeroed(1, sizeof *link);
    *out = NULL;
    const struct slice urls = arena_copy(&link->arena, place->urls);
    link->shared = shared;
    link->prefix = arena_copy(&link->arena, place->prefix);
    link->instance = arena_copy(&link->arena, place->instance);
    link->ca_pem = arena_copy(&link->arena, place->ca_pem);
    struct status status = archive_place_check(place);
    if (!failed(status) && place->user.size > 0) {
        status = http_login_line(AUTHORIZATION, place->user, password, &link->authorization);
    }
    if (!failed(status) && password.size > 0) {
        status = secret_copy(&link->password, password);
    }
    if (failed(status)) {
        archive_link_destroy(link);
        return status;
    }
    link->url_count = split_urls(urls, link->urls);
    *out = link;
    return OK;
}

struct status archive_link_unseal(struct archive_shared *shared, const struct archive_place *place,
                                  const struct keyring *keys, struct archive_link **out)
{
    const struct seal_purpose purpose = archive_seal_purpose();
    struct secret password = {0};
    *out = NULL;
    if (place->sealed_password.size > 0 &&
        failed(keyring_open(keys, &purpose, place->sealed_password, &password))) {
        return fail_as(STATUS_UNAUTHORIZED, CODED_OPENSEARCH_PASSWORD());
    }
    struct status status = archive_link_create(shared, place, secret_slice(&password), out);
    secret_release(&password);
    return status;
}

static void on_http_closed(void *context)
{
    (void)context;
}

void archive_link_destroy(struct archive_link *link)
{
    if (link == NULL) {
        return;
    }
    if (link->http != NULL) {
        http_client_close(link->http, on_http_closed, NULL);
    }
    if (link->has_loop) {
        uv_close((uv_handle_t *)&link->timer, NULL);
        (void)uv_run(&link->loop, UV_RUN_DEFAULT);
        (void)uv_loop_close(&link->loop);
    }
    secret_release(&link->authorization);
    secret_release(&link->password);
    arena_release(&link->arena);
    free(link);
}

const char *archive_link_prefix(const struct archive_link *link)
{
    return link->prefix.data;
}

void archive_link_set_deadline(struct archive_link *link, uint64_t end_at_ms)
{
    link->end_at_ms = end_at_ms;
}

unsigned archive_link_retry_after_s(const struct archive_link *link)
{
    return link->retry_after_s;
}

/* ---- Calls ---- */

struct status archive_failure(uint64_t code, const json_t *error)
{
    char type[JSON_ERROR_SIZE];
    char reason[JSON_ERROR_SIZE];
    const json_t *cause = json_array_get(json_object_get(error, "root_cause"), 0);
    json_quote(json_text(cause != NULL ? cause : error, "type"), type);
    json_quote(json_text(cause != NULL ? cause : error, "reason"), reason);
    if (code == 401) {
        return fail_as(STATUS_UNAUTHORIZED, CODED_OPENSEARCH_LOGIN());
    }
    enum status_code meaning = code == 413 || code == 429 ? STATUS_BUSY : STATUS_REFUSED;
    meaning = code == 403 ? STATUS_UNAUTHORIZED : meaning;
    const struct status said =
        fail(meaning, "%llu%s%s%s%s", (unsigned long long)code, type[0] != '\0' ? " " : "", type,
             reason[0] != '\0' ? ": " : "", reason);
    return fail_as(code == 404 ? STATUS_NOT_FOUND : meaning, CODED_OPENSEARCH_REFUSED(&said));
}

bool archive_answer_is_bounded(struct slice body)
{
    const char *bytes = body.data;
    size_t count = 0;
    bool is_in_text = false;
    for (size_t i = 0; i < body.size; i++) {
        if (is_in_text && bytes[i] == '\\') {
            i++;
        } else if (bytes[i] == '"') {
            is_in_text = !is_in_text;
        } else if (!is_in_text) {
            count += bytes[i] == ',' || bytes[i] == '[' || bytes[i] == '{';
        }
    }
    return count <= ANSWER_VALUES_MAX;
}

/* A short password can be part of any word, and muster goes by the names of exceptions. */
static bool is_exception_name(struct slice text)
{
    return text.size > 0 && strspn(text.data, "abcdefghijklmnopqrstuvwxyz_") == text.size &&
           slice_has(text, "_exception");
}

/* The words of an error are logged, stored and shown to viewers, and a proxy may quote the request in them. */
static void withhold_login(const struct archive_link *link, json_t *error)
{
    static const char *const keys[] = {"type", "reason"};
    json_t *cause = json_array_get(json_object_get(error, "root_cause"), 0);
    json_t *quoted = cause != NULL ? cause : error;
    const char *line = link->authorization.pages;
    for (size_t i = 0; line != NULL && i < COUNT(keys); i++) {
        const struct slice text = json_text(quoted, keys[i]);
        const struct slice token = slice_before_any(slice_of(line + strlen(AUTHORIZATION)), "=");
        if ((token.size > 0 && slice_contains(text, token)) ||
            (link->password.size > 0 && slice_contains(text, secret_slice(&link->password)) &&
             !is_exception_name(text))) {
            (void)json_object_del(quoted, keys[i]);
        }
    }
}

static void withhold_logins(const struct archive_link *link, json_t *answer)
{
    const json_t *items = json_object_get(answer, "items");
    withhold_login(link, json_object_get(answer, "error"));
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *result = json_object_get(json_array_get(items, i), "index");
        withhold_login(link, json_object_get(result, "error"));
    }
}

static void on_timer(uv_timer_t *timer)
{
    struct archive_link *link = timer->data;
    if (link->is_calling && link->shared->is_stopping) {
        http_cancel(&link->call);
        link->is_calling = false;
        link->status = fail_as(STATUS_TIMEOUT, CODED_LINK_NODE_STOPPING());
    }
    if (!link->is_calling) {
        uv_stop(&link->loop);
    }
}

static void on_answer(struct http_call *call, const struct http_response *response)
{
    struct archive_link *link = call->context;
    link->is_calling = false;
    uv_stop(&link->loop);
    link->code = response->code;
    link->retry_after_s = response->retry_after_s;
    if (failed(response->status)) {
        link->status = reason_as(response->trace.timed_out ? STATUS_TIMEOUT : STATUS_UNREACHABLE,
                                 response->status);
        return;
    }
    if (!archive_answer_is_bounded(response->body)) {
        link->status = fail_as(STATUS_IO, CODED_OPENSEARCH_TOO_LARGE());
        return;
    }
    json_t *answer = json_read(response->body);
    withhold_logins(link, answer);
    if (response->code / 100 != 2) {
        link->status = archive_failure(response->code, json_object_get(answer, "error"));
    } else if (!json_is_object(answer)) {
        link->status = fail_as(STATUS_IO, CODED_OPENSEARCH_OTHER_PROGRAM());
    } else {
        link->answer = json_incref(answer);
    }
    json_decref(answer);
}

static struct status open_loop(struct archive_link *link)
{
    if (!link->has_loop) {
        int rv = uv_loop_init(&link->loop);
        if (rv != 0) {
            return fail(STATUS_IO, "connect to the archive: %s", uv_strerror(rv));
        }
        link->has_loop = true;
        link->timer.data = link;
        (void)uv_timer_init(&link->loop, &link->timer);
    }
    uv_update_time(&link->loop);
    (void)uv_timer_start(&link->timer, on_timer, STOP_LOOK_MS, STOP_LOOK_MS);
    return link->http != NULL
               ? OK
               : http_client_open(&link->loop, "muster/" MUSTER_VERSION, NULL, &link->http);
}

/* The outcome is left in the link. */
static void call_node(struct archive_link *link, const char *url,
                      const struct archive_request *request, uint64_t timeout_ms)
{
    link->code = 0;
    link->retry_after_s = 0;
    link->call = (struct http_call){
        .method = request->method,
        .url = url,
        .headers = {request->is_bulk ? "Content-Type: application/x-ndjson"
                                     : "Content-Type: application/json",
                    link->authorization.pages},
        .body = request->body,
        .timeout_ms = (unsigned)timeout_ms,
        .response_size_max = ANSWER_SIZE_MAX,
        .patient = true,
        .ca_pem = link->ca_pem,
        .context = link,
    };
    const bool writes = request->is_bulk || strcmp(request->method, "PUT") == 0 ||
                        strcmp(request->method, "DELETE") == 0;
    link->status = writes ? write_gate_wait(link->shared->write_gate) : OK;
    if (!failed(link->status)) {
        link->status = open_loop(link);
    }
    if (!failed(link->status)) {
        link->status = http_start(link->http, &link->call, on_answer);
    }
    link->is_calling = !failed(link->status);
    while (link->is_calling) {
        (void)uv_run(&link->loop, UV_RUN_DEFAULT);
    }
}

struct status archive_link_call(struct archive_link *link, const struct archive_request *request,
                                json_t **out)
{
    struct buffer url = {0};
    const size_t first = link->shared->url_index;
    link->answer = NULL;
    link->status = fail_as(STATUS_TIMEOUT, CODED_LINK_SILENT());
    for (size_t i = 0; i < link->url_count && !link->shared->is_stopping; i++) {
        const size_t index = (first + i) % link->url_count;
        const uint64_t now_ms = clock_monotonic_ms();
        if (now_ms >= link->end_at_ms) {
            break;
        }
        buffer_clear(&url);
        buffer_print(&url, "%.*s%s%c", SLICE_ARG(link->urls[index]), request->path, '\0');
        call_node(link, url.data, request, link->end_at_ms - now_ms);
        /* After a node that used up the time, the next call begins with another. */
        const bool is_down = link->code == 0 || (link->code >= 502 && link->code <= 504);
        link->shared->url_index = (index + is_down) % link->url_count;
        if (!is_down) {
            break;
        }
    }
    buffer_release(&url);
    *out = link->answer;
    return link->status;
}

struct status archive_link_search(struct archive_link *link, const struct archive_request *request,
                                  json_t **out)
{
    const uint64_t until_ms = clock_monotonic_ms() + SHARD_START_MS;
    struct status status = archive_link_call(link, request, out);
    while (link->code == 503 && !link->shared->is_stopping && clock_monotonic_ms() < until_ms &&
           clock_monotonic_ms() + STOP_LOOK_MS < link->end_at_ms) {
        uv_sleep(STOP_LOOK_MS);
        status = archive_link_call(link, request, out);
    }
    return status;
}

struct status archive_link_identify(struct archive_link *link, char out[STORE_ID_SIZE_MAX + 1])
{
    json_t *answer = NULL;
    struct status status =
        archive_link_call(link, &(struct archive_request){.method = "GET", .path = "/"}, &answer);
    const struct slice uuid = json_text(answer, "cluster_uuid");
    const bool is_named = uuid.size > 0 && slice_to_text(uuid, out, STORE_ID_SIZE_MAX + 1);
    json_decref(answer);
    if (failed(status)) {
        return status;
    }
    if (!is_named) {
        return fail_as(STATUS_IO, CODED_OPENSEARCH_OTHER_PROGRAM());
    }
    if (strcmp(out, "_na_") == 0) {
        return fail_as(STATUS_UNREACHABLE, CODED_OPENSEARCH_NOT_FORMED());
    }
    return link->instance.size == 0 || slice_equal(link->instance, slice_of(out))
               ? OK
               : fail_as(STATUS_REFUSED, CODED_OPENSEARCH_OTHER_CLUSTER());
}

struct status archive_link_reach(struct archive_link *link, uint64_t end_at_ms)
{
    char instance[STORE_ID_SIZE_MAX + 1];
    struct status status = fail_as(STATUS_TIMEOUT, CODED_LINK_SILENT());
    for (int i = 0; i < 2 && status.code == STATUS_TIMEOUT; i++) {
        const uint64_t at_ms = clock_monotonic_ms() + ARCHIVE_IDENTIFY_MS;
        link->end_at_ms = at_ms < end_at_ms ? at_ms : end_at_ms;
        status = archive_link_identify(link, instance);
    }
    link->end_at_ms = end_at_ms;
    return status;
}
