/*
 * The checks of an entry. Its names reach a command line, a URL and a header, so each has a narrow
 * alphabet.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "entry_form.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/x509.h"
#include "catalogue/appliance_calls.h"
#include "node/view_text.h"
#include "store/values.h"

#define DIGITS "0123456789"
#define ALPHANUMERIC DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
#define NAME_LETTERS ALPHANUMERIC ".-_"
#define SSH_PORT 22
#define REST_PORT 6443
/* Of a SHA-256 in base64, without padding. */
#define HASH_DIGITS 43

/* True of the empty text. */
static bool is_made_of(struct slice text, const char *letters)
{
    const char *bytes = text.data;
    for (size_t i = 0; i < text.size; i++) {
        if (bytes[i] == '\0' || strchr(letters, bytes[i]) == NULL) {
            return false;
        }
    }
    return text.size == 0 || bytes[0] != '-';
}

static bool is_pin(struct slice pin, const char *start, const char *end)
{
    const char *text = pin.data;
    return pin.size == strlen(start) + HASH_DIGITS + strlen(end) &&
           memcmp(text, start, strlen(start)) == 0 &&
           is_made_of((struct slice){text + strlen(start), HASH_DIGITS}, ALPHANUMERIC "+/") &&
           memcmp(text + pin.size - strlen(end), end, strlen(end)) == 0;
}

/* "HOST" or "[IPV6]", and perhaps ":PORT". Returns what follows, or NULL. */
static const char *read_address(const char *text, struct slice *host, uint64_t *port)
{
    const bool is_bracketed = text[0] == '[';
    text += is_bracketed;
    *host =
        (struct slice){text, strspn(text, is_bracketed ? DIGITS "abcdefABCDEF:." : NAME_LETTERS)};
    text += host->size;
    if (host->size == 0 || *(const char *)host->data == '-' || (is_bracketed && text[0] != ']')) {
        return NULL;
    }
    text += is_bracketed;
    if (text[0] != ':') {
        return text;
    }
    const size_t size = strspn(text + 1, DIGITS);
    *port = size == 0 ? 0 : strtoull(text + 1, NULL, 10);
    return *port > 0 && *port <= UINT16_MAX ? text + 1 + size : NULL;
}

static struct slice user_of(const struct rpc_entry_add *params)
{
    return params->ssh_user.size > 0 ? params->ssh_user : slice_of("muster");
}

static struct status read_ssh(const struct rpc_entry_add *params, struct arena *arena,
                              struct entry_access *out)
{
    const char *text = arena_copy(arena, params->ssh).data;
    out->ssh_port = SSH_PORT;
    const char *rest = read_address(text, &out->ssh_host, &out->ssh_port);
    if (rest == NULL || rest[0] != '\0') {
        return fail_as(STATUS_INVALID, CODED_LOGIN_FORM_SSH());
    }
    out->ssh_user = user_of(params);
    out->machine = params->machine.size > 0 ? params->machine : out->ssh_host;
    out->host_key = params->host_key;
    out->allows_sha1 = params->sha1;
    return OK;
}

/* The base that `path` is or abbreviates; NULL if there is none. */
static const char *base_of(const char *path)
{
    static const char *const bases[] = {ENTRY_BASE_OF_GATEWAY, ENTRY_BASE_OF_MANAGER};
    size_t size = strlen(path);
    if (size > 0 && path[size - 1] == '/') {
        size--;
    }
    for (size_t i = 0; i < COUNT(bases); i++) {
        if (strncmp(path, bases[i], size) == 0 &&
            (bases[i][size] == '/' || bases[i][size] == '\0')) {
            return bases[i];
        }
    }
    return NULL;
}

