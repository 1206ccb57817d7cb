/*
 * Connecting and binding to a server of the directory.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "directory_link.h"

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/secret.h"
#include "catalogue/directory.h"
#include "catalogue/link.h"
#include "store/command.h"

#define SYSTEM_CAS "/etc/ssl/certs/ca-certificates.crt"
#define HOST_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:[]"

/* ---- Time ---- */

void directory_link_init(struct directory_link *link, size_t server)
{
    *link = (struct directory_link){.server = server, .fd = -1};
    (void)pthread_mutex_init(&link->mutex, NULL);
}

void directory_link_release(struct directory_link *link)
{
    (void)pthread_mutex_destroy(&link->mutex);
}

void directory_link_watch(struct directory_link *link, uint64_t now_ms)
{
    (void)pthread_mutex_lock(&link->mutex);
    link->is_stopped |= now_ms == UINT64_MAX;
    if (link->fd >= 0 && now_ms >= link->end_at_ms) {
        link->is_late = true;
        (void)shutdown(link->fd, SHUT_RDWR);
    }
    (void)pthread_mutex_unlock(&link->mutex);
}

/* Put this socket under the watch, or with -1 none. False if it must not be used. */
static bool watch_socket(struct directory_link *link, int fd, uint64_t end_at_ms)
{
    (void)pthread_mutex_lock(&link->mutex);
    if (link->fd >= 0) {
        (void)close(link->fd);
    }
    link->fd = fd < 0 || link->is_stopped ? -1 : fcntl(fd, F_DUPFD_CLOEXEC, 0);
    link->end_at_ms = end_at_ms;
    link->is_late = false;
    const bool is_watched = link->fd >= 0;
    (void)pthread_mutex_unlock(&link->mutex);
    return is_watched;
}

static void set_end(struct directory_link *link, uint64_t end_at_ms)
{
    (void)pthread_mutex_lock(&link->mutex);
    link->end_at_ms = end_at_ms;
    (void)pthread_mutex_unlock(&link->mutex);
}

static bool is_late(struct directory_link *link)
{
    (void)pthread_mutex_lock(&link->mutex);
    const bool late = link->is_late;
    (void)pthread_mutex_unlock(&link->mutex);
    return late;
}

/* When the first of `count` attempts must end, for the others to get as long. */
static uint64_t share_of(uint64_t end_at_ms, size_t count)
{
    const uint64_t now_ms = clock_monotonic_ms();
    return now_ms < end_at_ms ? now_ms + (end_at_ms - now_ms) / count : end_at_ms;
}

struct status directory_link_status(struct directory_link *link, int code)
{
    if (code == LDAP_SUCCESS) {
        return OK;
    }
    if (is_late(link)) {
        return fail_as(STATUS_UNREACHABLE, CODED_DIRECTORY_TIMED_OUT());
    }
    const char *words = link->ldap->err2string(code);
    return code == LDAP_SERVER_DOWN ? fail_as(STATUS_UNREACHABLE, CODED_LINK_CONNECTION(words))
                                    : fail(STATUS_UNREACHABLE, "%s", words);
}

/* ---- URLs ---- */

struct url_list {
    char text[STORE_DIRECTORY_SIZE_MAX + 1];
    const char *urls[DIRECTORY_SERVERS_MAX];
    size_t count;
};

static bool is_url(const char *url)
{
    const size_t size = strncmp(url, "ldaps://", 8) == 0  ? 8
                        : strncmp(url, "ldap://", 7) == 0 ? 7
                                                          : 0;
    const char *host = url + size;
    return size > 0 && *host != '\0' && *host != ':' && host[strspn(host, HOST_CHARACTERS)] == '\0';
}

