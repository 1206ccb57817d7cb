/*
 * The indicators in one line of a list, or in one cell of a table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef INDICATOR_CELL_H
#define INDICATOR_CELL_H

#include "base/arena.h"
#include "indicator_type.h"

/* The caller sets `arena`, where the values then lie, and releases `found`. */
struct indicator_cells {
    struct arena *arena;
    struct buffer found; /* struct record_observable */
    /* The last text that should have given an indicator, and did not. */
    struct slice unread;
    /* One of those was a hash, such as an MD5. */
    bool has_other_hash;
};

/* Every word counts that is an indicator as a whole, up to a comment. The line may begin with its type. */
void indicator_cell_add_line(struct indicator_cells *cells, struct slice line);

/* The same for a cell, whose type may be empty. A link is the whole cell, whatever commas it has. */
void indicator_cell_add(struct indicator_cells *cells, struct typed_value stated);

#endif
