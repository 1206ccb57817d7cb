/*
 * Reading a list of indicators.
 *
 * A list is a table from a line on that names a column of indicators. If that is one for all kinds, such as
 * "ioc", it alone counts, and the columns "type" and "to_ids" say what its values are. Otherwise all count but
 * references, comments and recipients. Beside a column "url", a column whose title does not speak of indicators is
 * doubtful: its links and domains may be the publisher's or the victim's, so they are named and not looked up.
 * indicator_cell.h reads each cell, and each line outside a table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "indicator_list.h"

#include "indicator_cell.h"
#include "text_span.h"

/* A longer line is read in pieces. */
#define PIECE_SIZE_MAX 4096
/* A quote that stays open for longer was no quote. */
#define ROW_SIZE_MAX 32768

/* A layout travels as one number of 53 bits, which JSON keeps exact. */
#define SEPARATOR_BITS 3U
#define PLACE_BITS 5U
#define COLUMNS_MAX 40U
#define PLACE_MAX ((1U << PLACE_BITS) - 1)
/* With this as the place of the type, the upper half of the columns' bits marks the doubtful ones. */
#define PLACE_OF_DOUBTS PLACE_MAX
#define DOUBTFUL_MAX (COLUMNS_MAX / 2)

/* By their number in a layout. The others are not a table: see INDICATOR_LAYOUT_LINES. */
static const char separators[1U << SEPARATOR_BITS] = {0, '\t', ';', ',', '|'};

struct layout {
    unsigned separator;
    /* The places of these columns, from 1; 0 if there is none. */
    unsigned type;
    unsigned to_ids;
    /* A bit for each column that counts. */
    uint64_t columns;
    /* Those of them that are doubtful. Such a table has no type. */
    uint64_t doubtful;
};

static const char column_names[] =
    " indicator indicators ioc iocs iocvalue indicatorvalue value observable observablevalue"
    " artifact url urls uri domain domains domainname host hostname fqdn ip ips ipv4 ipv6 ipaddress"
    " dstip srcip ipdst ipsrc sourceip destinationip sha256 sha256hash hash filehash email"
    " emailaddress sender wert indikator 値 インジケーター ドメイン メールアドレス ハッシュ値 ";

/* A column with one of these names has all kinds, so that one called "url" beside it is a reference. */
static const char general_names[] =
    " indicator indicators ioc iocs iocvalue indicatorvalue value observable observablevalue"
    " artifact ";

/* A type also holds for a column with one of these names. */
static const char value_names[] = " wert indikator 値 インジケーター ";

static const char type_names[] =
    " type ioctype indicatortype observabletype attributetype datatype typ 種別 種類 タイプ ";

static const char remark_names[] =
    " reference references ref link urlhauslink source reporter comment comments note notes"
    " referenceurl referenceurls referencelink refurl reporturl advisoryurl"
    " description context tags file filename name kommentar bemerkung beschreibung quelle"
    " to cc recipient recipients reportedby empfänger 宛先 受信者 報告者"
    " recipientemail recipientaddress recipientemailaddress victim an"
    " dateiname 備考 コメント 説明 出典 参考 参考url ファイル名 ";

static uint64_t layout_pack(struct layout layout)
{
    if (layout.doubtful != 0) {
        layout.type = PLACE_OF_DOUBTS;
        layout.columns |= layout.doubtful << DOUBTFUL_MAX;
    }
    return ((layout.columns << PLACE_BITS | layout.to_ids) << PLACE_BITS | layout.type)
               << SEPARATOR_BITS |
           layout.separator;
}

static struct layout layout_unpack(uint64_t number)
{
    const uint64_t places = number >> SEPARATOR_BITS;
    struct layout layout = {(unsigned)(number % sizeof separators), (unsigned)(places & PLACE_MAX),
                            (unsigned)(places >> PLACE_BITS & PLACE_MAX), places >> 2 * PLACE_BITS,
                            0};
    if (layout.type == PLACE_OF_DOUBTS) {
        layout.type = 0;
        layout.doubtful = layout.columns >> DOUBTFUL_MAX;
        layout.columns &= (UINT64_C(1) << DOUBTFUL_MAX) - 1;
    }
    return layout;
}

