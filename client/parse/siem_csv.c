/*
 * The CSV decoder.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "siem_csv.h"

#include <ctype.h>

#include "base/array.h"
#include "line_kind.h"
#include "text_scan.h"

#define TITLE_LINES_MAX 10 /* Above the header. */

/* Each possible header is judged by so many rows. An export may begin with the lines of other programs. */
#define SAMPLE_ROWS_MAX 200

/* The last stands for a header of one column, whose rows are not divided. */
static const char delimiters[] = {',', ';', '\t', '|', '\n'};

static struct slice without_return(struct slice text)
{
    text.size -= text.size > 0 && ((const char *)text.data)[text.size - 1] == '\r';
    return text;
}

/* Take a title off the header. False if there is none left. */
static bool scan_title(struct slice *rest, char delimiter, struct slice *out)
{
    if (rest->data == NULL) {
        return false;
    }
    *out = csv_take_cell(rest, delimiter);
    return true;
}

/* Where there are no rows to judge by, a header is known by a title that ends with one of these words. */
static bool is_line_title(struct slice title)
{
    static const char *const words[] = {"raw", "original", "log",  "message",
                                        "msg", "rawmsg",   "event"};
    const struct siem_column column = siem_column_of(title);
    struct slice word = siem_column_last_name(slice_of(column.name));
    struct slice front;
    while (scan_until(&word, "_", &front)) {
    }
    for (size_t i = 0; i < COUNT(words); i++) {
        if (slice_is_caseless(word, words[i])) {
            return strpbrk(column.name, " /,;|\t") == NULL;
        }
    }
    return false;
}

/* 0 if the line is no header. */
static char delimiter_of(struct slice line)
{
    for (size_t i = 0; i < sizeof(delimiters); i++) {
        struct slice rest = line;
        struct slice title;
        size_t count = 0;
        bool names_line = false;
        while (scan_title(&rest, delimiters[i], &title)) {
            names_line = names_line || is_line_title(title);
            count++;
        }
        if (names_line && (count > 1 || delimiters[i] == '\n')) {
            return delimiters[i];
        }
    }
    return 0;
}

static struct slice bare(struct slice line)
{
    (void)slice_skip(&line, "\xEF\xBB\xBF");
    return without_return(line);
}

bool siem_csv_is_header(struct slice line)
{
    return delimiter_of(bare(line)) != 0;
}

char siem_csv_delimiter(struct slice line)
{
    const char delimiter = delimiter_of(bare(line));
    if (delimiter == '\n') {
        return 0;
    }
    return delimiter;
}

static void add_column(struct buffer *columns, const struct siem_column *column)
{
    if (columns->size < SIEM_CSV_COLUMNS_MAX * sizeof(*column)) {
        siem_rows_append(columns, column, sizeof(*column));
    }
}

static void end_title_line(struct siem_csv *csv)
{
    struct slice rest = bare(buffer_slice(&csv->text));
    struct slice title;
    const bool is_header = csv->reader.delimiter != 0 && csv->title_line_count == 0;
    csv->title_line_count -= csv->title_line_count > 0;
    while (is_header && scan_title(&rest, csv->reader.delimiter, &title)) {
        const struct siem_column column = siem_column_of(title);
        add_column(&csv->columns, &column);
        csv->column_count++;
    }
    buffer_clear(&csv->text);
}

static bool is_data(struct slice cell)
{
    return cell.size > 0 &&
           (isdigit(*(const unsigned char *)cell.data) || siem_grade_of(cell) != SIEM_GRADE_NONE);
}

/* Exports that were joined repeat their header, perhaps with other columns. In a row of data, the column of the lines
 * has a blank. */
static void note_title(struct siem_csv *csv, struct slice cell, bool is_usual)
{
    struct slice rest = bare(cell);
    struct slice title = {0};
    (void)scan_title(&rest, '\n', &title);
    const struct siem_column column = siem_column_of(title);
    const bool names_line = column.hash == csv->rows->usual_hash || is_line_title(title);
    csv->is_data = !names_line && ((is_usual && slice_has(title, " ")) || is_data(title));
    csv->names_line = csv->names_line || (names_line && title.size > 0);
    add_column(&csv->titles, &column);
}

static void end_cell(struct siem_csv *csv, bool is_last)
{
    struct slice value = buffer_slice(&csv->text);
    if (is_last) {
        value = without_return(value);
    }
    value = scan_trim(value);
    csv->has_text = csv->has_text || value.size > 0;
    struct siem_column column = {0};
    const bool has_column = csv->index < csv->columns.size / sizeof(column);
    if (has_column) {
        memcpy(&column, csv->columns.data + csv->index * sizeof(column), sizeof(column));
    }
    if (!csv->is_data) {
        note_title(csv, value, column.hash == csv->rows->usual_hash);
    }
    if (csv->index >= csv->column_count) {
        csv->reader.is_damaged = csv->reader.is_damaged || value.size > 0;
    } else if (has_column) {
        siem_rows_offer(csv->rows, &column, value);
    }
    buffer_clear(&csv->text);
    csv->index++;
}

