/*
 * Reading a list of indicators.
 *
 * indicator_columns.h says where a table begins, and which of its columns count. The links and domains in a doubtful
 * column may be the publisher's or the victim's, so they are named and not looked up. Nobody defangs those, so a
 * defanged value counts in any column.
 * indicator_cell.h reads each cell, and each line outside a table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "indicator_list.h"

#include "base/array.h"
#include "indicator_cell.h"
#include "indicator_columns.h"
#include "protocol/csv_reader.h"
#include "protocol/pivot.h"
#include "text_span.h"

/* A longer line is read in pieces. */
#define PIECE_SIZE_MAX 4096
/* A quote that stays open for longer was no quote. */
#define ROW_SIZE_MAX 32768
/* So many bytes show what a table holds. No client sends smaller parts. */
#define SAMPLE_SIZE 16384

/* A layout travels as one number of 53 bits, which JSON keeps exact. */
#define SEPARATOR_BITS 3U
#define PLACE_BITS 5U
#define PLACE_MAX ((1U << PLACE_BITS) - 1)
/* With this as the place of the type, the upper half of the columns' bits marks the doubtful ones. */
#define PLACE_OF_DOUBTS PLACE_MAX

/* By their number in a layout. The others are not a table: see INDICATOR_LAYOUT_LINES. */
static const char separators[1U << SEPARATOR_BITS] = {0, '\t', ';', ',', '|'};

static uint64_t layout_pack(struct indicator_columns layout)
{
    if (layout.doubtful != 0) {
        layout.type = PLACE_OF_DOUBTS;
        layout.counted |= layout.doubtful << INDICATOR_DOUBTFUL_MAX;
    }
    return ((layout.counted << PLACE_BITS | layout.to_ids) << PLACE_BITS | layout.type)
               << SEPARATOR_BITS |
           (uint64_t)(strchr(separators + 1, layout.separator) - separators);
}

static struct indicator_columns layout_unpack(uint64_t number)
{
    const uint64_t places = number >> SEPARATOR_BITS;
    struct indicator_columns layout = {
        separators[number % sizeof separators], (unsigned)(places & PLACE_MAX),
        (unsigned)(places >> PLACE_BITS & PLACE_MAX), places >> 2 * PLACE_BITS, 0};
    if (layout.type == PLACE_OF_DOUBTS) {
        layout.type = 0;
        layout.doubtful = layout.counted >> INDICATOR_DOUBTFUL_MAX;
        layout.counted &= (UINT64_C(1) << INDICATOR_DOUBTFUL_MAX) - 1;
    }
    return layout;
}

/* 0 outside a table. */
static char separator_of(uint64_t layout)
{
    return layout_unpack(layout).separator;
}

static bool is_defanged(struct slice text)
{
    static const char *const fangs[] = {"[.",  ".]",    "(.)", "{.}",  "[dot]", "(dot)",
                                        "[:]", "[://]", "[@]", "[at]", "hxxp"};
    bool found = false;
    for (size_t i = 0; i < COUNT(fangs) && !found; i++) {
        found = slice_has_caseless(text, fangs[i]);
    }
    return found;
}

/* ---- Tables ---- */

size_t indicator_list_cell_count(const struct indicator_list *list, struct slice line)
{
    const char separator = separator_of(list->layout);
    return separator != '\0' ? csv_count_delimiters(line, separator) + 1 : 0;
}

/* Empty for the place 0. */
static struct slice cell_at(struct slice row, char separator, unsigned place)
{
    struct slice cell = slice_of("");
    for (unsigned i = 0; i < place; i++) {
        cell = csv_take_cell(&row, separator);
    }
    return cell;
}

