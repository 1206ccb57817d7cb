/*
 * Decoding an export in JSON, in chunks that may end anywhere.
 *
 * A row is an object at the top, or an element of a list at any depth:
 *
 *     {"_raw": ...}  {"_raw": ...}                 on one line each or on many
 *     [{"_raw": ...}, {"_raw": ...}]
 *     {"hits": {"hits": [{"_source": {...}}]}}
 *     {"fields": ["_raw"], "rows": [[...]]}        a table, whose rows are arrays
 *     2025-06-03T10:00:00Z <tab> tag <tab> {...}   Fluentd
 *     tag: [1748944800.0, {...}]                   Fluent Bit
 *
 * After a syntax error the row counts as damaged, and decoding continues with the next line.
 *
 * This is not done by jansson, which needs a whole document in memory and refuses one for a byte that is not
 * UTF-8. An export may be one array of gigabytes, and collectors copy the bytes of a subject as they are.
 * The fuzzer compares the two.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SIEM_JSON_H
#define SIEM_JSON_H

#include "siem_row.h"
#include "utf16.h"

#define SIEM_JSON_DEPTH_MAX 64      /* A deeper row is damaged. */
#define SIEM_JSON_PATH_SIZE_MAX 256 /* Bytes. A longer path is cut. */

enum siem_json_state {
    SIEM_JSON_OUTSIDE, /* Of any value. */
    SIEM_JSON_SKIPPING,
    SIEM_JSON_VALUE,
    SIEM_JSON_KEY,
    SIEM_JSON_COLON,
    SIEM_JSON_AFTER_VALUE,
    SIEM_JSON_STRING,
    SIEM_JSON_ESCAPE,
    SIEM_JSON_UNICODE,
    SIEM_JSON_WORD, /* A number, true, false or null. */
};

enum siem_json_part { SIEM_JSON_DATA, SIEM_JSON_TITLES, SIEM_JSON_DESCRIPTION };

/* An open object or array. */
struct siem_json_level {
    bool is_array;
    bool is_row;
    enum siem_json_part part;
    size_t cell_index; /* In its row. */
    size_t path_size;  /* Of its own path. */
    size_t path_begin; /* Where the part of the path begins that lies within the row. */
};

/* Zero-initialised but for `rows`. */
struct siem_json {
    struct siem_rows *rows;
    enum siem_json_state state;
    struct siem_json_level levels[SIEM_JSON_DEPTH_MAX];
    size_t depth;
    char path[SIEM_JSON_PATH_SIZE_MAX];
    size_t path_size;
    struct buffer titles; /* struct siem_column, of a table. */
    bool is_key;
    struct buffer text;  /* The key, the value, or what stands in front of a row. */
    struct buffer bytes; /* journald writes a line that is not UTF-8 as an array of numbers. */
    uint32_t unit;       /* Of "\uXXXX". */
    unsigned digit_count;
    struct utf16_reader utf16;
};

/* Whether a text begins as such an export does. */
bool siem_json_begins(struct slice head);

void siem_json_read(struct siem_json *json, struct slice chunk);

/* The export has ended. Releases the decoder. */
void siem_json_finish(struct siem_json *json);

#endif
