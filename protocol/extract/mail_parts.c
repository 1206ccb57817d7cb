/*
 * Decoding the parts of a mail, line by line. What is pasted is seldom a whole mail, so no structure is required:
 * a body begins at the first empty line after a header that names its encoding. The sender can write anything into
 * a body, so its end is guessed only if the text does not show how the part began.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_parts.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "base/array.h"
#include "base/hex.h"
#include "base/text.h"
#include "base/utf8.h"

enum encoding { ENCODING_NONE, ENCODING_QUOTED, ENCODING_BASE64 };

struct part {
    struct slice boundary; /* The line before its headers; empty if that was not pasted. */
    enum encoding encoding;
    bool whole_mail;
    bool binary;
    bool in_body;
    struct base64_decoder base64;
};

/* If the line begins with the word, in any case: takes it off, with the blanks after it. */
static bool skip(struct slice *line, const char *word)
{
    const char *bytes = line->data;
    size_t size = strlen(word);
    if (line->size < size || strncasecmp(bytes, word, size) != 0) {
        return false;
    }
    while (size < line->size && isspace((unsigned char)bytes[size]) != 0) {
        size++;
    }
    *line = (struct slice){bytes + size, line->size - size};
    return true;
}

static bool is_only(struct slice line, const char *word)
{
    return skip(&line, word) && line.size == 0;
}

static struct slice trimmed(struct slice line)
{
    while (line.size > 0 && isspace(((const uint8_t *)line.data)[line.size - 1]) != 0) {
        line.size--;
    }
    return line;
}

/* `rest` is the text from this line on, as a header's value may stand in the next line. */
static void read_header(struct part *part, struct slice line, struct slice rest)
{
    if (skip(&rest, "--")) {
        *part = (struct part){.boundary = trimmed(line)};
    } else if (skip(&rest, "MIME-Version:")) {
        part->whole_mail = true;
    } else if (skip(&rest, "Content-Type:")) {
        part->binary = !skip(&rest, "text/");
    } else if (skip(&rest, "Content-Transfer-Encoding:")) {
        part->encoding = skip(&rest, "quoted-printable") ? ENCODING_QUOTED
                         : skip(&rest, "base64")         ? ENCODING_BASE64
                                                         : ENCODING_NONE;
    } else if (is_only(line, "")) {
        part->in_body = part->encoding == ENCODING_QUOTED ||
                        (part->encoding == ENCODING_BASE64 && !part->binary);
        if (!part->in_body) {
            *part = (struct part){0};
        }
    }
}

static bool is_base64(struct slice line)
{
    const char *bytes = line.data;
    for (size_t at = 0; at < line.size; at++) {
        if (bytes[at] != '=' && !base64_is_digit(bytes[at])) {
            return false;
        }
    }
    return true;
}

static bool is_boundary(struct slice line, struct slice boundary)
{
    if (line.size < boundary.size || memcmp(line.data, boundary.data, boundary.size) != 0) {
        return false;
    }
    const struct slice after = {(const char *)line.data + boundary.size, line.size - boundary.size};
    return is_only(after, "") || is_only(after, "--");
}

static bool ends_body(const struct part *part, struct slice line, struct slice rest)
{
    if (part->boundary.size > 0) {
        return is_boundary(line, part->boundary);
    }
    if (part->encoding == ENCODING_BASE64) {
        return !is_base64(trimmed(line));
    }
    struct slice next = {(const char *)rest.data + line.size, rest.size - line.size};
    return !part->whole_mail && skip(&line, "--") && skip(&next, "Content-");
}

static size_t decode_quoted(struct slice line, uint8_t *out)
{
    const uint8_t *bytes = line.data;
    size_t size = 0;
    for (size_t at = 0; at < line.size; size++) {
        size_t left = line.size - at;
        if (is_only((struct slice){bytes + at, left}, "=")) { /* A soft line break. */
            break;
        }
        if (bytes[at] == '=' && left >= 3 &&
            hex_decode((struct slice){bytes + at + 1, 2}, &out[size], 1)) {
            at += 3;
        } else {
            out[size] = bytes[at++];
        }
    }
    return size;
}

/* ---- Noise ---- */

/* In any case; the text's size if it is not there. */
static size_t find(struct slice text, size_t from, const char *word)
{
    const char *bytes = text.data;
    while (from < text.size &&
           !slice_begins_caseless((struct slice){bytes + from, text.size - from}, word)) {
        from++;
    }
    return from < text.size ? from : text.size;
}

/* With the lines in which it continues. */
static struct slice header_at(struct slice text, size_t at)
{
    const char *bytes = text.data;
    size_t end = at;
    do {
        end = find(text, end, "\n") + 1;
    } while (end < text.size && (bytes[end] == ' ' || bytes[end] == '\t'));
    return (struct slice){bytes + at, (end < text.size ? end : text.size) - at};
}

