/*
 * The token, the commands and the failures of a connection to the mailbox.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "imap_link.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/socket.h>
#include <time.h>

#include "base/clock.h"
#include "base/fault.h"
#include "base/number.h"
#include "base/text.h"
#include "base/typed_text.h"
#include "base/units.h"
#include "catalogue/mailbox.h"
#include "https/http_setup.h"
#include "https/json_read.h"
#include "https/oauth_grant.h"
#include "imap_text.h"
#include "protocol/mail_reader.h"
#include "store/schema/alerts.h"
#include "store/schema/mailbox.h"

#define RESPONSES_SIZE_MAX (1U << 20U)
/* The largest message needs 1.4 Mbit/s. */
#define FETCH_TIMEOUT_MS 300000U
/* For libcurl, connecting includes the login, and servers delay their answer after a wrong password. */
#define LOGIN_TIMEOUT_MS 20000L
/* A search compares days, in the zone of each message. */
/* Positions in one search, whose line must stay short. */
#define DAYS_WINDOW_MAX 500U
/* Messages in one FETCH. With Debian's libcurl 7.88, 100 lines fail as "Too large response headers". */
#define TIMES_WINDOW_MAX 50U
#define COMMAND_SIZE (8 * STORE_MAILBOX_TEXT_SIZE_MAX)

/* ---- libcurl ---- */

static size_t on_body(char *bytes, size_t size, size_t count, void *context)
{
    struct http_call *call = context;
    call->overflowed = call->received.size + size * count > call->response_size_max;
    return !call->overflowed && buffer_try_append(&call->received, bytes, size * count)
               ? size * count
               : CURL_WRITEFUNC_ERROR;
}

/* Only this callback gets every line, the tagged ones too. */
static size_t on_response(char *bytes, size_t size, size_t count, void *context)
{
    struct buffer *responses = context;
    return responses->size < RESPONSES_SIZE_MAX && buffer_try_append(responses, bytes, size * count)
               ? size * count
               : CURL_WRITEFUNC_ERROR;
}

static int on_progress(void *context, curl_off_t expected, curl_off_t received, curl_off_t to_send,
                       curl_off_t sent)
{
    const struct imap_link *link = context;
    (void)expected, (void)received, (void)to_send, (void)sent;
    return *link->is_stopping || (link->end_at_ms != 0 && clock_monotonic_ms() > link->end_at_ms);
}

static void append_escaped(struct buffer *out, const char *before, struct slice text)
{
    buffer_print(out, "%s", before);
    for (size_t i = 0; i < text.size; i++) {
        buffer_print(out, "%%%02X", ((const unsigned char *)text.data)[i]);
    }
}

/* libcurl copies the text, and wipes its copy (musterd/process.c). */
static bool set_text(CURL *easy, CURLoption option, struct slice value)
{
    char text[OAUTH_TOKEN_SIZE_MAX + 1];
    const bool is_set =
        slice_to_text(value, text, sizeof text) && curl_easy_setopt(easy, option, text) == CURLE_OK;
    secret_wipe(text, sizeof text);
    return is_set;
}

static bool prepare(struct imap_link *link, CURL *easy, struct http_call call)
{
    buffer_release(&link->call.received);
    secret_wipe_buffer(&link->responses);
    link->call = call;
    link->call.patient = true;
    return easy != NULL &&
           http_setup(easy, &link->call, "muster/" MUSTER_VERSION,
                      link->place.no_proxy ? NULL : link->proxy, on_body) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, on_progress) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_XFERINFODATA, link) == CURLE_OK &&
           curl_easy_setopt(easy, CURLOPT_NOPROGRESS, 0L) == CURLE_OK;
}

