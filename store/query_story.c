/*
 * The story of one message: its revisions, by the identity table.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "query_records.h"
#include "store/store.h"
#include "store_state.h"

static void add_revision(struct scan *scan, const struct story_query *query, struct codec_list *out)
{
    uint64_t sequence = u64_of_key(scan->txn, scan->value);
    struct record_row row;
    if (sequence > query->after_sequence && record_row_get(scan->txn, sequence, &row)) {
        struct record_view *view = (struct record_view *)out->items + out->count++;
        record_view_fill(scan->txn, sequence, &row, view);
        view->fits = query->fits == NULL || query_fits(query->fits, &row);
    }
}

static void turn_round(struct codec_list *list)
{
    struct record_view *items = list->items;
    for (size_t i = 0; i < list->count / 2; i++) {
        struct record_view other = items[list->count - 1 - i];
        items[list->count - 1 - i] = items[i];
        items[i] = other;
    }
}

static void read_story(struct txn *txn, const struct story_query *query, size_t count_max,
                       struct codec_list *out)
{
    uint8_t storage[RECORD_IDENTITY_SIZE_MAX];
    bool down = query->below != 0;
    struct slice from = record_identity(query->kind, query->serial, query->id,
                                        down ? query->below : query->from_revision, storage);
    struct scan scan;
    scan_open(&scan, txn, TABLE_IDENTITY);
    bool more = scan_seek(&scan, from);
    if (down) {
        more = more ? scan_previous(&scan) : scan_last(&scan);
    }
    for (int i = 0; more && i < RECORD_REVISIONS_MAX && out->count < count_max &&
                    record_is_message(from, scan.key);
         i++) {
        add_revision(&scan, query, out);
        more = down ? scan_previous(&scan) : scan_next(&scan);
    }
    scan_close(&scan);
    if (down) {
        turn_round(out);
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
