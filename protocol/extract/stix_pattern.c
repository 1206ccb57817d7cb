/*
 * Reading a STIX pattern token by token. The grammar is that of STIX 2.1, section 9.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "stix_pattern.h"

#include "base/array.h"
#include "text_span.h"

#define NAME_BYTES TEXT_LETTERS TEXT_DIGITS "-_"

struct reader {
    struct slice rest;
    struct arena *arena;
    void *context;
    stix_pattern_visit visit;
};

/* ---- Tokens ---- */

/* With both quotes; 0 if the string is not closed. */
static size_t string_size(struct slice text)
{
    const char *bytes = text.data;
    for (size_t at = 1; at < text.size; at += bytes[at] == '\\' ? 2 : 1) {
        if (bytes[at] == '\'') {
            return at + 1;
        }
    }
    return 0;
}

static struct slice after_string(struct slice text)
{
    const size_t size = string_size(text);
    return slice_after(text, size > 0 ? size : text.size);
}

/* A keyword, a number, or a path such as email-message:to_refs[*].value and file:hashes.'SHA-256'. */
static struct slice after_word(struct slice text)
{
    for (;;) {
        const struct slice index_end =
            slice_strip(text, slice_begins_caseless(text, "[") ? "[*-" TEXT_DIGITS : "", "");
        if (slice_begins_caseless(text, ".'") || slice_begins_caseless(text, ":'")) {
            text = after_string(slice_after(text, 1));
        } else if (slice_begins_caseless(text, "[") && slice_begins_caseless(index_end, "]")) {
            text = slice_after(index_end, 1);
        } else if (slice_begins_among(text, NAME_BYTES ":.")) {
            text = slice_after(text, 1);
        } else {
            return text;
        }
    }
}

static struct slice after_comments(struct slice text)
{
    text = slice_strip(text, TEXT_BLANKS, "");
    while (slice_begins_caseless(text, "/*") || slice_begins_caseless(text, "//")) {
        const char *mark = slice_begins_caseless(text, "/*") ? "*/" : "\n";
        text = slice_after(text, 2);
        while (text.size > 0 && !slice_begins_caseless(text, mark)) {
            text = slice_after(text, 1);
        }
        text = slice_strip(slice_after(text, strlen(mark)), TEXT_BLANKS, "");
    }
    return text;
}

/* Empty at the end. */
static struct slice take_token(struct slice *rest)
{
    const struct slice text = after_comments(*rest);
    if (slice_begins_caseless(text, "'")) {
        *rest = after_string(text);
    } else if (slice_begins_among(text, NAME_BYTES)) {
        *rest = after_word(text);
    } else if (slice_begins_among(text, "=!<>")) {
        *rest = slice_strip(text, "=!<>", "");
    } else {
        *rest = slice_after(
            slice_after(text, 1),
            slice_before_any(slice_after(text, 1), NAME_BYTES TEXT_BLANKS "'=!<>()[],/").size);
    }
    return (struct slice){text.data, text.size - rest->size};
}

static bool is_string(struct slice token)
{
    return slice_begins_caseless(token, "'") && string_size(token) > 0;
}

static bool is_path(struct slice token)
{
    return slice_begins_among(token, TEXT_LETTERS) && slice_has(token, ":");
}

static struct slice unquote(struct slice token, struct arena *arena)
{
    const char *bytes = token.data;
    char *out = arena_alloc(arena, token.size, 1);
    size_t size = 0;
    for (size_t at = 1; at + 1 < token.size; at++) {
        at += bytes[at] == '\\';
        /* Cisco Talos escapes a link's percent signs once more, as for LIKE. */
        at += bytes[at] == '\\' && bytes[at + 1] == '%';
        out[size++] = bytes[at];
    }
    return (struct slice){out, size};
}

/* ---- Comparisons ---- */

