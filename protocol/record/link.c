/*
 * The wrappers, one row each, and how each encodes its target.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/link.h"

#include <string.h>
#include <strings.h>

/* In the order of their values (RFC 4648, section 5). */
static const char base64_digits[] =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

/* A link that is being decoded. A size above LINK_SIZE_MAX says that it did not fit. */
struct target {
    char bytes[LINK_SIZE_MAX];
    size_t size;
};

static void put(struct target *target, char byte)
{
    if (target->size < LINK_SIZE_MAX) {
        target->bytes[target->size] = byte;
    }
    target->size++;
}

/* A browser sends a blank as "%20". */
static void put_decoded(struct target *target, char byte)
{
    if (byte != ' ') {
        put(target, byte);
        return;
    }
    put(target, '%');
    put(target, '2');
    put(target, '0');
}

/* ---- Reading ---- */

static struct slice after(struct slice text, size_t size)
{
    return (struct slice){.data = (const char *)text.data + size, .size = text.size - size};
}

/* The text before the first of these bytes, or all of it. */
static struct slice before_any(struct slice text, const char *ends)
{
    const char *bytes = text.data;
    size_t size = 0;
    while (size < text.size && (bytes[size] == '\0' || strchr(ends, bytes[size]) == NULL)) {
        size++;
    }
    return (struct slice){.data = bytes, .size = size};
}

/* Take a prefix off the text, in any letter case. */
static bool skip(struct slice *text, const char *prefix)
{
    const size_t size = strlen(prefix);
    if (text->size < size || strncasecmp(text->data, prefix, size) != 0) {
        return false;
    }
    *text = after(*text, size);
    return true;
}

/* The value of the first parameter that begins with `name`, such as "url=". A gateway logs a link as
 * the mail's HTML has it, so "&amp;" separates parameters too. */
static struct slice find_parameter(struct slice path, const char *name)
{
    struct slice rest = before_any(path, "#");
    rest = after(rest, before_any(rest, "?").size);
    while (rest.size > 0) {
        struct slice pair = before_any(after(rest, 1), "&");
        rest = after(rest, 1 + pair.size);
        (void)skip(&pair, "amp;");
        if (skip(&pair, name)) {
            return pair;
        }
    }
    return rest;
}

/* -1 if the byte is none of the digits. */
static int value_of(char byte, const char *digits)
{
    const char *found = byte == '\0' ? NULL : strchr(digits, byte);
    return found == NULL ? -1 : (int)(found - digits);
}

static int hex_value(char byte)
{
    const int lower = value_of(byte, "0123456789abcdef");
    return lower >= 0 ? lower : value_of(byte, "0123456789ABCDEF");
}

/* Two hexadecimal digits after `escape` are a byte, and `slash` stands for "/". */
static void decode_escapes(struct slice text, char escape, char slash, struct target *out)
{
    const char *bytes = text.data;
    for (size_t i = 0; i < text.size; i++) {
        if (bytes[i] == escape && i + 2 < text.size && hex_value(bytes[i + 1]) >= 0 &&
            hex_value(bytes[i + 2]) >= 0) {
            put_decoded(out, (char)(hex_value(bytes[i + 1]) * 16 + hex_value(bytes[i + 2])));
            i += 2;
        } else {
            put(out, (char)(bytes[i] == slash ? '/' : bytes[i]));
        }
    }
}

/* Up to the first byte that is no digit. */
static void decode_base64(struct slice text, struct target *out)
{
    const char *bytes = text.data;
    unsigned bits = 0;
    unsigned count = 0;
    for (size_t i = 0; i < text.size && value_of(bytes[i], base64_digits) >= 0; i++) {
        bits = bits << 6U | (unsigned)value_of(bytes[i], base64_digits);
        count += 6;
        if (count >= 8) {
            count -= 8;
            put(out, (char)(bits >> count & 0xFFU));
        }
    }
}

/* ---- The wrappers: each gets what follows its path, and leaves `out` empty if that is no target ---- */

static void unwrap_cisco(struct slice rest, struct target *out)
{
    const struct slice token = before_any(rest, "/?#");
    rest = after(rest, token.size);
    if (token.size > 0 && skip(&rest, "/")) {
        decode_escapes(rest, '%', '/', out);
    }
}

static void unwrap_safe_links(struct slice rest, struct target *out)
{
    decode_escapes(find_parameter(rest, "url="), '%', '/', out);
}

/* A result of a search has its target in `url`, and the words that were searched in `q`. */
static void unwrap_google(struct slice rest, struct target *out)
{
    const struct slice url = find_parameter(rest, "url=");
    if (before_any(rest, "?").size == 0) {
        decode_escapes(url.size > 0 ? url : find_parameter(rest, "q="), '%', '/', out);
    }
}

static void unwrap_proofpoint_2(struct slice rest, struct target *out)
{
    decode_escapes(find_parameter(rest, "u="), '-', '_', out);
}

/* Move `count` bytes, or characters of UTF-8, from the removed ones to the target. */
static bool restore(struct slice *removed, size_t count, bool counts_bytes, struct target *out)
{
    const char *bytes = removed->data;
    size_t size = 0;
    for (; count > 0 && size < removed->size; count--) {
        do {
            put_decoded(out, bytes[size++]);
        } while (!counts_bytes && size < removed->size && ((uint8_t)bytes[size] & 0xC0U) == 0x80U);
    }
    *removed = after(*removed, size);
    return count == 0;
}

