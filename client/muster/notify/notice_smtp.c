/*
 * The envelope, the encoding and the transfer of a mail to the relay.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "notice_smtp.h"

#include <ctype.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>
#include <time.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/secret.h"
#include "base/typed_text.h"
#include "notice_curl.h"

#define ALPHANUMERIC "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define RELAY_SIZE 280
#define RECIPIENTS_MAX (NOTICE_ADDRESSES_SIZE_MAX / 4 + 1)
#define LOGIN_SIZE_MAX 2048U
#define REPLY_SIZE 160
/* With one more encoded byte and a soft break, a line has at most 76 (RFC 2045). */
#define LINE_SIZE_FULL 72

/* ---- The relay and the addresses ---- */

struct relay {
    char url[3 * RELAY_SIZE];
    bool needs_trust;
};

static bool read_relay(struct slice given, struct relay *out)
{
    static const struct form {
        const char *beginning;
        const char *scheme;
        unsigned long port;
        bool needs_trust;
    } forms[] = {{"smtps://", "smtps", 465, true},
                 {"starttls://", "smtp", 587, true},
                 {"smtp://", "smtp", 25, false},
                 {"", "smtp", 25, false}};
    char text[RELAY_SIZE];
    const struct form *form = forms;
    (void)slice_to_text(given, text, sizeof text);
    while (strncmp(text, form->beginning, strlen(form->beginning)) != 0) {
        form++;
    }
    char *host = text + strlen(form->beginning);
    size_t size = strspn(host, ALPHANUMERIC ".-_");
    if (host[0] == '[') {
        size = strspn(host + 1, "0123456789abcdefABCDEF:.") + 2;
        if (host[size - 1] != ']') {
            return false;
        }
    }
    char *end = host + size;
    const bool has_port = end[0] == ':' && isdigit((unsigned char)end[1]);
    const unsigned long port = has_port ? strtoul(end + 1, &end, 10) : form->port;
    if (form->beginning[0] == '\0' && port == forms[0].port) {
        form = &forms[0];
    }
    const int url_size =
        snprintf(out->url, sizeof out->url, "%s://%.*s:%lu", form->scheme, (int)size, host, port);
    out->needs_trust = form->needs_trust || !notice_curl_is_local(out->url, "smtp://");
    return size > 0 && *end == '\0' && port > 0 && port <= UINT16_MAX &&
           url_size < (int)sizeof out->url;
}

bool notice_smtp_is_relay(struct slice text)
{
    struct relay relay;
    return read_relay(text, &relay);
}

struct addresses {
    char text[NOTICE_ADDRESSES_SIZE_MAX + 1];
    struct curl_slist items[RECIPIENTS_MAX];
};

/* Ends the item after its address, and returns that; NULL if it has none. */
static char *cut_address(char *item)
{
    char *bracket = strchr(item, '<');
    char *address = bracket != NULL ? bracket + 1 : item + strspn(item, " ");
    char *sign = address + strspn(address, ALPHANUMERIC ".!#$%&'*+/=?^_`{|}~-");
    if (sign == address || *sign != '@') {
        return NULL;
    }
    char *end = sign + 1 + strspn(sign + 1, ALPHANUMERIC ".-");
    if (end == sign + 1 || end[strspn(end, "> ")] != '\0') {
        return NULL;
    }
    *end = '\0';
    return address;
}

static size_t read_addresses(struct slice list, struct addresses *out)
{
    size_t count = 0;
    (void)slice_to_text(list, out->text, sizeof out->text);
    for (char *rest = out->text; rest != NULL && count < RECIPIENTS_MAX; count++) {
        out->items[count] = (struct curl_slist){.data = cut_address(strsep(&rest, ","))};
        if (out->items[count].data == NULL) {
            return 0;
        }
        if (count > 0) {
            out->items[count - 1].next = &out->items[count];
        }
    }
    return count;
}

size_t notice_smtp_count_addresses(struct slice list)
{
    struct addresses addresses;
    return read_addresses(list, &addresses);
}

