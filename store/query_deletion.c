/*
 * Queries for deleting: the limits and the log, the records that are due, and what is left of their blocks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "apply/removal.h"
#include "query_records.h"
#include "rows/block_table.h"
#include "rows/deletion_row.h"
#include "rows/misdated_row.h"
#include "store/deletion_view.h"
#include "store_state.h"

/* Bytes of the frames of one command, after which it takes no further one. */
#define FRAMES_SIZE_FULL ((size_t)512 << 10U)

/* ---- The state ---- */

struct status store_deletion(struct store *store, struct arena *arena, struct deletion_view *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    deletion_row_get(&txn, out);
    return reader_end(&txn, store, true, "limits");
}

struct status store_misdated(struct store *store, struct arena *arena, struct misdated *out)
{
    struct txn txn;
    reader_begin(&txn, store, arena);
    misdated_row_get(&txn, out);
    return reader_end(&txn, store, true, "misdated periods");
}

struct status store_deletion_log(struct store *store, struct arena *arena, uint64_t before,
                                 size_t count_max, union list_of_deletion_line *out)
{
    struct deletion_view row;
    struct txn txn;
    reader_begin(&txn, store, arena);
    deletion_row_get(&txn, &row);
    uint64_t number = before == 0 || before > row.last_line ? row.last_line : before - 1;
    if (page_begin(&txn, page_count(count_max), sizeof(struct deletion_line), &out->any)) {
        struct deletion_line *lines = out->items;
        while (out->count < page_count(count_max) && number > 0 &&
               deletion_line_get(&txn, number--, &lines[out->count])) {
            out->count++;
        }
    }
    return reader_end(&txn, store, true, "deletion log");
}

bool store_tidying_due(struct store *store)
{
    const struct export_counters *export = &store->head.export;
    struct arena arena = {0};
    struct txn txn;
    reader_begin(&txn, store, &arena);
    const bool is_due =
        inventory_is_possible(&txn) && (export->last_sequence - export->counted > LOT_SIZE ||
                                        removal_gap_end(&txn) > export->trimmed);
    arena_release(&arena);
    return !failed(reader_end(&txn, store, true, "record")) && is_due;
}

/* The next record that the inventory has not taken in; `sequence` begins as 0. They are under INDEX_STEP, except after
 * an upgrade: then the leader lets the inventory catch up before it deletes. */
static bool next_in_tail(struct txn *txn, uint64_t *sequence, struct record_row *out)
{
    const struct export_counters *export = &txn->head->export;
    const uint64_t after = export->counted > export->trimmed ? export->counted : export->trimmed;
    *sequence = *sequence > after ? *sequence : after;
    while (*sequence < export->last_sequence && *sequence - after < LOT_SIZE) {
        if (record_row_get(txn, ++*sequence, out)) {
            return true;
        }
    }
    return false;
}

void store_oldest(struct store *store, struct oldest_lot out[RETENTION_CLASS_COUNT])
{
    struct txn txn;
    reader_begin(&txn, store, NULL);
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        struct lot_due first = {0};
        out[i] = (struct oldest_lot){.time_ms = UINT64_MAX};
        if (inventory_next_due(&txn, (enum retention_class)i, UINT64_MAX, &first)) {
            out[i] = (struct oldest_lot){first.due_ms, first.number * LOT_SIZE};
        }
    }
    reader_close(&txn, store);
}

struct status store_oldest_in_tail(struct store *store, uint64_t out[RETENTION_CLASS_COUNT])
{
    struct arena arena = {0};
    struct record_row row;
    struct txn txn;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        out[i] = UINT64_MAX;
    }
    reader_begin(&txn, store, &arena);
    for (uint64_t sequence = 0; next_in_tail(&txn, &sequence, &row);) {
        uint64_t *oldest_ms = &out[record_retention_class(&row)];
        const uint64_t time_ms = record_retention_time(&row);
        *oldest_ms = time_ms < *oldest_ms ? time_ms : *oldest_ms;
    }
    arena_release(&arena);
    return reader_end(&txn, store, true, "record");
}

/* ---- Walking over the records that are due ---- */

struct walk {
    struct txn *txn;
    const struct due_query *query;
    /* No record at or after this place is wanted. `visit` may lower it. */
    struct dated_record end;
    void (*visit)(struct walk *walk, struct dated_record record);
    void *context;
    struct search_time time;
};

static bool is_before(struct dated_record one, struct dated_record other)
{
    return one.time_ms != other.time_ms ? one.time_ms < other.time_ms
                                        : one.sequence < other.sequence;
}

static bool is_stored_early(struct walk *walk, struct dated_record record)
{
    struct record_row row;
    return record_row_get(walk->txn, record.sequence, &row) &&
           row.stored_at_ms < walk->query->stored_before_ms &&
           row.stored_at_ms + RECORD_AHEAD_MS_MAX < record.time_ms;
}

