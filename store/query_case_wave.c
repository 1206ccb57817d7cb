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

struct wave_search {
    uint64_t since_ms;
    bool is_open;
    uint64_t id;
    struct slice wave;
};

static bool visit_wave(struct txn *txn, struct slice key, struct slice value, void *context)
{
    struct wave_search *search = context;
    struct case_brief brief;
    if (!case_brief_get(txn, case_id_of_key(txn, key), &brief) ||
        brief.changed_ms < search->since_ms || (search->is_open && brief.closed_ms != 0)) {
        return true;
    }
    search->id = brief.id;
    search->wave = arena_try_copy(txn->arena, value);
    if (search->wave.data == NULL) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "read the wave of a case"));
    }
    return false;
}

struct status store_case_wave_next(struct store *store, struct arena *arena, uint64_t since_ms,
                                   uint64_t *id, struct slice *out)
{
    struct txn txn;
    struct head head;
    struct wave_search search = {.since_ms = since_ms};
    flushed_begin(&txn, store, arena, &head);
    case_scan(&txn, 'm', *id + 1, visit_wave, &search);
    *id = search.id;
    *out = search.wave;
    return flushed_end(&txn, store);
}

struct status store_case_open_next(struct store *store, struct arena *arena, uint64_t *id,
                                   struct case_view *view, struct slice *wave)
{
    struct txn txn;
    struct head head;
    struct wave_search search = {.is_open = true};
    flushed_begin(&txn, store, arena, &head);
    case_scan(&txn, 'm', *id + 1, visit_wave, &search);
    *id = search.id != 0 && case_row_get(&txn, search.id, view) ? search.id : 0;
    *wave = search.wave;
    return flushed_end(&txn, store);
}

struct status store_case_ticks(struct store *store, struct arena *arena, uint64_t id,
                               union list_of_case_tick_view *out)
{
    struct txn txn;
    struct head head;
    flushed_begin(&txn, store, arena, &head);
    *out = case_tick_list(&txn, id);
    return flushed_end(&txn, store);
}

struct status store_case_actions(struct store *store, struct arena *arena, uint64_t id,
                                 union list_of_action_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    case_action_list(&txn, id, out);
    return reader_end(&txn, store, true, "case");
}
