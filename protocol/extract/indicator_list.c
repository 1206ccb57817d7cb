/*
 * Reading a list of indicators.
 *
 * A list is a table from a line on that names a column of indicators. If that is one for all kinds, such as
 * "ioc", it alone counts. Otherwise all count but references and comments, whose links are no indicators.
 * Outside a table, every word of a line counts that is an indicator as a whole, up to a "#" that begins a word.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <ctype.h>
#include <strings.h>

#include "protocol/indicators.h"
#include "protocol/pivot.h"

/* A longer line is read in pieces. */
#define PIECE_SIZE_MAX 4096
/* A quote that stays open for longer was no quote. */
#define ROW_SIZE_MAX 32768

/* A layout is 0, or the separator with a bit above it for each column that counts. */
#define SEPARATOR_BITS 8U
#define COLUMNS_MAX 40U

static const char column_names[] =
    " indicator indicators ioc iocs iocvalue indicatorvalue value observable observablevalue"
    " artifact url urls uri domain domains domainname host hostname fqdn ip ips ipv4 ipv6 ipaddress"
    " dstip srcip ipdst ipsrc sourceip destinationip sha256 sha256hash hash filehash email"
    " emailaddress sender wert indikator 値 インジケーター ドメイン メールアドレス ハッシュ値 ";

/* A column with one of these names has all kinds, so that one called "url" beside it is a reference. */
static const char general_names[] =
    " indicator indicators ioc iocs iocvalue indicatorvalue value observable observablevalue"
    " artifact ";

static const char remark_names[] =
    " reference references ref link urlhauslink source reporter comment comments note notes"
    " referenceurl referenceurls referencelink refurl reporturl advisoryurl"
    " description context tags file filename name kommentar bemerkung beschreibung quelle"
    " dateiname 備考 コメント 説明 出典 参考 参考url ファイル名 ";

struct reading {
    struct arena *arena;
    struct buffer found; /* struct record_observable */
    struct slice unread;
};

static bool is_among(char byte, const char *bytes)
{
    return byte != '\0' && strchr(bytes, byte) != NULL;
}

static bool has(struct slice text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

static struct slice after(struct slice text, size_t size)
{
    return (struct slice){(const char *)text.data + size, text.size - size};
}

static bool begins(struct slice text, const char *start)
{
    return text.size >= strlen(start) && strncasecmp(text.data, start, strlen(start)) == 0;
}

static struct slice trim(struct slice text, const char *before, const char *behind)
{
    while (text.size > 0 && is_among(*(const char *)text.data, before)) {
        text = after(text, 1);
    }
    while (text.size > 0 && is_among(((const char *)text.data)[text.size - 1], behind)) {
        text.size--;
    }
    return text;
}

/* ---- One value ---- */

static bool add_as(struct reading *reading, enum record_key_kind kind, const char *type,
                   struct slice text)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct record_key_list keys = {0};
    if (kind == RECORD_KEY_NETWORK) {
        record_question(kind, text, reading->arena, &keys);
    }
    if (kind == RECORD_KEY_NETWORK ? keys.count == 0
                                   : !record_key_normalise(kind, text, buffer, &text)) {
        return false;
    }
    const struct record_observable found = {
        .type = slice_of(kind == RECORD_KEY_IP && has(text, ":") ? "ipv6" : type),
        .value = arena_copy(reading->arena, text)};
    buffer_append(&reading->found, &found, sizeof found);
    return true;
}

/* "1.5" and "e.g" are no domains. */
static bool has_top_domain(struct slice name)
{
    const char *period = name.size > 0 ? memrchr(name.data, '.', name.size) : NULL;
    const char *end = (const char *)name.data + name.size;
    return period != NULL && end - period > 2 && !isdigit((unsigned char)period[1]);
}

/* Without the port of "evil.example:8080", "192.0.2.7|443" or "[2001:db8::1]:443". */
static struct slice without_port(struct slice text)
{
    const char *bytes = text.data;
    size_t size = text.size;
    while (size > 0 && isdigit((unsigned char)bytes[size - 1])) {
        size--;
    }
    if (size > 1 && size < text.size && is_among(bytes[size - 1], ":|")) {
        text.size = size - 1;
    }
    return trim(text, "[", "]");
}