/* 0 outside a table. */
static char separator_of(uint64_t layout)
{
    return separators[layout_unpack(layout).separator];
}

/* ---- Tables ---- */

/* Take the next cell off a row, without its outer quotes. */
static struct slice take_cell(struct slice *row, char separator)
{
    const char *bytes = row->data;
    const bool is_quoted = slice_begins_caseless(slice_strip(*row, " ", ""), "\"");
    bool is_open = false;
    size_t size = 0;
    for (; size < row->size && (is_open || bytes[size] != separator); size++) {
        is_open = is_open != (is_quoted && bytes[size] == '"');
    }
    *row = slice_after(*row, size < row->size ? size + 1 : size);
    return slice_strip((struct slice){bytes, size}, " \t\r\n\"", " \t\r\n\"");
}

size_t indicator_list_cell_count(const struct indicator_list *list, struct slice line)
{
    const char separator[] = {separator_of(list->layout), '\0'};
    size_t count = slice_ends_among(line, separator) ? 1 : 0;
    for (; separator[0] != '\0' && line.size > 0; count++) {
        (void)take_cell(&line, separator[0]);
    }
    return count;
}

/* Empty for the place 0. */
static struct slice cell_at(struct slice row, char separator, unsigned place)
{
    struct slice cell = {0};
    for (unsigned i = 0; i < place; i++) {
        cell = take_cell(&row, separator);
    }
    return cell;
}

/* "IPアドレス" is known by its ASCII letters, and "備考" as a whole. */
static bool is_name(struct slice cell, const char *names)
{
    char buffer[INDICATOR_NAME_SIZE];
    char ascii[INDICATOR_NAME_SIZE];
    size_t ascii_size = 0;
    if (slice_has(cell, ".") || slice_has(cell, "/")) {
        return false;
    }
    const struct slice name = indicator_name(cell, buffer);
    for (size_t i = 0; i < name.size; i++) {
        if ((unsigned char)buffer[i] < 0x80) {
            ascii[ascii_size++] = buffer[i];
        }
    }
    return is_listed(name, names) ||
           (name.size < sizeof buffer && is_listed((struct slice){ascii, ascii_size}, names));
}

/* "C2 server" and "final_url" do; "detail_url" and "target" do not. */
static bool speaks_of_indicators(struct slice title)
{
    static const char *const parts[] = {
        "domain",    "host",    "server",   "c2",     "addr",    "sha256",  "hash",     "sender",
        "from",      "replyto", "redirect", "final",  "landing", "payload", "download", "phishing",
        "malicious", "defang",  "接続先",   "誘導先", "通信先",  "送信",    "ハッシュ", "ドメイン"};
    char buffer[INDICATOR_NAME_SIZE];
    const struct slice name = indicator_name(title, buffer);
    bool found = is_name(title, column_names) || slice_begins_caseless(name, "ip") ||
                 slice_ends_caseless(name, "ip") ||
                 is_listed(slice_strip(name, "", TEXT_DIGITS), " url ");
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        found = found || slice_has(name, parts[i]);
    }
    return found;
}

/* A bit for each column that has one of these names. */
static uint64_t columns_named(const struct slice *titles, unsigned count, const char *names)
{
    uint64_t columns = 0;
    for (unsigned i = 0; i < count; i++) {
        columns |= (uint64_t)is_name(titles[i], names) << i;
    }
    return columns;
}

static unsigned place_named(const struct slice *titles, unsigned count, const char *names)
{
    return (unsigned)ffs(
        (int)columns_named(titles, count < PLACE_MAX ? count : PLACE_MAX - 1, names));
}

