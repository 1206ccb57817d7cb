/*
 * HTTPS by libmicrohttpd.
 *
 * A request is there in time or not at all: libmicrohttpd knows only how long a connection is silent, and who
 * sends or takes a byte now and then would stay for days. So each connection has a deadline while it is to do that,
 * and a thread that looks once a second shuts down what is late.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "web_server.h"

#include <microhttpd.h>

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/socket.h>

#include "base/alloc.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/hex.h"
#include "base/log.h"
#include "base/secret.h"
#include "catalogue/web.h"
#include "protocol/schema/web.h"
#include "protocol/triage.h"
#include "web_guests.h"

#define COOKIE "__Host-muster"
#define COOKIE_FLAGS "; Path=/; Secure; HttpOnly; SameSite=Strict"
#define SILENCE_S 130U /* Of a connection that takes no bytes; above the longest call's deadline. */
#define STACK_SIZE ((size_t)1 << 20U)
#define SESSION_SIZE 32
#define BEARER "Bearer "
#define PROXY_USER "X-Forwarded-User"
#define BLOCK_SIZE 4096

static const char policy[] =
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
    "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
    "require-trusted-types-for 'script'";

struct web_server {
    const struct web_server_options *options;
    struct MHD_Daemon *daemon;
    struct web_hosts hosts;
    char *certificate_text; /* With zero bytes, as libmicrohttpd wants them. */
    struct secret key_text;
    pthread_mutex_t lock;
    pthread_cond_t wake;
    pthread_t watch;
    bool watching;
    bool stopping;
    struct web_guests guests;
    unsigned upload_count;
};

/* One request on its way. */
struct exchange {
    struct buffer body;
    /* It counts in `upload_count`. */
    bool is_upload;
    /* With a status: the rest of the body is dropped, and then this is sent. */
    struct web_answer refusal;
};

/* ---- Who is late ---- */

static void *watch(void *context)
{
    struct web_server *server = context;
    (void)pthread_mutex_lock(&server->lock);
    while (!server->stopping) {
        const struct timespec until = clock_monotonic_after(1000);
        web_guests_cut_late(&server->guests, clock_monotonic_ms());
        (void)pthread_cond_clockwait(&server->wake, &server->lock, CLOCK_MONOTONIC, &until);
    }
    (void)pthread_mutex_unlock(&server->lock);
    return NULL;
}

/* Before on_connection(), on the same thread. */
static enum MHD_Result admit(void *context, const struct sockaddr *address, socklen_t size)
{
    struct web_server *server = context;
    uint8_t source[WEB_SOURCE_SIZE];
    (void)size;
    web_host_source(address, source);
    (void)pthread_mutex_lock(&server->lock);
    size_t count = web_guests_count(&server->guests, source);
    (void)pthread_mutex_unlock(&server->lock);
    return count < WEB_CONNECTIONS_PER_ADDRESS_MAX ? MHD_YES : MHD_NO;
}

static void on_connection(void *context, struct MHD_Connection *connection, void **guest_slot,
                          enum MHD_ConnectionNotificationCode code)
{
    struct web_server *server = context;
    (void)pthread_mutex_lock(&server->lock);
    if (code == MHD_CONNECTION_NOTIFY_CLOSED) {
        struct web_guest *guest = *guest_slot;
        if (guest != NULL) {
            *guest = (struct web_guest){0};
        }
    } else {
        const union MHD_ConnectionInfo *info =
            MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
        const union MHD_ConnectionInfo *from =
            MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
        *guest_slot = NULL;
        if (info != NULL && from != NULL) {
            uint8_t source[WEB_SOURCE_SIZE];
            web_host_source(from->client_addr, source);
            *guest_slot =
                web_guests_add(&server->guests, info->connect_fd, source, clock_monotonic_ms());
        }
    }
    (void)pthread_mutex_unlock(&server->lock);
}

