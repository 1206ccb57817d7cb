/*
 * Calls of the REST API, with libcurl.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rest.h"

#include <openssl/evp.h>
#include <stdio.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "base/text.h"
#include "base/x509.h"
#include "catalogue/appliance_calls.h"
#include "dialogue.h"
#include "https/http_setup.h"
#include "https/json_read.h"
#include "https/reason.h"
#include "https/write_gate.h"
#include "protocol/schema/entries.h"

#define LOGIN_SIZE (STORE_NAME_SIZE_MAX + 1 + RPC_PASSWORD_SIZE_MAX + 1)
#define AUTHORIZATION "Authorization: Basic "
#define AUTHORIZATION_SIZE (sizeof AUTHORIZATION + (size_t)2 * LOGIN_SIZE)
/* Of an appliance's words about a refused login: what muster adds to them must fit a message. */
#define REFUSAL_WORDS_SIZE_MAX 80
#define OUTLINE_SIZE_MAX 800

/* The call's context is the request's `large`. */
static size_t on_bytes(char *bytes, size_t size, size_t count, void *context)
{
    struct http_call *call = context;
    const size_t size_max =
        call->context != NULL ? REST_LARGE_ANSWER_SIZE_MAX : REST_ANSWER_SIZE_MAX;
    call->overflowed = size * count > size_max - call->received.size;
    return !call->overflowed && buffer_try_append(&call->received, bytes, size * count)
               ? size * count
               : 0;
}

/* NOLINTNEXTLINE(bugprone-easily-swappable-parameters): libcurl's signature. */
static int on_progress(void *visit, curl_off_t expected, curl_off_t received, curl_off_t to_send,
                       curl_off_t sent)
{
    (void)expected;
    (void)received;
    (void)to_send;
    (void)sent;
    return visit_is_over(visit);
}

static bool set_up(struct visit *visit, struct http_call *call)
{
    const uint64_t now_ms = clock_monotonic_ms();
    call->timeout_ms = visit->deadline_ms > now_ms ? (unsigned)(visit->deadline_ms - now_ms) : 1;
    call->easy = curl_easy_init();
    return call->easy != NULL &&
           http_setup(call->easy, call, "muster/" MUSTER_VERSION, NULL, on_bytes) == CURLE_OK &&
           curl_easy_setopt(call->easy, CURLOPT_XFERINFOFUNCTION, on_progress) == CURLE_OK &&
           curl_easy_setopt(call->easy, CURLOPT_XFERINFODATA, visit) == CURLE_OK &&
           curl_easy_setopt(call->easy, CURLOPT_NOPROGRESS, 0L) == CURLE_OK;
}

/* Only for a call that pins a key, or that sends nothing. libcurl then skips the pin of a server without
 * a certificate (CVE-2026-80230), so no anonymous cipher is offered, whatever this machine allows. */
static bool ignore_issuer(CURL *easy)
{
    return curl_easy_setopt(easy, CURLOPT_SSL_CIPHER_LIST, "DEFAULT:!aNULL") == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_CAINFO, NULL) == CURLE_OK;
}

static bool set_pin(CURL *easy, struct slice pin)
{
    char text[REST_PIN_SIZE];
    return pin.size == 0 || (slice_to_text(pin, text, sizeof text) &&
                             curl_easy_setopt(easy, CURLOPT_PINNEDPUBLICKEY, text) == CURLE_OK &&
                             ignore_issuer(easy));
}

static struct status why_over(const struct visit *visit, const char *when_late)
{
    const char *cancellation = visit->cancellation;
    return reason_named(cancellation != NULL ? cancellation : when_late);
}

/* The words stay the same from call to call, because each change of them is stored. */
static struct status failure(const struct visit *visit, const struct http_call *call, CURLcode code)
{
    long sent = 0;
    if (call->easy != NULL) {
        (void)curl_easy_getinfo(call->easy, CURLINFO_REQUEST_SIZE, &sent);
    }
    if (code == CURLE_SSL_PINNEDPUBKEYNOTMATCH) {
        return fail_as(STATUS_UNREACHABLE, CODED_REST_PIN_DIFFERS());
    }
    if (code == CURLE_PEER_FAILED_VERIFICATION) {
        return fail_as(STATUS_UNREACHABLE, CODED_REST_UNTRUSTED());
    }
    if (call->overflowed) {
        return fail_as(STATUS_UNKNOWN, CODED_REST_TOO_LARGE());
    }
    const bool is_late = code == CURLE_OPERATION_TIMEDOUT || code == CURLE_ABORTED_BY_CALLBACK;
    const struct status cause = is_late ? why_over(visit, CODE_LINK_SILENT)
                                        : reason_of_curl(code, curl_easy_strerror(code));
    return sent > 0 || code == CURLE_SEND_ERROR
               ? fail_as(STATUS_UNKNOWN, CODED_REST_ANSWER_LOST(&cause))
               : fail_as(STATUS_UNREACHABLE, CODED_REST_UNREACHABLE(&cause));
}