static bool is_in_set(struct slice set, const char *address)
{
    char item[NOTICE_SET_SIZE];
    (void)snprintf(item, sizeof item, "<%s>", address);
    return memmem(set.data, set.size, item, strlen(item)) != NULL;
}

static void add_to_set(char set[NOTICE_SET_SIZE], const char *address)
{
    const size_t size = strlen(set);
    if (!is_in_set((struct slice){set, size}, address)) {
        (void)snprintf(set + size, NOTICE_SET_SIZE - size, "<%s>", address);
    }
}

static struct curl_slist *keep_only(struct curl_slist *list, struct slice only)
{
    for (struct curl_slist **link = &list; only.size > 0 && *link != NULL;) {
        if (is_in_set(only, (*link)->data)) {
            link = &(*link)->next;
        } else {
            *link = (*link)->next;
        }
    }
    return list;
}

/* ---- The transfer ---- */

struct transfer {
    struct relay relay;
    struct addresses from;
    struct addresses to;
    struct notice_recipients recipients;
    struct curl_slist *envelope;
    /* The recipient of the last RCPT. */
    const struct curl_slist *asked;
    /* The user and the password, as two C strings; empty for no login. */
    struct buffer login;
    struct buffer message;
    /* The first line of the relay's last negative reply. */
    char reply[REPLY_SIZE];
    /* That of the last permanent one. */
    char refusal[REPLY_SIZE];
    /* From STARTTLS until MAIL. */
    bool is_starting_tls;
    bool is_in_reply;
    bool has_quit;
};

/* The path stands in no error: somebody may have given the password in its place. */
static struct status read_login(const char *path, struct buffer *login)
{
    buffer_reserve(login, 8 * (size_t)LOGIN_SIZE_MAX);
    if (failed(typed_text_read(path, LOGIN_SIZE_MAX, login))) {
        return fail(STATUS_IO,
                    "--smtp-login-file must name a small text file that this user can read");
    }
    buffer_append(login, "", 1);
    char *rest = login->data;
    const char *user = strsep(&rest, "\n");
    const char *password = strsep(&rest, "\n");
    if (user[0] == '\0' || password == NULL || password[0] == '\0') {
        return fail(STATUS_INVALID,
                    "the login's file must have two lines: the user, then the password");
    }
    return OK;
}

/* Quoted-printable passes every relay, whatever the language and the length of a line. */
static void append_body(struct slice body, struct buffer *out)
{
    const unsigned char *bytes = body.data;
    size_t line_at = out->size;
    for (size_t at = 0; at < body.size; at++) {
        const unsigned char byte = bytes[at];
        const bool is_last = at + 1 == body.size || bytes[at + 1] == '\n';
        if (byte == '\n' || out->size - line_at > LINE_SIZE_FULL) {
            buffer_print(out, "%s\r\n", byte == '\n' ? "" : "=");
            line_at = out->size;
        }
        if ((byte > ' ' && byte <= '~' && byte != '=') || (byte == ' ' && !is_last)) {
            buffer_append(out, &byte, 1);
        } else if (byte != '\n') {
            buffer_print(out, "=%02X", byte);
        }
    }
}

static void compose(const struct notice_smtp *mail, struct slice from, struct transfer *transfer)
{
    struct buffer *out = &transfer->message;
    const char *headers = mail->headers.data;
    const time_t now_s = (time_t)(clock_now_ms() / 1000);
    unsigned long long unique = 0;
    struct tm now;
    char date[64];
    (void)!getrandom(&unique, sizeof unique, 0);
    (void)strftime(date, sizeof date, "%a, %d %b %Y %H:%M:%S +0000", gmtime_r(&now_s, &now));
    buffer_print(out, "From: %.*s\r\nDate: %s\r\nMessage-ID: <%lld.%016llx%s>\r\n", SLICE_ARG(from),
                 date, (long long)now_s, unique, strchr(transfer->from.items[0].data, '@'));
    for (size_t at = 0; at < mail->headers.size; at++) {
        buffer_print(out, "%s%c", headers[at] == '\n' ? "\r" : "", headers[at]);
    }
    buffer_print(out, "Content-Transfer-Encoding: quoted-printable\r\n\r\n");
    append_body(mail->body, out);
}

