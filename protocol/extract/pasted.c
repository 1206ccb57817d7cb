/*
 * Observables in a text that somebody pasted.
 *
 * The text falls into words at white space, quotes and the like. Each word is written anew without its
 * defanging ("hxxp", "[.]", "(dot)"), with a note where each of its bytes stood. A word with "://" is a URL
 * from its scheme on; what stands before it, and any other word, is cut further at whatever no address, name
 * or digest has in it.
 *
 * A URL may contain commas and semicolons, but in a row of CSV one of them ends it: see find_cell_end().
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <ctype.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "mail_parts.h"
#include "protocol/link.h"
#include "protocol/observables.h"
#include "protocol/pivot.h"

#define WORD_SIZE_MAX 6144 /* Bytes: a URL of 2,048 with many defanged characters. */

struct word {
    const char *stood; /* In the text. */
    size_t size;       /* Of `plain`. */
    char plain[WORD_SIZE_MAX];
    uint16_t from[WORD_SIZE_MAX + 1]; /* Where in `stood` each byte of `plain` began. */
};

enum table { TABLE_NO, TABLE_PERHAPS, TABLE_YES };

/* What was found out about lines that follow each other and begin with a URL. */
struct url_rows {
    enum table table;
    size_t end; /* In the text. */
};

struct finder {
    struct slice text;
    struct url_rows by_comma;
    struct url_rows by_semicolon;
    struct observables list;
    struct slice *stood; /* Beside the list's items. */
    struct word word;
};

/* ---- What a stretch of a word is ---- */

typedef bool adder(struct observables *list, struct slice text);

static bool add_ip(struct observables *list, struct slice text)
{
    return observables_add(list, RECORD_KEY_IP, text);
}

static bool add_sha256(struct observables *list, struct slice text)
{
    return observables_add(list, RECORD_KEY_SHA256, text);
}

/* The wrapper is somebody's security product, and no part of the threat. */
static bool add_url(struct observables *list, struct slice text)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice target;
    return observables_add_url(list, link_unwrap(text, buffer, &target) ? target : text);
}

static int compare_ending(const void *key, const void *row)
{
    return strcasecmp(key, *(const char *const *)row);
}

/* Names of files look like names of hosts. Endings that are domains too (zip, sh, py) are not here. */
static bool is_file_name(struct slice name)
{
    static const char *const endings[] = {
        "bak",  "bat",  "bin", "cfg", "conf", "csv",  "dat", "db",   "dll", "doc",
        "docm", "docx", "eml", "exe", "gif",  "gz",   "htm", "html", "ini", "iso",
        "jar",  "jpeg", "jpg", "js",  "json", "lnk",  "log", "msg",  "msi", "odt",
        "pdf",  "php",  "png", "ppt", "pptx", "ps1",  "rar", "rtf",  "svg", "tar",
        "tmp",  "txt",  "vbs", "xls", "xlsm", "xlsx", "xml", "yaml", "yml",
    };
    char ending[8];
    const char *dot = memrchr(name.data, '.', name.size);
    size_t at = dot == NULL ? 0 : (size_t)(dot + 1 - (const char *)name.data);
    struct slice rest = {(const char *)name.data + at, name.size - at};
    return slice_to_text(rest, ending, sizeof ending) &&
           bsearch(ending, endings, sizeof endings / sizeof endings[0], sizeof endings[0],
                   compare_ending) != NULL;
}

/* The last part of a host's name has two characters or more, and no digit but in "xn--". */
static bool add_domain(struct observables *list, struct slice text)
{
    const char *dot = text.size == 0 ? NULL : memrchr(text.data, '.', text.size);
    size_t left = dot == NULL ? 0 : text.size - (size_t)(dot + 1 - (const char *)text.data);
    bool sound = left >= 2 && !is_file_name(text);
    for (size_t i = 1; sound && i <= left && strncasecmp(dot + 1, "xn--", 4) != 0; i++) {
        sound = isdigit((unsigned char)dot[i]) == 0 && dot[i] != '_';
    }
    return sound && observables_add(list, RECORD_KEY_DOMAIN, text);
}

static struct slice cut(struct slice text)
{
    text.size = text.size > RECORD_KEY_SIZE_MAX ? RECORD_KEY_SIZE_MAX : text.size;
    while (text.size > 0 && !slice_is_text(text)) {
        text.size--;
    }
    return text;
}

