/*
 * The query for the entries of appliances.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/entry_row.h"
#include "store_state.h"

struct status store_entries(struct store *store, struct arena *arena, struct entries_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    (void)entry_row_get(&txn, out);
    return reader_end(&txn, store, true, "entries");
}