static struct status explain(const struct imap_link *link, CURL *easy, CURLcode code)
{
    const char *words = link->call.error[0] != '\0' ? link->call.error : curl_easy_strerror(code);
    long proxy_code = 0;
    (void)curl_easy_getinfo(easy, CURLINFO_HTTP_CONNECTCODE, &proxy_code);
    if (proxy_code >= 300) {
        return reason_of(proxy_code == 407 ? CODED_LINK_PROXY_LOGIN()
                                           : CODED_MAILBOX_PROXY_REFUSES(proxy_code));
    }
    switch ((int)code) { /* libcurl has a hundred. */
    case CURLE_OK: return OK;
    case CURLE_ABORTED_BY_CALLBACK: return reason_of(CODED_LINK_SILENT());
    default: return reason_of_curl(code, words);
    }
}

/* ---- The token (RFC 6749, 4.4) ---- */

static struct status read_token(struct imap_link *link, long code)
{
    json_t *answer = json_read(buffer_slice(&link->call.received));
    const struct slice token = json_text(answer, "access_token");
    struct status status;
    if (code == 200 && token.size > 0 && token.size <= OAUTH_TOKEN_SIZE_MAX &&
        imap_text_is_plain(token)) {
        const uint64_t lifetime_s =
            number_min(json_number(answer, "expires_in", 600), OAUTH_LIFETIME_S_MAX);
        link->token_until_ms = clock_monotonic_ms() + lifetime_s * 1000 / 2;
        status = secret_copy(&link->token, token);
    } else {
        /* Microsoft's number tells a wrong secret from an expired one, and from an unknown client. */
        const uint64_t number = imap_text_number(json_text(answer, "error_description"), "AADSTS");
        status = fail_as(code / 100 == 4 ? STATUS_UNAUTHORIZED : STATUS_IO,
                         number != 0 ? CODED_MAILBOX_NO_TOKEN_MICROSOFT(number)
                                     : CODED_MAILBOX_NO_TOKEN(code));
    }
    json_decref(answer);
    return status;
}

/* CAs of the call's own switch the system's off. `cloud_ca_file` is to add to those, so their folder is named again. */
static CURLcode request_token(struct imap_link *link, CURL *easy, struct http_call call)
{
    char *system_path = NULL;
    const bool is_ready = prepare(link, easy, call) &&
                          (link->place.ca_pem.size > 0 ||
                           (curl_easy_getinfo(easy, CURLINFO_CAPATH, &system_path) == CURLE_OK &&
                            curl_easy_setopt(easy, CURLOPT_CAPATH, system_path) == CURLE_OK));
    return is_ready ? curl_easy_perform(easy) : CURLE_OUT_OF_MEMORY;
}

static struct status read_token_cas(struct imap_link *link, struct slice *out)
{
    struct buffer pem = {0};
    struct status status = OK;
    if (link->cloud_ca_file[0] != '\0') {
        status = typed_text_read(link->cloud_ca_file, HTTP_CA_FILE_SIZE_MAX, &pem);
        buffer_append(&pem, "\n", 1);
    }
    buffer_append(&pem, link->place.ca_pem.data, link->place.ca_pem.size);
    *out = arena_copy(&link->arena, buffer_slice(&pem));
    buffer_release(&pem);
    return failed(status) ? reason_of(CODED_MAILBOX_TOKEN_UNREACHED(&status)) : OK;
}

static struct status renew_token(struct imap_link *link)
{
    const struct mailbox_place *place = &link->place;
    if (place->token_url.size == 0 ||
        (link->token.size > 0 && clock_monotonic_ms() < link->token_until_ms)) {
        return OK;
    }
    struct slice ca_pem;
    struct status status = read_token_cas(link, &ca_pem);
    if (failed(status)) {
        return status;
    }
    /* A buffer that grows would leave a copy of a secret behind, so both are reserved. */
    const size_t size_max = 4UL * OAUTH_TOKEN_SIZE_MAX;
    struct buffer form = {0};
    buffer_reserve(&form, size_max);
    append_escaped(&form, "grant_type=client_credentials&client_id=", place->client_id);
    append_escaped(&form, "&client_secret=", secret_slice(&link->password));
    append_escaped(&form, place->scope.size > 0 ? "&scope=" : "", place->scope);
    struct http_call call = {.method = "POST",
                             .url = arena_copy(&link->arena, place->token_url).data,
                             .body = buffer_slice(&form),
                             .ca_pem = ca_pem,
                             .response_size_max = size_max};
    buffer_reserve(&call.received, size_max);
    secret_release(&link->token);
    CURL *easy = curl_easy_init();
    status = explain(link, easy, request_token(link, easy, call));
    long code = 0;
    (void)curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &code);
    status =
        failed(status) ? reason_of(CODED_MAILBOX_TOKEN_UNREACHED(&status)) : read_token(link, code);
    curl_easy_cleanup(easy);
    secret_wipe_buffer(&form);
    secret_wipe_buffer(&link->call.received);
    return status;
}