static void set_late(struct web_server *server, struct MHD_Connection *connection,
                     uint64_t late_at_ms, bool served)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    struct web_guest *guest = info == NULL ? NULL : info->socket_context;
    (void)pthread_mutex_lock(&server->lock);
    if (guest != NULL) {
        guest->late_at_ms = late_at_ms;
        guest->served = served;
    }
    (void)pthread_mutex_unlock(&server->lock);
}

/* ---- Answering ---- */

static const char *header_of(struct MHD_Connection *connection, const char *name)
{
    return MHD_lookup_connection_value(connection, MHD_HEADER_KIND, name);
}

static ssize_t on_stream_read(void *context, uint64_t position, char *out, size_t size)
{
    struct web_stream *stream = context;
    (void)position;
    ssize_t count = stream->read(stream, out, size);
    if (count == WEB_STREAM_FAILED) {
        return MHD_CONTENT_READER_END_WITH_ERROR;
    }
    return count < 0 ? MHD_CONTENT_READER_END_OF_STREAM : count;
}

static void on_stream_free(void *context)
{
    struct web_stream *stream = context;
    stream->close(stream);
}

static struct MHD_Response *make_response(const struct web_answer *answer)
{
    if (answer->stream != NULL) {
        return MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, BLOCK_SIZE, on_stream_read,
                                                 answer->stream, on_stream_free);
    }
    if (answer->fixed.size > 0) {
        /* Never written: the function only has no const. */
        return MHD_create_response_from_buffer(
            answer->fixed.size, (void *)(uintptr_t)answer->fixed.data, MHD_RESPMEM_PERSISTENT);
    }
    return MHD_create_response_from_buffer(answer->body.size, answer->body.data,
                                           MHD_RESPMEM_MUST_COPY);
}

static const char *cache_control_of(const struct web_answer *answer)
{
    if (answer->forever) {
        return "public, max-age=31536000, immutable";
    }
    return answer->tag != NULL ? "no-cache" : "no-store";
}

static void add_headers(struct MHD_Response *response, const struct web_answer *answer)
{
    const char *const fixed[][2] = {
        {"Content-Security-Policy", policy},
        {"X-Content-Type-Options", "nosniff"},
        {"Referrer-Policy", "no-referrer"},
        {"Cross-Origin-Opener-Policy", "same-origin"},
        {"Cross-Origin-Resource-Policy", "same-origin"},
        {"Cache-Control", cache_control_of(answer)},
        {"Content-Type", answer->type != NULL ? answer->type : "text/plain; charset=utf-8"},
    };
    for (size_t i = 0; i < COUNT(fixed); i++) {
        (void)MHD_add_response_header(response, fixed[i][0], fixed[i][1]);
    }
    if (answer->tag != NULL) {
        char tag[80];
        (void)snprintf(tag, sizeof tag, "\"%s\"", answer->tag);
        (void)MHD_add_response_header(response, "ETag", tag);
    }
    if (answer->file_name != NULL) {
        char disposition[128];
        (void)snprintf(disposition, sizeof disposition, "attachment; filename=\"%s\"",
                       answer->file_name);
        (void)MHD_add_response_header(response, "Content-Disposition", disposition);
    }
    if (answer->location != NULL) {
        (void)MHD_add_response_header(response, "Location", answer->location);
    }
    if (answer->ignored[0] != '\0' && answer->status == MHD_HTTP_OK) {
        (void)MHD_add_response_header(response, "Muster-Ignored", answer->ignored);
    }
    if (answer->status == MHD_HTTP_UNAUTHORIZED) {
        (void)MHD_add_response_header(response, "WWW-Authenticate", "Bearer");
    }
    if (answer->fixed.size > 0) {
        (void)MHD_add_response_header(response, "Content-Encoding", "gzip");
    }
    if (answer->cookie[0] != '\0' || answer->forget) {
        char cookie[sizeof COOKIE + sizeof COOKIE_FLAGS + WEB_SESSION_TEXT_SIZE + 16];
        (void)snprintf(cookie, sizeof cookie, COOKIE "=%s%s" COOKIE_FLAGS, answer->cookie,
                       answer->forget ? "; Max-Age=0" : "");
        (void)MHD_add_response_header(response, "Set-Cookie", cookie);
        secret_wipe(cookie, sizeof cookie);
    }
}

