/*
 * Query on the directory that users sign in with.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/directory_row.h"
#include "store_state.h"

struct status store_directory(struct store *store, struct arena *arena, struct directory_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    bool found = directory_row_get(&txn, out);
    return reader_end(&txn, store, found, "directory");
}