/* ---- Commands ---- */

static bool set_login(const struct imap_link *link)
{
    if (!set_text(link->easy, CURLOPT_USERNAME, link->place.user)) {
        return false;
    }
    if (link->place.token_url.size > 0) {
        return set_text(link->easy, CURLOPT_XOAUTH2_BEARER, secret_slice(&link->token)) &&
               set_text(link->easy, CURLOPT_LOGIN_OPTIONS, slice_of("AUTH=XOAUTH2"));
    }
    /* With a free choice libcurl prefers Kerberos or NTLM, but only then does it fall back to the LOGIN command. */
    return set_text(link->easy, CURLOPT_PASSWORD, secret_slice(&link->password)) &&
           set_text(link->easy, CURLOPT_LOGIN_OPTIONS,
                    slice_of(link->lacks_plain ? "AUTH=*" : "AUTH=PLAIN;AUTH=LOGIN"));
}

/* The only place that says what a failed command means. libcurl's codes do not tell why the server has refused. */
static struct status read_answer(struct imap_link *link, CURLcode code, bool is_fetch)
{
    if (code != CURLE_OK && imap_text_is_busy(buffer_slice(&link->responses), &link->backoff_ms)) {
        return reason_of(CODED_MAILBOX_BUSY());
    }
    if (code == CURLE_LOGIN_DENIED) {
        secret_release(&link->token);
        /* libcurl has the same code for the SELECT that it sends by itself (imap_state_select_resp() in its imap.c). */
        return strcmp(link->call.error, "Select failed") == 0
                   ? reason_of(CODED_MAILBOX_FOLDER_CLOSED(link->place.folder))
                   : fail_as(STATUS_UNAUTHORIZED, CODED_MAILBOX_LOGIN_REFUSED());
    }
    /* By default, Dovecot ends the session at a message that it cannot read (its `imap_fetch_failure`). */
    const bool is_unreadable =
        code != CURLE_OK && slice_has(buffer_slice(&link->responses), "* BYE FETCH failed");
    /* The last code is for "BODY[] NIL", for flags that precede the body, and for a NO that follows it. */
    if (is_unreadable || code == CURLE_QUOTE_ERROR || code == CURLE_REMOTE_FILE_NOT_FOUND ||
        (is_fetch && code == CURLE_WEIRD_SERVER_REPLY)) {
        return fail_as(STATUS_REFUSED, CODED_MAILBOX_COMMAND_REFUSED());
    }
    return explain(link, link->easy, code);
}

/* Without a command, the URL names what to fetch. A refusal that does not pass is STATUS_REFUSED. */
static struct status perform(struct imap_link *link, const char *url, const char *command)
{
    CURL *easy = link->easy;
    const struct http_call call = {.method = "GET",
                                   .url = url,
                                   .ca_pem = link->place.ca_pem,
                                   .timeout_ms = command == NULL ? FETCH_TIMEOUT_MS : 0,
                                   .response_size_max = TRIAGE_FILE_SIZE_MAX};
    const struct status status = renew_token(link);
    if (failed(status)) {
        return status;
    }
    const bool is_ready =
        prepare(link, easy, call) && set_login(link) &&
        curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "imaps") == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_HTTPPROXYTUNNEL, 1L) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_MAXCONNECTS, 1L) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, LOGIN_TIMEOUT_MS) == CURLE_OK &&
        /* The default of 120 s includes the download. */
        curl_easy_setopt(easy, CURLOPT_SERVER_RESPONSE_TIMEOUT, call.timeout_ms / 1000L) ==
            CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_HEADERFUNCTION, on_response) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_HEADERDATA, &link->responses) == CURLE_OK &&
        curl_easy_setopt(easy, CURLOPT_CUSTOMREQUEST, command) == CURLE_OK;
    const CURLcode code = is_ready ? curl_easy_perform(easy) : CURLE_OUT_OF_MEMORY;
    return read_answer(link, code, command == NULL);
}