static enum MHD_Result send_answer(struct MHD_Connection *connection, struct web_answer *answer)
{
    struct MHD_Response *response = make_response(answer);
    enum MHD_Result result = MHD_NO;
    if (response != NULL) {
        add_headers(response, answer);
        result = MHD_queue_response(connection, answer->status, response);
        MHD_destroy_response(response); /* It counts references. */
    } else if (answer->stream != NULL) {
        answer->stream->close(answer->stream);
    }
    secret_wipe_buffer(&answer->body);
    secret_wipe(answer->cookie, sizeof answer->cookie);
    return result;
}

/* `refusal` has a code without values, and nothing that JSON must escape. */
static struct web_answer refusal_of(unsigned status, struct status refusal)
{
    struct web_answer answer = {.status = status, .type = "application/json"};
    buffer_print(&answer.body,
                 "{\"code\":%d,\"message\":\"%s\",\"helps\":\"\",\"name\":\"%s\",\"values\":[]}",
                 (int)rpc_error_of_status(refusal.code), refusal.message, refusal.name);
    return answer;
}

/* A person who has typed an address reads this instead of the web interface, so the language is not known yet. */
static struct web_answer explain_unknown_host(void)
{
    struct web_answer answer = {.status = MHD_HTTP_MISDIRECTED_REQUEST};
    buffer_print(
        &answer.body,
        "muster does not know the name in this address. Open it by the host's own name or "
        "IP address.\nAn administrator can allow the name: muster setup --page-name NAME\n\n"
        "このアドレスの名前は muster に登録されていません。ホスト自身の名前か IP "
        "アドレスで開いてください。\n"
        "管理者は次のコマンドでこの名前を許可できます: muster setup --page-name NAME\n");
    return answer;
}

/* ---- Asking ---- */

static bool accepts_html(struct MHD_Connection *connection)
{
    const char *types = header_of(connection, MHD_HTTP_HEADER_ACCEPT);
    return types != NULL && strstr(types, "text/html") != NULL;
}

static bool is_read(const char *verb)
{
    return strcmp(verb, MHD_HTTP_METHOD_GET) == 0 || strcmp(verb, MHD_HTTP_METHOD_HEAD) == 0;
}

/* From our own page: a browser lets no other page say so. */
static bool is_own_page(struct MHD_Connection *connection)
{
    const char *origin = header_of(connection, MHD_HTTP_HEADER_ORIGIN);
    const char *host = header_of(connection, MHD_HTTP_HEADER_HOST);
    const char *site = header_of(connection, "Sec-Fetch-Site");
    static const char scheme[] = "https://";
    return origin != NULL && host != NULL && strncmp(origin, scheme, sizeof scheme - 1) == 0 &&
           strcasecmp(origin + sizeof scheme - 1, host) == 0 &&
           (site == NULL || strcmp(site, "same-origin") == 0);
}

/* No form of another site can send either type. */
static bool has_own_type(struct MHD_Connection *connection, const char *verb)
{
    static const char *const types[] = {"application/json", WEB_UPLOAD_TYPE};
    const char *type = header_of(connection, MHD_HTTP_HEADER_CONTENT_TYPE);
    if (type == NULL) {
        return strcmp(verb, MHD_HTTP_METHOD_DELETE) == 0; /* It has no body. */
    }
    const size_t size = strcspn(type, ";");
    bool found = false;
    for (size_t i = 0; i < COUNT(types) && !found; i++) {
        found = size == strlen(types[i]) && strncasecmp(type, types[i], size) == 0;
    }
    return found;
}

static bool is_our_host(const struct web_server *server, struct MHD_Connection *connection)
{
    const char *header = header_of(connection, MHD_HTTP_HEADER_HOST);
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD);
    return header != NULL && info != NULL &&
           web_host_is_ours(&server->hosts, header, info->connect_fd);
}

