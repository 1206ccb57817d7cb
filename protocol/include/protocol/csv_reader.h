/*
 * Splitting CSV (RFC 4180) into rows and cells, for SIEM exports, lists of indicators and pasted text.
 *
 * A quote has a meaning only at the beginning of a cell, where blanks may stand before it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_CSV_READER_H
#define PROTOCOL_CSV_READER_H

#include "base/slice.h"

enum csv_state {
    CSV_BEFORE_CELL,
    CSV_PLAIN,
    CSV_QUOTED,
    CSV_AFTER_QUOTE,
};

enum csv_end { CSV_END_NONE, CSV_END_CELL, CSV_END_ROW };

/* The caller sets the first two members. */
struct csv_reader {
    char delimiter;
    /* CR ends a row as LF does, so an empty row follows each CR LF. */
    bool ends_at_return;
    enum csv_state state;
    /* A cell had text behind its closing quote. The caller resets this. */
    bool is_damaged;
};

/* Take the next piece of a cell's text off `*rest`, which is not empty and may end anywhere. Returns what ends with
 * that piece. */
enum csv_end csv_read(struct csv_reader *reader, struct slice *rest, struct slice *piece);

/* Take a cell off a whole row, without the blanks and quotes around it. After the last, `row->data` is NULL. */
struct slice csv_take_cell(struct slice *row, char delimiter);

/* The delimiters between the cells of a row. */
size_t csv_count_delimiters(struct slice row, char delimiter);

/* The size of the first row with its CR or LF; 0 if the text ends first. */
size_t csv_row_size(struct slice text, char delimiter);

#endif