static void write_authorization(const struct visit *visit, char out[AUTHORIZATION_SIZE])
{
    char login[LOGIN_SIZE];
    (void)snprintf(login, sizeof login, "%.*s:%.*s", SLICE_ARG(visit->entry.access.rest_user),
                   SLICE_ARG(secret_slice(&visit->password)));
    memcpy(out, AUTHORIZATION, sizeof AUTHORIZATION);
    (void)EVP_EncodeBlock((unsigned char *)out + strlen(AUTHORIZATION), (unsigned char *)login,
                          (int)strlen(login));
    secret_wipe(login, sizeof login);
}

static struct status perform(struct visit *visit, struct http_call *call, struct rest_answer *out)
{
    const struct entry_access *access = &visit->entry.access;
    long answered = 0;
    if (!set_up(visit, call) || !set_pin(call->easy, access->rest_pin)) {
        return fail(STATUS_NO_MEMORY, "call its REST API");
    }
    const CURLcode code = curl_easy_perform(call->easy);
    (void)curl_easy_getinfo(call->easy, CURLINFO_RESPONSE_CODE, &answered);
    /* A refusal counts even if its body is lost. */
    if (code != CURLE_OK && answered != HTTP_UNAUTHORIZED) {
        return failure(visit, call, code);
    }
    out->code = (unsigned)answered;
    out->body = arena_try_copy(call->context != NULL ? call->context : &visit->arena,
                               buffer_slice(&call->received));
    return out->body.data == NULL ? fail_as(STATUS_UNKNOWN, CODED_REST_NO_MEMORY()) : OK;
}

/* NULL if `value` is. Releases `value`. */
static char *dump(json_t *value)
{
    char *text = value == NULL ? NULL : json_dumps(value, JSON_COMPACT | JSON_ENCODE_ANY);
    json_decref(value);
    return text;
}

/* JSON has several spellings of a character, so both are also compared in the same one. */
static bool quotes(struct slice body, struct slice secret)
{
    char *json = dump(json_read(body));
    char *quoted = dump(json_stringn(secret.data, secret.size));
    const bool is_found =
        slice_contains(body, secret) ||
        (json != NULL && quoted != NULL &&
         slice_contains(slice_of(json), (struct slice){quoted + 1, strlen(quoted) - 2}));
    alloc_wiped_free(json);
    alloc_wiped_free(quoted);
    return is_found;
}

void rest_note(struct visit *visit, struct status status)
{
    const struct coded shown = reason_show(&visit->arena, &status);
    visit->reply = (struct entry_reply){
        .is_tried = true,
        .error = shown.text,
        .error_coded = shown,
        .is_stopped = status.code == STATUS_UNAUTHORIZED,
    };
}

struct status rest_check_allowed(const struct visit *visit)
{
    const struct entry_reply *stored = &visit->entry.reply;
    if (!entry_has_rest(&visit->entry)) {
        return fail_as(STATUS_INVALID, CODED_REST_NOT_SET_UP());
    }
    if (visit->reply.is_stopped || (stored->is_stopped && !visit->is_retry)) {
        const struct entry_reply *stop = visit->reply.is_stopped ? &visit->reply : stored;
        const struct status reason = reason_stored(stop->error, stop->error_coded);
        return fail_as(STATUS_UNAUTHORIZED, CODED_REST_STOPPED(&reason, visit->name));
    }
    return visit_is_over(visit) ? reason_as(STATUS_TIMEOUT, why_over(visit, CODE_REST_NO_TIME))
                                : OK;
}

#define ENCODED_SIZE ((size_t)2 * LOGIN_SIZE)

static void encode(struct slice text, char out[ENCODED_SIZE])
{
    (void)EVP_EncodeBlock((unsigned char *)out, text.data, (int)text.size);
}

