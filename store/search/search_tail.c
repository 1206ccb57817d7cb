/*
 * Filters of the newest records.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_tail.h"

#include <assert.h>
#include <string.h>

#include "key_filter.h"

void search_tail_forget(struct search_tail *tail)
{
    memset(tail->sequences, 0, sizeof tail->sequences);
}

static bool may_fit(struct search_tail *tail, struct txn *txn, const struct key_probe *probe,
                    uint64_t sequence)
{
    size_t place = sequence % INDEX_STEP;
    const struct key_filter filter = {
        .words = &tail->filters[0][place], .count = TAIL_FILTER_WORDS, .stride = INDEX_STEP};
    if (tail->sequences[place] != sequence) {
        struct record_row row;
        if (!record_row_get(txn, sequence, &row)) {
            return false; /* Not remembered: a search that began earlier may still see it. */
        }
        for (size_t i = 0; i < TAIL_FILTER_WORDS; i++) {
            tail->filters[i][place] = 0;
        }
        key_filter_add(filter, &row);
        tail->sequences[place] = sequence;
    }
    return key_filter_passes(filter, probe);
}

size_t search_tail_sift(struct search_tail *tail, struct txn *txn, const struct record_query *query,
                        uint64_t first, uint64_t last, uint64_t out[INDEX_STEP])
{
    struct key_probe probe;
    struct search_state state = {0};
    size_t count = 0;
    assert(first > 0 && last - first < INDEX_STEP);
    key_probe_make(query, &probe);
    (void)search_state_get(txn, &state);
    (void)pthread_mutex_lock(&tail->lock);
    if (tail->keyed != state.keyed || tail->generation != state.generation) {
        search_tail_forget(tail);
        tail->keyed = state.keyed;
        tail->generation = state.generation;
    }
    for (uint64_t sequence = last; sequence >= first; sequence--) {
        if (may_fit(tail, txn, &probe, sequence)) {
            out[count++] = sequence;
        }
    }
    (void)pthread_mutex_unlock(&tail->lock);
    return count;
}
