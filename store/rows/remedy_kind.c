/*
 * The table of the kinds of remedies.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "store/remedy_kind.h"

#include <assert.h>

#include "base/array.h"
#include "base/text.h"

static const struct remedy_row rows[] = {
    [REMEDY_NONE] = {.object = REMEDY_ON_NOTHING},
    [REMEDY_LIST] = {REMEDY_ON_TERM, "list", "List", "block", .adds_term = true},
    [REMEDY_UNLIST] = {REMEDY_ON_TERM, "unlist", "Unlist", .removes_term = true},
    [REMEDY_RELEASE] = {REMEDY_ON_COPY, "release", "Release", "release", "released",
                        .delivers = true},
    [REMEDY_DELETE] = {REMEDY_ON_COPY, "delete", "Delete", "delete", "deleted", .destroys = true},
};
_Static_assert(COUNT(rows) == REMEDY_KIND_COUNT, "each kind has a row");

const struct remedy_row *remedy_row(uint64_t kind)
{
    assert(kind < REMEDY_KIND_COUNT);
    return &rows[kind];
}

enum remedy_kind remedy_kind_of_item(struct slice what)
{
    for (enum remedy_kind kind = REMEDY_NONE; kind < REMEDY_KIND_COUNT; kind++) {
        if (rows[kind].item != NULL && slice_is(what, rows[kind].item)) {
            return kind;
        }
    }
    return REMEDY_NONE;
}