static size_t give_message(char *bytes, size_t size, size_t count, void *context)
{
    struct transfer *transfer = context;
    const size_t given =
        transfer->message.size < size * count ? transfer->message.size : size * count;
    memcpy(bytes, transfer->message.data, given);
    buffer_consume(&transfer->message, given);
    return given;
}

static void keep_reply(struct transfer *transfer, const char *line, size_t size)
{
    if (!transfer->is_in_reply && (line[0] == '4' || line[0] == '5')) {
        (void)snprintf(transfer->reply, REPLY_SIZE, "%.*s", (int)size, line);
        transfer->reply[strcspn(transfer->reply, "\r\n")] = '\0';
        typed_text_blank(transfer->reply, strlen(transfer->reply));
        if (transfer->asked != NULL && line[0] == '4') {
            add_to_set(transfer->recipients.deferred, transfer->asked->data);
        } else if (transfer->asked != NULL) {
            memcpy(transfer->refusal, transfer->reply, REPLY_SIZE);
        }
    }
    transfer->is_in_reply = line[3] == '-';
}

/* Only libcurl's trace tells which command a reply belongs to. Nothing that is sent is kept. */
static int follow_dialogue(CURL *easy, curl_infotype type, char *line, size_t size, void *context)
{
    struct transfer *transfer = context;
    (void)easy;
    if (type == CURLINFO_HEADER_OUT && size >= 4) {
        transfer->has_quit |= memcmp(line, "QUIT", 4) == 0;
        transfer->is_starting_tls |= size >= 8 && memcmp(line, "STARTTLS", 8) == 0;
        if (memcmp(line, "MAIL", 4) == 0) {
            transfer->reply[0] = '\0'; /* The relay may have declined EHLO or STARTTLS. */
            transfer->is_starting_tls = false;
        } else if (memcmp(line, "RCPT", 4) == 0) {
            transfer->asked = transfer->asked != NULL ? transfer->asked->next : transfer->envelope;
        }
    } else if (type == CURLINFO_HEADER_IN && size >= 4 && !transfer->has_quit) {
        keep_reply(transfer, line, size);
    }
    return 0;
}

static bool is_tls_optional(const struct transfer *transfer)
{
    return transfer->login.data == NULL && !transfer->relay.needs_trust;
}

static bool set_security(const struct curl_library *curl, CURL *easy,
                         const struct transfer *transfer)
{
    const char *user = transfer->login.data;
    if (is_tls_optional(transfer)) {
        return curl->easy_setopt(easy, CURLOPT_USE_SSL, (long)CURLUSESSL_TRY) == CURLE_OK &&
               curl->easy_setopt(easy, CURLOPT_SSL_VERIFYPEER, 0L) == CURLE_OK &&
               curl->easy_setopt(easy, CURLOPT_SSL_VERIFYHOST, 0L) == CURLE_OK;
    }
    /* Exchange also offers NTLM and GSSAPI, which libcurl would prefer. */
    return curl->easy_setopt(easy, CURLOPT_USE_SSL, (long)CURLUSESSL_ALL) == CURLE_OK &&
           (user == NULL ||
            (curl->easy_setopt(easy, CURLOPT_LOGIN_OPTIONS, "AUTH=PLAIN;AUTH=LOGIN") == CURLE_OK &&
             curl->easy_setopt(easy, CURLOPT_USERNAME, user) == CURLE_OK &&
             curl->easy_setopt(easy, CURLOPT_PASSWORD, user + strlen(user) + 1) == CURLE_OK));
}