static struct status read_rest(const struct rpc_entry_add *params, struct arena *arena,
                               struct entry_access *out)
{
    static const char scheme[] = "https://";
    const char *text = arena_copy(arena, params->rest_url).data;
    struct slice host = {0};
    uint64_t port = REST_PORT;
    const char *path = strncmp(text, scheme, strlen(scheme)) == 0
                           ? read_address(text + strlen(scheme), &host, &port)
                           : NULL;
    const char *base = path == NULL ? NULL : base_of(path);
    if (base == NULL) {
        return fail_as(STATUS_INVALID, CODED_LOGIN_FORM_URL());
    }
    const bool is_ipv6 = text[strlen(scheme)] == '[';
    out->rest_url = view_text(arena, "%s%s%.*s%s:%u%s", scheme, is_ipv6 ? "[" : "", SLICE_ARG(host),
                              is_ipv6 ? "]" : "", (unsigned)port, base);
    if (entry_is_manager(out) && params->cluster.size > 0) {
        return fail_as(STATUS_INVALID, CODED_LOGIN_FORM_MANAGER());
    }
    if (out->rest_url.size == 0 || out->rest_url.size > STORE_URL_SIZE_MAX) {
        return fail_as(STATUS_INVALID, CODED_LOGIN_FORM_URL_TOO_LONG());
    }
    out->rest_user = params->rest_user.size > 0 ? params->rest_user : user_of(params);
    out->rest_pin = params->certificate;
    out->rest_ca = params->rest_ca;
    out->machine = out->machine.size > 0 ? out->machine : host;
    return OK;
}

struct status entry_form_read(const struct rpc_entry_add *params, struct arena *arena,
                              struct entry_access *out)
{
    *out = (struct entry_access){.name = params->name,
                                 .serial = params->serial,
                                 .machine = params->machine,
                                 .cluster = params->cluster};
    if (params->name.size == 0 || params->serial.size == 0 ||
        params->ssh.size + params->rest_url.size == 0) {
        return fail_as(STATUS_INVALID, CODED_LOGIN_FORM_INCOMPLETE());
    }
    if (!is_made_of(params->name, NAME_LETTERS) || !is_made_of(params->serial, NAME_LETTERS) ||
        !is_made_of(params->machine, NAME_LETTERS) || !is_made_of(params->cluster, NAME_LETTERS) ||
        !is_made_of(params->ssh_user, NAME_LETTERS) ||
        !is_made_of(params->rest_user, NAME_LETTERS "@")) {
        return fail_as(STATUS_INVALID, CODED_LOGIN_FORM_LETTERS());
    }
    const struct status status = params->ssh.size > 0 ? read_ssh(params, arena, out) : OK;
    return failed(status) || params->rest_url.size == 0 ? status : read_rest(params, arena, out);
}

static struct status check_rest(const struct rpc_entry_add *params)
{
    uint8_t hash[X509_HASH_SIZE];
    if (params->rest_url.size == 0) {
        return params->password.size + params->certificate.size + params->rest_ca.size == 0
                   ? OK
                   : fail_as(STATUS_INVALID, CODED_LOGIN_FORM_NO_URL());
    }
    if (params->password.size == 0) {
        return fail_as(STATUS_INVALID, CODED_LOGIN_FORM_NO_PASSWORD());
    }
    if (params->rest_ca.size == 0) {
        return is_pin(params->certificate, "sha256//", "=")
                   ? OK
                   : fail_as(STATUS_INVALID, CODED_LOGIN_FORM_PIN());
    }
    if (params->certificate.size > 0) {
        return fail_as(STATUS_INVALID, CODED_LOGIN_FORM_PIN_AND_CA());
    }
    /* Every viewer can read this text. */
    const bool has_key =
        memmem(params->rest_ca.data, params->rest_ca.size, "PRIVATE", strlen("PRIVATE")) != NULL;
    return has_key || failed(x509_fingerprint(params->rest_ca, hash))
               ? fail_as(STATUS_INVALID, CODED_LOGIN_FORM_CA())
               : OK;
}

struct status entry_form_check(const struct rpc_entry_add *params, const struct entries_view *view)
{
    const struct appliance_entry *all = view->entries.items;
    const struct status status = check_rest(params);
    if (failed(status)) {
        return status;
    }
    if (params->ssh.size > 0 && !is_pin(params->host_key, "SHA256:", "")) {
        return fail_as(STATUS_INVALID, CODED_LOGIN_FORM_HOST_KEY());
    }
    for (size_t i = 0; i < view->entries.count; i++) {
        const bool is_same = slice_equal(all[i].access.name, params->name);
        if (is_same && !params->replace) {
            return fail_as(STATUS_REFUSED, CODED_LOGIN_FORM_NAME_TAKEN(params->name));
        }
        if (!is_same && entry_serials_equal(all[i].access.serial, params->serial)) {
            return fail_as(STATUS_REFUSED, CODED_LOGIN_FORM_SERIAL_TAKEN(all[i].access.name));
        }
    }
    return OK;
}
