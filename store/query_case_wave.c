/*
 * Queries on what a case keeps for its report.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/case_row.h"
#include "store_state.h"

struct status store_case_wave(struct store *store, struct arena *arena, uint64_t id,
                              struct slice *out)
{
    struct txn txn;
    struct slice stored = {0};
    reader_begin(&txn, store, arena);
    const bool has_wave = case_wave_get(&txn, id, &stored);
    *out = has_wave ? arena_try_copy(arena, stored) : (struct slice){0};
    if (has_wave && out->data == NULL) {
        txn_fail(&txn, fail(STATUS_NO_MEMORY, "read the wave of a case"));
    }
    return reader_end(&txn, store, true, "case");
}

struct status store_case_actions(struct store *store, struct arena *arena, uint64_t id,
                                 struct codec_list *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    case_action_list(&txn, id, out);
    return reader_end(&txn, store, true, "case");
}
