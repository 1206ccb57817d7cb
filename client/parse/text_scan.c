/*
 * The scanner.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "text_scan.h"

#include <endian.h>
#include <string.h>

#include "protocol/header_address.h"

static const char *bytes_of(const struct slice *text)
{
    return text->data;
}

static void advance(struct slice *rest, size_t size)
{
    rest->data = bytes_of(rest) + size;
    rest->size -= size;
}

bool scan_word(struct slice *rest, struct slice *out)
{
    const char *bytes = rest->data;
    const char *blank = rest->size == 0 ? NULL : memchr(bytes, ' ', rest->size);
    size_t size = blank == NULL ? rest->size : (size_t)(blank - bytes);
    if (size == 0) {
        return false;
    }
    *out = (struct slice){.data = bytes, .size = size};
    advance(rest, size);
    scan_blanks(rest);
    return true;
}

/* From `open` at the front to the last `close`. */
static bool scan_enclosed(struct slice *rest, char open, char close, struct slice *out)
{
    const char *bytes = rest->data;
    if (rest->size < 2 || bytes[0] != open) {
        return false;
    }
    const char *end = memrchr(bytes + 1, close, rest->size - 1);
    if (end == NULL) {
        return false;
    }
    *out = (struct slice){.data = bytes + 1, .size = (size_t)(end - bytes) - 1};
    advance(rest, (size_t)(end - bytes) + 1);
    return true;
}

bool scan_brackets(struct slice *rest, struct slice *out)
{
    return scan_enclosed(rest, '<', '>', out);
}

bool scan_quoted(struct slice *rest, struct slice *out)
{
    return scan_enclosed(rest, '\'', '\'', out) || scan_enclosed(rest, '"', '"', out);
}

static bool is_space(char byte)
{
    return byte == ' ';
}

struct slice scan_trim(struct slice text)
{
    return slice_trim(text, is_space);
}

bool scan_mentions_any(struct slice text, const char *const *literals)
{
    while (*literals != NULL && !slice_has_caseless(text, *literals)) {
        literals++;
    }
    return *literals != NULL;
}

uint64_t scan_hash(struct slice text)
{
    const uint64_t factor = UINT64_C(0x9E3779B97F4A7C15); /* 2^64 over the golden ratio. */
    uint64_t hash = text.size;
    uint64_t word = 0;
    for (; text.size >= sizeof(word); advance(&text, sizeof(word))) {
        memcpy(&word, text.data, sizeof(word));
        hash = (hash ^ le64toh(word)) * factor;
        hash ^= hash >> 32U;
    }
    for (size_t i = 0; i < text.size; i++) {
        hash = (hash ^ (unsigned char)bytes_of(&text)[i]) * factor;
        hash ^= hash >> 32U;
    }
    return hash;
}

struct slice scan_mail_domain(struct slice address)
{
    const char *at = address.size == 0 ? NULL : memrchr(address.data, '@', address.size);
    if (at == NULL) {
        return (struct slice){0};
    }
    size_t left = address.size - (size_t)(at + 1 - (const char *)address.data);
    struct slice domain = {at + 1, 0};
    while (domain.size < left && strchr("> '\",;]", at[1 + domain.size]) == NULL) {
        domain.size++;
    }
    return domain;
}

struct slice scan_header_domain(struct slice header)
{
    const struct slice domain = scan_mail_domain(header_address(header));
    return domain.size > 0 ? domain : scan_mail_domain(header);
}

bool scan_line(struct slice *rest, struct slice *out)
{
    if (rest->size == 0) {
        return false;
    }
    if (!scan_until(rest, "\n", out)) {
        *out = *rest;
        rest->size = 0;
    }
    out->size -= out->size > 0 && ((const char *)out->data)[out->size - 1] == '\r';
    return true;
}

static bool is_digit_at(struct slice text, size_t at)
{
    return at < text.size && ((const char *)text.data)[at] >= '0' &&
           ((const char *)text.data)[at] <= '9';
}

/* "09:46:40,123 " */
static bool is_decimal_comma(struct slice text, size_t at)
{
    size_t end = at + 1;
    while (is_digit_at(text, end)) {
        end++;
    }
    return at >= 3 && ((const char *)text.data)[at - 3] == ':' && end > at + 1 && end < text.size &&
           strchr(" +-Z", ((const char *)text.data)[end]) != NULL;
}

/* Outside of quotes. A syslog header has "<166>" or Logstash's "%{host}", and may have a comma between its words. */
static bool is_mark_of_wrapping(struct slice front, size_t at)
{
    const char *bytes = front.data;
    bool ends_word = at + 1 < front.size && bytes[at + 1] == ' ';
    switch (bytes[at]) {
    case '<': return !is_digit_at(front, at + 1);
    case ',': return !ends_word && !is_decimal_comma(front, at);
    case '{': return at == 0 || bytes[at - 1] != '%';
    case ';': return !ends_word;
    case '\'': return at == 0 || bytes[at - 1] == '=' || bytes[at - 1] == '[';
    default: return true;
    }
}

bool scan_is_wrapping(struct slice front)
{
    static const unsigned char is_mark[256] = {
        ['"'] = 1, ['\''] = 1, [','] = 1, [';'] = 1, ['<'] = 1, ['{'] = 1, ['|'] = 1};
    const unsigned char *bytes = front.data;
    bool is_quoted = false;
    size_t i = 0;
    /* Each line of syslog comes here, and hardly any has a mark. */
    while (i + 4 <= front.size && (is_mark[bytes[i]] | is_mark[bytes[i + 1]] |
                                   is_mark[bytes[i + 2]] | is_mark[bytes[i + 3]]) == 0) {
        i += 4;
    }
    for (; i < front.size; i++) {
        if (!is_mark[bytes[i]]) {
            continue;
        }
        if (bytes[i] == '"') {
            is_quoted = !is_quoted;
        } else if (!is_quoted && is_mark_of_wrapping(front, i)) {
            return true;
        }
    }
    return is_quoted;
}
