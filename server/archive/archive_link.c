/*
 * Blocking calls to OpenSearch, and what their failures mean.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_link.h"

#include <openssl/evp.h>
#include <stdlib.h>
#include <uv.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "https/http_client.h"
#include "https/json_read.h"

#define STOP_LOOK_MS 100
#define ANSWER_SIZE_MAX ((size_t)64 << 20U)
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
        return fail(STATUS_INVALID, "give 1 to %d URLs, with commas between them",
                    ARCHIVE_URLS_MAX);
    }
    for (size_t i = 0; i < count; i++) {
        /* The text is not repeated: it may have a password in it. */
        if (!is_plain_url(urls[i])) {
            return fail(STATUS_INVALID, "a URL must look like https://search.example.com:9200, "
                                        "without a user, a password or a query");
        }
    }
    if (!slice_to_text(place->prefix, prefix, sizeof prefix) || prefix[0] == '\0' ||
        prefix[0] == '_' || prefix[strspn(prefix, PREFIX_LETTERS)] != '\0') {
        return fail(STATUS_INVALID,
                    "a prefix has lower-case letters and digits, and after the first also _");
    }
    if (place->user.size > 0 && memchr(place->user.data, ':', place->user.size) != NULL) {
        return fail(STATUS_INVALID, "a user's name cannot have a colon");
    }
    return OK;
}

/* ---- Links ---- */

/* RFC 7617. */
static struct status make_authorization(struct slice user, struct slice password,
                                        struct secret *out)
{
    struct secret pair = {0};
    const size_t size = user.size + 1 + password.size;
    struct status status = secret_reserve(&pair, size);
    if (!failed(status)) {
        status = secret_reserve(out, sizeof AUTHORIZATION + (size + 2) / 3 * 4);
    }
    if (!failed(status)) {
        unsigned char *bytes = pair.pages;
        memcpy(bytes, user.data, user.size);
        bytes[user.size] = ':';
        if (password.size > 0) {
            memcpy(bytes + user.size + 1, password.data, password.size);
        }
        memcpy(out->pages, AUTHORIZATION, sizeof AUTHORIZATION);
        (void)EVP_EncodeBlock((unsigned char *)out->pages + strlen(AUTHORIZATION), bytes,
                              (int)size);
    }
    secret_release(&pair);
    return status;
}

struct status archive_link_create(struct archive_shared *shared, const struct archive_place *place,
                                  struct slice password, struct archive_link **out)
{
    struct archive_link *link = alloc_zeroed(1, sizeof *link);
    *out = NULL;
    if (link == NULL) {
        return fail(STATUS_NO_MEMORY, "connect to the archive");
    }
    const struct slice urls = arena_copy(&link->arena, place->urls);
    link->shared = shared;
    link->prefix = arena_copy(&link->arena, place->prefix);
    link->instance = arena_copy(&link->arena, place->instance);
    link->ca_pem = arena_copy(&link->arena, place->ca_pem);
    struct status status = archive_place_check(place);
    if (urls.data == NULL || link->prefix.data == NULL || link->instance.data == NULL ||
        link->ca_pem.data == NULL) {
        status = fail(STATUS_NO_MEMORY, "connect to the archive");
    }
    if (!failed(status) && place->user.size > 0) {
        status = make_authorization(place->user, password, &link->authorization);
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
        return fail(STATUS_UNAUTHORIZED, "this node cannot decrypt the archive's password");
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
        return fail(STATUS_UNAUTHORIZED, "OpenSearch does not accept the user or the password");
    }
    enum status_code meaning = code == 413 || code == 429 ? STATUS_BUSY : STATUS_REFUSED;
    meaning = code == 403 ? STATUS_UNAUTHORIZED : meaning;
    return fail(code == 404 ? STATUS_NOT_FOUND : meaning, "OpenSearch answers %llu%s%s%s%s",
                (unsigned long long)code, type[0] != '\0' ? " " : "", type,
                reason[0] != '\0' ? ": " : "", reason);
}

static void on_timer(uv_timer_t *timer)
{
    struct archive_link *link = timer->data;
    if (link->is_calling && link->shared->is_stopping) {
        http_cancel(&link->call);
        link->is_calling = false;
        link->status = fail(STATUS_TIMEOUT, "the node is stopping");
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
        link->status = fail(response->trace.timed_out ? STATUS_TIMEOUT : STATUS_UNREACHABLE, "%s",
                            response->status.message);
        return;
    }
    json_t *answer = json_read(response->body);
    if (response->code / 100 != 2) {
        link->status = archive_failure(response->code, json_object_get(answer, "error"));
    } else if (!json_is_object(answer)) {
        link->status = fail(STATUS_IO, "the answer is not one of OpenSearch");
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
    link->status = open_loop(link);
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
    link->status = fail(STATUS_TIMEOUT, "no answer in time");
    for (size_t i = 0; i < link->url_count && !link->shared->is_stopping; i++) {
        const size_t index = (first + i) % link->url_count;
        const uint64_t now_ms = clock_monotonic_ms();
        if (now_ms >= link->end_at_ms) {
            break;
        }
        buffer_clear(&url);
        if (!buffer_print(&url, "%.*s%s%c", SLICE_ARG(link->urls[index]), request->path, '\0')) {
            link->status = fail(STATUS_NO_MEMORY, "call the archive");
            break;
        }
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
        return fail(STATUS_IO, "the answer is not one of OpenSearch");
    }
    if (strcmp(out, "_na_") == 0) {
        return fail(STATUS_UNREACHABLE, "OpenSearch has not formed its cluster yet");
    }
    return link->instance.size == 0 || slice_equal(link->instance, slice_of(out))
               ? OK
               : fail(STATUS_REFUSED, "another OpenSearch cluster answers than the one that was "
                                      "enabled; it lacks the records");
}