/* "*" stands for one removed character, and "**A", "**B" ... for a run of 2, 3 ... False unless they
 * use up exactly what was removed. */
static bool restore_all(struct slice text, struct slice removed, bool counts_bytes,
                        struct target *out)
{
    const char *bytes = text.data;
    bool fits = true;
    out->size = 0;
    for (size_t i = 0; fits && i < text.size; i++) {
        const int run =
            i + 2 < text.size && bytes[i + 1] == '*' ? value_of(bytes[i + 2], base64_digits) : -1;
        if (bytes[i] != '*') {
            put(out, bytes[i]);
        } else if (run < 0) {
            fits = restore(&removed, 1, false, out);
        } else {
            fits = restore(&removed, (size_t)run + 2, counts_bytes, out);
            i += 2;
        }
    }
    return fits && removed.size == 0;
}

/* Some mail programs make one slash of the two after the scheme, since they stand in a path. */
static void restore_slash(struct target *target)
{
    const size_t colon = before_any((struct slice){target->bytes, target->size}, ":/").size;
    char *at = target->bytes + colon;
    if (colon + 2 < target->size && at[0] == ':' && at[1] == '/' && at[2] != '/') {
        memmove(at + 2, at + 1, target->size - colon - 1);
        target->size++;
    }
}

/* The end is the last "__;", since the target may be such a link itself. Decoders disagree on whether
 * a run counts bytes or characters; at most one of them uses up the removed ones, unless both agree. */
static void unwrap_proofpoint_3(struct slice rest, struct target *out)
{
    struct target removed;
    size_t end = rest.size;
    while (end >= 3 && memcmp((const char *)rest.data + end - 3, "__;", 3) != 0) {
        end--;
    }
    if (end < 3) {
        return;
    }
    const struct slice text = {.data = rest.data, .size = end - 3};
    removed.size = 0;
    decode_base64(after(rest, end), &removed);
    const struct slice characters = {.data = removed.bytes, .size = removed.size};
    if (removed.size > LINK_SIZE_MAX ||
        !(restore_all(text, characters, true, out) || restore_all(text, characters, false, out))) {
        out->size = 0;
    } else if (out->size < LINK_SIZE_MAX) {
        restore_slash(out);
    }
}

static const struct wrapper {
    /* With its subdomains. "?" is any letter. */
    const char *domain;
    /* How the path begins. */
    const char *path;
    void (*unwrap)(struct slice rest, struct target *out);
} wrappers[] = {
    {"secure-web.cisco.com", "/", unwrap_cisco},
    {"safelinks.protection.outlook.com", "", unwrap_safe_links},
    {"safelinks.protection.office365.us", "", unwrap_safe_links},
    {"google.com", "/url", unwrap_google},
    {"google.??", "/url", unwrap_google},
    {"google.co.??", "/url", unwrap_google},
    {"google.com.??", "/url", unwrap_google},
    {"urldefense.proofpoint.com", "/v2/url", unwrap_proofpoint_2},
    {"urldefense.proofpoint.com", "/v3/__", unwrap_proofpoint_3},
    {"urldefense.com", "/v2/url", unwrap_proofpoint_2},
    {"urldefense.com", "/v3/__", unwrap_proofpoint_3},
    {"urldefense.us", "/v2/url", unwrap_proofpoint_2},
    {"urldefense.us", "/v3/__", unwrap_proofpoint_3},
};

static bool is_in_domain(struct slice host, const char *domain)
{
    const char *bytes = host.data;
    size_t left = host.size;
    for (size_t i = strlen(domain); i > 0; i--, left--) {
        if (left == 0) {
            return false;
        }
        const char byte = bytes[left - 1];
        const char lower = (char)(byte >= 'A' && byte <= 'Z' ? byte - 'A' + 'a' : byte);
        if (domain[i - 1] == '?' ? lower < 'a' || lower > 'z' : lower != domain[i - 1]) {
            return false;
        }
    }
    return left == 0 || bytes[left - 1] == '.';
}

/* Take the outermost wrapper off. */
static bool unwrap_once(struct slice link, struct target *out)
{
    struct slice rest = link;
    if (!skip(&rest, "https://") && !skip(&rest, "http://")) {
        return false;
    }
    const struct slice host = record_url_host(link);
    const struct slice path = after(rest, before_any(rest, "/?#\\").size);
    out->size = 0;
    for (size_t i = 0; out->size == 0 && i < sizeof wrappers / sizeof wrappers[0]; i++) {
        rest = path;
        if (is_in_domain(host, wrappers[i].domain) && skip(&rest, wrappers[i].path)) {
            wrappers[i].unwrap(rest, out);
        }
    }
    return out->size > 0 && out->size <= LINK_SIZE_MAX;
}

bool link_unwrap(struct slice link, char buffer[RECORD_KEY_SIZE_MAX + 1], struct slice *out)
{
    struct target targets[2];
    char normal[RECORD_KEY_SIZE_MAX + 1];
    *out = (struct slice){0};
    for (size_t i = 0; i < LINK_WRAPPERS_MAX && unwrap_once(link, &targets[i % 2]); i++) {
        struct slice url;
        link = (struct slice){.data = targets[i % 2].bytes, .size = targets[i % 2].size};
        if (record_key_normalise(RECORD_KEY_URL, link, normal, &url)) {
            memcpy(buffer, normal, url.size + 1);
            *out = (struct slice){.data = buffer, .size = url.size};
        }
    }
    return out->size > 0;
}
