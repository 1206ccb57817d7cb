/*
 * Cutting a stream of bytes into lines of text.
 *
 * Chunks may end anywhere. A line ends with LF or CR LF; it is handed out as well-formed UTF-8
 * without NUL or control bytes, each byte that was not becoming U+FFFD. A line longer than
 * LINE_SIZE_MAX is cut there and counted, the rest of it is dropped.
 *
 * A line end that a relay has written out, as rsyslog's "#015", is taken off. The rows of a table in CSV that was
 * appended to a log have columns behind their lines, so LINE_OF_TABLE is handed out in the place of each.
 *
 * With a `charset`, lines that are not UTF-8 are read in that code page. For the escapes of HTML, see html_escapes.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LINE_READER_H
#define LINE_READER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"
#include "charset.h"
#include "html_escapes.h"

#define LINE_SIZE_MAX ((size_t)64 << 10) /* Bytes, line end not counted. */

#define NO_BREAK "\xC2\xA0" /* The blank of pages that lines were copied from. */

#define LINE_OF_TABLE "a row of a table within a plain log; read the table as a file of its own"

/* `start` is the position of the line's first byte in the stream, `end` that after its line end.
 * `text` is valid during the call only. A failure stops the reading and is passed on. */
typedef struct status (*line_fn)(void *context, struct slice text, uint64_t start, uint64_t end);

struct line_reader {
    line_fn on_line;
    void *context;
    struct buffer partial; /* The line that the last chunk began. */
    struct buffer clean;   /* Room for repaired text. */
    const char *charset;   /* As iconv calls it, or NULL. To be set before the first read. */
    bool charset_is_guess; /* Then a line with some UTF-8 in it is taken for damaged UTF-8. */
    struct charset_converter converter;
    struct buffer recoded;
    /* Appends the lines that are wrapped in a row of JSON; false for any other line. May be NULL. */
    bool (*unwrap)(struct slice line, struct buffer *out);
    struct buffer unwrapped;
    struct html_escapes escapes;
    uint64_t position; /* In the stream, of the next byte to come. */
    uint64_t line_start;
    bool overlong;        /* The current line is past its limit. */
    bool had_written_end; /* The last line. */
    char delimiter;       /* Of the table that the last line was in; 0: none. */
    size_t delimiter_count;
    uint64_t lines;
    uint64_t lines_cut;      /* Longer than LINE_SIZE_MAX. */
    uint64_t lines_repaired; /* Had bytes that are not text. */
    uint64_t lines_recoded;  /* Were read in the code page. */
};

/* `position` is where the first byte to be given stands in the stream. */
void line_reader_init(struct line_reader *reader, uint64_t position, line_fn on_line,
                      void *context);
void line_reader_release(struct line_reader *reader);

/* Fails as the callback did. */
MUST_USE struct status line_reader_read(struct line_reader *reader, struct slice chunk);

/* The stream is over: a last line without a line end counts as one. */
MUST_USE struct status line_reader_finish(struct line_reader *reader);

/* Without "#015", "#012", "\r" and "\n" at its end. Behind a blank they may end a subject, and stay unless they are
 * `expected`. */
struct slice text_without_written_end(struct slice text, bool is_expected);

/* Whether text has bytes that must not be passed on: control bytes, DEL, or no UTF-8. */
bool text_is_clean(struct slice text);

/* Append `text` with every such byte as U+FFFD, tabs and no-break spaces as blanks. */
void text_append_clean(struct buffer *out, struct slice text);

#endif
