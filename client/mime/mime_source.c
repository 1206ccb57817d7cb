/*
 * Blocks of headers, and the body below them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_source.h"

#include "base/array.h"
#include "base/text.h"

/* The headers of a pasted mail begin within this many bytes, and have no more. */
#define HEAD_SIZE_MAX ((size_t)256 << 10U)

/* The most lines of one header that can have lost their indentation. A signature of DKIM has about ten. */
#define FOLDED_LINES_MAX 40

/* Programs write these headers on a mail's way, and no block above a forwarded text has them. Each list ends with NULL. */
static const char *const trace_headers[] = {
    "Message-ID:", "Received:", "Return-Path:", "X-IronPort-", NULL};
static const char *const mime_headers[] = {
    "MIME-Version:", "Content-Type:", "Content-Transfer-Encoding:", NULL};
static const char *const shown_headers[] = {
    "From:", "To:", "Cc:", "Reply-To:", "Date:", "Subject:", NULL};

/* A text with the changes that copying has made to its lines. */
struct copy {
    struct slice rest;
    /* What stands before each line, such as "> ". */
    struct slice prefix;
    bool is_double_spaced;
};

/* ---- Lines ---- */

/* Take a line off the text, with its end. */
static struct slice take_line(struct slice *rest)
{
    const char *first = rest->data;
    const char *end = rest->size > 0 ? memchr(first, '\n', rest->size) : NULL;
    const struct slice line = {first, end != NULL ? (size_t)(end + 1 - first) : rest->size};
    *rest = slice_after(*rest, line.size);
    return line;
}

static struct slice skip_among(struct slice text, const char *marks)
{
    const char *bytes = text.data;
    size_t size = 0;
    while (size < text.size && bytes[size] != '\0' && strchr(marks, bytes[size]) != NULL) {
        size++;
    }
    return slice_after(text, size);
}

static bool is_blank(struct slice line)
{
    return skip_among(line, " \t\r\n").size == 0;
}

/* The next line, without as much of the prefix as it has. */
static struct slice take_copied_line(struct copy *copy)
{
    const struct slice line = take_line(&copy->rest);
    const char *bytes = line.data;
    const char *prefix = copy->prefix.data;
    size_t size = 0;
    while (size < line.size && size < copy->prefix.size && bytes[size] == prefix[size]) {
        size++;
    }
    return slice_after(line, size);
}

/* Take the blank lines that come next, and return how many of them the original had. */
static size_t take_blank_lines(struct copy *copy)
{
    size_t count = 0;
    for (struct copy next = *copy; next.rest.size > 0 && is_blank(take_copied_line(&next));
         *copy = next) {
        count++;
    }
    return copy->is_double_spaced ? count / 2 : count;
}

static bool begins_with_any(struct slice line, const char *const *names)
{
    while (*names != NULL && !slice_begins_caseless(line, *names)) {
        names++;
    }
    return *names != NULL;
}

static bool begins_header(struct slice text)
{
    const char *line = text.data;
    size_t name_size = 0;
    while (name_size < text.size && (g_ascii_isalnum(line[name_size]) || line[name_size] == '-')) {
        name_size++;
    }
    return name_size > 0 && name_size < text.size && line[name_size] == ':' &&
           !slice_begins(slice_after(text, name_size), "://");
}

/* The header that a line begins, or an empty slice. The text of an HTML mail may have a blank before any line. */
static struct slice header_in(struct slice line)
{
    const struct slice text = skip_among(line, " ");
    const bool is_known = begins_with_any(text, trace_headers) ||
                          begins_with_any(text, mime_headers) ||
                          begins_with_any(text, shown_headers);
    if (is_known && slice_contains(text, slice_of(": "))) {
        return text;
    }
    return begins_header(line) ? line : (struct slice){0};
}

/* ---- Sources that are unchanged ---- */

/* Whether the text begins with a line such as "From ann@example.com Tue Jun  3 10:00:00 2025", and then a header. */
static bool begins_mbox(struct slice text)
{
    if (!slice_begins_caseless(text, "From ")) {
        return false;
    }
    const struct slice line = take_line(&text);
    const char *colon = memrchr(line.data, ':', line.size);
    return colon != NULL && g_ascii_isdigit(colon[-1]) && begins_header(text);
}

struct slice mime_source_first_of_mbox(struct slice file)
{
    struct slice rest = file;
    if (!begins_mbox(file)) {
        return file;
    }
    do {
        (void)take_line(&rest);
    } while (rest.size > 0 && !begins_mbox(rest));
    return (struct slice){file.data, file.size - rest.size};
}

/* Whether one of these headers stands before the first empty line. */
static bool has_header(struct slice text, const char *const *names)
{
    while (text.size > 0 && !slice_begins(text, "\r") && !slice_begins(text, "\n")) {
        if (begins_with_any(take_line(&text), names)) {
            return true;
        }
    }
    return false;
}

static bool has_from(struct slice text)
{
    return has_header(text, (const char *const[]){"From:", NULL});
}

bool mime_source_begins(struct slice bytes)
{
    return (begins_header(bytes) || begins_mbox(bytes)) && has_from(bytes) &&
           has_header(bytes, (const char *const[]){"Date:", "Message-ID:", NULL});
}

/* ---- Sources that were copied ---- */

static struct slice slice_of_string(const GString *string)
{
    return (struct slice){string->str, string->len};
}

static void append(GString *out, struct slice text)
{
    (void)g_string_append_len(out, text.data, (gssize)text.size);
}

