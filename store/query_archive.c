/*
 * The query on the archive.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/archive_row.h"
#include "store_state.h"

struct status store_archive(struct store *store, struct arena *arena, struct archive_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    bool found = archive_row_get(&txn, out);
    return reader_end(&txn, store, found, "archive");
}