static bool add_host(struct reading *reading, struct slice text)
{
    const struct slice host = trim(without_port(text), "*.", ".");
    return add_as(reading, RECORD_KEY_IP, "ip", trim(text, "[", "]")) ||
           add_as(reading, RECORD_KEY_IP, "ip", host) ||
           (has_top_domain(host) && add_as(reading, RECORD_KEY_DOMAIN, "domain", host));
}

/* A range of addresses, or a link without its scheme, which may be either. */
static bool add_path(struct reading *reading, struct slice text, const char *slash)
{
    const struct slice host = {text.data, (size_t)(slash - (const char *)text.data)};
    const struct slice path = after(text, host.size);
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice address;
    const bool is_address = record_key_normalise(RECORD_KEY_IP, host, buffer, &address);
    if (path.size == 1 ||
        (is_address && slice_equal(path, slice_of(has(host, ":") ? "/128" : "/32")))) {
        return add_host(reading, host);
    }
    if (is_address && trim(path, "/0123456789", "").size == 0) {
        return add_as(reading, RECORD_KEY_NETWORK, "network", text);
    }
    bool is_added = false;
    const bool has_host = has_top_domain(without_port(host)) ||
                          record_key_normalise(RECORD_KEY_IP, without_port(host), buffer, &address);
    for (size_t i = 0; has_host && i < 2; i++) {
        struct buffer link = {0};
        buffer_print(&link, "%s://%.*s", i == 0 ? "https" : "http", SLICE_ARG(text));
        is_added |= add_as(reading, RECORD_KEY_URL, "url", buffer_slice(&link));
        buffer_release(&link);
    }
    return is_added;
}

static bool add_value(struct reading *reading, struct slice text)
{
    const char *slash = text.size > 0 ? memchr(text.data, '/', text.size) : NULL;
    if (text.size == 0 || text.size > RECORD_KEY_SIZE_MAX) {
        return false;
    }
    if (has(text, "://")) {
        return add_as(reading, RECORD_KEY_URL, "url", text);
    }
    if (slash != NULL) {
        return add_path(reading, text, slash);
    }
    if (has(after(text, 1), "@")) {
        return add_as(reading, RECORD_KEY_SENDER, "email",
                      begins(text, "mailto:") ? after(text, strlen("mailto:")) : text);
    }
    return add_as(reading, RECORD_KEY_SHA256, "sha256", text) ||
           add_host(reading, trim(text, "@", ""));
}

/* "domain:" in "domain:evil.example", but not "https:" or the first group of an IPv6 address. */
static size_t label_size(struct slice word)
{
    static const char *const labels[] = {
        "url:", "domain:", "ip:", "sha256:", "hash:", "email:", "sender:", "host:"};
    for (size_t i = 0; i < sizeof labels / sizeof labels[0]; i++) {
        if (begins(word, labels[i])) {
            return strlen(labels[i]);
        }
    }
    return 0;
}

static bool is_hash(struct slice word)
{
    return word.size >= 32 && trim(word, "0123456789abcdefABCDEF", "").size == 0;
}

static void add_word(struct reading *reading, struct slice word)
{
    word = trim(word, "\"'<(`={", "");
    word = after(word, label_size(word));
    const bool is_link = has(word, "://");
    word = trim(word, "\"'<", is_link && has(word, "(") ? "\"'>`,;" : "\"'>`,;)}");
    if (!add_value(reading, word) && is_hash(word)) {
        reading->unread = word;
    }
}

/* ---- Lines ---- */

/* Bytes of a blank at the beginning: also a byte-order mark, and the spaces of web pages and of Japanese. */
static size_t blank_size(struct slice text)
{
    static const char *const blanks[] = {
        " ", "\t", "\r", "\n", "\xC2\xA0", "\xE3\x80\x80", "\xEF\xBB\xBF", "\xE2\x80\x8B"};
    for (size_t i = 0; i < sizeof blanks / sizeof blanks[0]; i++) {
        if (begins(text, blanks[i])) {
            return strlen(blanks[i]);
        }
    }
    return 0;
}

/* A link may have commas, so there only a quote or another link ends it. */
static size_t word_size(struct slice text)
{
    const char *bytes = text.data;
    bool is_link = false;
    size_t size = 0;
    for (; size < text.size && blank_size(after(text, size)) == 0; size++) {
        is_link = is_link || begins(after(text, size), "://");
        if (bytes[size] == '"' ||
            (is_among(bytes[size], ",;|") && (!is_link || begins(after(text, size + 1), "http")))) {
            break;
        }
    }
    return size;
}

