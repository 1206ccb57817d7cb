/*
 * Queries on response actions.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/action_row.h"
#include "rows/block_expiry_row.h"
#include "store_state.h"

struct status store_action(struct store *store, struct arena *arena, uint64_t number,
                           struct action_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    bool found = action_row_get(&txn, number, out);
    return reader_end(&txn, store, found, "response action");
}

struct status store_action_of_request(struct store *store, struct arena *arena,
                                      struct slice request_id, struct action_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    uint64_t number = action_row_find(&txn, request_id);
    bool found = number != 0 && action_row_get(&txn, number, out);
    return reader_end(&txn, store, found, "response action");
}

struct status store_actions(struct store *store, struct arena *arena, uint64_t before,
                            size_t count_max, union list_of_action_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    uint64_t last = action_row_last(&txn);
    uint64_t number = before != 0 && before <= last ? before - 1 : last;
    size_t count = number < count_max ? (size_t)number : count_max;
    struct action_view *rows = arena_try_alloc(arena, count, sizeof *rows);
    *out = (union list_of_action_view){.items = rows};
    if (rows == NULL) {
        txn_fail(&txn, fail(STATUS_NO_MEMORY, "read response actions"));
    }
    while (out->count < count && action_row_get(&txn, number, &rows[out->count])) {
        out->count++;
        number--;
    }
    return reader_end(&txn, store, true, "response actions");
}

struct status store_block_expiry(struct store *store, struct arena *arena, struct slice term_id,
                                 struct block_expiry *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    const bool found = block_expiry_row_get(&txn, term_id, out);
    return reader_end(&txn, store, found, "expiry of a block");
}

struct status store_block_expiry_next(struct store *store, struct arena *arena,
                                      struct block_expiry *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    const bool found = block_expiry_row_next(&txn, out);
    return reader_end(&txn, store, found, "expiry of a block");
}

struct status store_block_expiry_failed(struct store *store, struct arena *arena,
                                        struct block_expiry *out, uint64_t *count)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *count = block_expiry_row_counts(&txn).failed;
    const bool found = block_expiry_row_failed(&txn, out);
    return reader_end(&txn, store, found, "expiry of a block");
}