/* 0 if the line has no titles with this separator. */
static uint64_t layout_with(struct slice line, unsigned separator, const char *names)
{
    struct slice titles[COLUMNS_MAX];
    unsigned count = 0;
    while (line.size > 0 && count < COLUMNS_MAX) {
        titles[count++] = take_cell(&line, separators[separator]);
    }
    if (count < 2 || columns_named(titles, count, names) == 0) {
        return 0;
    }
    struct layout layout = {separator, place_named(titles, count, type_names),
                            place_named(titles, count, " toids "),
                            columns_named(titles, count, general_names), 0};
    if (layout.columns == 0 && layout.type != 0) {
        layout.columns = columns_named(titles, count, value_names);
    }
    if (layout.columns != 0) {
        return layout_pack(layout);
    }
    const bool has_doubts = count <= DOUBTFUL_MAX && columns_named(titles, count, " url ") != 0;
    for (unsigned i = 0; i < count; i++) {
        const bool counts = !is_name(titles[i], remark_names);
        layout.columns |= (uint64_t)counts << i;
        layout.doubtful |= (uint64_t)(counts && has_doubts && !speaks_of_indicators(titles[i]))
                           << i;
    }
    layout.type = 0;
    return layout_pack(layout);
}

/* Within a table, "domain" is more likely the type of a row than a new title. */
static uint64_t layout_of(struct slice line, bool is_in_table)
{
    uint64_t layout = 0;
    for (unsigned i = 1; separators[i] != '\0' && layout == 0; i++) {
        layout = layout_with(line, i, is_in_table ? general_names : column_names);
    }
    return layout;
}

/* Some cells are dates or numbers. But a whole row without an indicator must not pass in silence. */
static struct slice describe_row(struct slice row, struct typed_value stated, bool is_unwanted,
                                 struct arena *arena)
{
    if (slice_strip(row, TEXT_BLANKS ",;|\"", "").size == 0 ||
        (is_unwanted && indicator_type_is_remark(stated.type))) {
        return (struct slice){0};
    }
    if (stated.type.size == 0 || stated.value.size == 0) {
        return slice_strip(row, TEXT_BLANKS, TEXT_BLANKS);
    }
    /* MISP's rows begin with ids, which tell a reader nothing. */
    struct buffer text = {0};
    buffer_print(&text, "%s%.*s %.*s", is_unwanted ? "(to_ids: false) " : "",
                 SLICE_ARG(stated.type), SLICE_ARG(stated.value));
    const struct slice kept = arena_copy(arena, buffer_slice(&text));
    buffer_release(&text);
    return kept;
}

/* Returns a link or a domain that was left out, or nothing. */
static struct slice add_doubtful(struct indicator_cells *cells, struct slice cell)
{
    struct indicator_cells all = {.arena = cells->arena};
    struct slice left_out = {0};
    indicator_cell_add(&all, (struct typed_value){.value = cell});
    const struct record_observable *found = buffer_slice(&all.found).data;
    for (size_t i = 0; i < all.found.size / sizeof *found; i++) {
        if (is_listed(found[i].type, " url domain ")) {
            left_out = found[i].value;
        } else {
            buffer_append(&cells->found, &found[i], sizeof *found);
        }
    }
    buffer_release(&all.found);
    return left_out;
}

/* "(column 3, 5) a.example b.example". A layout has no room for titles, and the end of the text may be cut off. */
static struct slice describe_columns(const struct slice left_out[COLUMNS_MAX], struct arena *arena)
{
    struct buffer text = {0};
    struct buffer values = {0};
    struct slice kept = {0};
    for (unsigned i = 0; i < COLUMNS_MAX; i++) {
        if (left_out[i].size > 0) {
            buffer_print(&text, "%s %u", text.size == 0 ? "(column" : ",", i + 1);
            buffer_print(&values, " %.*s", SLICE_ARG(left_out[i]));
        }
    }
    if (text.size > 0) {
        buffer_print(&text, ")%.*s", SLICE_ARG(buffer_slice(&values)));
        kept = arena_copy(arena, buffer_slice(&text));
    }
    buffer_release(&text);
    buffer_release(&values);
    return kept;
}

