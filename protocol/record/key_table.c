/*
 * Finding the row of a key.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/key_table.h"

#include <string.h>

#include "base/text.h"
#include "protocol/record_making.h"

#define KEY_ROW(constant, number, pair_name, in_text, key_form, key_level, key_example, ...)       \
    {.kind = RECORD_KEY_##constant,                                                                \
     .name = (pair_name),                                                                          \
     .text_name = (in_text),                                                                       \
     .form = (key_form),                                                                           \
     .level = (key_level),                                                                         \
     .example = (key_example),                                                                     \
     __VA_ARGS__},
const struct key_row key_rows[KEY_ROW_COUNT] = {KEY_TABLE(KEY_ROW)};

/* A number that is too high, or is used twice, does not compile. */
#define KEY_PLACE(constant, ...) PLACE_##constant,
#define KEY_POINTER(constant, number, ...) [number] = &key_rows[PLACE_##constant],
enum { KEY_TABLE(KEY_PLACE) };
static const struct key_row *const by_number[RECORD_KEY_KIND_END] = {KEY_TABLE(KEY_POINTER)};

const struct key_row *key_row_get(enum record_key_kind kind)
{
    static const struct key_row unknown = {
        .name = "unknown", .text_name = "unknown", .form = FORM_PARTS, .example = ""};
    return (int)kind > 0 && (int)kind < RECORD_KEY_KIND_END ? by_number[kind] : &unknown;
}

const char *record_key_kind_name(enum record_key_kind kind)
{
    return key_row_get(kind)->name;
}

static bool is_called(struct slice text, const char *name)
{
    return name != NULL && text.size > 0 && *(const char *)text.data == name[0] &&
           slice_is(text, name);
}

/* By number, since the types of observables come first there, and every record has them. */
bool record_key_kind_parse(struct slice name, enum record_key_kind *out)
{
    for (int kind = 1; kind < RECORD_KEY_KIND_END; kind++) {
        const struct key_row *row = by_number[kind];
        if (is_called(name, row->name) || is_called(name, row->pair_alias)) {
            *out = row->kind;
            return true;
        }
    }
    return false;
}

bool key_terms_next(const char **list, struct slice *out)
{
    do {
        *out = (struct slice){.data = *list, .size = strcspn(*list, ", ")};
        *list += out->size + strspn(*list + out->size, ", ");
    } while (slice_equal(*out, slice_of("or")));
    return out->size > 0;
}

static bool is_listed(const char *list, struct slice value)
{
    struct slice term;
    while (key_terms_next(&list, &term)) {
        if (slice_equal(term, value)) {
            return true;
        }
    }
    return false;
}

unsigned key_row_level(const struct key_row *row, struct slice value)
{
    if (row->kind == RECORD_KEY_SENDER && slice_is(value, RECORD_EMPTY_SENDER)) {
        return RECORD_HAND_OVER_LEVEL;
    }
    if (row->kind == RECORD_KEY_CLASS && slice_ends(value, RECORD_CLASS_STOPPED)) {
        return RECORD_STOPPED_LEVEL;
    }
    /* `result:released` is looked up as `delivery:released`, and `class:generated` likewise. */
    if ((row->kind == RECORD_KEY_DISPOSITION || row->kind == RECORD_KEY_CLASS) &&
        is_listed(by_number[RECORD_KEY_DELIVERY]->example, value)) {
        row = by_number[RECORD_KEY_DELIVERY];
    }
    return row->new_terms == NULL || is_listed(row->new_terms, value) ? row->level : row->level - 1;
}

bool key_row_takes(const struct key_row *row, struct slice value)
{
    return !row->lists_terms || is_listed(row->example, value);
}

static bool is_named(struct slice text, const char *name)
{
    return name != NULL && slice_is_caseless(text, name);
}

/* "domain" is one key's name in a text, and another's in pairs. */
const struct key_row *key_row_find_in_text(struct slice name)
{
    const struct key_row *found = NULL;
    for (const struct key_row *row = key_rows; row < key_rows + KEY_ROW_COUNT; row++) {
        if (is_named(name, row->text_name) || is_named(name, row->text_alias)) {
            return row;
        }
        if (is_named(name, row->name)) {
            found = row;
        }
    }
    return found;
}

const struct key_row *key_row_find_ranked(struct slice name)
{
    enum record_key_kind kind;
    const struct key_row *row =
        record_key_kind_parse(name, &kind) ? key_row_get(kind) : key_row_find_in_text(name);
    /* One user has several short names, and would get a row for each. */
    row = row == key_row_get(RECORD_KEY_USER_NAME) ? key_row_get(RECORD_KEY_USER) : row;
    return row != NULL && !row->is_unranked ? row : NULL;
}