static struct status explain(CURLcode code, const char *error, const char *reply)
{
    if (code == CURLE_LOGIN_DENIED && reply[0] == '\0') {
        return fail(STATUS_IO, "the relay offers no login by password (PLAIN or LOGIN)");
    }
    if (code == CURLE_LOGIN_DENIED) { /* The words after "535 5.7.8" might quote the password. */
        const bool is_enhanced = strlen(reply) > 5 && reply[4] == reply[0] && reply[5] == '.';
        return fail(STATUS_IO, "the relay refused the login: %.*s",
                    is_enhanced ? 4 + (int)strspn(reply + 4, "0123456789.") : 3, reply);
    }
    if (code == CURLE_USE_SSL_FAILED) {
        return fail(STATUS_IO, "the relay does not offer STARTTLS");
    }
    if (code == CURLE_PEER_FAILED_VERIFICATION) {
        return fail(STATUS_IO, "the relay's certificate is not trusted: %s", error);
    }
    if (reply[0] != '\0') {
        return fail(code == CURLE_OK ? STATUS_REFUSED : STATUS_IO, "the relay %s: %s",
                    code == CURLE_OK ? "refused a recipient" : "answered", reply);
    }
    return code == CURLE_OK ? OK : fail(STATUS_IO, "%s", error);
}

static struct status perform(struct transfer *transfer, const struct notice_smtp *mail)
{
    const uint64_t patience_ms = mail->patience_ms;
    const uint64_t deadline_ms = clock_monotonic_ms() + patience_ms;
    char error[CURL_ERROR_SIZE] = "";
    struct curl_library curl;
    CURL *easy = NULL;
    const struct status status = notice_curl_open(transfer->relay.url, patience_ms, &curl, &easy);
    if (failed(status)) {
        return status;
    }
    const bool is_ready =
        set_security(&curl, easy, transfer) &&
        curl.easy_setopt(easy, CURLOPT_ERRORBUFFER, error) == CURLE_OK &&
        curl.easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK &&
        curl.easy_setopt(easy, CURLOPT_MAIL_FROM, transfer->from.items[0].data) == CURLE_OK &&
        curl.easy_setopt(easy, CURLOPT_MAIL_RCPT, transfer->envelope) == CURLE_OK &&
        curl.easy_setopt(easy, CURLOPT_MAIL_RCPT_ALLLOWFAILS, 1L) == CURLE_OK &&
        curl.easy_setopt(easy, CURLOPT_SERVER_RESPONSE_TIMEOUT, (long)(patience_ms / 1000 + 1)) ==
            CURLE_OK &&
        curl.easy_setopt(easy, CURLOPT_UPLOAD, 1L) == CURLE_OK &&
        curl.easy_setopt(easy, CURLOPT_READDATA, transfer) == CURLE_OK &&
        curl.easy_setopt(easy, CURLOPT_READFUNCTION, give_message) == CURLE_OK &&
        curl.easy_setopt(easy, CURLOPT_DEBUGDATA, transfer) == CURLE_OK &&
        curl.easy_setopt(easy, CURLOPT_DEBUGFUNCTION, follow_dialogue) == CURLE_OK &&
        curl.easy_setopt(easy, CURLOPT_VERBOSE, 1L) == CURLE_OK;
    CURLcode code = is_ready ? curl.easy_perform(easy) : CURLE_FAILED_INIT;
    const uint64_t now_ms = clock_monotonic_ms();
    if (transfer->is_starting_tls && is_tls_optional(transfer) && now_ms < deadline_ms &&
        curl.easy_setopt(easy, CURLOPT_USE_SSL, (long)CURLUSESSL_NONE) == CURLE_OK &&
        curl.easy_setopt(easy, CURLOPT_TIMEOUT_MS, (long)(deadline_ms - now_ms)) == CURLE_OK) {
        transfer->has_quit = false;
        code = curl.easy_perform(easy);
    }
    (void)curl.easy_setopt(easy, CURLOPT_VERBOSE, 0L);
    curl.easy_cleanup(easy);
    typed_text_blank(error, strlen(error));
    if (code == CURLE_OK && mail->recipients != NULL) {
        *mail->recipients = transfer->recipients;
        return explain(code, "", transfer->refusal);
    }
    return explain(code, error[0] != '\0' ? error : curl.easy_strerror(code), transfer->reply);
}

