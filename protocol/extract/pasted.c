/*
 * Observables in a text that somebody pasted.
 *
 * The plain text (plain_text.h) falls into words at white space, quotes and the like. A word with "://" is a URL from
 * its scheme on. What stands before it, and any other word, is cut further at whatever no address, name or digest has
 * in it, and finding.h says what each part is. The cloud knows no mail addresses, so one stands for its domain.
 *
 * A URL may contain commas and semicolons, but in a row of CSV one of them ends it: see find_cell_end().
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <ctype.h>

#include "base/array.h"
#include "catalogue/requests.h"
#include "finding.h"
#include "mail_parts.h"
#include "plain_text.h"
#include "protocol/csv_reader.h"
#include "protocol/link.h"
#include "protocol/observable_table.h"
#include "protocol/pivot.h"
#include "text_span.h"

#define WORD_SIZE_MAX 6144    /* Bytes: a URL of 2,048 in a wrapper. */
#define REFERENCE_SIZE_MAX 12 /* Bytes of a reference to a letter, such as "&eacute;". */
#define VALUES_SIZE_MAX (2 * PIVOT_TEXT_SIZE_MAX)
#define WORD_ENDS TEXT_BLANKS MAIL_PARTS_UNREAD "\"<>`|\\"

/* A part of the plain text. */
struct word {
    const char *plain;
    size_t size;
};

enum table { TABLE_NO, TABLE_PERHAPS, TABLE_YES };

/* What was found out about lines that follow each other and begin with a URL. */
struct url_rows {
    enum table table;
    size_t end; /* In the text. */
};

struct finder {
    struct plain_text plain;
    struct url_rows by_comma;
    struct url_rows by_semicolon;
    struct word word;
    struct arena *arena;
    struct rpc_pivot_found *out;
    size_t values_size;
};

/* ---- What is found ---- */

/* `part` is where the value stands in the plain text. A value that is sure in one place is sure. */
static void add(struct finder *finder, struct slice value, struct slice part, const char *doubt)
{
    union list_of_rpc_found *list = &finder->out->found;
    struct rpc_found *rows = list->items;
    struct record_observable one = {0};
    if (value.size == 0 || failed(pivot_normalise(slice_of(observable_type_of_value(value)), value,
                                                  finder->arena, &one))) {
        return;
    }
    for (size_t i = 0; i < list->count; i++) {
        if (!slice_equal(rows[i].value, one.value)) {
            continue;
        }
        if (doubt == NULL) {
            rows[i].doubt = (struct slice){0};
        }
        return;
    }
    finder->values_size += one.value.size;
    if (list->count == PIVOT_FOUND_MAX || finder->values_size > VALUES_SIZE_MAX) {
        finder->out->more = true;
        return;
    }
    const struct slice stood = plain_text_source(&finder->plain, part);
    rows[list->count++] = (struct rpc_found){
        one.type, one.value, one.internal, slice_cut(stood, RECORD_KEY_SIZE_MAX), slice_of(doubt)};
}

/* The text begins with a character that may be a letter, and that is not decoded: a byte of another
 * encoding, an escape of RTF, or a reference of HTML. */
static bool begins_unread(struct slice text)
{
    static const char *const separators[] = {"amp", "apos", "gt", "lt", "nbsp", "quot"};
    if (!slice_skip(&text, "&")) {
        return slice_begins(text, MAIL_PARTS_UNREAD) || slice_begins(text, "\\'");
    }
    const struct slice name =
        slice_before_any(slice_cut(text, REFERENCE_SIZE_MAX), ";=&" WORD_ENDS);
    return slice_begins(slice_after(text, name.size), ";") &&
           !texts_have(separators, COUNT(separators), name);
}

/* In "b&uuml;cher.example", the name "cher.example" is a fragment. `stood` is a part of `source`. */
static bool is_fragment(struct slice source, struct slice stood)
{
    const char *bytes = source.data;
    const size_t from = (size_t)((const char *)stood.data - bytes);
    size_t start = from > 0 ? from - 1 : 0;
    if (from > 0 && bytes[start] == ';') {
        while (start > 0 && bytes[start] != '&' && from - start < REFERENCE_SIZE_MAX) {
            start--;
        }
    } else if (from > 1 && bytes[start] == '\'') {
        start--;
    }
    const struct slice before = {bytes + start, from - start};
    const bool is_joined =
        before.size <= 2 || slice_before_any(before, ";").size + 1 == before.size;
    return (is_joined && begins_unread(before)) ||
           begins_unread(slice_after(source, from + stood.size));
}