/* Bytes `from` to `to` of the word, if `add` takes them. */
static bool take(struct finder *finder, size_t from, size_t to, adder *add)
{
    const struct word *word = &finder->word;
    size_t before = finder->list.count;

    bool taken = add(&finder->list, (struct slice){word->plain + from, to - from});
    for (size_t i = before; i < finder->list.count; i++) {
        size_t size = (size_t)word->from[to] - word->from[from];
        finder->stood[i] = cut((struct slice){word->stood + word->from[from], size});
    }
    return taken;
}

/* ---- Words ---- */

static bool is_one_of(char byte, const char *set)
{
    return byte != '\0' && strchr(set, byte) != NULL;
}

static void trim(const struct word *word, size_t *from, size_t *to, const char *before,
                 const char *after)
{
    while (*from < *to && is_one_of(word->plain[*from], before)) {
        (*from)++;
    }
    while (*from < *to && is_one_of(word->plain[*to - 1], after)) {
        (*to)--;
    }
}

/* "192.0.2.1", "192.0.2.1:443", a digest, "ann@sender.example", "sender.example:25". */
static void take_part(struct finder *finder, size_t from, size_t to)
{
    const struct word *word = &finder->word;

    if (take(finder, from, to, add_sha256) || take(finder, from, to, add_ip)) {
        return;
    }
    trim(word, &from, &to, ".:-_+@", ".:-_+@");
    const char *colon = from == to ? NULL : memchr(word->plain + from, ':', to - from);
    size_t end = colon == NULL ? to : (size_t)(colon - word->plain);
    if (take(finder, from, to, add_ip) || take(finder, from, end, add_ip) ||
        take(finder, from, to, observables_add_sender) || take(finder, from, end, add_domain) ||
        colon == NULL) {
        return;
    }
    take(finder, end + 1, to, add_domain); /* "from:sender.example" */
}

static void take_parts(struct finder *finder, size_t from, size_t to)
{
    const struct word *word = &finder->word;

    for (size_t at = from; at <= to; at++) {
        unsigned char byte = at < to ? (unsigned char)word->plain[at] : ' ';
        if (isalnum(byte) != 0 || byte >= 0x80 || is_one_of((char)byte, ".:-_+@")) {
            continue;
        }
        if (at > from) {
            take_part(finder, from, at);
        }
        from = at + 1;
    }
}