enum target { ASK_SERVER, ASK_FOLDER, CHANGE_FOLDER };

PRINTF_LIKE(3, 4)
static struct status run(struct imap_link *link, enum target target, const char *format, ...)
{
    char text[COMMAND_SIZE];
    struct buffer command = {0};
    va_list values;
    va_start(values, format);
    (void)vsnprintf(text, sizeof text, format, values);
    va_end(values);
    /* libcurl decodes a command as it does a URL. */
    append_escaped(&command, "", slice_of(text));
    buffer_append(&command, "", 1);
    struct status status = target == CHANGE_FOLDER ? write_gate_wait(link->gate) : OK;
    if (!failed(status)) {
        status =
            perform(link, target == ASK_SERVER ? link->server_url : link->folder_url, command.data);
    }
    buffer_release(&command);
    return status;
}

/* ---- Opening ---- */

/* Afterwards the responses name the namespace, if the server has one. */
static struct status log_in(struct imap_link *link)
{
    link->lacks_plain = false;
    struct status status = run(link, ASK_SERVER, "NOOP");
    const struct slice offer = buffer_slice(&link->responses);
    if (status.code == STATUS_UNAUTHORIZED && link->place.token_url.size == 0 &&
        !imap_text_has_capability(offer, "AUTH=PLAIN") &&
        !imap_text_has_capability(offer, "AUTH=LOGIN")) {
        /* No password was sent yet, so a wrong one still counts only once. */
        link->lacks_plain = true;
        status = run(link, ASK_SERVER, "NOOP");
    }
    /* A server tells its capabilities in full only after the login. */
    if (!failed(status)) {
        status = run(link, ASK_SERVER, "CAPABILITY");
    }
    if (failed(status)) {
        return status;
    }
    const struct slice responses = buffer_slice(&link->responses);
    link->has_move = imap_text_has_capability(responses, "MOVE");
    link->has_uidplus = imap_text_has_capability(responses, "UIDPLUS");
    return imap_text_has_capability(responses, "NAMESPACE") ? run(link, ASK_SERVER, "NAMESPACE")
                                                            : OK;
}

static struct status select_folder(struct imap_link *link, const char *folder, uint64_t *count)
{
    const struct status status = run(link, ASK_SERVER, "SELECT \"%s\"", folder);
    if (failed(status) && status.code != STATUS_REFUSED) {
        return status;
    }
    const struct slice responses = buffer_slice(&link->responses);
    link->validity = imap_text_number(responses, "[UIDVALIDITY ");
    if (failed(status) || link->validity == 0 || slice_has_caseless(responses, "[READ-ONLY]")) {
        return reason_of(CODED_MAILBOX_FOLDER_CLOSED(link->place.folder));
    }
    struct buffer url = {0};
    buffer_print(&url, "%s", link->server_url);
    append_escaped(&url, "/", slice_of(folder));
    buffer_print(&url, ";UIDVALIDITY=%llu", (unsigned long long)link->validity);
    link->folder_url = arena_copy(&link->arena, buffer_slice(&url)).data;
    buffer_release(&url);
    *count = imap_text_exists(responses);
    return OK;
}