static bool take(struct finder *finder, struct slice part)
{
    struct finding found = finding_of(part);
    if (found.kind == FINDING_NONE) {
        return false;
    }
    const struct slice place = found.value;
    const bool is_address = found.kind == FINDING_EMAIL;
    if (is_address) {
        found = finding_of(record_address_domain(found.value));
    }
    /* Nobody defangs a file or a user, or has an address there. */
    const struct slice stood = plain_text_source(&finder->plain, place);
    if ((is_address || slice_before_any(stood, "[({").size < stood.size) &&
        plain_text_dense_end(found.value) == 0) {
        found.doubt = NULL;
    }
    if (!is_address && found.kind == FINDING_DOMAIN && is_fragment(finder->plain.source, stood)) {
        found.doubt = PIVOT_DOUBT_FRAGMENT;
    }
    add(finder, found.value, place, found.doubt);
    add(finder, found.shorter, found.shorter, found.doubt);
    return true;
}

/* ---- Words ---- */

/* "192.0.2.1", "192.0.2.1:443", a digest, "ann@sender.example", "from:sender.example". */
static void take_part(struct finder *finder, struct slice part)
{
    if (take(finder, slice_strip(part, ".-_+@", ".-_+@"))) {
        return;
    }
    part = slice_strip(part, ".:-_+@", ".:-_+@");
    const struct slice label = slice_before_any(part, ":");
    if (!take(finder, part) && label.size < part.size) {
        (void)take(finder, label);
        (void)take(finder, slice_after(part, label.size + 1));
    }
}

static void take_parts(struct finder *finder, size_t from, size_t to)
{
    const struct word *word = &finder->word;

    for (size_t at = from; at <= to; at++) {
        unsigned char byte = at < to ? (unsigned char)word->plain[at] : ' ';
        if (isalnum(byte) != 0 || byte >= 0x80 || byte_is_among((char)byte, ".:-_+@")) {
            continue;
        }
        if (at > from) {
            take_part(finder, (struct slice){word->plain + from, at - from});
        }
        from = at + 1;
    }
}

/* ---- Rows of CSV ---- */

/* The line of the text that `at` is in. One that is longer than any word is cut on both sides. */
static struct slice line_around(struct slice text, const char *at)
{
    const char *begin = at;
    const char *end = at;
    while (begin > (const char *)text.data && begin[-1] != '\n' && at - begin < WORD_SIZE_MAX) {
        begin--;
    }
    while (end < (const char *)text.data + text.size && *end != '\n' && end - at < WORD_SIZE_MAX) {
        end++;
    }
    return (struct slice){begin, (size_t)(end - begin)};
}

/* In a sentence a blank follows the delimiter. */
static bool has_columns(struct slice line, char delimiter)
{
    do {
        (void)csv_take_cell(&line, delimiter);
    } while (slice_begins_among(line, " \r"));
    return line.size > 0;
}

static bool begins_with_url(struct slice line, char delimiter)
{
    const char *end = memchr(line.data, delimiter, line.size);
    const size_t size = end == NULL ? line.size : (size_t)(end - (const char *)line.data);
    return memmem(line.data, size, "//", 2) != NULL;
}

/* Whether the lines above this one, or else below it, have columns, too. If all of them begin with a URL, they may as
 * well be a list of similar URLs. `*line` moves to the last that does. */
static enum table find_table(struct slice text, struct slice *line, char delimiter, bool is_above)
{
    const char *bytes = text.data;
    enum table found = TABLE_NO;
    for (;;) {
        const size_t begin = (size_t)((const char *)line->data - bytes);
        const size_t end = begin + line->size;
        if (is_above ? begin == 0 || bytes[begin - 1] != '\n'
                     : end == text.size || bytes[end] != '\n') {
            return found;
        }
        const struct slice next = line_around(text, bytes + (is_above ? begin - 1 : end + 1));
        if (!has_columns(next, delimiter)) {
            return found;
        }
        if (!begins_with_url(next, delimiter)) {
            return TABLE_YES;
        }
        found = TABLE_PERHAPS;
        *line = next;
    }
}

/* Whether the word begins a row of a table with this delimiter. */
static enum table find_row(struct finder *finder, char delimiter)
{
    struct url_rows *known = delimiter == ',' ? &finder->by_comma : &finder->by_semicolon;
    const char *bytes = finder->plain.text.data;
    const size_t at = (size_t)(finder->word.plain - bytes);
    if (at > 0 && bytes[at - 1] != '\n') {
        return TABLE_NO;
    }
    if (at >= known->end) {
        struct slice first = line_around(finder->plain.text, bytes + at);
        struct slice last = first;
        const enum table above = find_table(finder->plain.text, &first, delimiter, true);
        const enum table below = find_table(finder->plain.text, &last, delimiter, false);
        known->table = above > below ? above : below;
        known->end = (size_t)((const char *)last.data - bytes) + last.size;
    }
    return known->table;
}

/* "https://", whatever the scheme is. */
static bool is_url_at(const struct word *word, size_t at)
{
    while (at < word->size && isalpha((unsigned char)word->plain[at]) != 0) {
        at++;
    }
    return word->size - at >= 3 && memcmp(word->plain + at, "://", 3) == 0;
}

