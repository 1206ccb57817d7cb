/*
 * The rows of an export from a SIEM or a log collector, whether it is CSV or JSON.
 *
 * Of all columns three matter: the log line, and the time and the host that the collector noted. Products name them
 * differently, and one row may have several candidates, so each name has a rank. One table has all names.
 *
 * A decoder offers each value of a row and then ends the row. The first failure is remembered in `status`,
 * and later rows are ignored.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIEM_ROW_H
#define SIEM_ROW_H

#include "base/slice.h"

/* Bytes of a value. Splunk joins up to 256 lines into one event. A row with a longer one is damaged. */
#define SIEM_VALUE_SIZE_MAX ((size_t)1 << 20)

enum siem_field { SIEM_LINE, SIEM_TIME, SIEM_HOST, SIEM_FIELD_COUNT };

struct siem_column {
    enum siem_field field;
    unsigned rank; /* The highest wins. 0: the column is of no use. */
    bool
        is_nested_line; /* Of no use, but named like a line, in a list of objects within the row. */
};

/* Ranks of times, below those of all names: one without a year, and one in front of a row. */
#define SIEM_RANK_YEARLESS 1
#define SIEM_RANK_FRONT 2

/* `name` is a column's title, or the path of a JSON value with dots: "_source.host.name". */
struct siem_column siem_column_of(struct slice name);

/* Values are empty if the row has none. The line is not. */
struct siem_row {
    struct slice line;
    struct slice time;
    struct slice host;
    uint64_t path_hash; /* Of the file that Wazuh has read the line from; 0: unknown. */
};

/* `row` is valid during the call only. */
typedef struct status (*siem_row_fn)(void *context, const struct siem_row *row);

/* Zero-initialised but for `on_row` and `context`. */
struct siem_rows {
    siem_row_fn on_row;
    void *context;
    struct status status;
    uint64_t count;        /* Rows that had a line. */
    uint64_t without_line; /* And without other log text. */
    uint64_t misplaced;    /* Rows and envelopes with log text that was not read. */
    uint64_t omitted;      /* Rows whose line journalctl has left out for its size. */
    uint64_t damaged;

    struct buffer values[SIEM_FIELD_COUNT];
    unsigned ranks[SIEM_FIELD_COUNT];
    uint64_t path_hash;
    bool is_oversized;
    bool has_other_text;
    bool has_second_line;
    bool is_omitted;     /* Set by the decoder. */
    bool has_other_list; /* Set by the decoder: a list of objects or lists that are no rows. */
};

/* Whether siem_rows_offer() has a use for the values of this column. */
static inline bool siem_rows_want(const struct siem_rows *rows, struct siem_column column)
{
    return column.rank > 0 || column.is_nested_line || rows->ranks[SIEM_LINE] == 0;
}

/* Append to a value that is being decoded, up to one byte beyond SIEM_VALUE_SIZE_MAX. */
void siem_rows_append(struct siem_rows *rows, struct buffer *value, const void *bytes, size_t size);

void siem_rows_offer(struct siem_rows *rows, struct siem_column column, struct slice value);

/* Each of these forgets the values that were offered. */
void siem_rows_end(struct siem_rows *rows);
void siem_rows_end_damaged(struct siem_rows *rows);
void siem_rows_end_envelope(struct siem_rows *rows); /* The values stood around the rows. */
void siem_rows_clear(struct siem_rows *rows);

void siem_rows_release(struct siem_rows *rows);

#endif