struct status imap_link_open(struct imap_link *link, uint64_t *count)
{
    imap_link_close(link);
    link->easy = curl_easy_init();
    link->server_url = arena_copy(&link->arena, link->place.url).data;
    const struct status status = log_in(link);
    if (status.code == STATUS_REFUSED) {
        /* Exchange accepts a login without rights to the mailbox: "User is authenticated but not connected". */
        secret_release(&link->token);
        return reason_of(CODED_MAILBOX_FOLDER_CLOSED(link->place.folder));
    }
    if (failed(status)) {
        return status;
    }
    const struct slice responses = buffer_slice(&link->responses);
    const char *folder = imap_text_folder(&link->arena, responses, link->place.folder);
    link->new_folder = folder;
    link->done_folder = imap_text_folder(&link->arena, responses, link->place.done_folder);
    link->aside_folder = imap_text_folder(&link->arena, responses, link->place.aside_folder);
    if (slice_is_caseless(slice_of(folder), link->done_folder) ||
        slice_is_caseless(slice_of(folder), link->aside_folder)) {
        return reason_of(CODED_MAILBOX_FOLDERS_SAME());
    }
    return select_folder(link, folder, count);
}

static struct status create_folder(struct imap_link *link, const char *folder)
{
    struct status status = run(link, CHANGE_FOLDER, "CREATE \"%s\"", folder);
    if (failed(status)) {
        return status;
    }
    /* Some mail programs show only the folders that are subscribed to. A server need not allow that. */
    status = run(link, CHANGE_FOLDER, "SUBSCRIBE \"%s\"", folder);
    return status.code == STATUS_REFUSED ? OK : status;
}

static struct status try_target(struct imap_link *link, const char *folder, struct slice name)
{
    struct status status = run(link, ASK_SERVER, "SELECT \"%s\"", folder);
    if (!failed(status) && slice_has_caseless(buffer_slice(&link->responses), "[READ-ONLY]")) {
        return reason_of(CODED_MAILBOX_FOLDER_CLOSED(name));
    }
    if (status.code == STATUS_REFUSED) {
        status = create_folder(link, folder);
    }
    return failed_as(status, CODE_MAILBOX_COMMAND_REFUSED)
               ? reason_of(CODED_MAILBOX_CREATE_REFUSED(name))
               : status;
}

struct status imap_link_try_targets(struct imap_link *link)
{
    const struct status status = try_target(link, link->done_folder, link->place.done_folder);
    return failed(status) ? status : try_target(link, link->aside_folder, link->place.aside_folder);
}

void imap_link_close(struct imap_link *link)
{
    curl_socket_t fd = CURL_SOCKET_BAD;
    /* libcurl would wait for the answer to its LOGOUT. */
    if (link->easy != NULL &&
        curl_easy_getinfo(link->easy, CURLINFO_ACTIVESOCKET, &fd) == CURLE_OK &&
        fd != CURL_SOCKET_BAD) {
        (void)shutdown(fd, SHUT_RD);
    }
    curl_easy_cleanup(link->easy);
    link->easy = NULL;
    buffer_release(&link->call.received);
    secret_wipe_buffer(&link->responses);
    arena_release(&link->arena);
}

void imap_link_release(struct imap_link *link)
{
    imap_link_close(link);
    secret_release(&link->token);
    secret_release(&link->password);
}

/* ---- Messages ---- */

struct status imap_link_list(struct imap_link *link, uint64_t last, uint64_t uids[IMAP_WINDOW_MAX],
                             size_t *count)
{
    const struct status status =
        run(link, ASK_FOLDER, "UID SEARCH %llu:%llu UNDELETED",
            (unsigned long long)number_minus(last, IMAP_WINDOW_MAX) + 1, (unsigned long long)last);
    *count = imap_text_uids(buffer_slice(&link->responses), uids, IMAP_WINDOW_MAX);
    return status;
}

static const char *print_day(uint64_t at_s, char out[sizeof "31-Dec-9999"])
{
    struct tm parts;
    if (gmtime_r(&(time_t){(time_t)at_s}, &parts) == NULL ||
        strftime(out, sizeof "31-Dec-9999", "%d-%b-%Y", &parts) == 0) {
        return "01-Jan-1970";
    }
    return out;
}