/*
 * Where the URL ends that begins at `from`. A comma or a semicolon ends it if the same stands in front of the URL, if
 * another URL follows, or if the URL begins a row of a table. `*is_sure` is false if it may as well go on. A cell in
 * quotes is a word of its own, so none of this applies to it.
 */
static size_t find_cell_end(struct finder *finder, size_t from, bool *is_sure)
{
    const struct word *word = &finder->word;
    *is_sure = true;
    if (from == 0 && word->plain > (const char *)finder->plain.text.data &&
        word->plain[-1] == '"') {
        return word->size;
    }
    const size_t end = from + finding_link_at((struct slice){word->plain, word->size}, from).size;
    for (size_t at = from; at < end; at++) {
        const char delimiter = word->plain[at];
        if (!byte_is_among(delimiter, ",;")) {
            continue;
        }
        if ((from > 0 && word->plain[from - 1] == delimiter) || is_url_at(word, at + 1)) {
            return at;
        }
        const enum table table = from == 0 ? find_row(finder, delimiter) : TABLE_NO;
        if (table != TABLE_NO) {
            *is_sure = table == TABLE_YES;
            return at;
        }
    }
    return end;
}

/* ---- URLs ---- */

/* `mark` is where its "://" stands. */
static void take_url(struct finder *finder, size_t from, size_t mark, size_t to)
{
    const struct slice whole = {finder->word.plain + from, to - from};
    const struct slice link = finding_trim_in((struct slice){finder->word.plain, to}, whole);
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice target;
    /* The wrapper is somebody's security product, and no part of the threat. */
    const struct finding found = finding_of(link_unwrap(link, buffer, &target) ? target : link);
    if (found.kind == FINDING_URL) {
        add(finder, found.value, link, found.doubt);
        add(finder, record_url_host(found.value), link, NULL);
    } else {
        take_parts(finder, mark + 3, to); /* Of a scheme that is not known. */
    }
}

static void take_word(struct finder *finder)
{
    struct word *word = &finder->word;
    size_t at = 0;
    const char *found;

    while ((found = memmem(word->plain + at, word->size - at, "://", 3)) != NULL) {
        const size_t mark = (size_t)(found - word->plain);
        const size_t from = slice_strip((struct slice){word->plain, mark}, "", TEXT_LETTERS).size;
        bool is_sure;
        take_parts(finder, at, from);
        at = find_cell_end(finder, from, &is_sure);
        take_url(finder, from, mark, at);
        if (!is_sure) {
            take_url(finder, from, mark, word->size);
        }
    }
    take_parts(finder, at, word->size);
}

/* ---- The text ---- */

static bool is_internal(enum record_key_kind kind, struct slice value)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice host = kind == RECORD_KEY_URL ? record_url_host(value) : value;
    return kind != RECORD_KEY_SHA256 && record_key_normalise(RECORD_KEY_IP, host, room, &host) &&
           record_ip_is_internal(host);
}

struct status pivot_normalise(struct slice type, struct slice value, struct arena *arena,
                              struct record_observable *out)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    enum record_key_kind kind;
    if (!record_key_kind_parse(type, &kind) || kind > RECORD_KEY_SHA256) {
        return fail_as(STATUS_INVALID, CODED_PASTED_TYPE_INVALID());
    }
    if (!record_key_normalise(kind, value, room, &value)) {
        return fail_as(STATUS_INVALID, CODED_PASTED_VALUE_INVALID(record_key_kind_name(kind)));
    }
    bool is_v6 = kind == RECORD_KEY_IP && memchr(value.data, ':', value.size) != NULL;
    *out = (struct record_observable){
        .type = slice_of(is_v6 ? "ipv6" : record_key_kind_name(kind)),
        .value = arena_copy(arena, value),
        .internal = is_internal(kind, value),
    };
    return OK;
}

void pivot_find(struct slice text, struct arena *arena, struct rpc_pivot_found *out)
{
    struct finder finder = {
        .plain = plain_text_of(mail_parts_decode(arena, text), arena), .arena = arena, .out = out};
    *out = (struct rpc_pivot_found){
        .found.items = arena_alloc(arena, PIVOT_FOUND_MAX, sizeof(struct rpc_found))};
    for (struct slice rest = finder.plain.text; rest.size > 0 && !out->more;) {
        const struct slice word = slice_before_any(slice_cut(rest, WORD_SIZE_MAX), WORD_ENDS);
        /* Other marks are no letters, and fall off where the word is cut into parts. */
        const struct slice bare = slice_has(word, FINDING_GATEWAY_MARK) ? finding_trim(word) : word;
        finder.word = (struct word){bare.data, bare.size};
        take_word(&finder);
        rest = slice_strip(slice_after(rest, word.size), WORD_ENDS, "");
    }
}
