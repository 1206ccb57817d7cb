/*
 * The states of a cell of CSV.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/csv_reader.h"

#include "base/text.h"

static enum csv_end end_of(const struct csv_reader *reader, char byte)
{
    if (byte == '\n' || (byte == '\r' && reader->ends_at_return)) {
        return CSV_END_ROW;
    }
    return byte == reader->delimiter ? CSV_END_CELL : CSV_END_NONE;
}

static size_t size_before_quote(struct slice text)
{
    const char *quote = memchr(text.data, '"', text.size);
    return quote != NULL ? slice_between(text.data, quote).size : text.size;
}

enum csv_end csv_read(struct csv_reader *reader, struct slice *rest, struct slice *piece)
{
    const char *bytes = rest->data;
    enum csv_end end = CSV_END_NONE;
    size_t size = 0;
    size_t mark_size = 1;
    switch (reader->state) {
    case CSV_BEFORE_CELL:
        if (bytes[0] == '"') {
            reader->state = CSV_QUOTED;
        } else if (bytes[0] != ' ') {
            reader->state = CSV_PLAIN;
            mark_size = 0;
        }
        break;
    case CSV_PLAIN:
        while (size < rest->size && (end = end_of(reader, bytes[size])) == CSV_END_NONE) {
            size++;
        }
        break;
    case CSV_QUOTED:
        size = size_before_quote(*rest);
        if (size < rest->size) {
            reader->state = CSV_AFTER_QUOTE;
        }
        break;
    case CSV_AFTER_QUOTE:
        end = end_of(reader, bytes[0]);
        if (bytes[0] == '"') {
            reader->state = CSV_QUOTED;
            size = 1;
            mark_size = 0;
        } else if (end == CSV_END_NONE && !byte_is_among(bytes[0], "\r ")) {
            reader->is_damaged = true;
            reader->state = CSV_PLAIN;
        }
        break;
    }
    if (end != CSV_END_NONE) {
        reader->state = CSV_BEFORE_CELL;
    }
    *piece = (struct slice){bytes, size};
    *rest = slice_after(*rest, size + mark_size);
    return end;
}

/* False if the text ends first. */
static bool skip_to(struct csv_reader reader, struct slice *rest, enum csv_end end)
{
    struct slice piece;
    while (rest->size > 0) {
        if (csv_read(&reader, rest, &piece) == end) {
            return true;
        }
    }
    return false;
}

struct slice csv_take_cell(struct slice *row, char delimiter)
{
    struct slice cell = *row;
    if (skip_to((struct csv_reader){.delimiter = delimiter}, row, CSV_END_CELL)) {
        cell.size -= row->size + 1;
    } else {
        *row = (struct slice){0};
    }
    return slice_strip(cell, " \t\r\n\"", " \t\r\n\"");
}

size_t csv_count_delimiters(struct slice row, char delimiter)
{
    size_t count = 0;
    while (skip_to((struct csv_reader){.delimiter = delimiter}, &row, CSV_END_CELL)) {
        count++;
    }
    return count;
}

size_t csv_row_size(struct slice text, char delimiter)
{
    const struct csv_reader reader = {.delimiter = delimiter, .ends_at_return = true};
    struct slice rest = text;
    return skip_to(reader, &rest, CSV_END_ROW) ? text.size - rest.size : 0;
}
