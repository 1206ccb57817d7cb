/*
 * The one form under which things are indexed: addresses, domains, URLs, digests, people.
 *
 * Nothing here repairs a text. What is not of its kind is refused, for a wrong key finds nothing
 * and a wrong observable accuses someone.
 *
 * A value gets its form in two steps. normalise_*() make the logged form, which records have held
 * since release 0.1.0 and which needs no library. unify_*() go on from there to the one form.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <arpa/inet.h>
#include <idn2.h>
#include <string.h>

#include "base/array.h"
#include "base/text.h"
#include "protocol/record.h"
#include "record_derived.h"
#include "unicode_fold.h"

#define LABEL_SIZE_MAX 63   /* RFC 1035. */
#define DOMAIN_SIZE_MAX 253 /* RFC 1035, as text. */
#define SHA256_DIGITS 64

static void copy_lower(struct slice text, char *out)
{
    const char *bytes = text.data;
    for (size_t i = 0; i < text.size; i++) {
        out[i] = byte_lower(bytes[i]);
    }
}

static struct slice without_brackets(struct slice text, char open, char close)
{
    const char *bytes = text.data;
    if (text.size >= 2 && bytes[0] == open && bytes[text.size - 1] == close) {
        return slice_part(text, 1, text.size - 1);
    }
    return text;
}

/* Letters a name may have; bytes above ASCII are of an internationalised name. */
static bool is_name_byte(char c)
{
    /* A bit for each byte: "-" and the digits, "_" and the small letters, and all above ASCII. */
    static const uint64_t bits[] = {UINT64_C(0x3FF) << '0' | UINT64_C(1) << '-',
                                    UINT64_C(0x3FFFFFF) << 'a' % 64 | UINT64_C(1) << '_' % 64,
                                    UINT64_MAX, UINT64_MAX};
    return (bits[(uint8_t)c / 64] >> (uint8_t)c % 64 & 1U) != 0;
}

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static bool all_digits(const char *text, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        if (!is_digit(text[i])) {
            return false;
        }
    }
    return size > 0;
}

/* More than one label, the last not a number: "1.2.3.4" is an address and "localhost" tells nobody
 * anything. */
static bool is_domain(const char *name, size_t size)
{
    size_t label = 0; /* Where the present one begins. */
    for (size_t i = 0; i < size; i++) {
        if (is_name_byte(name[i])) {
            continue;
        }
        if (name[i] != '.' || i == label || i - label > LABEL_SIZE_MAX) {
            return false;
        }
        label = i + 1;
    }
    return label > 0 && label < size && size - label <= LABEL_SIZE_MAX &&
           !all_digits(name + label, size - label);
}

static size_t normalise_domain(struct slice text, char *room)
{
    const char *bytes = text.data;
    if (text.size > 0 && bytes[text.size - 1] == '.') {
        text.size--;
    }
    if (text.size == 0 || text.size > DOMAIN_SIZE_MAX || !slice_is_text(text)) {
        return 0;
    }
    copy_lower(text, room);
    return is_domain(room, text.size) ? text.size : 0;
}

static size_t normalise_ip(struct slice text, char *room)
{
    char copy[INET6_ADDRSTRLEN];
    struct in6_addr v6;
    struct in_addr v4;
    text = without_brackets(text, '[', ']');
    (void)slice_skip_caseless(&text, "IPv6:"); /* As in a Received header (RFC 5321, 4.1.3). */
    if (!slice_to_text(text, copy, sizeof(copy))) {
        return 0;
    }
    if (strchr(copy, ':') == NULL) { /* inet_pton() takes version 4 in its canonical form only. */
        size_t size = inet_pton(AF_INET, copy, &v4) == 1 ? strlen(copy) : 0;
        memcpy(room, copy, size + 1);
        return size;
    }
    if (inet_pton(AF_INET6, copy, &v6) != 1) {
        return 0;
    }
    if (!IN6_IS_ADDR_V4MAPPED(&v6)) {
        return inet_ntop(AF_INET6, &v6, room, INET6_ADDRSTRLEN) != NULL ? strlen(room) : 0;
    }
    memcpy(&v4, &v6.s6_addr[12], sizeof(v4)); /* The address within ::ffff:0:0/96. */
    return inet_ntop(AF_INET, &v4, room, INET6_ADDRSTRLEN) != NULL ? strlen(room) : 0;
}

