/*
 * Converting text from another character set to UTF-8.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CHARSET_H
#define CHARSET_H

#include "base/slice.h"
#include "base/status.h"

#define CHARSET_NAME_SIZE 48

/* Keeps the last conversion open, because opening one costs more than using it. Zero-initialised is ready. */
struct charset_converter {
    char name[CHARSET_NAME_SIZE];
    void *conversion; /* iconv_t, or NULL if this system lacks the character set. */
};

enum charset_result {
    CHARSET_WHOLE,
    CHARSET_CUT,     /* The text ends within a character. */
    CHARSET_INVALID, /* The text has bytes that are no character. */
    CHARSET_UNKNOWN, /* This system lacks the character set, and nothing was appended. */
};

/*
 * Append `text` to `out` in UTF-8. `name` is what iconv calls the character set. `converter` is NULL for a single text.
 *
 * If `skip_size` is 0, the conversion ends at the first bytes that are no character. Otherwise it skips so many bytes
 * there and goes on, so that they hide nothing behind them.
 */
enum charset_result charset_convert(struct charset_converter *converter, const char *name,
                                    struct slice text, size_t skip_size, struct buffer *out);

void charset_converter_release(struct charset_converter *converter);

/* The text behind a byte-order mark, in UTF-8; it may lie in `room`. A file without a mark is
 * returned as it is. Its `data` is NULL if the mark says UTF-16, and the rest is something else. */
struct slice charset_follow_mark(struct slice file, struct buffer *room);

/*
 * Turn a file that a user hands in into text: follow its byte-order mark, or else take it as UTF-8.
 * Nothing is guessed, because a wrong guess yields other names: in Windows-1252, "bücher.example"
 * would be read as "cher.example". STATUS_INVALID names the cause and the line.
 */
MUST_USE struct status charset_decode_file(struct buffer *file);

#endif
