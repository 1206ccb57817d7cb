/*
 * A flush waits for the disk, on the loop. Most searches ask for old messages, and need none. The filter is filled only
 * when somebody searches, and reads only records that are still in the open transaction, with their earlier revisions.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "unflushed.h"

#include <string.h>

#include "search/key_filter.h"
#include "store_state.h"

#define EFFORT_MAX                                                                                 \
    ((size_t)2 << 20U) /* Bytes that are read for one search; then it flushes instead. */
#define EFFORT_OF_REVISION                                                                         \
    ((size_t)16 << 10U) /* Beyond its size: it may have to come from the disk. */

void unflushed_reset(struct unflushed *unflushed, uint64_t last_sequence)
{
    if (unflushed->noted != unflushed->flushed) {
        memset(unflushed->filter, 0, sizeof unflushed->filter);
    }
    unflushed->concerns_all = false;
    unflushed->flushed = unflushed->noted = last_sequence;
}

/* Returns the effort. */
static size_t note_record(struct key_filter filter, const struct record_row *row)
{
    key_filter_add(filter, row);
    return sizeof *row + row->keys.text.size + row->keys.left.size;
}

/* A message is found by any of its revisions, and shown with all. */
static void note_message(struct txn *txn, struct key_filter filter, uint64_t sequence,
                         size_t *effort)
{
    _Static_assert((RECORD_REVISIONS_MAX - 1) * EFFORT_OF_REVISION >= EFFORT_MAX,
                   "none is overlooked");
    uint64_t revisions[RECORD_REVISIONS_MAX];
    struct record_row row;
    if (!record_row_get(txn, sequence, &row)) {
        return;
    }
    *effort += note_record(filter, &row);
    size_t count = record_revisions(txn, &row, UINT64_MAX, revisions);
    for (size_t i = 0; i < count && *effort < EFFORT_MAX; i++) {
        if (revisions[i] != sequence && record_row_get(txn, revisions[i], &row)) {
            *effort += EFFORT_OF_REVISION + note_record(filter, &row);
        }
    }
}

struct status store_flush_for(struct store *store, const struct record_query *query)
{
    struct unflushed *unflushed = &store->unflushed;
    const struct key_filter filter = {
        .words = unflushed->filter, .count = UNFLUSHED_FILTER_WORDS, .stride = 1};
    uint64_t last = store->head.export.last_sequence;
    struct key_probe probe;
    struct txn txn;
    size_t effort = 0;
    if (!store->dirty || query == NULL || query->key_count == 0 || unflushed->concerns_all) {
        return store_flush(store);
    }
    reader_begin(&txn, store, NULL);
    while (unflushed->noted < last && effort < EFFORT_MAX) {
        note_message(&txn, filter, ++unflushed->noted, &effort);
    }
    struct status status = reader_end(&txn, store, true, "record");
    unflushed->concerns_all = failed(status) || effort >= EFFORT_MAX;
    if (failed(status)) {
        return status;
    }
    key_probe_make(query, &probe);
    return unflushed->concerns_all || key_filter_passes(filter, &probe) ? store_flush(store) : OK;
}
