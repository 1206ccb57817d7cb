/*
 * One pass through HTML, without a tree.
 *
 * gumbo reads only the names of characters. It must not be given the mail's tags, because
 * version 0.10.1 aborts on "<table><math><td><mo><select></table>", takes more than 10 seconds for
 * 300 KB of "<div>", and more than 800 MB for 30 KB of unclosed "<b>".
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mime_html.h"

#include <glib.h>
#include <gumbo.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

#include "base/array.h"
#include "base/text.h"

#define BLANKS " \t\r\n\f"
#define NO_BREAK_SPACE 0xA0

/* Each relative link repeats the base. A longer one counts as a link itself. */
#define BASE_SIZE_MAX 256

struct writer {
    struct buffer *out;
    /* Where the text of the open link begins; 0 if none is open. */
    size_t link_text_at;
    /* Inside <pre>. */
    bool keeps_lines;
    /* The address of <base>, or NULL. */
    char *base;
    bool has_script;
    /* The first `type` of the tag that is being read. */
    struct slice type;
    bool no_memory;
};

static void put(struct writer *writer, const char *text, size_t size)
{
    writer->no_memory = writer->no_memory || !buffer_try_append(writer->out, text, size);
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

/* Finds the next reference such as "&eacute;", or the end. In "?a=1&copy=2" there is none. */
static struct slice find_named(const char *at)
{
    while (*(at = strchrnul(at, '&')) != '\0') {
        size_t size = 1;
        while (g_ascii_isalnum(at[size])) {
            size++;
        }
        if (size > 1 && at[size] != '=') {
            return (struct slice){at, size + (at[size] == ';')};
        }
        at += size;
    }
    return (struct slice){at, 0};
}

/* A page whose only attribute holds all named references, each followed by a space. */
static GString *list_named(const char *html)
{
    GString *page = g_string_new("<html a='");
    for (struct slice name; (name = find_named(html)).size > 0;
         html = (const char *)name.data + name.size) {
        g_string_append_len(page, name.data, (gssize)name.size);
        g_string_append(page, " ");
    }
    return g_string_append(page, "'>");
}

/* The page with "&#233;" for "&eacute;". An unknown name stays. The caller frees the result. */
static char *replace_named(const char *html)
{
    GumboOptions options = kGumboDefaultOptions;
    options.max_errors = 0;
    GString *list = list_named(html);
    GumboOutput *parsed = gumbo_parse_with_options(&options, list->str, list->len);
    const char *meaning = gumbo_get_attribute(&parsed->root->v.element.attributes, "a")->value;
    GString *out = g_string_new("");
    for (struct slice name; (name = find_named(html)).size > 0;
         html = (const char *)name.data + name.size) {
        const char *end = strchr(meaning, ' ');
        const bool is_known = (size_t)(end - meaning) != name.size || *meaning != '&';
        g_string_append_len(out, html,
                            (const char *)name.data - html + (is_known ? 0 : end - meaning));
        for (; is_known && meaning < end; meaning = g_utf8_offset_to_pointer(meaning, 1)) {
            const gunichar code = g_utf8_get_char(meaning);
            char number[sizeof "&#1114111;"];
            (void)snprintf(number, sizeof number, "&#%u;", code == NO_BREAK_SPACE ? ' ' : code);
            g_string_append(out, number);
        }
        meaning = end + 1;
    }
    gumbo_destroy_output(&options, parsed);
    (void)g_string_free(list, TRUE);
    return g_string_free(g_string_append(out, html), FALSE);
}

/* Write the character, or the numeric reference to one, that stands at `at`. Returns its end. */
static const char *put_character(struct writer *writer, const char *at)
{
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

/* The value of an attribute as an address: a browser drops line ends and tabs, and takes a backslash
 * before the query for a slash. The caller frees it. */
static char *read_address(struct writer *writer, const char *at, const char *end)
{
    struct buffer decoded = {0};
    struct writer decoder = {.out = &decoded};
    GString *address = g_string_new("");
    bool is_path = true;
    while (at < end) {
        at = put_character(&decoder, at);
    }
    for (size_t i = 0; i < decoded.size; i++) {
        const char byte = decoded.data[i];
        is_path = is_path && byte != '?' && byte != '#';
        if ((unsigned char)byte >= ' ') {
            const char shown = (char)(is_path && byte == '\\' ? '/' : byte);
            (void)g_string_insert_c(address, -1, shown);
        }
    }
    writer->no_memory |= decoder.no_memory;
    buffer_release(&decoded);
    return g_strstrip(g_string_free(address, FALSE));
}

/* Where a browser goes for an address; NULL if that is no web page. The caller frees it. */
static char *resolve(const char *base, const char *address)
{
    static const char *const schemes[] = {"http:", "https:"};
    for (size_t i = 0; i < COUNT(schemes); i++) {
        if (strncasecmp(address, schemes[i], strlen(schemes[i])) == 0) {
            const char *rest = address + strlen(schemes[i]);
            return g_strconcat(schemes[i], "//", rest + strspn(rest, "/"), NULL);
        }
    }
    if (strncmp(address, "//", 2) == 0) {
        return g_strconcat("https://", address + strspn(address, "/"), NULL);
    }
    /* Mail programs add the scheme. */
    if (base == NULL && strncasecmp(address, "www.", strlen("www.")) == 0) {
        return g_strconcat("http://", address, NULL);
    }
    if (base == NULL || address[strcspn(address, ":/?#")] == ':') {
        return NULL;
    }
    char *link = g_uri_resolve_relative(base, address,
                                        G_URI_FLAGS_PARSE_RELAXED | G_URI_FLAGS_ENCODED, NULL);
    return link != NULL ? link : g_strdup(base);
}

/* What would end a link in plain text is encoded, as a browser does it. */
static void put_link(struct writer *writer, const char *link)
{
    put(writer, " <", 2);
    for (; *link != '\0'; link++) {
        if (strchr(" \"<>", *link) != NULL) {
            writer->no_memory |= !buffer_try_print(writer->out, "%%%02X", (unsigned)*link);
        } else {
            put(writer, link, 1);
        }
    }
    put(writer, "> ", 2);
}

/* The address in the `content` of a <meta> that redirects: 0; url='...'. It changes the text. */
static const char *target_of_refresh(char *content)
{
    char *at = content + strspn(content, "0123456789.");
    if (at == content) {
        return "";
    }
    at += strspn(at, ";, ");
    if (strncasecmp(at, "url", strlen("url")) == 0) {
        at += strlen("url") + strspn(at + strlen("url"), "= ");
    }
    if (*at == '\'' || *at == '"') {
        *strchrnul(at + 1, *at) = '\0';
        at++;
    }
    return at;
}

static bool is_named(struct slice name, const char *word)
{
    return is_one_of(name, (const char *const[]){word, NULL});
}

/* The text of a script is kept, because it may name a link. */
static void put_script(struct writer *writer, const char *at, const char *end)
{
    put(writer, " ", 1);
    while (at < end) {
        at = put_character(writer, at);
    }
    put(writer, " ", 1);
}

/* Whether the attribute names a page that a click opens, or that is shown within this one. */
static bool is_link_attribute(struct slice tag, struct slice name)
{
    static const char *const links[] = {"href", "xlink:href", "action", "formaction", NULL};
    /* Any other element with such an attribute can be clicked, as Outlook's v:roundrect. */
    static const char *const loaded[] = {"link", "image", "use", "v:imagedata", "script", NULL};
    static const char *const frames[] = {"iframe", "frame", "embed", "object", NULL};
    if (is_one_of(tag, frames)) {
        return is_named(name, "src") || is_named(name, "data");
    }
    return is_one_of(name, links) && !is_one_of(tag, loaded);
}

static void read_value(struct writer *writer, struct slice tag, struct slice name,
                       struct slice value)
{
    if (slice_begins_caseless(name, "on") || is_named(name, "srcdoc") ||
        slice_begins_caseless(value, "javascript:")) {
        writer->has_script = true;
        put_script(writer, value.data, (const char *)value.data + value.size);
        return;
    }
    if (is_named(name, "type") && writer->type.data == NULL) {
        writer->type = value;
    }
    const bool is_refresh = is_named(tag, "meta") && is_named(name, "content");
    if (!is_refresh && !is_link_attribute(tag, name)) {
        return;
    }
    char *address = read_address(writer, value.data, (const char *)value.data + value.size);
    const char *target = is_refresh ? target_of_refresh(address) : address;
    char *link = *target != '\0' ? resolve(writer->base, target) : NULL;
    g_free(address);
    if (is_named(tag, "base") && writer->base == NULL && link != NULL &&
        strlen(link) <= BASE_SIZE_MAX) {
        writer->base = link;
        return;
    }
    if (link != NULL) {
        put_link(writer, link);
        writer->link_text_at = is_named(tag, "a") ? writer->out->size : 0;
    }
    g_free(link);
}

/* Returns the end of the attribute. */
static const char *read_attribute(struct writer *writer, const char *at, struct slice tag)
{
    const struct slice name = {at, 1 + strcspn(at + 1, BLANKS "=/>")};
    at += name.size + strspn(at + name.size, BLANKS);
    if (*at != '=') {
        return at;
    }
    at += 1 + strspn(at + 1, BLANKS);
    const bool is_quoted = *at == '"' || *at == '\'';
    const char *end = is_quoted ? strchrnul(at + 1, *at) : at + strcspn(at, BLANKS ">");
    read_value(writer, tag, name, (struct slice){at + is_quoted, (size_t)(end - at) - is_quoted});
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

/* `at` is at the ">" of the opening tag. Returns the end of the script, in which a "<" begins no tag. */
static const char *read_script(struct writer *writer, const char *at)
{
    const char *end = at[-1] != '/' ? strcasestr(at, "</script") : at;
    end = end != NULL ? end : at + strlen(at);
    /* Receipts carry their data in such an element, and a browser does not run it. */
    writer->has_script |= !is_named(writer->type, "application/ld+json");
    put_script(writer, at, end);
    return end;
}

/* `at` is after the "<". Returns the end of the tag, or of an element that shows nothing. */
static const char *read_tag(struct writer *writer, const char *at)
{
    static const char *const lines[] = {"br", "p",  "div", "tr",  "li",         "hr", "h1",
                                        "h2", "h3", "h4",  "pre", "blockquote", NULL};
    const bool closes = *at == '/';
    const struct slice name = {at + closes, strcspn(at + closes, BLANKS "/>")};
    writer->type = (struct slice){0};
    for (at += closes + name.size; *at != '\0' && *at != '>';) {
        at = strchr(BLANKS "/", *at) != NULL ? at + 1 : read_attribute(writer, at, name);
    }
    if (is_one_of(name, lines)) {
        put(writer, "\n", 1);
    } else if (closes && is_named(name, "a")) {
        close_link(writer);
    } else if (is_one_of(name, (const char *const[]){"td", "th", NULL})) {
        put(writer, " ", 1);
    } else if (!closes && is_named(name, "style")) {
        return after_mark(at, "</style");
    } else if (!closes && is_named(name, "script")) {
        return read_script(writer, at);
    }
    if (is_named(name, "pre")) {
        writer->keeps_lines = !closes;
    }
    return at + (*at == '>');
}

/* Programs disagree on what is a comment, and Outlook shows some. So its links count, though not its
 * text. `at` is after the "<!". Returns the end of the comment. */
static const char *read_comment(struct writer *writer, const char *at)
{
    const char *end = at;
    while (*end != '\0' && strncmp(end, "-->", 3) != 0 && strncmp(end, "--!>", 4) != 0) {
        end++;
    }
    char *comment = g_strndup(at, (size_t)(end - at));
    for (const char *tag = comment; *(tag = strchrnul(tag, '<')) != '\0';) {
        tag = g_ascii_isalpha(tag[1]) ? read_tag(writer, tag + 1) : tag + 1;
    }
    g_free(comment);
    writer->link_text_at = 0;
    return after_mark(end, ">");
}

bool mime_html_text(const char *html, struct buffer *out, bool *has_script)
{
    struct writer writer = {.out = out};
    char *page = replace_named(html);
    for (const char *at = page; *at != '\0' && !writer.no_memory;) {
        if (strncmp(at, "<!--", 4) == 0) {
            at = read_comment(&writer, at + 2);
        } else if (strncmp(at, "<![CDATA[", strlen("<![CDATA[")) == 0) {
            at += strlen("<![CDATA[");
        } else if (*at == '<' && (g_ascii_isalpha(at[1]) || at[1] == '/' || at[1] == '!')) {
            at = read_tag(&writer, at + 1);
        } else if (strchr(BLANKS, *at) != NULL && !writer.keeps_lines) {
            put(&writer, " ", 1);
            at += strspn(at, BLANKS);
        } else {
            at = put_character(&writer, at);
        }
    }
    g_free(page);
    g_free(writer.base);
    *has_script = writer.has_script;
    return !writer.no_memory;
}
