/*
 * Queries for index_rekey: which records still have the keys of an earlier level.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "query_records.h"
#include "search/search_index.h"
#include "store/store.h"
#include "store_state.h"

static bool is_outdated(struct store *store, uint64_t records_min)
{
    struct txn txn;
    struct head head;
    flushed_begin(&txn, store, NULL, &head);
    bool outdated =
        search_rekey_phase(&txn) < REKEY_CLEARING && head.export.last_sequence >= records_min;
    return failed(flushed_end(&txn, store)) || outdated;
}

bool store_keys_outdated(struct store *store)
{
    return is_outdated(store, 0);
}

bool store_records_outdated(struct store *store)
{
    return is_outdated(store, 1);
}

/* The values borrow from a copy of the row in the transaction's arena. */
static struct codec_list copy_keys(struct txn *txn, const struct record_row *row)
{
    struct packed_keys packed = {.left = arena_copy(txn->arena, row->keys.left),
                                 .text = arena_copy(txn->arena, row->keys.text)};
    struct index_key *keys = arena_alloc(txn->arena, row->key_count, sizeof *keys);
    size_t count = 0;
    if (keys == NULL || packed.left.data == NULL || packed.text.data == NULL) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "read a record"));
        return (struct codec_list){0};
    }
    while (count < row->key_count && packed_keys_next(&packed, &keys[count])) {
        count++;
    }
    return (struct codec_list){.items = keys, .count = count};
}

/* Returns about how many bytes were read. */
static size_t read_record(struct txn *txn, uint64_t sequence, struct outdated_record *out)
{
    uint64_t revisions[RECORD_REVISIONS_MAX];
    struct record_row row;
    if (!record_row_get(txn, sequence, &row)) {
        return 0;
    }
    size_t count = record_revisions(txn, &row, UINT64_MAX, revisions);
    *out = (struct outdated_record){
        .keys = copy_keys(txn, &row),
        .is_bare = record_row_is_bare(&row),
        .has_others = count > 1,
        .is_replaced = count > 1 && record_current(txn, &row, UINT64_MAX) != sequence,
    };
    record_view_fill(txn, sequence, &row, &out->view);
    return count * (row.keys.text.size + row.keys.left.size);
}

static void read_work(struct txn *txn, size_t count_max, size_t size_max, struct rekey_work *out)
{
    struct outdated_record *records = out->records.items;
    size_t size = 0;
    for (uint64_t sequence = record_next(txn, out->after + 1);
         sequence != 0 && sequence <= out->through; sequence = record_next(txn, sequence + 1)) {
        if (out->records.count == count_max || size > size_max) {
            out->through = sequence - 1;
            break;
        }
        size += read_record(txn, sequence, &records[out->records.count++]);
    }
}

struct status store_rekey_work(struct store *store, struct arena *arena, size_t count_max,
                               size_t size_max, struct rekey_work *out)
{
    struct txn txn;
    struct search_state state;
    *out = (struct rekey_work){0};
    reader_begin(&txn, store, arena);
    bool due = search_rekey_due(&txn, &state);
    if (due && page_begin(&txn, count_max, sizeof(struct outdated_record), &out->records)) {
        out->after = state.keyed;
        out->through = state.outdated_last;
        read_work(&txn, count_max, size_max, out);
    }
    return reader_end(&txn, store, due, "record with older keys");
}
