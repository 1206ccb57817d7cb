/*
 * The story of one message: its revisions, by the identity table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "query_records.h"
#include "store/store.h"
#include "store_state.h"

static void read_story(struct txn *txn, const struct story_query *query, size_t count_max,
                       struct codec_list *out)
{
    uint64_t sequences[RECORD_REVISIONS_MAX];
    const bool takes_all = query->after_sequence == 0 && count_max < RECORD_REVISIONS_MAX;
    const size_t found =
        record_story(txn, query, takes_all ? count_max : RECORD_REVISIONS_MAX, sequences);
    size_t count = 0;
    for (size_t i = 0; i < found; i++) {
        sequences[count] = sequences[i];
        count += sequences[count] > query->after_sequence;
    }
    const size_t first = query->below != 0 && count > count_max ? count - count_max : 0;
    for (size_t i = first; i < count && out->count < count_max; i++) {
        struct record_row row;
        if (record_row_get(txn, sequences[i], &row)) {
            struct record_view *view = (struct record_view *)out->items + out->count++;
            record_view_fill(txn, sequences[i], &row, view);
            view->fits = query->fits == NULL || query_fits(query->fits, &row);
        }
    }
}

static bool is_name(const struct story_query *query)
{
    return query->serial.size <= STORE_SERIAL_SIZE_MAX &&
           query->id.size <= STORE_RECORD_ID_SIZE_MAX;
}

struct status store_story(struct store *store, struct arena *arena, const struct story_query *query,
                          size_t count_max, struct codec_list *out)
{
    struct txn txn;
    struct head head;
    size_t page = page_count(count_max);
    flushed_begin(&txn, store, arena, &head);
    if (!is_name(query)) {
        txn_fail(&txn, fail(STATUS_INVALID, "no message has such a name"));
    }
    if (page_begin(&txn, page, sizeof(struct record_view), out)) {
        read_story(&txn, query, page, out);
    }
    return flushed_end(&txn, store);
}

struct status store_earlier(struct store *store, struct arena *arena,
                            const struct story_query *query, struct record_view *out)
{
    struct txn txn;
    struct codec_list list = {.items = out};
    reader_begin(&txn, store, arena);
    if (!failed(txn.status) && is_name(query)) {
        read_story(&txn, query, 1, &list);
    }
    return reader_end(&txn, store, list.count > 0, "revision");
}