static void end_row(struct siem_csv *csv)
{
    end_cell(csv, true);
    if (csv->names_line && !csv->is_data && (csv->index > 1 || csv->column_count == 1)) {
        const struct buffer former = csv->columns;
        csv->columns = csv->titles;
        csv->titles = former;
        csv->column_count = csv->index;
        siem_rows_clear(csv->rows);
    } else if (!csv->has_text) {
        siem_rows_clear(csv->rows);
    } else if (csv->reader.is_damaged || csv->index < csv->column_count) {
        siem_rows_end_damaged(csv->rows);
    } else {
        siem_rows_end(csv->rows);
    }
    buffer_clear(&csv->titles);
    csv->index = 0;
    csv->has_text = false;
    csv->reader.is_damaged = false;
    csv->is_data = false;
    csv->names_line = false;
}

/* Take a line above the rows, or a piece of a cell. Returns whether a line or a row has ended. */
static bool step(struct siem_csv *csv, struct slice *rest)
{
    struct slice piece;
    if (csv->column_count == 0) {
        const size_t size = rest->size;
        piece = slice_take_until(rest, "\n");
        siem_rows_append(&csv->text, piece.data, piece.size);
        if (piece.size < size) {
            end_title_line(csv);
        }
        return piece.size < size;
    }
    const enum csv_end end = csv_read(&csv->reader, rest, &piece);
    siem_rows_append(&csv->text, piece.data, piece.size);
    if (end == CSV_END_ROW) {
        end_row(csv);
    } else if (end == CSV_END_CELL) {
        end_cell(csv, false);
    }
    return end == CSV_END_ROW;
}

void siem_csv_read(struct siem_csv *csv, struct slice chunk)
{
    while (chunk.size > 0) {
        (void)step(csv, &chunk);
    }
}

void siem_csv_finish(struct siem_csv *csv)
{
    if (csv->reader.state == CSV_QUOTED) {
        siem_rows_end_damaged(csv->rows);
    } else {
        siem_csv_read(csv, slice_of("\n"));
    }
    buffer_release(&csv->text);
    buffer_release(&csv->columns);
    buffer_release(&csv->titles);
}

bool siem_csv_may_be_header(struct slice line)
{
    struct mail_time time;
    struct line_kind what = line_kind_of(line);
    return what.kind == LOG_KIND_UNKNOWN && !what.has_frame && !slice_begins(line, "<") &&
           !mail_time_scan(&line, &time);
}

/* The titles that are not empty; 0 if a cell is data, as in the rest of an access or CEF line that was cut. */
static size_t count_titles(struct slice line, char delimiter)
{
    struct slice title;
    size_t count = 0;
    while (scan_title(&line, delimiter, &title)) {
        if (is_data(title) || slice_is(title, "-") || slice_has(title, "=")) {
            return 0;
        }
        count += title.size > 0;
    }
    return count;
}

/* Whether the first rows below the header of `table` have log lines, and most of them fit. The last may be cut. */
static bool has_lines(struct slice table, char delimiter)
{
    struct siem_rows rows = {0};
    struct siem_csv csv = {.rows = &rows, .reader.delimiter = delimiter};
    size_t row_count = 0;
    while (table.size > 0 && row_count <= SAMPLE_ROWS_MAX) {
        row_count += step(&csv, &table);
    }
    siem_csv_finish(&csv);
    siem_rows_release(&rows);
    return rows.line_sizes[0] > 0 && rows.damaged <= rows.count;
}

/* How well `line` serves as the header of the `rest`; 0: not at all. One column without quotes is a plain log. */
static size_t rate_header(struct slice line, struct slice rest, char delimiter)
{
    const struct slice table = {
        line.data, (size_t)((const char *)rest.data - (const char *)line.data) + rest.size};
    if (delimiter == delimiter_of(line)) {
        return 2 * csv_count_delimiters(line, delimiter) + 3;
    }
    const bool has_columns =
        delimiter == '\n'
            ? slice_has(table, "\n\"") && count_titles(line, ',') == 1 && !slice_begins(line, "[")
            : csv_count_delimiters(line, delimiter) > 0;
    const size_t count = has_columns ? count_titles(line, delimiter) : 0;
    return count > 0 && has_lines(table, delimiter) ? 2 * count : 0;
}

/* True if the line is a better header than the `*best` so far. */
static bool try_delimiters(struct slice line, struct slice rest, size_t *best, struct siem_csv *out)
{
    const size_t before = *best;
    for (size_t k = 0; k < sizeof(delimiters); k++) {
        const size_t rating = rate_header(line, rest, delimiters[k]);
        if (rating > *best) {
            *best = rating;
            out->reader.delimiter = delimiters[k];
        }
    }
    return *best > before;
}

bool siem_csv_find_header(struct slice head, struct siem_csv *out)
{
    struct slice line;
    size_t best = 0;
    for (size_t i = 0; i <= TITLE_LINES_MAX && scan_until(&head, "\n", &line) &&
                       siem_csv_may_be_header(bare(line));
         i++) {
        if (try_delimiters(bare(line), head, &best, out)) {
            out->title_line_count = i;
        }
        if (delimiter_of(bare(line)) != 0) {
            break;
        }
    }
    return best > 0;
}