/* The URL's path is the name in EHLO. Strict relays want one with a domain, which libcurl would cut off. */
static void name_host(struct transfer *transfer, const char *domain)
{
    char host[HOST_NAME_MAX + 1] = "";
    char *url = transfer->relay.url;
    const size_t size = strlen(url);
    (void)gethostname(host, sizeof host - 1);
    host[strspn(host, ALPHANUMERIC ".-")] = '\0';
    const bool has_domain = strchr(host, '.') != NULL;
    (void)snprintf(url + size, sizeof transfer->relay.url - size, "/%s%s%.253s", host,
                   has_domain ? "" : ".", has_domain ? "" : domain);
}

struct status notice_smtp_send(const struct notice_smtp *mail)
{
    struct transfer transfer = {0};
    char own[NOTICE_ADDRESSES_SIZE_MAX + 8];
    if (!read_relay(mail->relay, &transfer.relay) || read_addresses(mail->to, &transfer.to) == 0) {
        return fail(STATUS_INVALID, "the relay or a recipient is not valid");
    }
    (void)snprintf(own, sizeof own, "muster%.255s", strchr(transfer.to.items[0].data, '@'));
    const struct slice from = mail->from.size > 0 ? mail->from : slice_of(own);
    if (read_addresses(from, &transfer.from) != 1) {
        return fail(STATUS_INVALID, "the sender is not valid");
    }
    if (mail->recipients != NULL) {
        transfer.recipients = *mail->recipients;
    }
    transfer.envelope = keep_only(transfer.to.items, transfer.recipients.only);
    if (transfer.envelope == NULL) {
        return OK;
    }
    struct status status =
        slice_of(mail->login_path).size > 0 ? read_login(mail->login_path, &transfer.login) : OK;
    if (!failed(status)) {
        name_host(&transfer, strchr(transfer.from.items[0].data, '@') + 1);
        compose(mail, from, &transfer);
        status = perform(&transfer, mail);
    }
    secret_wipe_buffer(&transfer.login);
    buffer_release(&transfer.message);
    return status;
}

struct status notice_smtp_check_tls(struct slice relay, uint64_t patience_ms)
{
    struct transfer transfer = {0};
    char error[CURL_ERROR_SIZE] = "";
    struct curl_library curl;
    CURL *easy = NULL;
    if (!read_relay(relay, &transfer.relay) || !transfer.relay.needs_trust) {
        return OK;
    }
    name_host(&transfer, "localdomain");
    const struct status status = notice_curl_open(transfer.relay.url, patience_ms, &curl, &easy);
    if (failed(status)) {
        return status;
    }
    const bool is_ready = set_security(&curl, easy, &transfer) &&
                          curl.easy_setopt(easy, CURLOPT_ERRORBUFFER, error) == CURLE_OK &&
                          curl.easy_setopt(easy, CURLOPT_PROXY, "") == CURLE_OK &&
                          curl.easy_setopt(easy, CURLOPT_CUSTOMREQUEST, "NOOP") == CURLE_OK &&
                          curl.easy_setopt(easy, CURLOPT_NOBODY, 1L) == CURLE_OK;
    const CURLcode code = is_ready ? curl.easy_perform(easy) : CURLE_FAILED_INIT;
    curl.easy_cleanup(easy);
    typed_text_blank(error, strlen(error));
    const bool is_tls_failure = code == CURLE_USE_SSL_FAILED || code == CURLE_SSL_CONNECT_ERROR ||
                                code == CURLE_PEER_FAILED_VERIFICATION ||
                                code == CURLE_SSL_CACERT_BADFILE;
    return is_tls_failure ? explain(code, error, "") : OK;
}
