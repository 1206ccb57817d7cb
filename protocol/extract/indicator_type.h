/*
 * The types that lists state for their values, in the words of MISP, STIX and common tables.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef INDICATOR_TYPE_H
#define INDICATOR_TYPE_H

#include "finding.h"

#define INDICATOR_KINDS_ANY (~0U)
#define INDICATOR_NAME_SIZE 48

/* A type or a title in lower case and without its ASCII signs: "File Name" and "file_name" are "filename". */
struct slice indicator_name(struct slice text, char out[INDICATOR_NAME_SIZE]);

/* A bit for each finding_kind that a value of the type may be. It is 0 for a type that cannot be looked up, such as
 * "filename", and INDICATOR_KINDS_ANY for a word that is no known type. */
unsigned indicator_type_kinds(struct slice type);

static inline bool indicator_type_is_searchable(struct slice type)
{
    const unsigned kinds = indicator_type_kinds(type);
    return kinds != 0 && kinds != INDICATOR_KINDS_ANY;
}

/* The same for the words behind a label in a text. Behind "File name:", only the file's hash and its links count. */
unsigned indicator_type_kinds_behind(struct slice label);

/* Whether it is a remark about the event, such as MISP's "comment". Without to_ids, nobody misses it. */
bool indicator_type_is_remark(struct slice type);

struct typed_value {
    struct slice type;
    struct slice value;
};

/* The searchable halves of a composite such as "filename|sha256", or else the value itself. Returns 0, 1 or 2. */
size_t indicator_type_split(struct typed_value whole, struct typed_value out[2]);

#endif