/* Without titles, what follows a comma in a link may be a part of it or another cell. Both are looked up. */
static void add_cells(struct reading *reading, struct slice word)
{
    const char *bytes = word.data;
    size_t from = 0;
    add_word(reading, word);
    for (size_t at = 0; at <= word.size; at++) {
        if (at < word.size ? is_among(bytes[at], ",;|") : from > 0) {
            add_word(reading, (struct slice){bytes + from, at - from});
            from = at + 1;
        }
    }
}

/* A hosts file puts one of these before each name. */
static bool is_filler(struct slice word, struct slice behind)
{
    return trim(behind, " \t\r\n", "").size > 0 && blank_size(behind) > 0 &&
           (slice_equal(word, slice_of("0.0.0.0")) || slice_equal(word, slice_of("127.0.0.1")));
}

static void add_words(struct reading *reading, struct slice line)
{
    const size_t before = reading->found.size;
    struct slice text = pivot_refang(line, reading->arena);
    bool has_word = false;
    while (text.size > 0 && !begins(text, "#") && !begins(text, "//")) {
        const size_t blank = blank_size(text);
        const struct slice word = {text.data, word_size(text)};
        if (word.size > 0 && !is_filler(word, after(text, word.size))) {
            has_word = has_word || trim(word, "-=*[]{}", "").size > 0;
            add_cells(reading, word);
        }
        text = after(text, word.size + blank > 0 ? word.size + blank : 1);
    }
    if (has_word && reading->found.size == before && reading->unread.size == 0) {
        reading->unread = trim(line, " \t\r\n", " \t\r\n");
    }
}

/* ---- Tables ---- */

/* Take the next cell off a row, without its outer quotes. */
static struct slice take_cell(struct slice *row, char separator)
{
    const char *bytes = row->data;
    const bool is_quoted = begins(trim(*row, " ", ""), "\"");
    bool is_open = false;
    size_t size = 0;
    for (; size < row->size && (is_open || bytes[size] != separator); size++) {
        is_open = is_open != (is_quoted && bytes[size] == '"');
    }
    *row = after(*row, size < row->size ? size + 1 : size);
    return trim((struct slice){bytes, size}, " \t\r\n\"", " \t\r\n\"");
}

static bool is_spelled(struct slice cell, const char *names, bool is_ascii_only)
{
    char name[32] = " ";
    size_t size = 1;
    if (has(cell, ".") || has(cell, "/")) {
        return false;
    }
    for (size_t i = 0; i < cell.size && size < sizeof name - 2; i++) {
        const unsigned char byte = ((const unsigned char *)cell.data)[i];
        if (isalnum(byte) || (byte >= 0x80 && !is_ascii_only)) {
            name[size++] = (char)tolower(byte);
        }
    }
    name[size] = ' ';
    return size > 1 && strstr(names, name) != NULL;
}

/* "IPアドレス" is known by its ASCII letters, and "備考" as a whole. */
static bool is_name(struct slice cell, const char *names)
{
    while (begins(cell, "\uFEFF")) {
        cell = after(cell, strlen("\uFEFF"));
    }
    return is_spelled(cell, names, true) || is_spelled(cell, names, false);
}

/* 0 if the line has no titles with this separator. */
static uint64_t layout_with(struct slice line, char separator, const char *names)
{
    uint64_t general = 0;
    uint64_t others = 0;
    bool has_title = false;
    unsigned count = 0;
    for (; line.size > 0 && count < COLUMNS_MAX; count++) {
        const struct slice cell = take_cell(&line, separator);
        has_title = has_title || is_name(cell, names);
        general |= (uint64_t)is_name(cell, general_names) << count;
        others |= (uint64_t)!is_name(cell, remark_names) << count;
    }
    const uint64_t columns = general != 0 ? general : others;
    return count > 1 && has_title ? columns << SEPARATOR_BITS | (uint64_t)separator : 0;
}

/* Within a table, "domain" is more likely the type of a row than a new title. */
static uint64_t layout_of(struct slice line, uint64_t present)
{
    uint64_t layout = 0;
    for (const char *separator = "\t;,|"; *separator != '\0' && layout == 0; separator++) {
        layout = layout_with(line, *separator, present != 0 ? general_names : column_names);
    }
    return layout;
}