static void offer(struct walk *walk, struct dated_record record)
{
    const struct due_query *query = walk->query;
    const bool is_excepted =
        record.time_ms < query->except_before_ms && record.sequence <= query->except_sequence;
    if (is_before(record, walk->end) && record.sequence <= query->sequence_max && !is_excepted &&
        record.time_ms >= query->from_ms &&
        (query->stored_before_ms == 0 || is_stored_early(walk, record))) {
        walk->visit(walk, record);
    }
}

static void walk_lot(struct walk *walk, uint64_t number)
{
    struct dated_record records[LOT_SIZE];
    struct lot lot;
    if (number * LOT_SIZE >= walk->query->sequence_max) {
        return;
    }
    inventory_get_lot(walk->txn, number, &lot);
    const struct lot_records wanted = {&lot, number, walk->query->retention_class, 0};
    const size_t count = inventory_list(&walk->time, &wanted, records);
    for (size_t i = 0; i < count; i++) {
        offer(walk, records[i]);
    }
}

static void walk_tail(struct walk *walk)
{
    struct record_row row;
    for (uint64_t sequence = 0; next_in_tail(walk->txn, &sequence, &row);) {
        if (record_retention_class(&row) == walk->query->retention_class) {
            offer(walk, (struct dated_record){sequence, record_age_time(&row, 0)});
        }
    }
}

/* A lot is due no later than its oldest record, with one exception: a leader whose clock was years ahead made it due
 * at the time of storing. So lots that are due in the future are looked at, too. A record that is dated in the
 * future makes its lot due when it was stored. */
static void walk_lots(struct walk *walk, uint64_t future_ms)
{
    const enum retention_class retention_class = walk->query->retention_class;
    const uint64_t stored_before_ms = walk->query->stored_before_ms;
    struct lot_due at = {.due_ms = future_ms};
    while (inventory_next_due(walk->txn, retention_class, UINT64_MAX, &at)) {
        walk_lot(walk, at.number++);
    }
    at = (struct lot_due){0};
    while (inventory_next_due(walk->txn, retention_class, UINT64_MAX, &at) &&
           at.due_ms < future_ms && (stored_before_ms == 0 || at.due_ms < stored_before_ms) &&
           is_before((struct dated_record){at.number * LOT_SIZE, at.due_ms}, walk->end)) {
        walk_lot(walk, at.number++);
    }
}

static void walk_due(struct txn *txn, const struct due_query *query,
                     void (*visit)(struct walk *, struct dated_record), void *context)
{
    struct walk walk = {.txn = txn,
                        .query = query,
                        .end = {.time_ms = query->before_ms},
                        .visit = visit,
                        .context = context,
                        .time = {.txn = txn}};
    if (query->before_ms > 0 && inventory_is_possible(txn)) {
        walk_tail(&walk);
        walk_lots(&walk, query->now_ms + RECORD_AHEAD_MS_MAX);
    }
}

/* ---- Counting them ---- */

static void add_to_tally(struct walk *walk, struct dated_record record)
{
    struct due_tally *tally = walk->context;
    if (tally->count++ == 0 || record.time_ms < tally->oldest_ms) {
        tally->oldest_ms = record.time_ms;
    }
    if (record.time_ms > tally->newest_ms) {
        tally->newest_ms = record.time_ms;
    }
}

struct status store_due_count(struct store *store, const struct due_query *query,
                              struct due_tally *out)
{
    struct arena arena = {0};
    struct head head;
    struct txn txn;
    *out = (struct due_tally){0};
    flushed_begin(&txn, store, &arena, &head);
    walk_due(&txn, query, add_to_tally, out);
    const struct status status = flushed_end(&txn, store);
    arena_release(&arena);
    return status;
}

/* ---- Listing them ---- */

/* The first `count_max` in some order. It has room for twice as many, and is cut when that is used up. */
struct shortlist {
    struct dated_record *records;
    size_t count;
    size_t count_max;
    int (*compare)(const void *, const void *);
    /* Of store_due_oldest(); NULL or the record that the list begins after. */
    const struct due_record *after;
    /* Of store_due_latest(), and the last sequence that was added. */
    uint64_t stride;
    uint64_t added;
};

static int compare_by_time(const void *one, const void *other)
{
    const struct dated_record *left = one;
    const struct dated_record *right = other;
    return is_before(*right, *left) - is_before(*left, *right);
}

static int compare_latest_first(const void *one, const void *other)
{
    const struct dated_record *left = one;
    const struct dated_record *right = other;
    return (left->sequence < right->sequence) - (left->sequence > right->sequence);
}

static void cut(struct shortlist *list)
{
    qsort(list->records, list->count, sizeof *list->records, list->compare);
    if (list->count > list->count_max) {
        list->count = list->count_max;
    }
}

static void add_latest(struct walk *walk, struct dated_record record)
{
    struct shortlist *list = walk->context;
    if (list->added != 0 && record.sequence / list->stride == list->added / list->stride) {
        return;
    }
    list->added = record.sequence;
    list->records[list->count++] = record;
    if (list->count == 2 * list->count_max) {
        cut(list);
    }
}

