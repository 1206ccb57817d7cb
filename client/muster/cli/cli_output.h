/*
 * How `muster` shows things: tables, JSON (json_view.h), times, spans, counts and
 * colours. Whatever came from outside is made harmless for terminals.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_OUTPUT_H
#define CLI_OUTPUT_H

#include "cli.h"

/* The format also says what a column gives up if the terminal is too narrow. Pipes, files and -o wide get everything. */
enum column_format {
    COLUMN_TEXT,    /* As it is; numbers as digits. A text loses its end. */
    COLUMN_WHOLE,   /* A text that is never cut, such as a result. */
    COLUMN_ADDRESS, /* A text that loses its beginning, because look-alikes differ in the domain. */
    COLUMN_WRAPPED, /* A text that continues on further lines, such as a reason. */
    COLUMN_SPARE,   /* A text or number that is left out. */
    COLUMN_TIME,    /* Local time; "-" if there is none. */
    COLUMN_AGE,     /* A time that becomes "3 h ago". */
    COLUMN_SPARE_TIME, /* A time that is left out. */
    COLUMN_ZONE,       /* The local zone at that time: "UTC+01:00". */
    COLUMN_SPAN,       /* "3 s", "never". */
    COLUMN_COUNT,      /* "1,234" */
    COLUMN_TALLY,      /* A count that no terminal shows if it is zero in every row. */
    COLUMN_YES_NO,     /* "yes" or empty. */
};

struct column {
    const char *title;
    const char *field; /* Name of the message's field. */
    enum column_format format;
};

/* Whether a person reads the output, in a table that fits the terminal. */
static inline bool output_is_fitted(const struct cli *cli)
{
    return cli->terminal && !cli->wide && !cli->csv && !cli->json;
}

/* A table on stdout, or what `otherwise` says if the list is empty. With -o csv as such, made safe for
 * spreadsheets. */
int output_list(const struct cli *cli, const struct codec *codec, const struct codec_list *list,
                const struct column *columns, size_t column_count, const char *otherwise);

/* Takes the column of a field out of `columns`, except with -o csv and -o wide. */
void output_hide(const struct cli *cli, const char *field, struct column *columns, size_t *count);

/* Print `text` and release it. `is_whole` is false if memory ran out while it was written. */
int output_text(const struct cli *cli, struct buffer *text, bool is_whole);

/* More rows of a CSV file that output_list() began. */
int output_csv_rows(const struct codec *codec, const struct codec_list *list,
                    const struct column *columns, size_t column_count);

/* For rows of `size` bytes that begin with a message of `codec`, and have `count` more fields. The
 * result borrows `storage`, and serves for output only. */
struct codec output_extend(const struct codec *codec, const struct codec_field *more, size_t count,
                           size_t size, struct codec_field storage[CODEC_FIELDS_MAX]);

/* One message as lines of title and value, empty ones left out. */
int output_facts(const struct cli *cli, const struct codec *codec, const void *message,
                 const struct column *columns, size_t column_count);

/* With -o json print the message and return true. */
bool output_json(const struct cli *cli, const struct codec *codec, const void *message,
                 int *exit_code);

/* The same on one line, for streams. */
bool output_json_line(const struct cli *cli, const struct codec *codec, const void *message,
                      int *exit_code);

#define OUTPUT_TEXT_SIZE 64

/* Into `out`, which they return. A time that a wrong clock has put into the future has no age, and is shown as a time. */
const char *output_time(uint64_t at_ms, char out[OUTPUT_TEXT_SIZE]);   /* Local; "-" for 0. */
const char *output_span(uint64_t span_ms, char out[OUTPUT_TEXT_SIZE]); /* "3 min" */
const char *output_ago(uint64_t at_ms, char out[OUTPUT_TEXT_SIZE]);    /* "3 min ago" */
const char *output_count(uint64_t count, char out[OUTPUT_TEXT_SIZE]);  /* "1,234" */
const char *output_size(uint64_t size, char out[OUTPUT_TEXT_SIZE]);    /* "12.5 MiB" */

/* A copy without control characters, which could make a terminal do things. Lives in the arena. */
const char *output_safe(struct arena *arena, struct slice text);

enum colour {
    COLOUR_NONE,
    COLOUR_GOOD,
    COLOUR_WARN,
    COLOUR_BAD,
    COLOUR_FAINT,
    COLOUR_BOLD,
};
const char *output_colour(const struct cli *cli, enum colour colour); /* Empty without colours. */
const char *output_plain(const struct cli *cli);                      /* Ends a colour. */

/* As output_safe() has it, on stdout. */
void output_print_coloured(struct cli *cli, enum colour colour, struct slice text);

#endif