static size_t normalise_sha256(struct slice text, char *room)
{
    if (text.size != SHA256_DIGITS) {
        return 0;
    }
    copy_lower(text, room);
    for (size_t i = 0; i < text.size; i++) {
        if (!is_digit(room[i]) && !(room[i] >= 'a' && room[i] <= 'f')) {
            return 0;
        }
    }
    return text.size;
}

/* No blanks, no control bytes, nothing that could end a line or a quoted string elsewhere. */
static bool is_printable(struct slice text)
{
    const unsigned char *bytes = text.data;
    uint8_t bad = 0;
    /* Without an early end, the compiler tests 16 bytes at once. */
    for (size_t i = 0; i < text.size; i++) {
        bad |= (bytes[i] <= ' ') | (bytes[i] == 0x7f) | (bytes[i] == '<') | (bytes[i] == '>');
    }
    return bad == 0 && slice_is_text(text);
}

/* Where the host of a URL ends: port and path do not belong to it. */
static struct slice host_of(struct slice authority)
{
    const char *bytes = authority.data;
    const char *at = memrchr(bytes, '@', authority.size);
    if (at != NULL) {
        authority = slice_part(authority, (size_t)(at + 1 - bytes), authority.size);
        bytes = authority.data;
    }
    if (authority.size > 0 && bytes[0] == '[') {
        const char *end = memchr(bytes, ']', authority.size);
        return end != NULL ? slice_part(authority, 0, (size_t)(end + 1 - bytes))
                           : (struct slice){0};
    }
    const char *colon = memchr(bytes, ':', authority.size);
    if (colon == NULL) {
        return authority;
    }
    size_t host_size = (size_t)(colon - bytes);
    bool port_is_number = all_digits(colon + 1, authority.size - host_size - 1);
    return port_is_number || host_size + 1 == authority.size ? slice_part(authority, 0, host_size)
                                                             : (struct slice){0};
}

struct slice record_address_domain(struct slice address)
{
    const char *at = address.size > 0 ? memrchr(address.data, '@', address.size) : NULL;
    if (at == NULL) {
        return (struct slice){0};
    }
    return (struct slice){at + 1, address.size - (size_t)(at + 1 - (const char *)address.data)};
}

bool record_is_in_domain(struct slice name, struct slice domain)
{
    if (domain.size == 0 || name.size < domain.size) {
        return false;
    }
    const char *end = (const char *)name.data + name.size - domain.size;
    return strncasecmp(end, domain.data, domain.size) == 0 &&
           (name.size == domain.size || end[-1] == '.');
}

struct slice record_url_host(struct slice url)
{
    const char *mark = memmem(url.data, url.size, "://", 3);
    if (mark == NULL) {
        return (struct slice){0};
    }
    size_t from = (size_t)(mark + 3 - (const char *)url.data);
    size_t to = from;
    const char *bytes = url.data;
    while (to < url.size && bytes[to] != '/' && bytes[to] != '?' && bytes[to] != '#' &&
           bytes[to] != '\\') {
        to++;
    }
    return host_of(slice_part(url, from, to));
}

/* Of a URL in lower case, with its colon; NULL if the scheme is not known. */
static const char *default_port(const char *url, size_t size)
{
    static const char *const schemes[][2] = {
        {"http://", ":80"}, {"https://", ":443"}, {"ftp://", ":21"}};
    for (size_t i = 0; i < COUNT(schemes); i++) {
        size_t scheme_size = strlen(schemes[i][0]);
        if (size > scheme_size && memcmp(url, schemes[i][0], scheme_size) == 0) {
            return schemes[i][1];
        }
    }
    return NULL;
}

/* "user:password@" is a secret, and no part of what a URL points to. Returns the new size. */
static size_t remove_login(char *url, size_t size, size_t from, size_t host_start)
{
    const char *sign = memrchr(url + from, '@', host_start - from);
    size_t to = sign == NULL ? from : (size_t)(sign + 1 - url);
    if (memchr(url + from, ':', to - from) == NULL) {
        return size; /* A name alone may be evidence: "http://bank.example@evil.example". */
    }
    memmove(url + from, url + to, size - to);
    return size - (to - from);
}