/* A name that ends with a dash stands for all that begin so. */
static bool is_relay_header(struct slice header)
{
    static const char *const names[] = {"Received:",
                                        "Received-SPF:",
                                        "X-Received:",
                                        "Authentication-Results:",
                                        "Authentication-Results-",
                                        "ARC-",
                                        "DKIM-Signature:",
                                        "X-IronPort-",
                                        "IronPort-",
                                        "X-IPAS-",
                                        "X-MS-",
                                        "X-Microsoft-",
                                        "X-Forefront-",
                                        "X-Google-",
                                        "X-Gm-",
                                        "X-Spam-",
                                        "X-Mailer:",
                                        "User-Agent:",
                                        "Message-ID:",
                                        "In-Reply-To:",
                                        "References:",
                                        "Thread-Index:",
                                        "Content-ID:"};
    const size_t colon = find(header, 0, ":");
    bool found = false;
    for (size_t i = 0; i < COUNT(names) && !found; i++) {
        found = slice_begins_caseless(header, names[i]);
    }
    return found && colon < header.size && memchr(header.data, ' ', colon) == NULL;
}

/* The Received header of the gateway, which stands below its other headers. Else the first that was added. */
static size_t find_arrival(struct slice text)
{
    size_t arrival = text.size;
    bool is_below_gateway = false;
    for (size_t at = 0; at < text.size;) {
        const struct slice header = header_at(text, at);
        if (slice_begins_caseless(header, "Received:")) {
            arrival = at;
        }
        if (arrival == at && is_below_gateway) {
            break;
        }
        is_below_gateway = is_below_gateway || slice_begins_caseless(header, "X-IronPort-AV:");
        at += header.size;
    }
    return arrival;
}

/* The size of the mark before a value that names the sender; 0 if the text begins with none. */
static size_t sender_mark_size(struct slice text)
{
    static const char *const marks[] = {"smtp.mailfrom=", "client-ip=", "sender IP is "};
    for (size_t i = 0; i < COUNT(marks); i++) {
        if (slice_begins_caseless(text, marks[i])) {
            return strlen(marks[i]);
        }
    }
    return 0;
}

/* All but such values. */
static void blank_header(char *bytes, size_t size)
{
    size_t keep_from = size;
    for (size_t at = 0; at < size; at++) {
        const size_t mark_size = sender_mark_size((struct slice){bytes + at, size - at});
        if (mark_size > 0) {
            keep_from = at + mark_size;
        }
        if (at >= keep_from && strchr(" \t\r\n;)", bytes[at]) != NULL) {
            keep_from = size;
        }
        if (at < keep_from && bytes[at] != '\n') {
            bytes[at] = ' ';
        }
    }
}

/* Where the receiving side begins: "from HOST ([IP]) by GATEWAY". */
static size_t find_receiver(struct slice header)
{
    const char *bytes = header.data;
    size_t at = find(header, 1, "by ");
    while (at < header.size && isspace((unsigned char)bytes[at - 1]) == 0) {
        at = find(header, at + 1, "by ");
    }
    return at;
}

static void blank_between(char *text, size_t size, const char *open, const char *close)
{
    const struct slice all = {text, size};
    for (size_t at = find(all, 0, open); at < size;) {
        const size_t end = find(all, at + strlen(open), close);
        if (end < size) {
            memset(text + at, ' ', end - at);
        }
        at = find(all, end, open);
    }
}

/* xmlns:o="urn:...", whatever its quotes are. */
static void blank_namespaces(char *text, size_t size)
{
    const struct slice all = {text, size};
    for (size_t at = find(all, 0, "xmlns"); at < size; at = find(all, at + 1, "xmlns")) {
        const bool is_attribute = at > 0 && isspace((unsigned char)text[at - 1]) != 0 &&
                                  at + 5 < size && (text[at + 5] == '=' || text[at + 5] == ':');
        while (is_attribute && at < size && isspace((unsigned char)text[at]) == 0 &&
               text[at] != '>') {
            text[at++] = ' ';
        }
    }
}

static void blank_noise(char *text, size_t size)
{
    const struct slice all = {text, size};
    const size_t arrival = find_arrival(all);
    for (size_t at = 0; at < size;) {
        const struct slice header = header_at(all, at);
        if (is_relay_header(header)) {
            const size_t kept = at == arrival ? find_receiver(header) : 0;
            blank_header(text + at + kept, header.size - kept);
        }
        at += header.size;
    }
    blank_between(text, size, "<style", "</style");
    blank_between(text, size, "<!DOCTYPE", ">");
    blank_namespaces(text, size);
}

struct slice mail_parts_decode(struct arena *arena, struct slice text)
{
    uint8_t *out = arena_alloc(arena, text.size + 1, 2); /* A line grows by one byte at most. */
    struct part part = {0};
    size_t size = 0;
    for (size_t at = 0; at < text.size;) {
        const char *begin = (const char *)text.data + at;
        const char *end = memchr(begin, '\n', text.size - at);
        const struct slice line = {begin, end != NULL ? (size_t)(end + 1 - begin) : text.size - at};
        const struct slice rest = {begin, text.size - at};
        if (part.in_body && ends_body(&part, line, rest)) {
            part = (struct part){0};
            out[size++] = '\n';
        }
        if (part.in_body) {
            size += part.encoding == ENCODING_BASE64
                        ? base64_decode_mime(&part.base64, line, out + size)
                        : decode_quoted(line, out + size);
        } else {
            read_header(&part, line, rest);
            memcpy(out + size, line.data, line.size);
            size += line.size;
        }
        at += line.size;
    }
    for (size_t at = 0; at < size;) {
        const size_t used = utf8_character_size((struct slice){out + at, size - at});
        if (used == 0) {
            out[at] = (uint8_t)MAIL_PARTS_UNREAD[0];
        }
        at += used;
    }
    blank_noise((char *)out, size);
    return (struct slice){out, size};
}
