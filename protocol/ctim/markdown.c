/*
 * Strangers' text in Markdown.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/markdown.h"

#include <ctype.h>

/* Whether the byte at this place means nothing to any renderer. */
static bool is_plain_at(struct slice text, size_t at)
{
    const unsigned char *bytes = text.data;
    unsigned char before = at > 0 ? bytes[at - 1] : ' ';
    unsigned char after = at + 1 < text.size ? bytes[at + 1] : ' ';
    switch (bytes[at]) {
    case '.': return after == ' ' || (isdigit(before) && isdigit(after)); /* Not a host name. */
    case ':': return after == ' ';                                        /* Not a scheme. */
    case '_': return isalnum(before) && isalnum(after);                   /* Not emphasis. */
    case '/': return after != '/';
    case '\0': return false;
    default: return isalnum(bytes[at]) || strchr(" ,-=()'\"%?", bytes[at]) != NULL;
    }
}

static size_t longest_backtick_run(struct slice text)
{
    const char *bytes = text.data;
    size_t longest = 0;
    for (size_t i = 0, run = 0; i < text.size; i++) {
        run = bytes[i] == '`' ? run + 1 : 0;
        longest = run > longest ? run : longest;
    }
    return longest;
}

static void append_fence(struct buffer *out, size_t size)
{
    for (size_t i = 0; i < size; i++) {
        buffer_append(out, "`", 1);
    }
}

static void append_content(struct buffer *out, struct slice text, bool is_cell)
{
    const char *bytes = text.data;
    for (size_t i = 0; i < text.size;) {
        unsigned code;
        size_t control_size = slice_control_at(text, i, &code);
        /* Renderers disagree on whether a backslash before "\|" escapes its backslash. */
        bool is_bar = is_cell && bytes[i] == '|';
        const char *escape = is_bar && i > 0 && bytes[i - 1] == '\\' ? " \\" : "\\";
        if (is_bar) {
            buffer_append(out, escape, strlen(escape));
        }
        buffer_append(out, control_size > 0 ? " " : &bytes[i], 1);
        i += control_size > 0 ? control_size : 1;
    }
}

static void append(struct buffer *out, struct slice text, bool is_cell)
{
    size_t plain_size = 0;
    while (plain_size < text.size && is_plain_at(text, plain_size)) {
        plain_size++;
    }
    if (plain_size == text.size) {
        buffer_append(out, text.data, text.size);
        return;
    }
    size_t run = longest_backtick_run(text);
    size_t padding = run > 0 ? 1 : 0; /* A renderer takes one blank off each end. */
    append_fence(out, run + 1);
    buffer_append(out, " ", padding);
    append_content(out, text, is_cell);
    buffer_append(out, " ", padding);
    append_fence(out, run + 1);
}

void markdown_append(struct buffer *out, struct slice text)
{
    append(out, text, false);
}

void markdown_append_cell(struct buffer *out, struct slice text)
{
    append(out, text, true);
}
