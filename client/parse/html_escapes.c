/*
 * Recognising and decoding character references.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "html_escapes.h"

#include <ctype.h>
#include <stdlib.h>

#include "access_line.h"
#include "base/array.h"
#include "base/utf8.h"
#include "cef_line.h"
#include "line_kind.h"
#include "text_scan.h"

#define NO_BREAK_SPACE 0xa0
#define REFERENCE_SIZE 12 /* Holds "#x0010FFFF". */

static bool is_printable(unsigned long number)
{
    return (number >= ' ' && number < 0x7f) || (number > NO_BREAK_SPACE && number < 0xd800) ||
           (number >= 0xe000 && number <= 0x10ffff);
}

/* 0 if `name`, which stood between "&" and ";", is no printable character that we know. */
static uint32_t character_of(struct slice name)
{
    static const char *const names[][2] = {{"lt", "<"},    {"gt", ">"},   {"amp", "&"},
                                           {"quot", "\""}, {"apos", "'"}, {"nbsp", " "}};
    char text[REFERENCE_SIZE];
    for (size_t i = 0; i < COUNT(names); i++) {
        if (slice_is(name, names[i][0])) {
            return (uint32_t)names[i][1][0];
        }
    }
    if (!slice_skip(&name, "#")) {
        return 0;
    }
    const int base = slice_skip(&name, "x") || slice_skip(&name, "X") ? 16 : 10;
    if (!slice_to_text(name, text, sizeof(text)) || isxdigit((unsigned char)text[0]) == 0) {
        return 0;
    }
    char *end = NULL;
    const unsigned long number = strtoul(text, &end, base);
    if (number == NO_BREAK_SPACE && *end == '\0') {
        return ' ';
    }
    return *end == '\0' && is_printable(number) ? (uint32_t)number : 0;
}

/* Take the rest of a reference, which follows its "&". 0 if there is none. */
static uint32_t scan_reference(struct slice *rest)
{
    struct slice near = {rest->data, rest->size < REFERENCE_SIZE ? rest->size : REFERENCE_SIZE};
    struct slice name = {0};
    const uint32_t character = scan_until(&near, ";", &name) ? character_of(name) : 0;
    if (character != 0) {
        *rest = (struct slice){near.data, rest->size - name.size - 1};
    }
    return character;
}

/* `kept` are characters whose references stay. */
static void decode(struct slice rest, const char *kept, struct buffer *out)
{
    struct slice before;
    buffer_clear(out);
    while (scan_until(&rest, "&", &before)) {
        char text[UTF8_SIZE_MAX] = "&";
        size_t size = 1;
        struct slice behind = rest;
        const uint32_t character = scan_reference(&behind);
        if (character > 0x7f || strchr(kept, (int)character) == NULL) {
            size = utf8_write(character, text);
            rest = behind;
        }
        buffer_append(out, before.data, before.size);
        buffer_append(out, text, size);
    }
    buffer_append(out, rest.data, rest.size);
}

/* Whether a line's ampersands look escaped. That is no proof: a sender may put "&lt;" into a subject. */
enum look { LOOK_NEUTRAL, LOOK_PLAIN, LOOK_ESCAPED };

static enum look look_of(struct slice rest)
{
    enum look look = LOOK_NEUTRAL;
    struct slice before;
    while (scan_until(&rest, "&", &before)) {
        const uint32_t character = scan_reference(&rest);
        if (character == '<' || character == '"' || character == '\'') {
            look = LOOK_ESCAPED;
        } else if (character == 0 && !slice_has(slice_cut(rest, REFERENCE_SIZE), ";")) {
            return LOOK_PLAIN;
        }
    }
    return look;
}

static bool begins_with_escaped_quote(struct slice text)
{
    return slice_skip(&text, "&") && scan_reference(&text) == '\'';
}

/* The appliance quotes the Message-ID and the names in tables. Not every release quotes the subject. */
static bool is_escaped_cef(struct slice line)
{
    static const char *const tables[] = {"ESAAttachmentDetails", "ESAURLDetails", "ESASPFVerdict"};
    struct cef_line cef;
    if (slice_has(line, "'") || slice_has(line, "\"") || !cef_line_parse(line, &cef)) {
        return false;
    }
    for (size_t i = 0; i < COUNT(tables); i++) {
        struct slice value = cef_value(&cef, tables[i], NULL);
        if (slice_skip(&value, "{") && begins_with_escaped_quote(value)) {
            return true;
        }
    }
    return begins_with_escaped_quote(cef_value(&cef, "cs4", NULL));
}

/* Some collectors take the brackets off, and an address may have "&lt;" within it. */
static bool has_escaped_envelope(const struct line_kind *what)
{
    const enum mail_event_kind event = what->event.kind;
    struct slice rest = what->frame.text;
    struct slice front;
    if (event != MAIL_FROM && event != MAIL_TO && event != MAIL_TO_REJECTED &&
        event != MAIL_READY && event != MAIL_ICID_SENDER) {
        return false;
    }
    return scan_until(&rest, " &lt;", &front) && !slice_has(front, "\"") &&
           !slice_has(front, "@") && slice_has(rest, "&gt;");
}

static bool is_escaped(struct html_escapes *escapes, struct slice line,
                       const struct line_kind *what)
{
    struct access_line access;
    if (what->kind == LOG_KIND_CEF) {
        return is_escaped_cef(line);
    }
    if (what->kind == LOG_KIND_ACCESS) {
        return access_line_parse(line, &access) && access.has_escaped_brackets;
    }
    if (has_escaped_envelope(what)) {
        escapes->is_escaped = true;
        escapes->is_plain = false;
    }
    return escapes->is_escaped;
}

void html_escapes_undo(struct html_escapes *escapes, struct slice *line)
{
    /* A relay may have put a priority, such as "<166>", in front. */
    const bool has_bracket =
        line->size > 1 && memchr((const char *)line->data + 1, '<', line->size - 1) != NULL;
    const enum look look = has_bracket ? LOOK_PLAIN : look_of(*line);
    escapes->is_escaped = escapes->is_escaped && !has_bracket;
    if (look == LOOK_PLAIN && !escapes->is_escaped) {
        escapes->is_plain = true;
        escapes->doubtful_count = 0;
    }
    /* Some programs escape only the brackets. */
    if (has_bracket || !slice_has(*line, "&") ||
        (look != LOOK_ESCAPED && !escapes->is_escaped && !slice_has(*line, "&lt;"))) {
        return;
    }
    const struct line_kind what = line_kind_of(*line);
    if (!is_escaped(escapes, *line, &what)) {
        escapes->doubtful_count += look == LOOK_ESCAPED && !escapes->is_plain;
        return;
    }
    /* In CEF, an escape must not make fields. */
    decode(*line, what.kind == LOG_KIND_CEF ? "=|\\" : "", &escapes->text);
    *line = buffer_slice(&escapes->text);
}

void html_escapes_release(struct html_escapes *escapes)
{
    buffer_release(&escapes->text);
}