static void add_row(struct indicator_cells *cells, struct slice row, struct layout layout)
{
    const char separator = separators[layout.separator];
    const bool is_unwanted =
        is_listed(cell_at(row, separator, layout.to_ids), " 0 0.0 false no falsch ");
    struct typed_value stated = {.type = cell_at(row, separator, layout.type)};
    struct typed_value halves[2];
    /* Elsewhere an unknown type may be "phishing", but MISP has only types of values. */
    const bool is_misp = layout.to_ids != 0 && stated.type.size > 0;
    struct slice left_out[COLUMNS_MAX] = {0};
    struct slice rest = row;
    for (unsigned column = 0; rest.size > 0 && column < COLUMNS_MAX; column++) {
        const struct slice cell = take_cell(&rest, separator);
        if ((layout.columns >> column & 1U) == 0) {
            continue;
        }
        stated.value = cell;
        if (is_unwanted || (is_misp && indicator_type_split(stated, halves) == 0)) {
            continue;
        }
        if ((layout.doubtful >> column & 1U) != 0) {
            left_out[column] = add_doubtful(cells, cell);
        } else {
            indicator_cell_add(cells, stated);
        }
    }
    cells->unread = cells->found.size > 0 ? describe_columns(left_out, cells->arena)
                                          : describe_row(row, stated, is_unwanted, cells->arena);
}

/* "domain,evil.example" has no titles, nor has a row of the type "regkey|value", or a comment that says "value". */
static bool is_row(struct slice line, uint64_t present, struct arena *arena)
{
    const struct layout layout = layout_unpack(present);
    const char separator = separators[layout.separator];
    if (layout.type != 0 && memchr(line.data, separator, line.size) != NULL) {
        const struct layout next = layout_unpack(layout_of(line, true));
        const struct slice type = cell_at(line, separator, layout.type);
        if (next.separator != layout.separator || type.size == 0 ||
            indicator_type_is_searchable(type) || (next.type == 0 && layout.to_ids != 0)) {
            return true;
        }
    }
    struct indicator_cells cells = {.arena = arena};
    indicator_cell_add_line(&cells, slice_strip(line, TEXT_BLANKS "#;", ""));
    const bool has_value = cells.found.size > 0 || cells.has_other_hash;
    buffer_release(&cells.found);
    return has_value;
}

/* Titles may stand in a comment, and again where two files were joined. */
static void read_entry(struct indicator_cells *cells, struct slice entry, uint64_t *layout)
{
    while (slice_begins_caseless(entry, "\uFEFF")) {
        entry = slice_after(entry, strlen("\uFEFF"));
    }
    const char separator = separator_of(*layout);
    const struct slice start = slice_strip(entry, TEXT_BLANKS, "");
    if (slice_begins_caseless(start, "; ") && separator != ';' &&
        !slice_has(slice_after(start, 1), ";")) {
        return;
    }
    const uint64_t titles = layout_of(entry, separator != '\0');
    if (titles != 0 && !is_row(entry, *layout, cells->arena)) {
        *layout = titles;
    } else if (slice_begins_caseless(start, "#") || slice_begins_caseless(start, "//") ||
               slice_begins_caseless(start, "sep=")) {
        return;
    } else if (separator != '\0') {
        add_row(cells, entry, layout_unpack(*layout));
    } else if (!is_name(start, column_names)) {
        indicator_cell_add_line(cells, entry);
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
        } else if (!is_open && byte_is_among(bytes[i], "\r\n")) {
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
    while (size > 0 && !byte_is_among(bytes[size - 1], " \t,;")) {
        size--;
    }
    return size > 0 ? size : text.size;
}

/* 0 if the entry may go on in the next part. */
static size_t entry_size(const struct indicator_list *list)
{
    const size_t size_max = separator_of(list->layout) != '\0' ? ROW_SIZE_MAX : PIECE_SIZE_MAX;
    const struct slice start = slice_cut(list->text, size_max);
    const bool is_all = start.size == list->text.size;
    size_t size = line_size(start, separator_of(list->layout));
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
    struct indicator_cells cells = {.arena = arena};
    if (entry.size == 0) {
        return fail(STATUS_NOT_FOUND, "the list ends here");
    }
    list->text = slice_after(list->text, entry.size);
    read_entry(&cells, entry, &list->layout);
    const size_t count = cells.found.size / sizeof(struct record_observable);
    void *items = arena_alloc(arena, count, sizeof(struct record_observable));
    if (count > 0) {
        memcpy(items, cells.found.data, cells.found.size);
    }
    buffer_release(&cells.found);
    *out = (struct indicator_entry){{items, count}, cells.unread};
    return OK;
}