/* A load balancer's check may name no host. A browser always names one, so no other site gains anything from this. */
static bool is_health_check(struct MHD_Connection *connection, const char *path)
{
    return header_of(connection, MHD_HTTP_HEADER_HOST) == NULL &&
           (strcmp(path, "/livez") == 0 || strcmp(path, "/readyz") == 0);
}

/* NULL if there is no such header. */
static const char *bearer_of(struct MHD_Connection *connection)
{
    const char *header = header_of(connection, MHD_HTTP_HEADER_AUTHORIZATION);
    return header != NULL && strncasecmp(header, BEARER, strlen(BEARER)) == 0
               ? header + strlen(BEARER) + strspn(header + strlen(BEARER), " ")
               : NULL;
}

/* Without its prefix. NULL if there is none: a proxy may add a bearer token of its own. */
static const char *token_of(struct MHD_Connection *connection)
{
    const char *bearer = bearer_of(connection);
    const size_t size = strlen(RPC_API_TOKEN_PREFIX);
    return bearer != NULL && strncmp(bearer, RPC_API_TOKEN_PREFIX, size) == 0 ? bearer + size
                                                                              : NULL;
}

/* A script that lacks its token: no page has sent this, and it is in nobody's name. */
static bool is_anonymous_script(struct MHD_Connection *connection)
{
    return header_of(connection, MHD_HTTP_HEADER_ORIGIN) == NULL &&
           header_of(connection, PROXY_USER) == NULL &&
           MHD_lookup_connection_value(connection, MHD_COOKIE_KIND, COOKIE) == NULL;
}

/* A reverse proxy's cookie comes along with another site's link, and the download would be logged as the user's. */
static bool is_foreign_download(struct MHD_Connection *connection, const char *path)
{
    const char *site = header_of(connection, "Sec-Fetch-Site");
    return strncmp(path, WEB_FILES_PATH, strlen(WEB_FILES_PATH)) == 0 && site != NULL &&
           strcmp(site, "same-origin") != 0 && strcmp(site, "none") != 0;
}

/* MHD_HTTP_OK: go on. */
static unsigned check_headers(const struct web_server *server, struct MHD_Connection *connection,
                              const char *verb, const char *path, struct status *refusal)
{
    *refusal = OK;
    if (!is_our_host(server, connection) && !is_health_check(connection, path)) {
        *refusal = fail_as(STATUS_INVALID, CODED_WEB_HOST_UNKNOWN());
        return MHD_HTTP_MISDIRECTED_REQUEST;
    }
    if ((is_read(verb) && !is_foreign_download(connection, path)) || token_of(connection) != NULL ||
        (is_own_page(connection) && has_own_type(connection, verb))) {
        return MHD_HTTP_OK;
    }
    if (bearer_of(connection) != NULL) {
        *refusal = fail_as(STATUS_UNAUTHORIZED, CODED_WEB_TOKEN_FOREIGN());
        return MHD_HTTP_UNAUTHORIZED;
    }
    if (is_anonymous_script(connection)) {
        *refusal = fail_as(STATUS_UNAUTHORIZED, CODED_WEB_TOKEN_MISSING());
        return MHD_HTTP_UNAUTHORIZED; /* RFC 6750, 3.1 */
    }
    *refusal = fail_as(STATUS_UNAUTHORIZED, CODED_WEB_CROSS_ORIGIN());
    return MHD_HTTP_FORBIDDEN;
}

static enum MHD_Result note_header(void *context, enum MHD_ValueKind kind, const char *name,
                                   const char *value)
{
    struct web_proxy_headers *headers = context;
    const struct {
        const char *name;
        struct slice *value;
    } rows[] = {
        {"X-Muster-Proxy-Secret", &headers->secret},
        {PROXY_USER, &headers->user},
        {"X-Forwarded-Groups", &headers->groups},
    };
    (void)kind;
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (strcasecmp(name, rows[i].name) == 0) {
            headers->is_repeated |= rows[i].value->data != NULL;
            *rows[i].value = slice_of(value);
        }
    }
    if (strcasecmp(name, "X-Forwarded-For") == 0) {
        headers->forwarded_for = slice_of(value);
    }
    return MHD_YES;
}