static size_t normalise_url(struct slice text, char *room)
{
    if (text.size > RECORD_KEY_SIZE_MAX || !is_printable(text)) {
        return 0;
    }
    struct slice host = record_url_host(text);
    if (host.size == 0) {
        return 0;
    }
    size_t host_start = (size_t)((const char *)host.data - (const char *)text.data);
    char name[RECORD_KEY_SIZE_MAX + 1];
    bool sound = normalise_domain(host, name) > 0 || normalise_ip(host, name) > 0;
    memcpy(room, text.data, text.size);
    const char *mark = memmem(room, text.size, "://", 3);
    copy_lower(slice_part(text, 0, (size_t)(mark - room)), room);
    copy_lower(host, room + host_start);
    return sound && default_port(room, text.size) != NULL
               ? remove_login(room, text.size, (size_t)(mark + 3 - room), host_start)
               : 0;
}

/* The local part is compared without regard to case too: no mailbox of our time minds. */
static size_t normalise_address(struct slice text, char *room)
{
    text = without_brackets(text, '<', '>');
    if (text.size == 0 || text.size > MESSAGE_ADDRESS_SIZE_MAX || !is_printable(text)) {
        return 0;
    }
    const char *bytes = text.data;
    const char *at = memrchr(bytes, '@', text.size);
    if (at == NULL || at == bytes || at + 1 == bytes + text.size) {
        return 0;
    }
    copy_lower(text, room);
    return text.size;
}

static size_t normalise_message_id(struct slice text, char *room)
{
    text = without_brackets(text, '<', '>');
    if (text.size == 0 || text.size > MESSAGE_ID_SIZE_MAX || !is_printable(text)) {
        return 0;
    }
    memcpy(room, text.data, text.size);
    return text.size;
}

static size_t normalise_mid(struct slice text, char *room)
{
    const char *bytes = text.data;
    while (text.size > 1 && bytes[0] == '0') {
        text = slice_part(text, 1, text.size);
        bytes = text.data;
    }
    if (text.size > 16 || !all_digits(bytes, text.size)) { /* RECORD_NUMBER_MAX has 16 digits. */
        return 0;
    }
    memcpy(room, text.data, text.size);
    return text.size;
}

static size_t normalise(enum record_key_kind kind, struct slice text, char *room)
{
    switch (key_row_get(kind)->form) {
    case FORM_IP: return normalise_ip(text, room);
    case FORM_DOMAIN: return normalise_domain(text, room);
    case FORM_URL: return normalise_url(text, room);
    case FORM_SHA256: return normalise_sha256(text, room);
    case FORM_ADDRESS: return normalise_address(text, room);
    case FORM_MID: return normalise_mid(text, room);
    case FORM_MESSAGE_ID: return normalise_message_id(text, room);
    case FORM_NAME:
    case FORM_TERM:
    case FORM_VERBATIM:
    case FORM_PARTS: return record_derived_normalise(kind, text, room);
    }
    return 0;
}

/* ---- From the logged form to the one form ---- */

/* False, with nothing written, if the parts are longer than `size_max` together. They may lie in
 * `out`. */
static bool join(const struct slice *parts, size_t count, size_t size_max, char *out, size_t *size)
{
    char joined[RECORD_KEY_SIZE_MAX];
    size_t used = 0;
    for (size_t i = 0; i < count; i++) {
        if (parts[i].size > size_max - used) {
            return false;
        }
        if (parts[i].size > 0) {
            memcpy(joined + used, parts[i].data, parts[i].size);
        }
        used += parts[i].size;
    }
    memcpy(out, joined, used);
    *size = used;
    return true;
}

/*
 * The "xn--" form of a name that is not ASCII; 0 if it is no domain. The name is mapped here, since
 * libidn2's own table changes between versions. A name that IDNA refuses stays as it was mapped.
 */