/* Some cells are dates or numbers. But a whole row without an indicator must not pass in silence. */
static struct slice describe_row(struct slice row, struct typed_value stated, const char *reason,
                                 struct arena *arena)
{
    if (slice_strip(row, TEXT_BLANKS ",;|\"-:=", "").size == 0) {
        return (struct slice){0};
    }
    if (stated.type.size == 0 || stated.value.size == 0) {
        return slice_strip(row, TEXT_BLANKS, TEXT_BLANKS);
    }
    /* MISP's rows begin with ids, which tell a reader nothing. */
    struct buffer text = {0};
    buffer_print(&text, "%s%.*s %.*s", reason, SLICE_ARG(stated.type), SLICE_ARG(stated.value));
    const struct slice kept = arena_copy(arena, buffer_slice(&text));
    buffer_release(&text);
    return kept;
}

/* Returns the cell's other words. */
static struct slice add_defanged(struct indicator_cells *cells, struct slice cell)
{
    if (!is_defanged(cell)) {
        return cell;
    }
    struct buffer others = {0};
    while (cell.size > 0) {
        const struct slice word = slice_before_any(cell, TEXT_BLANKS);
        cell = slice_after(cell, word.size + 1);
        if (is_defanged(word)) {
            indicator_cell_add_line(cells, word);
        } else {
            buffer_print(&others, "%.*s ", SLICE_ARG(word));
        }
    }
    const struct slice kept = arena_copy(cells->arena, buffer_slice(&others));
    buffer_release(&others);
    return kept;
}

