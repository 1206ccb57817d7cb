/*
 * The rows of an export from a SIEM or a log collector, whether it is CSV, JSON or text.
 *
 * Of all columns three matter: the log line, and the time and the host that the collector noted. The line is the value
 * that the parsers of logs understand, whatever its column is called.
 *
 * A row also has the fields that a product has extracted, and a sender can make a subject look like a log line. Such a
 * field is a part of the real line, so a value wins over those that it contains, and a longer one over a shorter.
 *
 * In JSON, any element of a list may be a row, or an envelope of rows, or a list of attachments within a row. So the
 * beginning of an export is decoded twice: the first pass finds the depth that has the most log text (siem_rows_learn()).
 * A row without a host gets that of its envelope.
 *
 * A decoder offers each value of a row and then ends the row. The first failure is remembered in `status`,
 * and later rows are ignored.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIEM_ROW_H
#define SIEM_ROW_H

#include "siem_column.h"
#include "siem_time.h"

/* Bytes of a value. Splunk joins up to 256 lines into one event. A row with a longer line is damaged. */
#define SIEM_VALUE_SIZE_MAX ((size_t)1 << 20)
#define SIEM_ROW_DEPTH_MAX 6 /* Deeper lists belong to the row around them. */
#define SIEM_WORDS_MAX 40    /* Of a row. Further ones are left out. */

/* How much a value looks like a log line. */
enum siem_grade {
    SIEM_GRADE_NONE,
    SIEM_GRADE_WRAPPED,
    SIEM_GRADE_W3C,   /* Only its header can tell. */
    SIEM_GRADE_USUAL, /* Unknown text, in the column that had the last log line. */
    SIEM_GRADE_LINE,
};

enum siem_grade siem_grade_of(struct slice value);

/* A value that could be a host. */
struct siem_word {
    char column[SIEM_NAME_SIZE];
    char value[SIEM_NAME_SIZE];
    bool is_named; /* The name of the column suggests a host. */
};

/* Values are empty if the row has none. The line is not. */
struct siem_row {
    struct slice line;
    struct slice time;
    struct slice host;
    bool is_host_sure;  /* It cannot be the collector. */
    uint64_t path_hash; /* Of the file that Wazuh has read the line from; 0: unknown. */
    bool is_utc;        /* The title of the time says so. */
    enum siem_date_order date_order; /* For the caller to fill in. */
    struct slice words;              /* struct siem_word */
};

/* `row` is valid during the call only. */
typedef struct status (*siem_row_fn)(void *context, const struct siem_row *row);

/* The best value so far. */
struct siem_choice {
    struct buffer value;
    struct siem_column column;
    unsigned rank; /* 0: there is none. Of a line, its grade. */
};

/* A row or an envelope that has not ended. */
struct siem_open_row {
    struct siem_choice line;
    struct siem_choice time;
    struct siem_choice host;
    struct buffer words;
    uint64_t path_hash;
    uint64_t compared_size;
    bool has_second_line;
    bool has_rows;
    bool is_omitted; /* Set by the decoder. */
};

/* Zero-initialised but for `on_row` and `context`. Without those, rows are only counted. */
struct siem_rows {
    siem_row_fn on_row;
    void *context;
    struct status status;
    uint64_t count; /* Rows that had a line. */
    uint64_t without_line;
    uint64_t misplaced; /* Rows and envelopes with a log line that was not read. */
    uint64_t omitted;   /* Rows whose line journalctl has left out for its size. */
    uint64_t damaged;
    uint64_t group_hash;     /* Of the host of the last envelope that had one. */
    bool has_several_groups; /* Envelopes have named different hosts. */

    uint64_t usual_hash; /* Of the column that had the last log line; 0: none yet. */
    size_t row_depth;    /* 0: not known. */
    uint64_t line_sizes[1 + SIEM_ROW_DEPTH_MAX]; /* Bytes of log lines at each depth. */
    struct siem_open_row open[1 + SIEM_ROW_DEPTH_MAX];
    size_t depth;
};

/* Take the column and the depth of the lines from a pass over the beginning of the same export. */
void siem_rows_learn(struct siem_rows *rows, const struct siem_rows *sample);

/* Append to a value that is being decoded, up to one byte beyond SIEM_VALUE_SIZE_MAX. */
void siem_rows_append(struct buffer *value, const void *bytes, size_t size);

/* Begin a row within the open one. False if rows do not lie so deep. Flat exports need not call this. */
bool siem_rows_begin(struct siem_rows *rows);

void siem_rows_offer(struct siem_rows *rows, const struct siem_column *column, struct slice value);

/* Loki's labels: {host="esa1", job="mail"}, or the same in JSON. */
void siem_rows_offer_labels(struct siem_rows *rows, struct slice labels);

/* Each of these forgets the values that were offered. The last two leave all envelopes, too. */
void siem_rows_end(struct siem_rows *rows);
void siem_rows_end_envelope(struct siem_rows *rows); /* The values stood around the rows. */
void siem_rows_end_damaged(struct siem_rows *rows);
void siem_rows_clear(struct siem_rows *rows);

void siem_rows_release(struct siem_rows *rows);

#endif
