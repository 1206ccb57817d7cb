/*
 * Queries for the archive.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/archive_row.h"
#include "rows/retention_row.h"
#include "store_state.h"

struct status store_archive(struct store *store, struct arena *arena, struct archive_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    bool found = archive_row_get(&txn, out);
    return reader_end(&txn, store, found, "archive");
}

void store_complete_from(struct store *store, uint64_t now_ms, uint64_t out[RETENTION_CLASS_COUNT])
{
    struct arena arena = {0};
    struct retention_row row = {0};
    struct txn txn;
    reader_begin(&txn, store, &arena);
    retention_row_get(&txn, now_ms, &row);
    const bool is_known = !failed(reader_end(&txn, store, true, "retention"));
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        out[i] = is_known ? row.complete_from_ms[i] : now_ms;
    }
    arena_release(&arena);
}
