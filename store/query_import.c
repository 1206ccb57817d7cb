/*
 * Queries on imports: their spans, undone messages, refused periods, and records by their time of storing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <sys/param.h>

#include "query_records.h"
#include "rows/import_row.h"
#include "rows/refused_row.h"
#include "rows/undone_row.h"
#include "store_state.h"

/* Sequences that one store_stored() reads, or passes over. */
#define STRETCH_COUNT 256U

struct status store_undone(struct store *store, struct arena *arena,
                           const struct story_query *query, struct undone_message *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *out = undone_row_get(&txn, query->kind, query->serial, query->id);
    return reader_end(&txn, store, true, "undone message");
}

struct status store_undone_last_ms(struct store *store, struct arena *arena, uint64_t *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *out = undone_row_last_ms(&txn);
    return reader_end(&txn, store, true, "undone messages");
}

struct status store_refused(struct store *store, struct arena *arena, bool is_web,
                            union list_of_refused_period *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    *out = refused_row_get(&txn, is_web);
    return reader_end(&txn, store, true, "refused periods");
}

struct status store_refused_flushed(struct store *store, struct arena *arena, bool is_web,
                                    union list_of_refused_period *out)
{
    struct head head;
    struct txn txn;
    flushed_begin(&txn, store, arena, &head);
    *out = refused_row_get(&txn, is_web);
    return flushed_end(&txn, store);
}

struct status store_import_spans(struct store *store, struct arena *arena, struct slice run,
                                 struct slice serial, union list_of_import_span *out)
{
    struct head head;
    struct txn txn;
    flushed_begin(&txn, store, arena, &head);
    const uint64_t last = import_row_last(&txn);
    const size_t count = MIN(last, IMPORT_SPANS_MAX);
    struct import_span span;
    const bool has_room = page_begin(&txn, count, sizeof span, &out->any);
    for (size_t back = count; has_room && back-- > 0 && import_row_get(&txn, last - back, &span);) {
        if ((run.size == 0 || (span.record_count > 0 && slice_equal(span.run, run))) &&
            (serial.size == 0 || slice_equal(span.serial, serial))) {
            out->items[out->count++] = span;
        }
    }
    return flushed_end(&txn, store);
}

/* Times of storing rise with the sequence, so a stretch is judged by its ends. Where they fall, a clock was set or a
 * dead letter retried, and the stretch is read. */
static bool is_outside(struct txn *txn, const struct stored_query *query, uint64_t first,
                       uint64_t last)
{
    struct record_row row;
    if (record_row_next(txn, first, last, &row) == 0) {
        return true;
    }
    const uint64_t first_ms = row.stored_at_ms;
    return record_row_previous(txn, last, first, &row) != 0 && first_ms <= row.stored_at_ms &&
           (row.stored_at_ms < query->since_ms || first_ms > query->until_ms);
}

struct status store_stored(struct store *store, struct arena *arena,
                           const struct stored_query *query, uint64_t *after,
                           struct codec_list *out)
{
    struct head head;
    struct txn txn;
    flushed_begin(&txn, store, arena, &head);
    const uint64_t first = record_next(&txn, *after + 1);
    *after =
        first == 0 ? query->last_sequence : MIN(first + STRETCH_COUNT - 1, query->last_sequence);
    const bool may_have = page_begin(&txn, STRETCH_COUNT, sizeof(struct record_view), out) &&
                          first != 0 && first <= *after && !is_outside(&txn, query, first, *after);
    for (uint64_t sequence = first; may_have && sequence <= *after; sequence++) {
        struct record_row row;
        if (record_row_get(&txn, sequence, &row) && row.stored_at_ms >= query->since_ms &&
            row.stored_at_ms <= query->until_ms &&
            (query->serial.size == 0 || slice_equal(row.serial, query->serial))) {
            record_view_fill(&txn, sequence, &row, (struct record_view *)out->items + out->count++);
        }
    }
    return flushed_end(&txn, store);
}