/* No client has this source: an IPv6 one ends with zeros. */
static void exempt_from_limit(struct web_server *server, struct MHD_Connection *connection)
{
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT);
    struct web_guest *guest = info == NULL ? NULL : info->socket_context;
    (void)pthread_mutex_lock(&server->lock);
    if (guest != NULL) {
        memset(guest->source, UINT8_MAX, sizeof guest->source);
    }
    (void)pthread_mutex_unlock(&server->lock);
}

static void read_session(struct MHD_Connection *connection, struct buffer *out)
{
    const char *token = token_of(connection);
    const char *text =
        token != NULL ? token : MHD_lookup_connection_value(connection, MHD_COOKIE_KIND, COOKIE);
    if (text == NULL || strlen(text) != WEB_SESSION_TEXT_SIZE - 1 ||
        failed(base64url_decode(slice_of(text), out)) || out->size != SESSION_SIZE) {
        secret_wipe_buffer(out);
    }
}

/* `request` has its verb, path and body. False if the client has no address. */
static bool ask_handler(struct web_server *server, struct MHD_Connection *connection,
                        struct web_request request, struct web_answer *answer)
{
    *answer = (struct web_answer){.status = MHD_HTTP_INTERNAL_SERVER_ERROR};
    struct buffer session = {0};
    const union MHD_ConnectionInfo *info =
        MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS);
    if (info == NULL || info->client_addr == NULL ||
        !web_host_address(info->client_addr, request.address)) {
        return false;
    }
    web_host_source(info->client_addr, request.source);
    request.params =
        slice_of(MHD_lookup_connection_value(connection, MHD_GET_ARGUMENT_KIND, "params"));
    request.zone = MHD_lookup_connection_value(connection, MHD_GET_ARGUMENT_KIND, "zone");
    request.authorization = slice_of(header_of(connection, MHD_HTTP_HEADER_AUTHORIZATION));
    request.has_token = token_of(connection) != NULL;
    request.argument_count =
        (size_t)MHD_get_connection_values(connection, MHD_GET_ARGUMENT_KIND, NULL, NULL);
    (void)MHD_get_connection_values(connection, MHD_HEADER_KIND, note_header, &request.proxy);
    read_session(connection, &session);
    request.session = buffer_slice(&session);
    server->options->handle(server->options->context, &request, answer);
    secret_wipe_buffer(&session);
    return true;
}

static enum MHD_Result handle(struct web_server *server, struct MHD_Connection *connection,
                              struct web_request request)
{
    struct web_answer answer;
    if (!ask_handler(server, connection, request, &answer)) {
        return MHD_NO;
    }
    if (answer.is_for_proxy) {
        exempt_from_limit(server, connection);
    }
    if (answer.stream == NULL) {
        set_late(server, connection, clock_monotonic_ms() + WEB_TAKE_MS, true);
    }
    return send_answer(connection, &answer);
}

/* Set the exchange's `is_upload`, or its `refusal`. */
static void begin_upload(struct web_server *server, struct MHD_Connection *connection,
                         const char *verb, struct exchange *exchange)
{
    const struct web_request request = {
        .verb = verb, .path = WEB_UPLOAD_PATH, .asks_to_upload = true};
    if (!ask_handler(server, connection, request, &exchange->refusal) ||
        exchange->refusal.status != MHD_HTTP_OK) {
        return;
    }
    secret_wipe_buffer(&exchange->refusal.body);
    (void)pthread_mutex_lock(&server->lock);
    exchange->is_upload = server->upload_count < WEB_UPLOADS_MAX;
    server->upload_count += exchange->is_upload;
    (void)pthread_mutex_unlock(&server->lock);
    if (exchange->is_upload) {
        exchange->refusal = (struct web_answer){0};
        set_late(server, connection, clock_monotonic_ms() + WEB_UPLOAD_MS, true);
    } else {
        exchange->refusal = refusal_of(MHD_HTTP_TOO_MANY_REQUESTS,
                                       fail_as(STATUS_BUSY, CODED_WEB_UPLOADS_TOO_MANY()));
    }
}

