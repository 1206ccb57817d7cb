/*
 * The rows of the catalogue: the English and Japanese sentences of each code. The build generates the
 * table from the folder catalogue/, whose README.md describes a row. base/coded.h fills in the values.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_CATALOGUE_H
#define BASE_CATALOGUE_H

#include <stddef.h>

#include "base/slice.h"

enum language {
    LANGUAGE_ENGLISH,
    LANGUAGE_JAPANESE,
    LANGUAGE_COUNT,
};

enum catalogue_kind {
    CATALOGUE_TEXT,
    CATALOGUE_COUNT,
    CATALOGUE_NUMBER,
    CATALOGUE_TIME,
    CATALOGUE_CLOCK,
    CATALOGUE_DAY,
    CATALOGUE_CAUSE,
};

struct catalogue_hole {
    const char *name;
    enum catalogue_kind kind;
};

struct catalogue_row {
    const char *code;
    const char *what[LANGUAGE_COUNT];
    const char *help[LANGUAGE_COUNT]; /* Empty if there is none. */
    const struct catalogue_hole *holes;
    size_t hole_count;
    bool
        is_transient; /* It passes in a moment and has changed nothing: the call may be repeated. */
};

/* Sorted by code. */
extern const struct catalogue_row catalogue_rows[];
extern const size_t catalogue_row_count;

/* NULL for a code that this release does not know. */
const struct catalogue_row *catalogue_find(struct slice code);

/* The row FAMILY.MEMBER. The member is read in lower case, with "_" for what is no letter or digit. */
const struct catalogue_row *catalogue_find_member(struct slice family, struct slice member);

#endif