static struct status split_urls(const char *urls, struct url_list *out)
{
    char *rest = NULL;
    out->count = 0;
    (void)snprintf(out->text, sizeof out->text, "%s", urls);
    for (const char *url = strtok_r(out->text, ", ", &rest); url != NULL;
         url = strtok_r(NULL, ", ", &rest)) {
        if (out->count == DIRECTORY_SERVERS_MAX) {
            return fail_as(STATUS_INVALID, CODED_DIRECTORY_SERVERS_LIMIT(DIRECTORY_SERVERS_MAX));
        }
        /* The URL is not repeated, because it may hold a password. */
        if (!is_url(url)) {
            return fail_as(STATUS_INVALID, CODED_DIRECTORY_URL_FORM(out->count + 1));
        }
        out->urls[out->count++] = url;
    }
    return out->count > 0 ? OK : fail_as(STATUS_INVALID, CODED_DIRECTORY_URL_NEEDED());
}

struct status directory_urls_check(const char *urls)
{
    struct url_list list;
    return split_urls(urls, &list);
}

/* ---- Connecting ---- */

static struct status connect_address(struct directory_link *link, const struct addrinfo *address,
                                     uint64_t end_at_ms, int *out)
{
    const int fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0) {
        return fail_errno(errno, "connect");
    }
    if (!watch_socket(link, fd, end_at_ms) ||
        connect(fd, address->ai_addr, address->ai_addrlen) != 0) {
        const int error = errno;
        const bool is_timeout = is_late(link) || error == ETIMEDOUT;
        const struct status cause = fail_errno(is_timeout ? ETIMEDOUT : error, "connect");
        (void)close(fd);
        return fail_as(cause.code,
                       is_timeout ? CODED_LINK_TIMEOUT(&cause) : CODED_LINK_CONNECTION(&cause));
    }
    *out = fd;
    return OK;
}

static struct status connect_host(struct directory_link *link, const LDAPURLDesc *url,
                                  uint64_t end_at_ms, int *out)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
    struct addrinfo *addresses = NULL;
    char port[32];
    (void)decimal_write((uint64_t)url->lud_port, port);
    const int code = getaddrinfo(url->lud_host, port, &hints, &addresses);
    struct status status = fail_as(STATUS_UNREACHABLE, CODED_LINK_NAME(gai_strerror(code)));
    for (const struct addrinfo *address = addresses; address != NULL && failed(status);
         address = address->ai_next) {
        status = connect_address(link, address, share_of(end_at_ms, address->ai_next ? 2 : 1), out);
    }
    if (code == 0) {
        freeaddrinfo(addresses);
    }
    set_end(link, end_at_ms);
    return status;
}

static bool set_options(struct directory_link *link, const char *ca_path)
{
    const struct {
        int option;
        const void *value;
    } options[] = {
        {LDAP_OPT_PROTOCOL_VERSION, &(int){LDAP_VERSION3}},
        {LDAP_OPT_REFERRALS, LDAP_OPT_OFF},
        /* Any pointer means on. LDAP_OPT_ON would have to be linked. */
        {LDAP_OPT_RESTART, link},
        {LDAP_OPT_DEREF, &(int){LDAP_DEREF_NEVER}},
        /* With this limit set, libldap spins while it waits for the handshake. */
        {LDAP_OPT_NETWORK_TIMEOUT, &(struct timeval){.tv_sec = -1}},
        {LDAP_OPT_X_TLS_REQUIRE_CERT, &(int){LDAP_OPT_X_TLS_HARD}},
        {LDAP_OPT_X_TLS_REQUIRE_SAN, &(int){LDAP_OPT_X_TLS_TRY}},
        {LDAP_OPT_X_TLS_CACERTDIR, NULL},
        {LDAP_OPT_X_TLS_CACERTFILE, ca_path},
        {LDAP_OPT_X_TLS_PROTOCOL_MIN, &(int){LDAP_OPT_X_TLS_PROTOCOL_TLS1_2}},
        /* Last: it makes the context, and reads the CAs. */
        {LDAP_OPT_X_TLS_NEWCTX, &(int){0}},
    };
    bool good = true;
    for (size_t i = 0; good && i < COUNT(options); i++) {
        good = link->ldap->set_option(link->handle, options[i].option, options[i].value) == 0;
    }
    return good;
}