/* Where the URL begins whose "://" stands at `mark`; "hxxp" becomes "http". */
static size_t begin_url(struct word *word, size_t mark)
{
    static const char http[] = "http";
    size_t from = mark;

    while (from > 0 && isalnum((unsigned char)word->plain[from - 1]) != 0) {
        from--;
    }
    char *scheme = word->plain + from;
    size_t size = mark - from;
    if ((size == 4 || (size == 5 && tolower((unsigned char)scheme[4]) == 's')) &&
        tolower((unsigned char)scheme[0]) == 'h' && is_one_of(scheme[1], "xXtT") &&
        is_one_of(scheme[2], "xXtT") && tolower((unsigned char)scheme[3]) == 'p') {
        memcpy(scheme, http, sizeof http - 1);
    }
    return from;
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

/* Those outside of quotes. In a sentence a blank follows, and such a one does not count. */
static size_t count_delimiters(struct slice line, char delimiter)
{
    const char *bytes = line.data;
    bool is_quoted = false;
    size_t count = 0;
    for (size_t i = 0; i < line.size; i++) {
        const bool is_followed = i + 1 < line.size && !is_one_of(bytes[i + 1], " \r");
        is_quoted = is_quoted != (bytes[i] == '"');
        count += !is_quoted && bytes[i] == delimiter && is_followed;
    }
    return count;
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
        if (count_delimiters(next, delimiter) == 0) {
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
    const char *bytes = finder->text.data;
    const size_t at = (size_t)(finder->word.stood - bytes);
    if (at > 0 && bytes[at - 1] != '\n') {
        return TABLE_NO;
    }
    if (at >= known->end) {
        struct slice first = line_around(finder->text, bytes + at);
        struct slice last = first;
        const enum table above = find_table(finder->text, &first, delimiter, true);
        const enum table below = find_table(finder->text, &last, delimiter, false);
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
    if (from == 0 && word->stood > (const char *)finder->text.data && word->stood[-1] == '"') {
        return word->size;
    }
    for (size_t at = from; at < word->size; at++) {
        const char delimiter = word->plain[at];
        if (!is_one_of(delimiter, ",;")) {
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
    return word->size;
}

/* ---- URLs ---- */

/* `mark` is where its "://" stands. */
static void take_url(struct finder *finder, size_t from, size_t mark, size_t to)
{
    const struct word *word = &finder->word;
    bool opened = memchr(word->plain + from, '(', to - from) != NULL;
    trim(word, &from, &to, "", opened ? ".,;:!?'*_]}" : ".,;:!?'*_]})");
    if (!take(finder, from, to, add_url)) {
        take_parts(finder, mark + 3, to); /* Of a scheme that is not known. */
    }
}

/* A gateway may defang a link as "BLOCKEDevil[.]example/aBLOCKED". */
static void drop_blocked_marks(struct word *word)
{
    static const char mark[] = "BLOCKED";
    const size_t size = strlen(mark);
    const char *end = word->size > size && memcmp(word->plain, mark, size) == 0
                          ? memmem(word->plain + size, word->size - size, mark, size)
                          : NULL;
    if (end != NULL) {
        word->size = (size_t)(end - word->plain) - size;
        memmove(word->plain, word->plain + size, word->size);
        memmove(word->from, word->from + size, (word->size + 1) * sizeof word->from[0]);
    }
}

static void take_word(struct finder *finder)
{
    struct word *word = &finder->word;
    size_t at = 0;
    const char *found;

    drop_blocked_marks(word);
    while ((found = memmem(word->plain + at, word->size - at, "://", 3)) != NULL) {
        const size_t mark = (size_t)(found - word->plain);
        const size_t from = begin_url(word, mark);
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

/* What was put for a character in HTML, or so that nobody follows it. Bytes that it has, 0 if none begins here. */
static size_t fang_at(const char *text, size_t size, const char **plain)
{
    static const struct {
        const char *fang;
        const char *plain;
    } rows[] = {
        {"[.]", "."},   {"(.)", "."},     {"{.}", "."},  {"[dot]", "."}, {"(dot)", "."},
        {"{dot}", "."}, {"[://]", "://"}, {"[:]", ":"},  {"[:/]", ":/"}, {"[/]", "/"},
        {"[@]", "@"},   {"[at]", "@"},    {"(at)", "@"}, {"(@)", "@"},   {"[.", "."},
        {"\\.", "."},   {"&amp;", "&"},
    };
    for (size_t i = 0; is_one_of(text[0], "[({\\&") && i < sizeof rows / sizeof rows[0]; i++) {
        size_t fang_size = strlen(rows[i].fang);
        if (size >= fang_size && strncasecmp(text, rows[i].fang, fang_size) == 0) {
            *plain = rows[i].plain;
            return fang_size;
        }
    }
    return 0;
}

/* Spaces, quotes and brackets that people and programs put around an address, of Japanese texts too. */
static size_t separator_at(struct slice text, size_t at)
{
    static const char *const wide[] = {
        "“",      "”",      "‘",      "’",      "«",      "»",      "、",     "。",
        "「",     "」",     "『",     "』",     "（",     "）",     "，",     "：",
        "　",     "…",      "\u00A0", "\u2000", "\u2001", "\u2002", "\u2003", "\u2004",
        "\u2005", "\u2006", "\u2007", "\u2008", "\u2009", "\u200A", "\u2028", "\u2029",
        "\u202F", "\u205F", "&nbsp;", "&lt;",   "&gt;",   "&quot;"};
    const char *bytes = (const char *)text.data + at;
    unsigned code;
    if ((unsigned char)bytes[0] <= ' ' || is_one_of(bytes[0], "\"<>`|\\")) {
        return 1;
    }
    if ((unsigned char)bytes[0] < 0x7F && bytes[0] != '&') {
        return 0;
    }
    for (size_t i = 0; i < sizeof wide / sizeof wide[0]; i++) {
        size_t size = strlen(wide[i]);
        if (text.size - at >= size && memcmp(bytes, wide[i], size) == 0) {
            return size;
        }
    }
    return slice_control_at(text, at, &code);
}

/* Read the word that begins at `at`; the end. One that is too long for any observable is cut there. */
static size_t read_word(struct slice text, size_t at, struct word *word)
{
    const char *bytes = text.data;
    size_t begin = at;

    word->stood = bytes + at;
    word->size = 0;
    while (at < text.size && word->size + 3 < WORD_SIZE_MAX && at - begin < UINT16_MAX - 8) {
        const char *plain = bytes + at;
        size_t size = fang_at(bytes + at, text.size - at, &plain);
        size_t plain_size = size > 0 ? strlen(plain) : 1;
        if (size == 0 && separator_at(text, at) > 0) {
            break;
        }
        for (size_t i = 0; i < plain_size; i++) {
            word->from[word->size] = (uint16_t)(at - begin);
            word->plain[word->size++] = plain[i];
        }
        at += size > 0 ? size : 1;
    }
    word->from[word->size] = (uint16_t)(at - begin);
    return at;
}

static bool is_internal(enum record_key_kind kind, struct slice value)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    struct slice host = kind == RECORD_KEY_URL ? record_url_host(value) : value;
    return kind != RECORD_KEY_SHA256 && record_key_normalise(RECORD_KEY_IP, host, room, &host) &&
           record_ip_is_internal(host);
}

struct slice pivot_refang(struct slice text, struct arena *arena)
{
    const char *bytes = text.data;
    char *out = arena_alloc(arena, text.size + 1, 1);
    size_t used = 0;
    for (size_t at = 0; at < text.size;) {
        const char *plain = bytes + at;
        size_t size = fang_at(bytes + at, text.size - at, &plain);
        size_t plain_size = size > 0 ? strlen(plain) : 1;
        memcpy(out + used, plain, plain_size);
        used += plain_size;
        at += size > 0 ? size : 1;
    }
    if (strncasecmp(out, "hxxp:", 5) == 0 || strncasecmp(out, "hxxps:", 6) == 0) {
        out[1] = out[2] = 't';
    }
    return (struct slice){out, used};
}

struct status pivot_normalise(struct slice type, struct slice value, struct arena *arena,
                              struct record_observable *out)
{
    char room[RECORD_KEY_SIZE_MAX + 1];
    enum record_key_kind kind;
    if (!record_key_kind_parse(type, &kind) || kind > RECORD_KEY_SHA256) {
        return fail(STATUS_INVALID, "an observable must be an ip, ipv6, domain, url or sha256");
    }
    if (!record_key_normalise(kind, value, room, &value)) {
        return fail(STATUS_INVALID, "the value is not a valid %s", record_key_kind_name(kind));
    }
    bool is_v6 = kind == RECORD_KEY_IP && memchr(value.data, ':', value.size) != NULL;
    *out = (struct record_observable){
        .type = slice_of(is_v6 ? "ipv6" : record_key_kind_name(kind)),
        .value = arena_copy(arena, value),
        .internal = is_internal(kind, value),
    };
    return OK;
}

static void view_found(const struct finder *finder, struct arena *arena,
                       struct rpc_pivot_found *out)
{
    const struct observables *list = &finder->list;
    struct rpc_found *rows = arena_alloc(arena, list->count, sizeof *rows);

    for (size_t i = 0; i < list->count; i++) {
        rows[i] = (struct rpc_found){
            .type = list->items[i].type,
            .value = list->items[i].value,
            .internal =
                list->items[i].internal || (slice_equal(list->items[i].type, slice_of("url")) &&
                                            is_internal(RECORD_KEY_URL, list->items[i].value)),
            .stood = finder->stood[i],
        };
    }
    *out = (struct rpc_pivot_found){.found = {rows, list->count}, .more = list->cut};
}

void pivot_find(struct slice text, struct arena *arena, struct rpc_pivot_found *out)
{
    struct finder *finder = arena_alloc(arena, 1, sizeof *finder);
    struct record_observable *items = arena_alloc(arena, PIVOT_FOUND_MAX, sizeof *items);
    struct slice *stood = arena_alloc(arena, PIVOT_FOUND_MAX, sizeof *stood);
    struct slice copy = mail_parts_decode(arena, text);

    finder->text = copy;
    finder->stood = stood;
    finder->list = (struct observables){.items = items,
                                        .count_max = PIVOT_FOUND_MAX,
                                        .size_max = 2 * PIVOT_TEXT_SIZE_MAX,
                                        .arena = arena,
                                        .unifies = true};
    for (size_t at = 0; at < copy.size && !finder->list.cut;) {
        size_t skipped = separator_at(copy, at);
        if (skipped > 0 &&
            fang_at((const char *)copy.data + at, copy.size - at, &(const char *){0}) == 0) {
            at += skipped;
            continue;
        }
        at = read_word(copy, at, &finder->word);
        take_word(finder);
    }
    view_found(finder, arena, out);
}