/* The first line of the text, a header, shows what copying has done. */
static struct copy copy_at(struct slice text)
{
    struct copy copy = {.rest = text,
                        .prefix = {text.data, text.size - skip_among(text, "> \t").size}};
    struct copy ahead = copy;
    copy.is_double_spaced = true;
    for (int i = 0; i < 2; i++) {
        (void)take_copied_line(&ahead);
        copy.is_double_spaced = is_blank(take_copied_line(&ahead)) && copy.is_double_spaced;
    }
    return copy;
}

/* Whether the next line belongs to the headers. One that is neither a header nor indented does if a header follows. */
static bool continues_headers(struct copy copy)
{
    for (size_t i = 0; i < FOLDED_LINES_MAX && copy.rest.size > 0; i++) {
        const struct slice line = take_copied_line(&copy);
        if (header_in(line).size > 0 || (i == 0 && skip_among(line, " \t").size < line.size)) {
            return true;
        }
        if (take_blank_lines(&copy) > 0) {
            break;
        }
    }
    return false;
}

/* Whether the last line announces a parameter, as "Content-Type: multipart/mixed;" does. */
static bool awaits_parameter(const GString *source)
{
    return slice_ends_caseless(slice_of_string(source), ";\n") ||
           slice_ends_caseless(slice_of_string(source), ";\r\n");
}

static void append_indented(GString *out, struct slice line)
{
    append(out, slice_of(skip_among(line, " \t").size == line.size ? " " : ""));
    append(out, line);
}

/* Take the headers off the text, and the blank lines below them. */
static void take_headers(struct copy *copy, GString *out)
{
    do {
        const struct slice line = take_copied_line(copy);
        if (header_in(line).size > 0) {
            append(out, header_in(line));
        } else {
            append_indented(out, line);
        }
    } while (take_blank_lines(copy) == 0 && copy->rest.size > 0 && out->len < HEAD_SIZE_MAX &&
             (awaits_parameter(out) || continues_headers(*copy)));
}

/* The headers of the body's parts may have lost their indentation, too. */
static void take_body(struct copy *copy, GString *out)
{
    while (copy->rest.size > 0) {
        const struct slice line = take_copied_line(copy);
        if (awaits_parameter(out) && !begins_header(line)) {
            append_indented(out, line);
        } else {
            append(out, line);
        }
        for (size_t count = take_blank_lines(copy); count > 0; count--) {
            append(out, slice_of("\n"));
        }
    }
}

static bool is_base64(struct slice line)
{
    static const char alphabet[] =
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/=";
    return !is_blank(line) && is_blank(skip_among(line, alphabet));
}

/* A mail program that forwards "with all headers" writes them above the decoded text, which they no longer describe. */
static bool is_body_encoded(struct slice headers, struct slice body)
{
    static const char *const signs[][2] = {
        {"multipart/", "\n--"},      {"quoted-printable", "=3D"}, {"quoted-printable", "=\r\n"},
        {"quoted-printable", "=\n"}, {"text/html", "</"},
    };
    bool found = slice_contains_caseless(headers, slice_of("Encoding: base64")) &&
                 is_base64(take_line(&(struct slice){body.data, body.size}));
    for (size_t i = 0; i < COUNT(signs) && !found; i++) {
        found = slice_contains_caseless(headers, slice_of(signs[i][0])) &&
                slice_contains(body, slice_of(signs[i][1]));
    }
    return found;
}

/* Rename the headers that describe the body, which is then read as plain text. */
static void disable_mime_headers(GString *source, size_t headers_size)
{
    for (struct slice rest = {source->str, headers_size}; rest.size > 0; (void)take_line(&rest)) {
        if (begins_with_any(rest, mime_headers)) {
            source->str[headers_size - rest.size] = 'X';
        }
    }
}

/* `source` has the headers. */
static void add_body(struct copy *copy, bool is_file, GString *source)
{
    const size_t size = source->len;
    append(source, slice_of(slice_ends_caseless(slice_of_string(source), "\r\n") ? "\r\n" : "\n"));
    if (is_file && copy->prefix.size == 0 && !copy->is_double_spaced) {
        append(source, copy->rest);
    } else {
        take_body(copy, source);
    }
    const struct slice body = skip_among(slice_after(slice_of_string(source), size), "\r\n");
    if (!is_file && !is_body_encoded((struct slice){source->str, size}, body)) {
        disable_mime_headers(source, size);
    }
}

static bool are_headers_of_source(struct slice headers, bool is_file)
{
    if (is_file) {
        return has_header(headers, trace_headers) || has_header(headers, mime_headers);
    }
    return has_header(headers, trace_headers) && has_from(headers);
}

static GString *find_source(struct slice text, bool is_file, size_t *start)
{
    GString *source = g_string_new("");
    struct slice rest = text;
    while (rest.size > 0 && text.size - rest.size < HEAD_SIZE_MAX) {
        if (!begins_header(skip_among(rest, "> \t"))) {
            (void)take_line(&rest);
            continue;
        }
        struct copy copy = copy_at(rest);
        take_headers(&copy, g_string_truncate(source, 0));
        if (are_headers_of_source(slice_of_string(source), is_file)) {
            add_body(&copy, is_file, source);
            *start = text.size - rest.size;
            return source;
        }
        rest = copy.rest;
    }
    (void)g_string_free(source, TRUE);
    return NULL;
}

GString *mime_source_of_file(struct slice file)
{
    size_t start;
    GString *source = find_source(file, true, &start);
    if (!begins_mbox(file) && (source == NULL || !mime_source_begins(file))) {
        return source;
    }
    source = source != NULL ? g_string_truncate(source, 0) : g_string_new("");
    append(source, file);
    return source;
}

GString *mime_source_in_text(struct slice text, size_t *start)
{
    return find_source(text, false, start);
}