/* libldap takes several CAs only from a file. */
static struct status configure(struct directory_link *link, struct slice ca_pem)
{
    char path[64] = SYSTEM_CAS;
    const int fd = ca_pem.size == 0 ? -1 : memfd_create("directory-ca", MFD_CLOEXEC);
    struct status status = OK;
    if (ca_pem.size > 0) {
        status = fd < 0 ? fail_errno(errno, "hold the CA") : file_write_all(fd, ca_pem);
        (void)snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    }
    if (!failed(status) && !set_options(link, path)) {
        status = fail_as(STATUS_UNREACHABLE, CODED_DIRECTORY_CA_UNREADABLE());
    }
    if (fd >= 0) {
        (void)close(fd);
    }
    return status;
}

/* With GnuTLS, libldap ignores the lowest version. A cipher suite could say it, but then libldap leaks
 * its default suite, 8 KiB for each connection. */
static struct status check_tls_version(struct directory_link *link)
{
    char *name = NULL; /* "TLS1.2" or "TLSv1.2" */
    (void)link->ldap->get_option(link->handle, LDAP_OPT_X_TLS_VERSION, (void *)&name);
    const char *minor = name == NULL ? NULL : strstr(name, "1.");
    const bool is_good = minor != NULL && minor[2] >= '2';
    link->ldap->memfree(name);
    return is_good ? OK : fail_as(STATUS_UNREACHABLE, CODED_DIRECTORY_TLS_VERSION());
}

static struct status start_tls(struct directory_link *link, bool is_implicit)
{
    const int code = is_implicit ? link->ldap->install_tls(link->handle)
                                 : link->ldap->start_tls_s(link->handle, NULL, NULL);
    if (code == LDAP_CONNECT_ERROR && !is_late(link)) {
        return fail_as(STATUS_UNREACHABLE, CODED_DIRECTORY_UNTRUSTED());
    }
    const struct status status = directory_link_status(link, code);
    return failed(status) ? fail_as(status.code, CODED_DIRECTORY_START_TLS(&status))
                          : check_tls_version(link);
}

/* Active Directory answers "Invalid credentials" to all of these, and puts a Windows error code into
 * its diagnostic message ([MS-ERREF] 2.2). NULL for any other message. */
static const char *explain(const char *diagnostic)
{
    static const char *const reasons[][2] = {
        {"data 525,", "the account does not exist (525)"},
        {"data 52e,", "the name or the password is wrong (52e)"},
        {"data 530,", "the account may not sign in at this time (530)"},
        {"data 531,", "the account may not sign in from this machine (531)"},
        {"data 532,", "the password has expired (532)"},
        {"data 533,", "the account is disabled (533)"},
        {"data 701,", "the account has expired (701)"},
        {"data 773,", "the password must be changed (773)"},
        {"data 775,", "the account is locked out (775)"},
    };
    for (size_t i = 0; i < COUNT(reasons); i++) {
        if (strstr(diagnostic, reasons[i][0]) != NULL) {
            return reasons[i][1];
        }
    }
    return NULL;
}

/* The message is logged, and a server may repeat the password in it. */
static bool may_show(struct slice message, struct slice password)
{
    unsigned code;
    for (size_t at = 0; at < message.size; at++) {
        if (slice_control_at(message, at, &code) > 0) {
            return false;
        }
    }
    return message.size > 0 && slice_is_text(message) &&
           memmem(message.data, message.size, password.data, password.size) == NULL;
}

