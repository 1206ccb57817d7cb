/*
 * The checks of an entry. Its names reach a command line, so each has a narrow
 * alphabet.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "entry_form.h"

#include <stdlib.h>

#define DIGITS "0123456789"
#define ALPHANUMERIC DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
#define NAME_LETTERS ALPHANUMERIC ".-_"
#define SSH_PORT 22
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

static bool is_fingerprint(struct slice text)
{
    static const char start[] = "SHA256:";
    return text.size == strlen(start) + HASH_DIGITS &&
           memcmp(text.data, start, strlen(start)) == 0 &&
           is_made_of((struct slice){(const char *)text.data + strlen(start), HASH_DIGITS},
                      ALPHANUMERIC "+/");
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

static struct status read_ssh(const struct rpc_entry_add *params, struct arena *arena,
                              struct entry_access *out)
{
    const char *text = arena_copy(arena, params->ssh).data;
    out->ssh_port = SSH_PORT;
    const char *rest = text == NULL ? NULL : read_address(text, &out->ssh_host, &out->ssh_port);
    if (rest == NULL || rest[0] != '\0') {
        return fail(STATUS_INVALID, "the address for SSH must be HOST, HOST:PORT or [IPV6]:PORT");
    }
    out->ssh_user = params->ssh_user.size > 0 ? params->ssh_user : slice_of("muster");
    out->machine = params->machine.size > 0 ? params->machine : out->ssh_host;
    out->host_key = params->host_key;
    out->allows_sha1 = params->sha1;
    return OK;
}

struct status entry_form_read(const struct rpc_entry_add *params, struct arena *arena,
                              struct entry_access *out)
{
    *out = (struct entry_access){
        .name = params->name, .serial = params->serial, .machine = params->machine};
    if (params->name.size == 0 || params->serial.size == 0 || params->ssh.size == 0) {
        return fail(STATUS_INVALID, "an appliance needs a name, a serial number, and an address");
    }
    if (!is_made_of(params->name, NAME_LETTERS) || !is_made_of(params->serial, NAME_LETTERS) ||
        !is_made_of(params->machine, NAME_LETTERS) || !is_made_of(params->ssh_user, NAME_LETTERS)) {
        return fail(STATUS_INVALID,
                    "names and serial numbers have only letters, digits, '.', '-' and '_'");
    }
    return read_ssh(params, arena, out);
}

struct status entry_form_check(const struct rpc_entry_add *params, const struct entries_view *view)
{
    const struct appliance_entry *all = view->entries.items;
    if (!is_fingerprint(params->host_key)) {
        return fail(STATUS_INVALID,
                    "the host key must be a fingerprint as `ssh-keygen -l` prints it: SHA256:...");
    }
    for (size_t i = 0; i < view->entries.count; i++) {
        const bool is_same = slice_equal(all[i].access.name, params->name);
        if (is_same && !params->replace) {
            return fail(STATUS_REFUSED, "%.*s was already added\nTo change it, use --replace.",
                        SLICE_ARG(params->name));
        }
        if (!is_same && slice_equal(all[i].access.serial, params->serial)) {
            return fail(STATUS_REFUSED, "this serial number was already added as %.*s",
                        SLICE_ARG(all[i].access.name));
        }
    }
    return OK;
}