static bool quotes_login(const struct visit *visit, struct slice body, const char *authorization)
{
    char encoded[ENCODED_SIZE];
    encode(secret_slice(&visit->password), encoded);
    const bool is_quoted = quotes(body, secret_slice(&visit->password)) ||
                           quotes(body, slice_of(encoded)) ||
                           quotes(body, slice_of(authorization + strlen(AUTHORIZATION)));
    secret_wipe(encoded, sizeof encoded);
    return is_quoted;
}

/* The names of dictionaries and quarantines are a path's third part. */
static void name_route(struct rest_request request, struct rest_answer *out)
{
    const struct slice path = slice_before_any(request.path, "?");
    const struct slice name = slice_after_first(slice_after_first(slice_after(path, 1), '/'), '/');
    (void)snprintf(out->route, sizeof out->route, "%s %.*s%s", request.method,
                   SLICE_ARG(slice_part(path, 0, path.size - name.size)),
                   name.size > 0 ? "..." : "");
}

/* Writes the keys and the types of their values. A list's first item stands for all. */
/* NOLINTNEXTLINE(misc-no-recursion): each level adds to the outline, whose size is bounded. */
static void write_outline(json_t *value, struct buffer *out)
{
    static const char *const types[] = {
        [JSON_OBJECT] = "{",       [JSON_ARRAY] = "[",     [JSON_STRING] = "string",
        [JSON_INTEGER] = "number", [JSON_REAL] = "number", [JSON_TRUE] = "boolean",
        [JSON_FALSE] = "boolean",  [JSON_NULL] = "null"};
    if (value == NULL || out->size > OUTLINE_SIZE_MAX) {
        return;
    }
    buffer_print(out, "%s", types[json_typeof(value)]);
    for (void *at = json_object_iter(value); at != NULL && out->size <= OUTLINE_SIZE_MAX;
         at = json_object_iter_next(value, at)) {
        char key[JSON_ERROR_SIZE];
        json_quote(slice_of(json_object_iter_key(at)), key);
        buffer_print(out, "%s%s: ", at == json_object_iter(value) ? "" : ", ", key);
        write_outline(json_object_iter_value(at), out);
    }
    write_outline(json_array_get(value, 0), out);
    buffer_print(out, "%s%s", json_is_object(value) ? "}" : "", json_is_array(value) ? "]" : "");
}

/* Leaves room for the dialogue over SSH. */
static void record(struct buffer *transcript, const struct rest_answer *answer)
{
    struct buffer lines = {0};
    json_t *body = json_read(answer->body);
    if (answer->code == 0) {
        buffer_print(&lines, "= %s: no answer", answer->route);
    } else {
        buffer_print(&lines, "= %s: HTTP %u\n< %s", answer->route, answer->code,
                     body == NULL ? "no JSON" : "");
        write_outline(body, &lines);
    }
    const struct slice shown = slice_cut(buffer_slice(&lines), OUTLINE_SIZE_MAX);
    if (transcript->size + shown.size + sizeof "...\n" <
        RPC_TRANSCRIPT_SIZE_MAX - DIALOGUE_TRANSCRIPT_SIZE) {
        buffer_print(transcript, "%.*s%s\n", SLICE_ARG(shown),
                     shown.size < lines.size ? "..." : "");
    }
    json_decref(body);
    buffer_release(&lines);
}

struct status rest_explain(const struct rest_answer *answer, struct status status)
{
    return status.code == STATUS_CORRUPT
               ? fail_as(status.code, CODED_REST_AT_ROUTE(&status, answer->route, answer->code))
               : status;
}

/* OK for any code. */
static struct status exchange(struct visit *visit, struct rest_request request,
                              struct rest_answer *out)
{
    const struct entry_access *access = &visit->entry.access;
    char authorization[AUTHORIZATION_SIZE];
    struct buffer url = {0};
    struct status status = rest_check_allowed(visit);
    *out = (struct rest_answer){0};
    if (failed(status)) {
        return status;
    }
    buffer_print(&url, "%.*s%.*s%c", SLICE_ARG(access->rest_url), SLICE_ARG(request.path), '\0');
    write_authorization(visit, authorization);
    struct http_call call = {
        .method = request.method,
        .url = buffer_slice(&url).data,
        .headers = {authorization, "Accept: application/json",
                    request.body.size > 0 ? "Content-Type: application/json" : NULL},
        .body = request.body,
        .once = true,
        .context = request.large,
        .ca_pem = access->rest_ca,
    };
    status = perform(visit, &call, out);
    /* The words of an error are logged, stored and shown to viewers. */
    if (out->code / 100 != 2 && quotes_login(visit, out->body, authorization)) {
        out->body.size = 0;
    }
    name_route(request, out);
    if (visit->transcript != NULL) {
        record(visit->transcript, out);
    }
    curl_easy_cleanup(call.easy);
    buffer_release(&call.received);
    buffer_release(&url);
    secret_wipe(authorization, sizeof authorization);
    rest_note(visit, status);
    return status;
}