static void add_row(struct reading *reading, struct slice row, uint64_t layout)
{
    struct slice rest = row;
    for (unsigned column = 0; rest.size > 0 && column < COLUMNS_MAX; column++) {
        const struct slice cell = take_cell(&rest, (char)(layout & 0x7FU));
        if ((layout >> SEPARATOR_BITS >> column & 1U) == 0) {
            continue;
        }
        /* A link is the whole cell, whatever commas it has. */
        const struct slice plain = pivot_refang(cell, reading->arena);
        if (!has(plain, "://") || has(plain, " ") || has(plain, "\n") ||
            !add_value(reading, plain)) {
            add_words(reading, cell);
        }
    }
    /* Some cells are dates or numbers. But a whole row without an indicator must not pass in silence. */
    const bool is_empty = trim(row, " \t\r\n,;|\"", "").size == 0;
    reading->unread =
        reading->found.size > 0 || is_empty ? (struct slice){0} : trim(row, " \t\r\n", " \t\r\n");
}

/* Titles may stand in a comment, and again where two files were joined. "domain,evil.example" has none. */
static void read_entry(struct reading *reading, struct slice entry, uint64_t *layout)
{
    const uint64_t titles = layout_of(entry, *layout);
    const struct slice start = trim(after(entry, blank_size(entry)), " \t", "");
    if (titles != 0) {
        add_words(reading, trim(start, "#", ""));
        const bool has_value = reading->found.size > 0 || is_hash(reading->unread);
        reading->unread = (struct slice){0};
        buffer_clear(&reading->found);
        if (!has_value) {
            *layout = titles;
            return;
        }
    }
    if (begins(start, "#") || begins(start, "sep=") ||
        (is_name(start, column_names) && *layout == 0)) {
        return;
    }
    if (*layout != 0) {
        add_row(reading, entry, *layout);
    } else {
        add_words(reading, entry);
    }
}

/* ---- Where an entry ends ---- */

/* With its line end; 0 if the text ends first. In a table, a cell in quotes may have several lines. */
static size_t line_size(struct slice text, char separator)
{
    const char *bytes = text.data;
    bool is_quoted = false;
    bool is_open = false;
    for (size_t i = 0; i < text.size; i++) {
        if (bytes[i] == '"' && separator != '\0') {
            is_quoted = is_quoted || i == 0 || bytes[i - 1] == separator;
            is_open = is_open != is_quoted;
        } else if (!is_open && is_among(bytes[i], "\r\n")) {
            return i + 1;
        } else if (!is_open) {
            is_quoted = false;
        }
    }
    return 0;
}

static size_t piece_size(struct slice text)
{
    const char *bytes = text.data;
    size_t size = text.size;
    while (size > 0 && !is_among(bytes[size - 1], " \t,;")) {
        size--;
    }
    return size > 0 ? size : text.size;
}

/* 0 if the entry may go on in the next part. */
static size_t entry_size(const struct indicator_list *list)
{
    const size_t size_max = list->layout != 0 ? ROW_SIZE_MAX : PIECE_SIZE_MAX;
    const struct slice start = slice_cut(list->text, size_max);
    const bool is_all = start.size == list->text.size;
    size_t size = line_size(start, (char)(list->layout & 0x7FU));
    if (size > 0 || (is_all && list->more)) {
        return size;
    }
    size = line_size(start, '\0');
    if (size > 0) {
        return size;
    }
    return is_all ? start.size : piece_size(start);
}

struct status indicator_list_next(struct indicator_list *list, struct arena *arena,
                                  struct indicator_entry *out)
{
    const struct slice entry = {list->text.data, entry_size(list)};
    struct reading reading = {.arena = arena};
    if (entry.size == 0) {
        return fail(STATUS_NOT_FOUND, "the list ends here");
    }
    list->text = after(list->text, entry.size);
    read_entry(&reading, entry, &list->layout);
    const size_t count = reading.found.size / sizeof(struct record_observable);
    void *items = arena_alloc(arena, count, sizeof(struct record_observable));
    if (count > 0) {
        memcpy(items, reading.found.data, reading.found.size);
    }
    buffer_release(&reading.found);
    *out = (struct indicator_entry){{items, count}, reading.unread};
    return OK;
}
