/*
 * The CSV decoder.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "siem_csv.h"

#include <ctype.h>

#include "text_scan.h"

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
    const char *bytes = rest->data;
    bool is_quoted = false;
    size_t size = 0;
    if (bytes == NULL) {
        return false;
    }
    while (size < rest->size && (is_quoted || bytes[size] != delimiter)) {
        is_quoted = is_quoted != (bytes[size] == '"');
        size++;
    }
    *out = scan_trim((struct slice){bytes, size});
    if (out->size >= 2 && scan_literal(out, "\"")) {
        *out = scan_trim((struct slice){out->data, out->size - 1});
    }
    *rest = size == rest->size ? (struct slice){0}
                               : (struct slice){bytes + size + 1, rest->size - size - 1};
    return true;
}

static bool is_line_title(struct slice title)
{
    struct siem_column column = siem_column_of(title);
    return column.rank > 0 && column.field == SIEM_LINE;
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
    (void)scan_literal(&line, "\xEF\xBB\xBF");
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

size_t siem_csv_count(struct slice line, char delimiter)
{
    const char *bytes = line.data;
    bool is_quoted = false;
    size_t count = 0;
    for (size_t i = 0; i < line.size; i++) {
        is_quoted = is_quoted != (bytes[i] == '"');
        count += !is_quoted && bytes[i] == delimiter;
    }
    return count;
}

static void end_title_line(struct siem_csv *csv)
{
    struct slice rest = bare(buffer_slice(&csv->text));
    struct slice title;
    csv->delimiter = delimiter_of(rest);
    while (csv->delimiter != 0 && scan_title(&rest, csv->delimiter, &title)) {
        if (csv->column_count < SIEM_CSV_COLUMNS_MAX) {
            csv->columns[csv->column_count] = siem_column_of(title);
        }
        csv->column_count++;
        csv->state = SIEM_CSV_CELL;
    }
    buffer_clear(&csv->text);
}

/* Exports that were joined repeat their header, perhaps with other columns. A row of data has a cell with a blank, as each
 * log line does, or one that begins with a digit. */
static void note_title(struct siem_csv *csv, struct slice cell)
{
    struct slice rest = bare(cell);
    struct slice title = {0};
    (void)scan_title(&rest, '\n', &title);
    const struct siem_column column = siem_column_of(title);
    csv->is_data = column.rank == 0 && title.size > 0 &&
                   (scan_contains(title, " ") || isdigit(*(const unsigned char *)title.data) != 0);
    csv->names_line = csv->names_line || (column.rank > 0 && column.field == SIEM_LINE);
    if (csv->index < SIEM_CSV_COLUMNS_MAX) {
        csv->titles[csv->index] = column;
    }
}

static void end_cell(struct siem_csv *csv, bool is_last)
{
    struct slice value = buffer_slice(&csv->text);
    if (is_last) {
        value = without_return(value);
    }
    value = scan_trim(value);
    csv->has_text = csv->has_text || value.size > 0;
    if (!csv->is_data) {
        note_title(csv, value);
    }
    if (csv->index >= csv->column_count) {
        csv->is_damaged = csv->is_damaged || value.size > 0;
    } else if (csv->index < SIEM_CSV_COLUMNS_MAX) {
        siem_rows_offer(csv->rows, csv->columns[csv->index], value);
    }
    buffer_clear(&csv->text);
    csv->index++;
    csv->state = SIEM_CSV_CELL;
}

static void end_row(struct siem_csv *csv)
{
    end_cell(csv, true);
    if (csv->names_line && !csv->is_data && csv->index > 1) {
        memcpy(csv->columns, csv->titles, sizeof(csv->columns));
        csv->column_count = csv->index;
        siem_rows_clear(csv->rows);
    } else if (!csv->has_text || is_line_title(buffer_slice(&csv->rows->values[SIEM_LINE]))) {
        siem_rows_clear(csv->rows);
    } else if (csv->is_damaged || csv->index < csv->column_count) {
        siem_rows_end_damaged(csv->rows);
    } else {
        siem_rows_end(csv->rows);
    }
    csv->index = 0;
    csv->has_text = false;
    csv->is_damaged = false;
    csv->is_data = false;
    csv->names_line = false;
}

/* Keep the bytes before the first `one` or `other`. Returns their number. */
static size_t keep_until(struct siem_csv *csv, struct slice text, char one, char other)
{
    const char *bytes = text.data;
    size_t size = 0;
    while (size < text.size && bytes[size] != one && bytes[size] != other) {
        size++;
    }
    siem_rows_append(csv->rows, &csv->text, bytes, size);
    return size;
}

/* A byte that ends the text of a cell, or follows a quote. */
static void read_mark(struct siem_csv *csv, char byte)
{
    if (byte == '\n') {
        end_row(csv);
    } else if (byte == csv->delimiter) {
        end_cell(csv, false);
    } else if (byte == '"') {
        siem_rows_append(csv->rows, &csv->text, &byte, 1);
        csv->state = SIEM_CSV_QUOTED;
    } else if (byte != '\r' && byte != ' ') {
        csv->is_damaged = true;
        csv->state = SIEM_CSV_PLAIN;
    }
}

/* Returns the number of bytes taken, which may be one more than there are. */
static size_t step(struct siem_csv *csv, struct slice text)
{
    const char *bytes = text.data;
    size_t size = 0;
    switch (csv->state) {
    case SIEM_CSV_TITLE:
        size = keep_until(csv, text, '\n', '\n');
        if (size < text.size) {
            end_title_line(csv);
        }
        break;
    case SIEM_CSV_CELL:
        if (bytes[0] == ' ') {
            break;
        }
        csv->state = bytes[0] == '"' ? SIEM_CSV_QUOTED : SIEM_CSV_PLAIN;
        return bytes[0] == '"';
    case SIEM_CSV_PLAIN:
        size = keep_until(csv, text, '\n', csv->delimiter);
        if (size < text.size) {
            read_mark(csv, bytes[size]);
        }
        break;
    case SIEM_CSV_QUOTED:
        size = keep_until(csv, text, '"', '"');
        if (size < text.size) {
            csv->state = SIEM_CSV_QUOTE;
        }
        break;
    case SIEM_CSV_QUOTE: read_mark(csv, bytes[0]); break;
    }
    return size + 1;
}

void siem_csv_read(struct siem_csv *csv, struct slice chunk)
{
    for (size_t at = 0; at < chunk.size;) {
        at += step(csv, (struct slice){(const char *)chunk.data + at, chunk.size - at});
    }
}

void siem_csv_finish(struct siem_csv *csv)
{
    if (csv->state == SIEM_CSV_QUOTED) {
        siem_rows_end_damaged(csv->rows);
    } else {
        siem_csv_read(csv, slice_of("\n"));
    }
    buffer_release(&csv->text);
}
