/*
 * The fields of one CEF line.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CEF_LINE_H
#define CEF_LINE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

#define CEF_FIELDS_MAX 96
#define CEF_SLOTS 256

struct cef_field {
    struct slice key;
    struct slice value; /* As logged: with its escapes, quotes and braces. */
};

struct cef_line {
    struct slice before; /* What stands in front of "CEF:": a syslog header. */
    struct cef_field fields[CEF_FIELDS_MAX];
    size_t count;
    /* The size of the last value's quotes or braces with their content; 0 without any, SIZE_MAX if they stay open. */
    size_t enclosed_size;
    uint8_t slots[CEF_SLOTS]; /* A hash table of the keys: 1 + the index of a field, or 0. */
};

/* Whether a line is CEF of any product, and what stands in front of its header. */
bool cef_line_find(struct slice line, struct slice *before);

/* False if it is no consolidated event. Values hold blanks and equals signs that nothing escapes, so
 * a field ends where the next known key begins. */
bool cef_line_parse(struct slice line, struct cef_line *out);

/* Whether fields follow the recipients, as they then do in every line of this gateway. */
bool cef_line_goes_on(const struct cef_line *line);

/* Whether the last field ends inside quotes or braces, or half a key follows them (line_cuts.h). With `must_go_on`, a
 * long line that ends in its recipients is open too. */
bool cef_line_is_open(const struct cef_line *line, bool must_go_on);

/* For a line that was cut: take off what may be half a value. Tables, lists and texts keep their beginning. Returns the
 * key of a field that may lack its end, or an empty text. */
struct slice cef_line_trim(struct cef_line *line);

/* The value of the first of two names that the line has; empty if it has neither. */
struct slice cef_value(const struct cef_line *line, const char *key, const char *other);

/* The value of the field that another one labels: "cs1Label=MailPolicy cs1=DEFAULT". */
struct slice cef_labelled(const struct cef_line *line, const char *label);

/* An entry of a value such as "{'a.pdf': {...}, 'b.pdf': {...}}": Python's way to write a table. */
struct cef_entry {
    struct slice name;  /* Unquoted, with its escapes. */
    struct slice value; /* What is within its braces. */
    bool is_cut;        /* The name lacks its end. */
};

/* Take the first entry off; false if there is none. An entry that was cut has what is left. */
bool cef_entry_next(struct slice *rest, struct cef_entry *out);

/* The value of the entry with this name, in any letter case; empty if the table has none. */
struct slice cef_entry_find(struct slice table, const char *name);

/* Take the next text or number off an entry's value, which may be a list or a single one. Half a text is none. */
bool cef_item_next(struct slice *rest, struct slice *out);

/* The first item of the entry with this name; empty if there is none. */
struct slice cef_entry_text(struct slice table, const char *name);

#endif
