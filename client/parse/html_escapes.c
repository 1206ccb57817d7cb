/*
 * Recognising and decoding character references.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "html_escapes.h"

#include <ctype.h>
#include <stdlib.h>

#include "line_kind.h"
#include "text_scan.h"
#include "utf16.h"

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
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (scan_is(name, names[i][0])) {
            return (uint32_t)names[i][1][0];
        }
    }
    if (!scan_literal(&name, "#")) {
        return 0;
    }
    const int base = scan_literal(&name, "x") || scan_literal(&name, "X") ? 16 : 10;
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

/* `kept` are characters whose references stay. */
static bool decode(struct slice rest, const char *kept, struct buffer *out)
{
    struct slice before;
    buffer_clear(out);
    while (scan_until(&rest, "&", &before)) {
        char text[UTF16_UNIT_TEXT_SIZE_MAX] = "&";
        size_t size = 1;
        struct slice near = {rest.data, rest.size < REFERENCE_SIZE ? rest.size : REFERENCE_SIZE};
        struct slice name = {0};
        const uint32_t character = scan_until(&near, ";", &name) ? character_of(name) : 0;
        if (character > 0x7f || strchr(kept, (int)character) == NULL) {
            size = utf16_write_character(character, text);
            rest = (struct slice){near.data, rest.size - name.size - 1};
        }
        if (!buffer_append(out, before.data, before.size) || !buffer_append(out, text, size)) {
            return false;
        }
    }
    return buffer_append(out, rest.data, rest.size);
}

/* What shows escaped brackets: nothing, this line for itself, or an envelope for the lines behind it too. */
enum sign { SIGN_NONE, SIGN_LINE, SIGN_ENVELOPE };

/* Of a line with "&lt;", and without a bare bracket. CEF has no sign, because a sender could write any. */
static enum sign sign_of(struct slice line)
{
    const struct line_kind what = line_kind_of(line);
    const enum mail_event_kind event = what.event.kind;
    if (event == MAIL_FROM || event == MAIL_TO || event == MAIL_TO_REJECTED ||
        event == MAIL_READY) {
        return SIGN_ENVELOPE;
    }
    if (what.kind == LOG_KIND_ACCESS) {
        return scan_contains(line, " &lt;") ? SIGN_LINE : SIGN_NONE;
    }
    return event == MAIL_MESSAGE_ID ? SIGN_LINE : SIGN_NONE;
}

bool html_escapes_undo(struct html_escapes *escapes, struct slice *line)
{
    /* A relay may have put a priority, such as "<166>", in front. */
    if (line->size > 1 && memchr((const char *)line->data + 1, '<', line->size - 1) != NULL) {
        escapes->is_escaped = false;
        return true;
    }
    const enum sign sign = scan_contains(*line, "&lt;") ? sign_of(*line) : SIGN_NONE;
    escapes->is_escaped |= sign == SIGN_ENVELOPE;
    if ((sign == SIGN_NONE && !escapes->is_escaped) || !scan_contains(*line, "&")) {
        return true;
    }
    /* In CEF, an escape must not make fields. */
    if (!decode(*line, scan_contains(*line, "CEF:") ? "=|\\" : "", &escapes->text)) {
        return false;
    }
    *line = buffer_slice(&escapes->text);
    return true;
}

void html_escapes_release(struct html_escapes *escapes)
{
    buffer_release(&escapes->text);
}