static struct status refusal_of(struct directory_link *link, int code, struct slice password)
{
    char *diagnostic = NULL;
    (void)link->ldap->get_option(link->handle, LDAP_OPT_DIAGNOSTIC_MESSAGE, (void *)&diagnostic);
    const char *reason = diagnostic == NULL ? NULL : explain(diagnostic);
    if (reason == NULL && may_show(slice_of(diagnostic), password)) {
        reason = diagnostic;
    }
    struct status status = fail(STATUS_UNAUTHORIZED, "%s", link->ldap->err2string(code));
    if (reason != NULL) {
        status = fail(STATUS_UNAUTHORIZED, "%s: %.*s", link->ldap->err2string(code),
                      SLICE_ARG(slice_cut(slice_of(reason), STATUS_MESSAGE_SIZE / 2)));
    }
    link->ldap->memfree(diagnostic);
    return status;
}

struct status directory_link_bind(struct directory_link *link, const char *dn,
                                  struct slice password)
{
    /* Servers take an empty password for an anonymous bind, and accept it (RFC 4513, 5.1.2). */
    if (password.size == 0 || dn[0] == '\0') {
        return fail_as(STATUS_UNAUTHORIZED, CODED_DIRECTORY_LOGIN_EMPTY());
    }
    struct secret copy = {0};
    const struct status status = secret_copy(&copy, password);
    if (failed(status)) {
        return status;
    }
    struct berval value = {.bv_len = copy.size, .bv_val = copy.pages};
    const int code =
        link->ldap->sasl_bind_s(link->handle, dn, LDAP_SASL_SIMPLE, &value, NULL, NULL, NULL);
    secret_release(&copy);
    if (code == LDAP_INVALID_CREDENTIALS || code == LDAP_INAPPROPRIATE_AUTH ||
        code == LDAP_CONSTRAINT_VIOLATION || code == LDAP_UNWILLING_TO_PERFORM) {
        return refusal_of(link, code, password);
    }
    return directory_link_status(link, code);
}

void directory_link_close(struct directory_link *link)
{
    if (link->handle != NULL) {
        (void)link->ldap->unbind_ext_s(link->handle, NULL, NULL);
        link->handle = NULL;
    }
    (void)watch_socket(link, -1, 0);
}

static struct status open_server(struct directory_link *link, const char *url, struct slice ca_pem,
                                 uint64_t end_at_ms)
{
    LDAPURLDesc *parts = NULL;
    int fd = -1;
    if (link->ldap->url_parse(url, &parts) != 0) {
        return fail_as(STATUS_UNREACHABLE, CODED_DIRECTORY_URL_INVALID());
    }
    const bool is_implicit = strcmp(parts->lud_scheme, "ldaps") == 0;
    struct status status = connect_host(link, parts, end_at_ms, &fd);
    link->ldap->free_urldesc(parts);
    if (failed(status)) {
        return status;
    }
    /* The handle owns the socket from here. */
    status =
        directory_link_status(link, link->ldap->init_fd(fd, LDAP_PROTO_TCP, url, &link->handle));
    if (failed(status)) {
        (void)close(fd);
        return status;
    }
    status = configure(link, ca_pem);
    return failed(status) ? status : start_tls(link, is_implicit);
}

struct status directory_link_open(struct directory_link *link, const struct directory_place *place,
                                  struct slice password, uint64_t end_at_ms)
{
    struct url_list list;
    struct status status = ldap_library_load(&link->ldap);
    status = failed(status) ? status : split_urls(place->urls.data, &list);
    if (failed(status)) {
        return status;
    }
    for (size_t i = 0; i < list.count; i++) {
        const size_t server = (link->server + i) % list.count;
        status = open_server(link, list.urls[server], place->ca_pem,
                             share_of(end_at_ms, list.count - i));
        if (!failed(status) && place->user.size > 0) {
            status = directory_link_bind(link, place->user.data, password);
            status = failed(status) ? fail_as(status.code, CODED_DIRECTORY_BIND(&status)) : OK;
        }
        if (!failed(status)) {
            link->server = server;
            set_end(link, end_at_ms);
            return OK;
        }
        directory_link_close(link);
        status = fail_as(STATUS_UNREACHABLE, CODED_DIRECTORY_SERVER(list.urls[server], &status));
    }
    return status;
}
