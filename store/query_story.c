/*
 * The story of one message: its revisions, by their identities.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "query_records.h"
#include "rows/identity_pages.h"
#include "search/search_walk.h"
#include "store/store.h"
#include "store_state.h"

/* The time of the last indexed record with the query's id, which is a hash; 0 if there is none. */
static uint64_t find_time(struct txn *txn, struct run_filters *filters,
                          const struct story_query *query)
{
    const struct record_query by_id = {.keys = {search_key_of_id(query->id)}, .key_count = 1};
    uint64_t effort = STORE_LOOKS_MAX;
    uint64_t time_ms = 0;
    struct search_state state;
    struct search_walk walk;
    if (!search_state_get(txn, &state)) {
        return 0;
    }
    search_walk_open(&walk, txn, filters, &state, &by_id);
    for (uint64_t sequence = state.unindexed - 1;
         time_ms == 0 && sequence > 0 && search_walk_next(&walk, &sequence, &effort); sequence--) {
        struct record_row row;
        if (record_row_get(txn, sequence, &row) && row.kind == query->kind &&
            slice_equal(row.serial, query->serial) && slice_equal(row.id, query->id)) {
            time_ms = row.observed_at_ms;
        }
    }
    search_walk_close(&walk);
    return time_ms;
}

static void read_story(struct txn *txn, struct store *store, struct story_query asked,
                       size_t count_max, struct codec_list *out)
{
    const struct story_query *query = &asked;
    if (asked.time_ms == 0 && identity_is_hashed(asked.kind, asked.id)) {
        asked.time_ms = find_time(txn, &store->filters, query);
    }
    uint64_t sequences[RECORD_REVISIONS_MAX];
    const bool takes_all = query->after_sequence == 0 && count_max < RECORD_REVISIONS_MAX;
    const size_t wanted = count_max + (query->skips_interim ? STORE_INTERIM_MAX : 0);
    const size_t found =
        record_story(txn, query, takes_all ? wanted : RECORD_REVISIONS_MAX, sequences);
    size_t count = 0;
    for (size_t i = 0; i < found; i++) {
        sequences[count] = sequences[i];
        count += sequences[count] > query->after_sequence;
    }
    count = query->skips_interim ? record_count_to_interim(txn, sequences, count) : count;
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
        read_story(&txn, store, *query, page, out);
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
        read_story(&txn, store, *query, 1, &list);
    }
    /* The answer for each new message, so it is not formatted each time. */
    static const struct status none = {.code = STATUS_NOT_FOUND,
                                       .message = "there is no such revision"};
    const struct status status = reader_end(&txn, store, true, "revision");
    return failed(status) || list.count > 0 ? status : none;
}
