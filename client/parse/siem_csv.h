/*
 * Decoding an export in CSV (RFC 4180), in chunks that may end anywhere.
 *
 * The header is the line of titles below which the rows fit and have log lines. The delimiter is a comma, a
 * semicolon, a tab or a bar. A row is damaged if it has text behind a closing quote, or other columns than the
 * header: its log line might have taken in a neighbour. A later header replaces the first.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIEM_CSV_H
#define SIEM_CSV_H

#include "protocol/csv_reader.h"
#include "siem_row.h"

#define SIEM_CSV_COLUMNS_MAX 4096 /* Later ones are not read. */

/* Zero-initialised but for `rows`, and what siem_csv_find_header() sets. */
struct siem_csv {
    struct siem_rows *rows;
    struct csv_reader reader;
    size_t title_line_count; /* Still to come before the header. */
    struct buffer columns;   /* struct siem_column */
    size_t column_count;     /* 0 before the header. */
    size_t index;            /* Of the cell being read. */
    bool has_text;
    struct buffer text;

    /* Whether the row so far is no header; whether it has the title of log lines; and its columns as a header. */
    bool is_data;
    bool names_line;
    struct buffer titles;
};

/* Whether a text begins as such an export does. If so, `out` is prepared to decode it. */
bool siem_csv_find_header(struct slice head, struct siem_csv *out);

/* Neither a line of a log nor one of syslog, into which a stranger may write anything. */
bool siem_csv_may_be_header(struct slice line);

/* Whether a line, without its end, shows by itself that it is a header, by a title such as "message". */
bool siem_csv_is_header(struct slice line);

/* Of such a header with several columns; else 0. */
char siem_csv_delimiter(struct slice line);

void siem_csv_read(struct siem_csv *csv, struct slice chunk);

/* The export has ended. Releases the decoder. */
void siem_csv_finish(struct siem_csv *csv);

#endif