static size_t unify_domain(struct slice text, char out[DOMAIN_SIZE_MAX + 1])
{
    char mapped[RECORD_KEY_SIZE_MAX + 1];
    char *encoded = NULL;
    if (text.size > RECORD_KEY_SIZE_MAX || !slice_is_text(text)) {
        return 0;
    }
    struct slice name = unicode_fold_host(text, mapped, RECORD_KEY_SIZE_MAX);
    mapped[name.size] = '\0';
    /* Symbols, which browsers take, pass only by the transitional rules. */
    if (!unicode_is_ascii(name) && unicode_is_known(name) &&
        (idn2_to_ascii_8z(mapped, &encoded, IDN2_NONTRANSITIONAL) == IDN2_OK ||
         idn2_to_ascii_8z(mapped, &encoded, IDN2_TRANSITIONAL) == IDN2_OK)) {
        /* libidn2 drops what no name can have, such as a blank, instead of refusing it. */
        bool is_sound = true;
        for (size_t i = 0; i < name.size; i++) {
            is_sound = is_sound && (is_name_byte(mapped[i]) || mapped[i] == '.');
        }
        name = is_sound ? slice_of(encoded) : name;
    }
    size_t size = normalise_domain(name, out);
    idn2_free(encoded);
    return size;
}

/* A host in its one form, or as it is if it has no other. */
static struct slice unify_host(struct slice host, char out[DOMAIN_SIZE_MAX + 1])
{
    size_t size = unicode_is_ascii(host) ? 0 : unify_domain(host, out);
    return size == 0 ? host : (struct slice){.data = out, .size = size};
}

struct url_parts {
    struct slice before_host;
    struct slice host;
    /* With its colon. */
    struct slice port;
    struct slice rest;
};

/* Of a URL that normalise_url() has made. */
static struct url_parts split_url(struct slice url)
{
    const char *bytes = url.data;
    struct slice host = record_url_host(url);
    size_t start = (size_t)((const char *)host.data - bytes);
    size_t port = start + host.size;
    size_t rest = port;
    while (rest < url.size && (bytes[rest] == ':' || is_digit(bytes[rest]))) {
        rest++;
    }
    return (struct url_parts){slice_part(url, 0, start), host, slice_part(url, port, rest),
                              slice_part(url, rest, url.size)};
}

static bool begins_with_one_of(struct slice text, const char *bytes)
{
    return text.size > 0 && strchr(bytes, *(const char *)text.data) != NULL;
}

/* The digits of a port without their leading zeros; empty for a colon alone and for `usual`. */
static struct slice unify_port(struct slice port, const char *usual)
{
    const char *bytes = port.data;
    size_t from = port.size > 0 ? 1 : 0;
    if (all_digits(bytes + from, port.size - from)) {
        while (from + 1 < port.size && bytes[from] == '0') {
            from++;
        }
    }
    const struct slice digits = slice_part(port, from, port.size);
    return slice_equal(digits, slice_of(usual + 1)) ? (struct slice){0} : digits;
}

/* If the text ends with "&amp;" or the likes of "&#43;": its size with the character instead. */
static size_t decode_last_reference(char *text, size_t size)
{
    const size_t longest = strlen("&#126;");
    const size_t tail = size < longest ? size : longest;
    char *sign = memrchr(text + size - tail, '&', tail);
    if (sign == NULL || text[size - 1] != ';') {
        return size;
    }
    const struct slice name = {sign + 1, (size_t)(text + size - sign) - 2};
    unsigned code = slice_equal(name, slice_of("amp")) ? '&' : 0;
    if (begins_with_one_of(name, "#") && all_digits(sign + 2, name.size - 1)) {
        for (size_t i = 1; i < name.size; i++) {
            code = code * 10 + (unsigned)(sign[i + 1] - '0');
        }
    }
    if (code <= ' ' || code > '~' || code == '<' || code == '>') {
        return size;
    }
    *sign = (char)code;
    return (size_t)(sign - text) + 1;
}

/* A gateway logs a link as the mail's HTML has it, a proxy as the browser has decoded it. What is
 * decoded is looked at again, so that the one form is its own form. Returns the new size. */
static size_t decode_references(char *text, size_t size)
{
    size_t end = 0;
    for (size_t i = 0; i < size; i++) {
        text[end++] = text[i];
        for (size_t before = 0; before != end && text[end - 1] == ';';) {
            before = end;
            end = decode_last_reference(text, end);
        }
    }
    return end;
}