static void add_oldest(struct walk *walk, struct dated_record record)
{
    struct shortlist *list = walk->context;
    if (list->after != NULL &&
        !is_before((struct dated_record){list->after->record.sequence, list->after->time_ms},
                   record)) {
        return;
    }
    list->records[list->count++] = record;
    if (list->count == 2 * list->count_max) {
        cut(list);
        walk->end = list->records[list->count - 1];
    }
}

static struct status list_due(struct store *store, struct arena *arena,
                              const struct due_query *query, struct shortlist list,
                              void (*visit)(struct walk *, struct dated_record),
                              struct codec_list *out)
{
    struct codec_list room;
    struct head head;
    struct txn txn;
    flushed_begin(&txn, store, arena, &head);
    if (page_begin(&txn, list.count_max, sizeof(struct due_record), out) &&
        page_begin(&txn, 2 * list.count_max, sizeof *list.records, &room)) {
        list.records = room.items;
        walk_due(&txn, query, visit, &list);
        cut(&list);
    }
    for (size_t i = 0; i < list.count; i++) {
        struct due_record *due = (struct due_record *)out->items + out->count;
        struct record_row row;
        if (record_row_get(&txn, list.records[i].sequence, &row)) {
            due->time_ms = list.records[i].time_ms;
            record_view_fill(&txn, list.records[i].sequence, &row, &due->record);
            out->count++;
        }
    }
    return flushed_end(&txn, store);
}

struct status store_due_oldest(struct store *store, struct arena *arena,
                               const struct due_query *query, const struct due_record *after,
                               size_t count_max, struct codec_list *out)
{
    const struct shortlist list = {
        .count_max = page_count(count_max), .compare = compare_by_time, .after = after};
    return list_due(store, arena, query, list, add_oldest, out);
}

struct status store_due_latest(struct store *store, struct arena *arena,
                               const struct due_query *query, uint64_t stride, size_t count_max,
                               struct codec_list *out)
{
    const struct shortlist list = {
        .count_max = page_count(count_max), .compare = compare_latest_first, .stride = stride};
    return list_due(store, arena, query, list, add_latest, out);
}

/* ---- What is left of their blocks ---- */

static int compare_sequences(const void *one, const void *other)
{
    const uint64_t left = ((const struct deleted_record *)one)->sequence;
    const uint64_t right = ((const struct deleted_record *)other)->sequence;
    return (left > right) - (left < right);
}

/* The records that stay in the block of this one. None if it is plain, or not the first that its block loses. */
static void find_kept(struct txn *txn, const union list_of_deleted_record *deleted,
                      uint64_t sequence, struct block_records *out)
{
    const uint64_t first = block_table_place(txn, sequence).block;
    const struct record_block *block = first == 0 ? NULL : block_table_read(txn, first, false);
    out->count = 0;
    for (size_t i = 0; block != NULL && i < block->records.count; i++) {
        const struct deleted_record member = {block->records.sequences[i]};
        if (bsearch(&member, deleted->items, deleted->count, sizeof member, compare_sequences) ==
            NULL) {
            out->sequences[out->count] = member.sequence;
            out->stored[out->count++] = block->records.stored[i];
        } else if (member.sequence < sequence) {
            out->count = 0;
            return;
        }
    }
}

/* False if they do not all fit. */
static bool add_blocks(struct txn *txn, struct records_delete *command)
{
    const struct deleted_record *records = command->records.items;
    struct compressed_block *blocks = command->blocks.items;
    size_t size = 0;
    for (size_t i = 0; i < command->records.count && !failed(txn->status); i++) {
        struct block_records kept;
        find_kept(txn, &command->records, records[i].sequence, &kept);
        if (kept.count == 0) {
            continue;
        }
        if (command->blocks.count == DELETION_BLOCKS_MAX || size >= FRAMES_SIZE_FULL) {
            return false;
        }
        struct slice *frame = &blocks[command->blocks.count++].frame;
        txn_fail(txn, record_block_encode(&kept, txn->arena, frame));
        size += frame->size;
    }
    return true;
}

struct status store_delete_blocks(struct store *store, struct arena *arena,
                                  struct records_delete *command)
{
    struct head head;
    struct txn txn;
    if (command->records.count > 0) {
        qsort(command->records.items, command->records.count, sizeof(struct deleted_record),
              compare_sequences);
    }
    flushed_begin(&txn, store, arena, &head);
    const bool fits = page_begin(&txn, DELETION_BLOCKS_MAX, sizeof(struct compressed_block),
                                 &command->blocks.any) &&
                      add_blocks(&txn, command);
    const struct status status = flushed_end(&txn, store);
    if (!failed(status) && !fits) {
        return fail(STATUS_FULL, "the records lie in too many blocks for one command");
    }
    return status;
}
