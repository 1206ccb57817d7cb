/*
 * One pass through HTML, without a tree.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_html.h"

#include <glib.h>
#include <stdlib.h>
#include <strings.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))
#define BLANKS " \t\r\n\f"

struct writer {
    struct buffer *out;
    /* Where the text of the open link begins; 0 if none is open. */
    size_t link_text_at;
    /* Inside <pre>. */
    bool keeps_lines;
    bool no_memory;
};

static void put(struct writer *writer, const char *text, size_t size)
{
    writer->no_memory = writer->no_memory || !buffer_append(writer->out, text, size);
}

static bool is_one_of(struct slice name, const char *const *names)
{
    for (; *names != NULL; names++) {
        if (name.size == strlen(*names) && strncasecmp(name.data, *names, name.size) == 0) {
            return true;
        }
    }
    return false;
}

/* Write the character, or the reference to one, that stands at `at`. Returns its end. */
static const char *put_character(struct writer *writer, const char *at)
{
    static const char *const names[][2] = {
        {"&amp;", "&"},   {"&lt;", "<"},    {"&gt;", ">"},     {"&quot;", "\""},
        {"&apos;", "'"},  {"&nbsp;", " "},  {"&auml;", "ä"},   {"&ouml;", "ö"},
        {"&uuml;", "ü"},  {"&Auml;", "Ä"},  {"&Ouml;", "Ö"},   {"&Uuml;", "Ü"},
        {"&szlig;", "ß"}, {"&colon;", ":"}, {"&period;", "."}, {"&sol;", "/"}};
    for (size_t i = 0; *at == '&' && i < COUNT(names); i++) {
        if (strncmp(at, names[i][0], strlen(names[i][0])) == 0) {
            put(writer, names[i][1], strlen(names[i][1]));
            return at + strlen(names[i][0]);
        }
    }
    const bool is_number = at[0] == '&' && at[1] == '#';
    const bool is_hex = is_number && g_ascii_tolower(at[2]) == 'x';
    if (is_number && g_ascii_isxdigit(at[2 + is_hex])) {
        char *end = NULL;
        char bytes[8];
        const unsigned long code = strtoul(at + 2 + is_hex, &end, is_hex ? 16 : 10);
        const bool is_valid = code > 0 && code <= 0x10FFFF && g_unichar_validate((gunichar)code);
        put(writer, bytes, (size_t)g_unichar_to_utf8(is_valid ? (gunichar)code : ' ', bytes));
        return end + (*end == ';');
    }
    put(writer, at, 1);
    return at + 1;
}

/* A browser drops line ends in an address, and encodes blanks. */
static void put_link(struct writer *writer, const char *at, const char *end)
{
    at += strspn(at, BLANKS);
    while (end > at && strchr(BLANKS, end[-1]) != NULL) {
        end--;
    }
    const size_t start = writer->out->size;
    put(writer, " <", 2);
    while (at < end) {
        if (strchr(BLANKS, *at) != NULL) {
            put(writer, "%20", *at == ' ' ? 3 : 0);
            at++;
        } else {
            at = put_character(writer, at);
        }
    }
    put(writer, "> ", 2);
    if (writer->out->size >= start + strlen(" <http") &&
        strncasecmp(writer->out->data + start, " <http", strlen(" <http")) == 0) {
        writer->link_text_at = writer->out->size;
    } else {
        writer->out->size = start;
    }
}

/* Returns the end of the attribute. */
static const char *read_attribute(struct writer *writer, const char *at, bool may_link)
{
    static const char *const links[] = {"href", "action", NULL};
    const struct slice name = {at, 1 + strcspn(at + 1, BLANKS "=/>")};
    at += name.size + strspn(at + name.size, BLANKS);
    if (*at != '=') {
        return at;
    }
    at += 1 + strspn(at + 1, BLANKS);
    const bool is_quoted = *at == '"' || *at == '\'';
    const char *end = is_quoted ? strchrnul(at + 1, *at) : at + strcspn(at, BLANKS ">");
    if (may_link && is_one_of(name, links)) {
        put_link(writer, at + is_quoted, end);
    }
    return end + (is_quoted && *end != '\0');
}

static void close_link(struct writer *writer)
{
    struct buffer *out = writer->out;
    const size_t at = writer->link_text_at;
    if (at > 0 && (memmem(out->data + at, out->size - at, "://", 3) != NULL ||
                   memmem(out->data + at, out->size - at, "www.", 4) != NULL)) {
        out->size = at;
    }
    writer->link_text_at = 0;
}

static const char *after_mark(const char *at, const char *mark)
{
    const char *found = strcasestr(at, mark);
    return found != NULL ? found + strlen(mark) : at + strlen(at);
}

/* `at` is after the "<". Returns the end of the tag, or of an element that shows nothing. */
static const char *read_tag(struct writer *writer, const char *at)
{
    static const char *const lines[] = {"br", "p",  "div", "tr",  "li",         "hr", "h1",
                                        "h2", "h3", "h4",  "pre", "blockquote", NULL};
    static const char *const links[] = {"a", "area", "form", NULL};
    const bool closes = *at == '/';
    const struct slice name = {at + closes, strcspn(at + closes, BLANKS "/>")};
    for (at += closes + name.size; *at != '\0' && *at != '>';) {
        at = strchr(BLANKS "/", *at) != NULL ? at + 1
                                             : read_attribute(writer, at, is_one_of(name, links));
    }
    if (is_one_of(name, lines)) {
        put(writer, "\n", 1);
    } else if (closes && is_one_of(name, (const char *const[]){"a", NULL})) {
        close_link(writer);
    } else if (is_one_of(name, (const char *const[]){"td", "th", NULL})) {
        put(writer, " ", 1);
    } else if (!closes && is_one_of(name, (const char *const[]){"style", NULL})) {
        return after_mark(at, "</style");
    }
    if (is_one_of(name, (const char *const[]){"pre", NULL})) {
        writer->keeps_lines = !closes;
    }
    return at + (*at == '>');
}

bool mime_html_text(const char *html, struct buffer *out)
{
    struct writer writer = {.out = out};
    for (const char *at = html; *at != '\0' && !writer.no_memory;) {
        if (strncmp(at, "<!--", 4) == 0) {
            at = after_mark(at + 2, "-->");
        } else if (*at == '<' && (g_ascii_isalpha(at[1]) || at[1] == '/' || at[1] == '!')) {
            at = read_tag(&writer, at + 1);
        } else if (strchr(BLANKS, *at) != NULL && !writer.keeps_lines) {
            put(&writer, " ", 1);
            at += strspn(at, BLANKS);
        } else {
            at = put_character(&writer, at);
        }
    }
    return !writer.no_memory;
}