/* As RFC 3986, 6.2.3: without an empty or default port, and with "/" for an empty path. */
static size_t unify_url(char *url, size_t size)
{
    char host[DOMAIN_SIZE_MAX + 1];
    struct url_parts old = split_url((struct slice){.data = url, .size = size});
    if (memchr(old.rest.data, ';', old.rest.size) != NULL) {
        size -= old.rest.size;
        old.rest.size = decode_references(url + size, old.rest.size);
        size += old.rest.size;
    }
    const struct slice port = unify_port(old.port, default_port(url, size));
    const struct slice parts[] = {
        old.before_host,
        unify_host(old.host, host),
        slice_of(port.size > 0 ? ":" : ""),
        port,
        slice_of(old.rest.size == 0 || begins_with_one_of(old.rest, "?#") ? "/" : ""),
        old.rest,
    };
    (void)join(parts, COUNT(parts), RECORD_KEY_SIZE_MAX, url, &size);
    return size;
}

struct slice record_address_unquote(struct slice address, char buffer[MESSAGE_ADDRESS_SIZE_MAX])
{
    struct slice rest = address;
    if (!slice_skip(&rest, "\"")) {
        return address;
    }
    /* The specials of RFC 5322 need the quotes. */
    const struct slice name = slice_before_any(rest, " \"(),:;<>@[\\]");
    const struct slice parts[] = {name, slice_after(rest, name.size + 1)};
    size_t size = 0;
    return name.size > 0 && slice_begins(slice_after(rest, name.size), "\"@") &&
                   join(parts, COUNT(parts), MESSAGE_ADDRESS_SIZE_MAX, buffer, &size)
               ? (struct slice){buffer, size}
               : address;
}

static size_t unify_address(char *address, size_t size)
{
    char name[RECORD_KEY_SIZE_MAX];
    char host[DOMAIN_SIZE_MAX + 1];
    const struct slice old = {.data = address, .size = size};
    const struct slice mailbox = record_mailbox_of(old);
    const struct slice parts[] = {unicode_lower(mailbox, name, sizeof name), slice_of("@"),
                                  unify_host(slice_part(old, mailbox.size + 1, size), host)};
    (void)join(parts, COUNT(parts), MESSAGE_ADDRESS_SIZE_MAX, address, &size);
    return size;
}

static size_t unify(enum record_key_kind kind, struct slice text, char *out)
{
    const enum key_form form = key_row_get(kind)->form;
    size_t size = form == FORM_DOMAIN && !unicode_is_ascii(text) ? unify_domain(text, out) : 0;
    if (size > 0) {
        return size;
    }
    size = normalise(kind, text, out);
    if (size > 0 && form == FORM_URL) {
        return unify_url(out, size);
    }
    if (size > 0 && form == FORM_ADDRESS) {
        size = record_address_unquote((struct slice){out, size}, out).size;
        return unicode_is_ascii(text) ? size : unify_address(out, size);
    }
    return size;
}

static bool finish(char *value, size_t size, struct slice *out)
{
    value[size] = '\0';
    *out = size == 0 ? (struct slice){0} : (struct slice){.data = value, .size = size};
    return size > 0;
}

bool record_key_normalise(enum record_key_kind kind, struct slice text,
                          char room[RECORD_KEY_SIZE_MAX + 1], struct slice *out)
{
    return finish(room, text.size == 0 ? 0 : unify(kind, text, room), out);
}

bool record_key_as_logged(enum record_key_kind kind, struct slice text,
                          char room[RECORD_KEY_SIZE_MAX + 1], struct slice *out)
{
    return finish(room, text.size == 0 ? 0 : normalise(kind, text, room), out);
}

bool record_domain_decode(struct slice text, char buffer[RECORD_KEY_SIZE_MAX + 1],
                          struct slice *out)
{
    char *decoded = NULL;
    if (!record_key_normalise(RECORD_KEY_DOMAIN, text, buffer, out)) {
        return false;
    }
    if (idn2_to_unicode_8z8z(buffer, &decoded, 0) == IDN2_OK &&
        strlen(decoded) <= RECORD_KEY_SIZE_MAX) {
        out->size = (size_t)(stpcpy(buffer, decoded) - buffer);
    }
    idn2_free(decoded);
    return true;
}

/* ---- Keys of earlier levels ---- */