/* Published clients call `health` at gateways only, and `login` at both kinds of appliance. */
static struct status try_login(struct visit *visit, struct rest_answer *out)
{
    char user[ENCODED_SIZE];
    char password[ENCODED_SIZE];
    char body[3 * ENCODED_SIZE];
    if (!entry_is_manager(&visit->entry.access)) {
        return exchange(visit, (struct rest_request){"GET", slice_of("/health"), {0}, NULL}, out);
    }
    encode(visit->entry.access.rest_user, user);
    encode(secret_slice(&visit->password), password);
    (void)snprintf(body, sizeof body, "{\"data\":{\"userName\":\"%s\",\"passphrase\":\"%s\"}}",
                   user, password);
    const struct status status = exchange(
        visit, (struct rest_request){"POST", slice_of("/login"), slice_of(body), NULL}, out);
    secret_wipe(password, sizeof password);
    secret_wipe(body, sizeof body);
    return status;
}

static struct status stop_logins(struct visit *visit, struct rest_answer *refusal)
{
    char words[JSON_ERROR_SIZE];
    json_error_text(refusal->body, words);
    words[slice_cut(slice_of(words), REFUSAL_WORDS_SIZE_MAX).size] = '\0';
    const struct status status =
        fail_as(STATUS_UNAUTHORIZED,
                CODED_REST_PASSWORD_REFUSED(visit->entry.access.rest_user, SAID(words)));
    *refusal = (struct rest_answer){0};
    rest_note(visit, status);
    return status;
}

struct status rest_log_in(struct visit *visit, struct rest_answer *out)
{
    const struct status status = try_login(visit, out);
    return out->code == HTTP_UNAUTHORIZED ? stop_logins(visit, out) : status;
}

struct status rest_call(struct visit *visit, struct rest_request request, struct rest_answer *out)
{
    struct rest_answer login;
    struct status status =
        strcmp(request.method, "GET") == 0 ? OK : write_gate_wait(visit->write_gate);
    *out = (struct rest_answer){0};
    if (!failed(status)) {
        status = exchange(visit, request, out);
    }
    if (out->code != HTTP_UNAUTHORIZED) {
        return status;
    }
    return !failed(try_login(visit, &login)) && login.code / 100 == 2 ? status
                                                                      : stop_logins(visit, out);
}

static struct status read_pin(CURL *easy, char out[REST_PIN_SIZE])
{
    static const char label[] = "Cert:";
    static const char method[] = "sha256//";
    struct curl_certinfo *chain = NULL;
    uint8_t hash[X509_HASH_SIZE];
    const bool has_chain =
        curl_easy_getinfo(easy, CURLINFO_CERTINFO, &chain) == CURLE_OK && chain->num_of_certs > 0;
    for (const struct curl_slist *line = has_chain ? chain->certinfo[0] : NULL; line != NULL;
         line = line->next) {
        if (strncmp(line->data, label, strlen(label)) == 0 &&
            !failed(x509_key_hash(slice_of(line->data + strlen(label)), hash))) {
            memcpy(out, method, sizeof method);
            (void)EVP_EncodeBlock((unsigned char *)out + strlen(method), hash, sizeof hash);
            return OK;
        }
    }
    return fail_as(STATUS_UNREACHABLE, CODED_REST_NO_CERTIFICATE());
}

struct status rest_identify(struct visit *visit, struct slice url, char out[REST_PIN_SIZE])
{
    struct http_call call = {.method = "GET", .url = arena_copy(&visit->arena, url).data};
    const bool is_ready = set_up(visit, &call) && ignore_issuer(call.easy) &&
                          curl_easy_setopt(call.easy, CURLOPT_CONNECT_ONLY, 1L) == CURLE_OK &&
                          curl_easy_setopt(call.easy, CURLOPT_CERTINFO, 1L) == CURLE_OK;
    const CURLcode code = is_ready ? curl_easy_perform(call.easy) : CURLE_OUT_OF_MEMORY;
    struct status status =
        code == CURLE_OK ? read_pin(call.easy, out) : failure(visit, &call, code);
    status.code = failed(status) ? STATUS_UNREACHABLE : STATUS_OK;
    curl_easy_cleanup(call.easy);
    return status;
}