/* Returns a link or a domain that was left out, or nothing. */
static struct slice add_doubtful(struct indicator_cells *cells, struct slice cell)
{
    struct indicator_cells all = {.arena = cells->arena};
    struct slice left_out = {0};
    indicator_cell_add(&all, (struct typed_value){.value = add_defanged(cells, cell)});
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
static struct slice describe_columns(const struct slice left_out[INDICATOR_COLUMNS_MAX],
                                     struct arena *arena)
{
    struct buffer text = {0};
    struct buffer values = {0};
    struct slice kept = {0};
    for (unsigned i = 0; i < INDICATOR_COLUMNS_MAX; i++) {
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

struct mark {
    const char *name;
    /* The words before a value of this mark that is not read. */
    const char *reason;
};

static struct mark mark_of(struct slice to_ids)
{
    if (is_listed(to_ids, " 0 0.0 false no falsch ")) {
        return (struct mark){INDICATOR_MARK_UNFLAGGED, "(to_ids: false) "};
    }
    return slice_is(to_ids, INDICATOR_TO_IDS_EXPIRED)
               ? (struct mark){INDICATOR_MARK_EXPIRED, "(expired) "}
               : (struct mark){NULL, ""};
}

/* Elsewhere an unknown type may be "phishing", but MISP has only types of values. */
static bool has_other_type(struct typed_value stated, struct indicator_columns layout)
{
    struct typed_value halves[2];
    return layout.to_ids != 0 && stated.type.size > 0 && indicator_type_split(stated, halves) == 0;
}

/* Returns the row's mark, or NULL. */
static const char *add_row(struct indicator_cells *cells, struct slice row,
                           struct indicator_columns layout, bool takes_marked)
{
    const struct mark mark = mark_of(cell_at(row, layout.separator, layout.to_ids));
    const bool is_unwanted = mark.name != NULL && !takes_marked;
    struct typed_value stated = {.type = cell_at(row, layout.separator, layout.type)};
    if (mark.name != NULL && indicator_type_is_remark(stated.type)) {
        return NULL;
    }
    struct slice left_out[INDICATOR_COLUMNS_MAX] = {0};
    struct slice rest = row;
    for (unsigned column = 0; rest.size > 0 && column < INDICATOR_COLUMNS_MAX; column++) {
        const struct slice cell = csv_take_cell(&rest, layout.separator);
        const bool is_counted = (layout.counted >> column & 1U) != 0;
        if (is_counted) {
            stated.value = cell;
        }
        if (is_unwanted || has_other_type(stated, layout)) {
            continue;
        }
        if (!is_counted) {
            (void)add_defanged(cells, cell);
        } else if ((layout.doubtful >> column & 1U) != 0) {
            left_out[column] = add_doubtful(cells, cell);
        } else {
            indicator_cell_add(cells, stated);
        }
    }
    cells->unread = cells->found.size > 0 ? describe_columns(left_out, cells->arena)
                                          : describe_row(row, stated, mark.reason, cells->arena);
    return mark.name;
}

/* Titles may stand in a comment, and again where two files were joined. Returns the entry's mark, or NULL. */
static const char *read_entry(struct indicator_cells *cells, struct slice entry, struct slice below,
                              struct indicator_list *list)
{
    struct indicator_columns layout = layout_unpack(list->layout);
    if (indicator_columns_end_at(entry, below, &layout)) {
        layout = (struct indicator_columns){0};
        list->layout = INDICATOR_LAYOUT_LINES;
    }
    const struct slice start = slice_strip(entry, TEXT_BLANKS, "");
    if (slice_begins_caseless(start, "; ") && layout.separator != ';' &&
        !slice_has(slice_after(start, 1), ";")) {
        return NULL;
    }
    const enum indicator_start table = indicator_columns_find(entry, below, &layout);
    if (table != INDICATOR_START_NONE) {
        list->layout = layout_pack(layout);
    }
    if (table == INDICATOR_START_TITLES || slice_begins(start, "#") || slice_begins(start, "//") ||
        slice_begins_caseless(start, "sep=")) {
        return NULL;
    }
    /* A line with one cell, or with a value in the place of the type, is text below the table. */
    const struct slice type =
        pivot_refang(cell_at(entry, layout.separator, layout.type), cells->arena);
    if (indicator_list_cell_count(list, entry) > 1 && finding_of(type).kind == FINDING_NONE) {
        return add_row(cells, entry, layout, list->takes_marked);
    }
    if (!indicator_columns_is_title(start)) {
        indicator_cell_add_line(cells, entry);
    }
    return NULL;
}

/* ---- Where an entry ends ---- */

/* With its line end; 0 if the text ends first. In a table, a cell in quotes may have several lines. */
static size_t line_size(struct slice text, char separator)
{
    if (separator != '\0') {
        return csv_row_size(text, separator);
    }
    const size_t size = slice_before_any(text, "\r\n").size;
    return size < text.size ? size + 1 : 0;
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
    /* The line feed after a carriage return must not pass for a blank line. */
    if (slice_ends(slice_part(list->text, 0, size), "\r")) {
        const struct slice rest = slice_after(list->text, size);
        return rest.size == 0 && list->more ? 0 : size + slice_begins(rest, "\n");
    }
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
    const size_t size = entry_size(list);
    const struct slice below = slice_after(slice_cut(list->text, SAMPLE_SIZE), size);
    const struct indicator_columns layout = layout_unpack(list->layout);
    struct slice entry = {list->text.data, size};
    struct indicator_cells cells = {.arena = arena};
    while (slice_skip(&entry, "\uFEFF")) {
    }
    if (size == 0 || (list->more && list->text.size < SAMPLE_SIZE &&
                      indicator_columns_may_start(entry, &layout))) {
        return fail(STATUS_NOT_FOUND, "the list ends here");
    }
    list->text = slice_after(list->text, size);
    const char *mark = read_entry(&cells, entry, below, list);
    const size_t count = cells.found.size / sizeof(struct record_observable);
    void *items = arena_alloc(arena, count, sizeof(struct record_observable));
    if (count > 0) {
        memcpy(items, cells.found.data, cells.found.size);
    }
    buffer_release(&cells.found);
    *out = (struct indicator_entry){{.items = items, .count = count}, cells.unread, slice_of(mark)};
    return OK;
}

/* ---- What was not read ---- */

void indicator_unread_add(union codec_texts *unread, struct slice text)
{
    struct slice *items = unread->items;
    size_t place = unread->count;
    while (place > 0 && is_defanged(text) && !is_defanged(items[place - 1])) {
        place--;
    }
    if (place < INDICATOR_UNREAD_MAX) {
        unread->count += unread->count < INDICATOR_UNREAD_MAX;
        memmove(items + place + 1, items + place, (unread->count - 1 - place) * sizeof *items);
        items[place] = slice_cut(text, INDICATOR_UNREAD_SIZE_MAX);
    }
}