static bool may_be_international(struct slice text)
{
    return !unicode_is_ascii(text) || memmem(text.data, text.size, "xn--", 4) != NULL;
}

static struct slice older_url(struct slice url, char *out)
{
    const struct url_parts split = split_url(url);
    bool is_root = split.rest.size <= 1 ||
                   begins_with_one_of(slice_part(split.rest, 1, split.rest.size), "?#");
    bool may_be_escaped = memchr(url.data, '&', url.size) != NULL || /* As "&amp;" and "&#43;". */
                          memchr(url.data, '+', url.size) != NULL;
    if (is_root || may_be_escaped || may_be_international(split.host)) {
        return slice_of(RECORD_KEY_OVERFLOW);
    }
    const struct slice parts[] = {split.before_host, split.host,
                                  slice_of(default_port(url.data, url.size)), split.rest};
    size_t size = 0;
    if (split.port.size == 0) {
        (void)join(parts, COUNT(parts), RECORD_KEY_SIZE_MAX, out, &size);
    }
    return (struct slice){.data = out, .size = size};
}

struct slice record_key_older(const struct record_key *key, struct slice text,
                              char out[RECORD_KEY_SIZE_MAX + 1])
{
    if (key->kind == RECORD_KEY_URL) {
        return unicode_is_ascii(record_url_host(text)) ? older_url(key->value, out)
                                                       : slice_of(RECORD_KEY_OVERFLOW);
    }
    bool has_sharp_s =
        key->kind == RECORD_KEY_WORD && memmem(key->value.data, key->value.size, "ss", 2) != NULL;
    bool has_changed = key->kind != RECORD_KEY_MESSAGE_ID &&
                       (has_sharp_s || !unicode_is_ascii(text) || may_be_international(key->value));
    const bool is_new = key_row_level(key_row_get(key->kind), key->value) >= RECORD_KEYS_LEVEL;
    return is_new || has_changed ? slice_of(RECORD_KEY_OVERFLOW) : (struct slice){0};
}

/* ---- Internal addresses ---- */

struct ip_range {
    int family;
    uint8_t first[4]; /* The first bits of the network; the ranges below need no more. */
    unsigned bits;
};

static const struct ip_range internal_ranges[] = {
    {AF_INET, {0}, 8},            /* This network. */
    {AF_INET, {10}, 8},           /* Private. */
    {AF_INET, {100, 64}, 10},     /* Shared by carriers. */
    {AF_INET, {127}, 8},          /* Loopback. */
    {AF_INET, {169, 254}, 16},    /* Link-local. */
    {AF_INET, {172, 16}, 12},     /* Private. */
    {AF_INET, {192, 168}, 16},    /* Private. */
    {AF_INET, {224}, 3},          /* Multicast and reserved. */
    {AF_INET6, {0xfc}, 7},        /* Unique local. */
    {AF_INET6, {0xfe, 0x80}, 10}, /* Link-local. */
    {AF_INET6, {0xff}, 8},        /* Multicast. */
};

static bool in_range(const struct ip_range *range, const uint8_t *address)
{
    for (unsigned bit = 0; bit < range->bits; bit++) {
        unsigned mask = 0x80U >> (bit % 8U);
        if (((range->first[bit / 8U] ^ address[bit / 8U]) & mask) != 0) {
            return false;
        }
    }
    return true;
}

bool record_ip_is_internal(struct slice ip)
{
    char text[INET6_ADDRSTRLEN];
    uint8_t address[sizeof(struct in6_addr)] = {0};
    if (!slice_to_text(ip, text, sizeof(text))) {
        return false;
    }
    int family = strchr(text, ':') != NULL ? AF_INET6 : AF_INET;
    if (inet_pton(family, text, address) != 1) {
        return false;
    }
    struct in6_addr v6;
    memcpy(&v6, address, sizeof(v6));
    if (family == AF_INET6 && (IN6_IS_ADDR_UNSPECIFIED(&v6) || IN6_IS_ADDR_LOOPBACK(&v6))) {
        return true;
    }
    for (size_t i = 0; i < COUNT(internal_ranges); i++) {
        if (internal_ranges[i].family == family && in_range(&internal_ranges[i], address)) {
            return true;
        }
    }
    return false;
}
