/*
 * From an appliance's text to lines of headers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "held_headers.h"

#include <stdlib.h>

#include "base/array.h"

/* Of two that begin alike, the longer comes first. */
static const struct {
    const char *written;
    const char *meant;
    bool is_html;
} spellings[] = {
    {"\r", "", false},        {"\n", "\n", false},    {"\t", " ", false},
    {"<br />\n", "\n", true}, {"<br />", "\n", true}, {"<br>\n", "\n", true},
    {"<br>", "\n", true},     {"&lt;", "<", true},    {"&gt;", ">", true},
    {"&amp;", "&", true},     {"&quot;", "\"", true}, {"&#39;", "'", true},
    {"&#x27;", "'", true},    {"&nbsp;", " ", true},
};

/* The appliance wrote the first header, so its end tells the form, whatever the sender adds. */
static bool is_html(const char *text)
{
    const char *tag = strstr(text, "<br");
    const char *end = strchr(text, '\n');
    while (end != NULL && (end[1] == ' ' || end[1] == '\t')) {
        end = strchr(end + 1, '\n');
    }
    return tag != NULL && (end == NULL || tag < end);
}

/* What the text at `*at` stands for. Moves `*at` on. */
static struct slice take_piece(struct slice text, size_t *at, bool has_html)
{
    const char *start = (const char *)text.data + *at;
    unsigned code = 0;
    for (size_t i = 0; i < COUNT(spellings); i++) {
        const size_t size = strlen(spellings[i].written);
        if ((has_html || !spellings[i].is_html) &&
            strncmp(start, spellings[i].written, size) == 0) {
            *at += size;
            return slice_of(spellings[i].meant);
        }
    }
    const size_t control_size = slice_control_at(text, *at, &code);
    *at += control_size > 0 ? control_size : 1;
    return control_size > 0 ? slice_of("\xEF\xBF\xBD") : (struct slice){start, 1};
}

static struct rpc_quarantine_headers read_lines(struct slice text, struct arena *arena)
{
    const bool has_html = is_html(text.data);
    struct buffer lines = {0};
    bool is_line_ended = false;
    for (size_t at = 0; at < text.size && lines.size < REMEDY_HEADERS_SIZE_MAX;) {
        const struct slice piece = take_piece(text, &at, has_html);
        const bool is_break = slice_equal(piece, slice_of("\n"));
        if (is_break && (is_line_ended || lines.size == 0)) {
            break;
        }
        if (!is_break && piece.size > 0) {
            buffer_print(&lines, "%s%.*s", is_line_ended ? "\n" : "", SLICE_ARG(piece));
            is_line_ended = false;
        }
        is_line_ended |= is_break;
    }
    struct rpc_quarantine_headers out = {.headers = slice_of(""),
                                         .cut = lines.size >= REMEDY_HEADERS_SIZE_MAX};
    if (lines.size > 0) {
        lines.size = slice_cut(buffer_slice(&lines), REMEDY_HEADERS_SIZE_MAX - 1).size;
        buffer_append(&lines, "\n", 1);
        out.headers = arena_copy(arena, buffer_slice(&lines));
    }
    buffer_release(&lines);
    return out;
}

/* One recorded reply has nothing between its headers, so the name need not begin a line. */
static uint64_t read_mid(const char *lines)
{
    static const char name[] = "X-IronPort-MID: ";
    uint64_t mid = 0;
    for (const char *at = strstr(lines, name); at != NULL; at = strstr(at + 1, name)) {
        const uint64_t number = strtoull(at + strlen(name), NULL, 10);
        if (number == 0 || number > INT64_MAX || (mid != 0 && number != mid)) {
            return 0;
        }
        mid = number;
    }
    return mid;
}

struct held_headers held_headers_read(const char *text, struct arena *arena)
{
    static const char received[] = "Received: from ";
    struct held_headers out = {.shown = read_lines(slice_of(text), arena),
                               .received_from = slice_of("")};
    const char *lines = out.shown.headers.data;
    out.mid = out.shown.cut ? 0 : read_mid(lines);
    if (strncmp(lines, received, strlen(received)) == 0) {
        const char *host = lines + strlen(received);
        out.received_from = (struct slice){host, strcspn(host, " \n")};
    }
    return out;
}