static struct status find_by_size(struct imap_link *link, const struct imap_message *like,
                                  uint64_t uids[IMAP_WINDOW_MAX], size_t *count)
{
    char since[sizeof "31-Dec-9999"];
    const struct status status =
        run(link, ASK_FOLDER, "UID SEARCH LARGER %llu SMALLER %llu SINCE %s",
            (unsigned long long)number_minus(like->size, 1), (unsigned long long)like->size + 1,
            print_day(number_minus(like->arrived_ms / 1000, DAY_S), since));
    *count = imap_text_uids(buffer_slice(&link->responses), uids, IMAP_WINDOW_MAX);
    return status;
}

/* Lower the position `*last` to that of a message which arrived about then, or to 0. */
static struct status skip_other_days(struct imap_link *link, uint64_t arrived_ms, uint64_t *last)
{
    char since[sizeof "31-Dec-9999"];
    char before[sizeof "31-Dec-9999"];
    uint64_t positions[DAYS_WINDOW_MAX];
    print_day(number_minus(arrived_ms / 1000, DAY_S), since);
    print_day(arrived_ms / 1000 + 2UL * DAY_S, before);
    for (; *last > 0; *last = number_minus(*last, DAYS_WINDOW_MAX)) {
        const struct status status =
            run(link, ASK_FOLDER, "SEARCH %llu:%llu SINCE %s BEFORE %s",
                (unsigned long long)number_minus(*last, DAYS_WINDOW_MAX) + 1,
                (unsigned long long)*last, since, before);
        if (failed(status)) {
            return status;
        }
        const size_t count =
            imap_text_uids(buffer_slice(&link->responses), positions, DAYS_WINDOW_MAX);
        if (count > 0) {
            *last = number_min(*last, positions[count - 1]);
            break;
        }
    }
    return OK;
}

/* A search knows only days, so the times are listed from position `last` back, until the wanted second has passed. */
static struct status find_by_arrival(struct imap_link *link, uint64_t last, uint64_t arrived_ms,
                                     uint64_t uids[IMAP_WINDOW_MAX], size_t *count)
{
    for (size_t known_count = 0; known_count == 0 || known_count < *count;
         last = number_minus(last, TIMES_WINDOW_MAX)) {
        known_count = *count;
        struct status status = skip_other_days(link, arrived_ms, &last);
        if (failed(status) || last == 0) {
            return status;
        }
        status = run(link, ASK_FOLDER, "FETCH %llu:%llu (UID INTERNALDATE)",
                     (unsigned long long)number_minus(last, TIMES_WINDOW_MAX) + 1,
                     (unsigned long long)last);
        /* A server may answer NO after all other messages, if one has just been moved away. */
        if (failed(status) && status.code != STATUS_REFUSED) {
            return status;
        }
        for (struct slice rest = buffer_slice(&link->responses);
             rest.size > 0 && *count < IMAP_WINDOW_MAX;) {
            const struct slice line = slice_take_until(&rest, "\n");
            uids[*count] = imap_text_number(line, "UID ");
            *count += uids[*count] != 0 && imap_text_arrival_ms(line) == arrived_ms;
        }
    }
    return OK;
}

struct status imap_link_find(struct imap_link *link, enum imap_folder folder,
                             const struct imap_message *like, uint64_t uids[IMAP_WINDOW_MAX],
                             size_t *count)
{
    const char *const names[] = {[IMAP_FOLDER_DONE] = link->done_folder,
                                 [IMAP_FOLDER_ASIDE] = link->aside_folder,
                                 [IMAP_FOLDER_NEW] = link->new_folder};
    uint64_t total = 0;
    *count = 0;
    const struct status status = select_folder(link, names[folder], &total);
    if (failed(status)) {
        return failed_as(status, CODE_MAILBOX_FOLDER_CLOSED) ? OK : status;
    }
    return like->size > 0 ? find_by_size(link, like, uids, count)
                          : find_by_arrival(link, total, like->arrived_ms, uids, count);
}