/* False when memory runs out. */
static bool take_body(struct web_server *server, struct MHD_Connection *connection,
                      struct web_request part, struct exchange *exchange)
{
    const size_t size = exchange->body.size + part.body.size;
    const bool is_mail = !server->options->for_programs && strcmp(part.path, WEB_UPLOAD_PATH) == 0;
    if (exchange->refusal.status == 0 && size > WEB_BODY_SIZE_MAX && !exchange->is_upload) {
        if (is_mail) {
            begin_upload(server, connection, part.verb, exchange);
        } else {
            exchange->refusal = refusal_of(MHD_HTTP_CONTENT_TOO_LARGE,
                                           fail_as(STATUS_INVALID, CODED_WEB_REQUEST_TOO_LARGE()));
        }
    }
    _Static_assert(TRIAGE_FILE_SIZE_MAX >> 20U == 50, "the refusal names the limit");
    if (exchange->refusal.status == 0 && size > TRIAGE_FILE_SIZE_MAX) {
        exchange->refusal = refusal_of(MHD_HTTP_CONTENT_TOO_LARGE,
                                       fail_as(STATUS_INVALID, CODED_WEB_MAIL_TOO_LARGE()));
    }
    return exchange->refusal.status != 0 ||
           buffer_try_append(&exchange->body, part.body.data, part.body.size);
}

/* For the headers, each part of the body, and the end. NOLINTNEXTLINE(readability-function-size) */
static enum MHD_Result on_request(void *context, struct MHD_Connection *connection,
                                  const char *path, const char *verb, const char *version,
                                  const char *data, size_t *size, void **slot)
{
    struct web_server *server = context;
    struct exchange *exchange = *slot;
    (void)version;
    if (exchange == NULL) {
        struct status refusal;
        unsigned status = check_headers(server, connection, verb, path, &refusal);
        if (status != MHD_HTTP_OK && !server->options->for_programs) {
            struct web_answer answer =
                status == MHD_HTTP_MISDIRECTED_REQUEST && accepts_html(connection)
                    ? explain_unknown_host()
                    : refusal_of(status, refusal);
            return send_answer(connection, &answer);
        }
        *slot = alloc_zeroed(1, sizeof *exchange);
        return MHD_YES;
    }
    struct web_request request = {.verb = verb, .path = path, .body = {data, *size}};
    if (*size > 0) {
        *size = 0;
        return take_body(server, connection, request, exchange) ? MHD_YES : MHD_NO;
    }
    if (exchange->refusal.status != 0) {
        return send_answer(connection, &exchange->refusal);
    }
    set_late(server, connection, 0, true);
    request.body = buffer_slice(&exchange->body);
    return handle(server, connection, request);
}

static void on_completed(void *context, struct MHD_Connection *connection, void **slot,
                         enum MHD_RequestTerminationCode code)
{
    struct exchange *exchange = *slot;
    (void)code;
    set_late(context, connection, clock_monotonic_ms() + WEB_ARRIVE_MS, false);
    if (exchange != NULL) {
        struct web_server *server = context;
        (void)pthread_mutex_lock(&server->lock);
        server->upload_count -= exchange->is_upload;
        (void)pthread_mutex_unlock(&server->lock);
        secret_wipe_buffer(&exchange->refusal.body);
        secret_wipe_buffer(&exchange->body);
        free(exchange);
        *slot = NULL;
    }
}

/* ---- Starting ---- */

__attribute__((format(printf, 2, 0))) static void on_log(void *context, const char *format,
                                                         va_list arguments)
{
    char text[256];
    (void)context;
    (void)vsnprintf(text, sizeof text, format, arguments);
    text[strcspn(text, "\n")] = '\0';
    log_event(LOG_LEVEL_DEBUG, "https", log_text("what", text));
}

