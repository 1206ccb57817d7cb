/*
 * A flush waits for the disk, on the loop. Most searches ask for old messages, and need none. The filter is filled only
 * when somebody searches, and reads only records that are still in the open transaction, with their earlier revisions.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "unflushed.h"

#include <string.h>

#include "key_filter.h"
#include "store_state.h"

#define READS_MAX 4096 /* Records for one search; beyond that a flush is no dearer. */

void unflushed_reset(struct unflushed *unflushed, uint64_t last_sequence)
{
    if (unflushed->noted != unflushed->flushed) {
        memset(unflushed->filter, 0, sizeof unflushed->filter);
    }
    unflushed->concerns_all = false;
    unflushed->flushed = unflushed->noted = last_sequence;
}

/* A message is found by any of its revisions, and shown with all. Returns how many records were read. */
static size_t note_message(struct txn *txn, struct key_filter filter, uint64_t sequence)
{
    uint64_t revisions[RECORD_REVISIONS_MAX];
    struct record_row row;
    if (!record_row_get(txn, sequence, &row)) {
        return 1;
    }
    key_filter_add(filter, &row);
    size_t count = record_revisions(txn, &row, UINT64_MAX, revisions);
    if (count == RECORD_REVISIONS_MAX) {
        return READS_MAX; /* There may be more. */
    }
    for (size_t i = 0; i < count; i++) {
        if (revisions[i] != sequence && record_row_get(txn, revisions[i], &row)) {
            key_filter_add(filter, &row);
        }
    }
    return count;
}

struct status store_flush_for(struct store *store, const struct record_query *query)
{
    struct unflushed *unflushed = &store->unflushed;
    const struct key_filter filter = {.words = unflushed->filter, .count = UNFLUSHED_FILTER_WORDS};
    uint64_t last = store->head.export.last_sequence;
    struct key_probe probe;
    struct txn txn;
    size_t reads = 0;
    if (!store->dirty || query == NULL || query->key_count == 0 || unflushed->concerns_all ||
        last - unflushed->noted >= READS_MAX) {
        return store_flush(store);
    }
    reader_begin(&txn, store, NULL);
    while (unflushed->noted < last && reads < READS_MAX) {
        reads += note_message(&txn, filter, ++unflushed->noted);
    }
    struct status status = reader_end(&txn, store, true, "record");
    unflushed->concerns_all = failed(status) || reads >= READS_MAX;
    if (failed(status)) {
        return status;
    }
    key_probe_make(query, &probe);
    return unflushed->concerns_all || key_filter_passes(filter, &probe) ? store_flush(store) : OK;
}