/* A custom FETCH yields no body in libcurl, so the URL must name the message. */
static struct status fetch_section(struct imap_link *link, uint64_t uid, const char *section)
{
    struct buffer url = {0};
    buffer_print(&url, "%s/;UID=%llu%s", link->folder_url, (unsigned long long)uid, section);
    buffer_append(&url, "", 1);
    const struct status status = perform(link, url.data, NULL);
    buffer_release(&url);
    return status;
}

static struct status fetch_message(struct imap_link *link, uint64_t uid, struct imap_message *out)
{
    const struct status status =
        run(link, ASK_FOLDER, "UID FETCH %llu (RFC822.SIZE INTERNALDATE)", (unsigned long long)uid);
    const struct slice responses = buffer_slice(&link->responses);
    *out = (struct imap_message){.arrived_ms = imap_text_arrival_ms(responses),
                                 .size = imap_text_number(responses, "RFC822.SIZE ")};
    if (out->size > TRIAGE_FILE_SIZE_MAX) {
        out->flaw = mail_reader_refuse_size();
    }
    return failed(status) ? status
                          : fetch_section(link, uid, failed(out->flaw) ? "/;SECTION=HEADER" : "");
}

/* A search also finds a message for which every FETCH fails. */
static struct status find_message(struct imap_link *link, uint64_t uid)
{
    const struct status status =
        run(link, ASK_FOLDER, "UID SEARCH UID %llu", (unsigned long long)uid);
    if (!failed(status) && imap_text_number(buffer_slice(&link->responses), "* SEARCH ") != uid) {
        return fail(STATUS_NOT_FOUND, "the message has left the folder");
    }
    return status;
}

struct status imap_link_fetch(struct imap_link *link, uint64_t uid, struct imap_message *out)
{
    struct status status = fetch_message(link, uid, out);
    if (status.code == STATUS_REFUSED) {
        /* The session may be at fault, and libcurl begins a new one after a failure. */
        status = fetch_message(link, uid, out);
    }
    if (link->call.overflowed || status.code == STATUS_REFUSED) {
        out->flaw = link->call.overflowed ? mail_reader_refuse_size()
                                          : reason_of(CODED_REPORT_NOT_HANDED_OUT());
        /* Only a message that is still there is to blame. */
        status = find_message(link, uid);
        buffer_clear(&link->call.received);
        buffer_print(&link->call.received, "%llu in %s", (unsigned long long)uid, link->folder_url);
    }
    out->bytes = buffer_slice(&link->call.received);
    return status;
}

/* A plain EXPUNGE would also remove what a person has flagged, so without UIDPLUS the flagged original stays. */
static struct status remove_original(struct imap_link *link, unsigned long long uid)
{
    fault_step(FAULT_MAILBOX_COPIED);
    const struct status status =
        run(link, CHANGE_FOLDER, "UID STORE %llu +FLAGS.SILENT (\\Deleted)", uid);
    if (failed(status) || !link->has_uidplus) {
        return status;
    }
    fault_step(FAULT_MAILBOX_FLAGGED);
    return run(link, CHANGE_FOLDER, "UID EXPUNGE %llu", uid);
}

static struct status transfer(struct imap_link *link, unsigned long long uid, const char *folder)
{
    return run(link, CHANGE_FOLDER, "UID %s %llu \"%s\"", link->has_move ? "MOVE" : "COPY", uid,
               folder);
}

struct status imap_link_move(struct imap_link *link, uint64_t uid, bool is_set_aside)
{
    const char *folder = is_set_aside ? link->aside_folder : link->done_folder;
    struct status status = transfer(link, uid, folder);
    if (status.code == STATUS_REFUSED) {
        status = create_folder(link, folder);
        if (!failed(status)) {
            status = transfer(link, uid, folder);
        }
    }
    if (!failed(status) && !link->has_move) {
        status = remove_original(link, uid);
    }
    if (status.code == STATUS_REFUSED) {
        return reason_of(CODED_MAILBOX_MOVE_REFUSED(is_set_aside ? link->place.aside_folder
                                                                 : link->place.done_folder));
    }
    return status;
}