static struct status keep_identity(struct web_server *server)
{
    const struct web_server_options *options = server->options;
    struct status status = secret_reserve(&server->key_text, options->key.size + 1);
    if (!failed(status)) {
        memcpy(server->key_text.pages, options->key.data, options->key.size);
    }
    server->certificate_text = alloc_zeroed(1, options->certificate.size + 1);
    memcpy(server->certificate_text, options->certificate.data, options->certificate.size);
    return status;
}

static struct status start_daemon(struct web_server *server)
{
    struct addrinfo *address = NULL;
    struct status status = web_host_resolve(server->options->listen, &address);
    if (failed(status)) {
        return status;
    }
    unsigned flags = MHD_USE_THREAD_PER_CONNECTION | MHD_USE_POLL_INTERNAL_THREAD | MHD_USE_ITC |
                     MHD_USE_TLS | MHD_USE_ERROR_LOG |
                     (address->ai_family == AF_INET6 ? MHD_USE_DUAL_STACK : 0U);
    server->daemon = MHD_start_daemon(
        flags, 0, admit, server, on_request, server, MHD_OPTION_EXTERNAL_LOGGER, on_log, NULL,
        MHD_OPTION_SOCK_ADDR, address->ai_addr, MHD_OPTION_HTTPS_MEM_CERT, server->certificate_text,
        MHD_OPTION_HTTPS_MEM_KEY, secret_slice(&server->key_text).data, MHD_OPTION_HTTPS_PRIORITIES,
        "NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2", MHD_OPTION_CONNECTION_LIMIT,
        (unsigned)WEB_CONNECTIONS_MAX, MHD_OPTION_CONNECTION_MEMORY_LIMIT, WEB_HEADERS_SIZE_MAX,
        MHD_OPTION_CONNECTION_TIMEOUT, SILENCE_S, MHD_OPTION_THREAD_STACK_SIZE, STACK_SIZE,
        MHD_OPTION_STRICT_FOR_CLIENT, 1, MHD_OPTION_NOTIFY_CONNECTION, on_connection, server,
        MHD_OPTION_NOTIFY_COMPLETED, on_completed, server, MHD_OPTION_END);
    freeaddrinfo(address);
    return server->daemon != NULL ? OK
                                  : fail(STATUS_IO,
                                         "cannot listen on %s: the address is in use, or the "
                                         "certificate and key do not match",
                                         server->options->listen);
}

struct status web_server_start(const struct web_server_options *options, struct web_server **out)
{
    struct web_server *server = alloc_zeroed(1, sizeof *server);
    server->options = options;
    server->hosts.names = options->names;
    server->hosts.name_count = options->name_count;
    (void)pthread_mutex_init(&server->lock, NULL);
    (void)pthread_cond_init(&server->wake, NULL);
    struct status status = web_hosts_init(&server->hosts, options->listen, options->certificate);
    if (!failed(status)) {
        status = keep_identity(server);
    }
    if (!failed(status)) {
        status = start_daemon(server);
    }
    if (!failed(status) && pthread_create(&server->watch, NULL, watch, server) != 0) {
        status = fail(STATUS_NO_MEMORY, "start the server");
    }
    server->watching = !failed(status);
    if (failed(status)) {
        web_server_stop(server);
        return status;
    }
    *out = server;
    return OK;
}

void web_server_stop(struct web_server *server)
{
    if (server->daemon != NULL) {
        MHD_stop_daemon(server->daemon);
    }
    if (server->watching) {
        (void)pthread_mutex_lock(&server->lock);
        server->stopping = true;
        (void)pthread_cond_signal(&server->wake);
        (void)pthread_mutex_unlock(&server->lock);
        (void)pthread_join(server->watch, NULL);
    }
    (void)pthread_cond_destroy(&server->wake);
    (void)pthread_mutex_destroy(&server->lock);
    web_hosts_release(&server->hosts);
    secret_release(&server->key_text);
    free(server->certificate_text);
    free(server);
}