/* Empty if the property cannot be looked up. A certificate has a SHA-256 too, and a recipient an address. */
static struct slice type_of_path(struct slice path)
{
    static const struct {
        const char *object;
        const char *end;
        const char *type;
    } rows[] = {
        {"domain-name:", "value", "domain"},
        {"hostname:", "value", "domain"},
        {"network-traffic:", "refvalue", "host"},
        {"network-traffic:", "requestheaderhost", "host"},
        {"ipv4-addr:value", "value", "ip"},
        {"ipv6-addr:value", "value", "ip"},
        {"url:", "value", "url"},
        {"email-addr:value", "value", "email"},
        {"email-message:", "fromrefvalue", "email"},
        {"email-message:", "senderrefvalue", "email"},
        {"email-message:", "fieldsreplyto", "email"},
        {"email-message:", "hashessha256", "sha256"},
        {"file:hashes", "hashessha256", "sha256"},
        {"artifact:", "hashessha256", "sha256"},
    };
    char buffer[INDICATOR_NAME_SIZE];
    const size_t excess = path.size > sizeof buffer ? path.size - sizeof buffer : 0;
    const struct slice name = indicator_name(slice_after(path, excess), buffer);
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (slice_begins_caseless(path, rows[i].object) && slice_ends_caseless(name, rows[i].end)) {
            return slice_of(rows[i].type);
        }
    }
    return (struct slice){0};
}

/* Take the literal or the set of a comparison. Returns whether it consists of strings. */
static bool take_operand(struct slice *rest)
{
    struct slice token = take_token(rest);
    if (!slice_begins_caseless(token, "(")) {
        return is_string(token);
    }
    do {
        if (!is_string(take_token(rest))) {
            return false;
        }
        token = take_token(rest);
    } while (slice_begins_caseless(token, ","));
    return slice_begins_caseless(token, ")");
}

/* `first` is the path, or the NOT or EXISTS before it. Returns whether anything was visited. */
static bool read_comparison(struct reader *reader, struct slice first, struct slice path)
{
    const struct slice type = type_of_path(path);
    const struct slice sign = is_listed(first, " exists ") ? first : take_token(&reader->rest);
    if (is_listed(sign, " not ")) {
        (void)take_token(&reader->rest);
    }
    struct slice operand = reader->rest;
    const bool has_strings = !is_listed(sign, " exists ") && take_operand(&reader->rest);
    operand.size -= reader->rest.size;
    /* "dst_ref.type = 'ipv4-addr'" only says what the value beside it is. */
    if (slice_ends_caseless(path, "_ref.type")) {
        return false;
    }
    if (!has_strings || type.size == 0 || first.data != path.data ||
        !is_listed(sign, " = == in issubset ")) {
        first.size = (size_t)((const char *)reader->rest.data - (const char *)first.data);
        reader->visit(reader->context, (struct typed_value){.value = first});
        return true;
    }
    while (operand.size > 0) {
        const struct slice token = take_token(&operand);
        if (is_string(token)) {
            reader->visit(reader->context,
                          (struct typed_value){type, unquote(token, reader->arena)});
        }
    }
    return true;
}

bool stix_pattern_begins(struct slice text)
{
    text = slice_strip(text, TEXT_BLANKS "(", "");
    struct slice rest = slice_strip(text, TEXT_BLANKS "[(", "");
    return slice_begins_caseless(text, "[") && is_path(take_token(&rest)) &&
           is_listed(take_token(&rest),
                     " = == != <> < > <= >= not in like matches issubset issuperset ");
}

void stix_pattern_read(struct slice pattern, struct arena *arena, void *context,
                       stix_pattern_visit visit)
{
    struct reader reader = {pattern, arena, context, visit};
    struct slice previous = {0};
    bool is_visited = false;
    while (reader.rest.size > 0) {
        const struct slice token = take_token(&reader.rest);
        if (is_path(token)) {
            is_visited |= read_comparison(
                &reader, is_listed(previous, " not exists ") ? previous : token, token);
        }
        previous = token;
    }
    if (!is_visited) {
        visit(context, (struct typed_value){.value = pattern});
    }
}
