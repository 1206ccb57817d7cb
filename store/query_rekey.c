/*
 * Queries for index_rekey: which records still have the keys of an earlier level.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "query_records.h"
#include "rows/details_mark.h"
#include "search/search_index.h"
#include "store/store.h"
#include "store_state.h"

/* Of what was flushed last; 0 if that cannot be read. Without a record, it is `if_empty`, unless that
 * is 0. */
static uint64_t read_key_level(struct store *store, uint64_t if_empty)
{
    struct txn txn;
    struct head head;
    flushed_begin(&txn, store, NULL, &head);
    const uint64_t level =
        if_empty != 0 && head.export.last_sequence == 0 ? if_empty : search_key_level(&txn);
    return failed(flushed_end(&txn, store)) ? 0 : level;
}

/* The level of keys that the cluster gives its records. */
static uint64_t wanted_level(struct store *store)
{
    uint64_t level;
    if (failed(store_level(store, &level)) || level < STORE_LEVEL_REKEY) {
        return STORE_LEVEL_REKEY;
    }
    return level < STORE_KEY_LEVEL_MAX ? level : STORE_KEY_LEVEL_MAX;
}

uint64_t store_key_level(struct store *store)
{
    return read_key_level(store, 0);
}

uint64_t store_last_without_details(struct store *store)
{
    struct arena arena = {0};
    struct cluster_view cluster = {0};
    struct txn txn;
    struct head head;
    flushed_begin(&txn, store, &arena, &head);
    (void)cluster_row_get(&txn, &cluster);
    const uint64_t last =
        cluster.level < DETAILS_MARK_LEVEL ? head.export.last_sequence : details_mark_get(&txn);
    const struct status status = flushed_end(&txn, store);
    arena_release(&arena);
    return failed(status) ? 0 : last;
}

bool store_keys_outdated(struct store *store)
{
    return store_key_level(store) == 0;
}

bool store_records_outdated(struct store *store)
{
    return read_key_level(store, STORE_KEY_LEVEL_MAX) == 0;
}

bool store_is_reindexing(struct store *store)
{
    const uint64_t level = read_key_level(store, STORE_KEY_LEVEL_MAX);
    return level < STORE_KEY_LEVEL_MAX && level < wanted_level(store);
}

/* The values borrow from a copy of the row in the transaction's arena. */
static union list_of_index_key copy_keys(struct txn *txn, const struct record_row *row)
{
    struct packed_keys packed = {.left = arena_try_copy(txn->arena, row->keys.left),
                                 .text = arena_try_copy(txn->arena, row->keys.text)};
    struct index_key *keys = arena_try_alloc(txn->arena, row->key_count, sizeof *keys);
    size_t count = 0;
    if (keys == NULL || packed.left.data == NULL || packed.text.data == NULL) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "read a record"));
        return (union list_of_index_key){0};
    }
    while (count < row->key_count && packed_keys_next(&packed, &keys[count])) {
        count++;
    }
    return (union list_of_index_key){.items = keys, .count = count};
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
        .level = record_key_level(row.flags),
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
    uint64_t level = wanted_level(store);
    reader_begin(&txn, store, arena);
    if (search_state_get(&txn, &state) && search_state_is_in_pass(&state)) {
        level = state.level;
    }
    bool due = search_rekey_due(&txn, level, &state);
    if (due && page_begin(&txn, count_max, sizeof(struct outdated_record), &out->records)) {
        out->level = level == STORE_LEVEL_REKEY ? 0 : level;
        out->after = state.keyed;
        out->through = state.outdated_last;
        read_work(&txn, count_max, size_max, out);
    }
    return reader_end(&txn, store, due, "record with older keys");
}
