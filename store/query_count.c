/*
 * Counting messages by the search index: the records that have the keys, less those that replaced another
 * that had them (search_index.h). Inside the window of time one key's entries are counted by subtracting
 * ranks; at its edges, and with several keys, one by one. No record is read but the newest, which the
 * runs do not hold yet, dead letters older than all others, and some revisions near the edges.
 *
 * Few are counted by reading them: hashes may collide.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "query_records.h"
#include "search/search_time.h"
#include "search/search_walk.h"
#include "store/store.h"
#include "store_state.h"

#define READ_MAX 64 /* So few are read. */

/* Above it lie blocks that were not converted, of which nobody knows what replaced what. */
#define UNINDEXED_MAX ((uint64_t)1024)

struct counting {
    struct finding *finding;
    struct search_time time;
    struct search_walk having;
    struct search_walk replaced;
    uint64_t trimmed;
    uint64_t added;
    uint64_t taken;
};

/* ---- Beside the runs ---- */

static void count_record(struct counting *counting, uint64_t sequence, const struct record_row *row)
{
    struct finding *finding = counting->finding;
    struct record_row replaced;
    counting->added += query_fits(finding->query, row);
    if (search_replaced(finding->txn, sequence, row, &replaced) != 0) {
        counting->taken += query_fits(finding->query, &replaced);
    }
}

static void count_newest(struct counting *counting, uint64_t first, uint64_t last)
{
    for (uint64_t sequence = last; sequence >= first; sequence--) {
        struct record_row row;
        if (record_row_get(counting->finding->txn, sequence, &row)) {
            count_record(counting, sequence, &row);
        }
    }
}

static void count_letters(struct counting *counting, uint64_t last)
{
    struct finding *finding = counting->finding;
    counting->having.floor = 0;
    while (last > 0) {
        struct record_row row;
        if (!search_walk_next(&counting->having, &last, &finding->effort)) {
            finding->next = last == 0 ? 0 : last + 1;
            return;
        }
        finding->effort -= finding->effort < EFFORT_OF_RECORD ? finding->effort : EFFORT_OF_RECORD;
        if (record_row_get(finding->txn, last, &row)) {
            counting->added += query_fits(finding->query, &row);
        }
        last--;
    }
}

/* ---- By the runs ---- */

/* One by one. Returns the sequence down to which they are counted: above `first` when the effort is used up. */
static uint64_t count_each(struct counting *counting, struct search_walk *walk, uint64_t first,
                           uint64_t last, uint64_t *count)
{
    uint64_t unlimited = UINT64_MAX;
    uint64_t *effort = walk == &counting->having ? &counting->finding->effort : &unlimited;
    walk->floor = first - 1;
    while (last >= first) {
        if (!search_walk_next(walk, &last, effort)) {
            return last < first ? first : last + 1;
        }
        *count += search_time_fits(&counting->time, last);
        last--;
    }
    return first;
}

/* Does all that the 65,536 sequences hold lie in the window? */
static bool is_inside(struct counting *counting, uint64_t sequence)
{
    const struct search_time *time = &counting->time;
    struct time_pair pair;
    return (time->since_ms == 0 && time->until_ms == 0) ||
           (search_time_span(&counting->time, sequence, &pair) &&
            search_time_holds(time, pair.lowest_ms, pair.highest_ms));
}

static uint64_t span_first(const struct counting *counting, uint64_t sequence)
{
    uint64_t first = (sequence - 1) / TIME_SPAN * TIME_SPAN + 1;
    return first > counting->trimmed ? first : counting->trimmed + 1;
}

/* Count from `last` down; returns down to where. */
static uint64_t count_some(struct counting *counting, uint64_t last)
{
    uint64_t first = span_first(counting, last);
    if (counting->finding->query->key_count > 1 || !is_inside(counting, last)) {
        first = count_each(counting, &counting->having, first, last, &counting->added);
        (void)count_each(counting, &counting->replaced, first, last, &counting->taken);
        return first;
    }
    while (first > counting->trimmed + 1 && is_inside(counting, first - 1)) {
        first = span_first(counting, first - 1);
    }
    counting->added += search_walk_count(&counting->having, first, last);
    counting->taken += search_walk_count(&counting->replaced, first, last);
    return first;
}

static void count_by_runs(struct counting *counting, uint64_t last)
{
    struct finding *finding = counting->finding;
    last = search_time_pass(&counting->time, last);
    while (last > counting->trimmed && !failed(finding->txn->status)) {
        if (finding->effort == 0) {
            finding->next = last + 1;
            return;
        }
        last = search_time_pass(&counting->time, count_some(counting, last) - 1);
    }
    count_letters(counting, last);
}

/* ---- Revisions on both sides of an edge (search_index.h) ---- */

static bool in_window(const struct counting *counting, const struct record_row *row)
{
    return search_time_touches(&counting->time, row->observed_at_ms, row->observed_at_ms);
}

/* The runs subtract what this record replaced at this record's time, and even if it is gone. */
static void correct_record(struct counting *counting, enum search_axis axis, uint64_t sequence)
{
    struct txn *txn = counting->finding->txn;
    struct record_row row;
    struct record_row replaced;
    if ((axis == SEARCH_AXIS_SEQUENCE && !search_time_fits(&counting->time, sequence)) ||
        !record_row_get(txn, sequence, &row)) {
        return;
    }
    bool is_gone = search_replaced(txn, sequence, &row, &replaced) == 0;
    if (axis == SEARCH_AXIS_SEQUENCE) {
        counting->added += is_gone && in_window(counting, &row) && !record_any_moved(txn, &row);
    } else if (!is_gone) {
        counting->added += in_window(counting, &row);
        counting->taken += in_window(counting, &replaced);
    }
}

static void correct_cell(struct counting *counting, const struct search_state *state,
                         enum search_axis axis, uint64_t cell)
{
    struct search_walk walk;
    uint64_t effort = UINT64_MAX;
    uint64_t sequence = state->unindexed - 1;
    search_walk_open(&walk, counting->finding->txn, counting->finding->filters, state,
                     counting->finding->query, true);
    search_walk_narrow(&walk, cell);
    while (sequence > counting->trimmed && search_walk_next(&walk, &sequence, &effort)) {
        correct_record(counting, axis, sequence--);
    }
    search_walk_close(&walk);
}

static void correct_edges(struct counting *counting, const struct search_state *state)
{
    const struct search_time *time = &counting->time;
    for (unsigned level = 0; level < SEARCH_CELL_LEVELS; level++) {
        uint64_t since = search_cell(state, SEARCH_AXIS_TIME, level, time->since_ms);
        uint64_t until = search_cell(state, SEARCH_AXIS_TIME, level, time->until_ms);
        if (time->since_ms != 0) {
            correct_cell(counting, state, SEARCH_AXIS_TIME, since);
        }
        if (time->until_ms != 0 && (time->since_ms == 0 || until != since)) {
            correct_cell(counting, state, SEARCH_AXIS_TIME, until);
        }
        if (counting->trimmed != 0) {
            correct_cell(counting, state, SEARCH_AXIS_SEQUENCE,
                         search_cell(state, SEARCH_AXIS_SEQUENCE, level, counting->trimmed));
        }
    }
}

/* ---- All together ---- */

static void count_all(struct finding *finding, const struct search_state *state, uint64_t last)
{
    const struct record_query *query = finding->query;
    struct txn *txn = finding->txn;
    struct counting counting = {
        .finding = finding,
        .time = {.txn = txn, .since_ms = query->since_ms, .until_ms = query->until_ms},
        .trimmed = txn->head->export.trimmed,
    };
    search_walk_open(&counting.having, txn, finding->filters, state, query, false);
    search_walk_open(&counting.replaced, txn, finding->filters, state, query, true);
    if (query->memo != NULL && query->key_count > 1) {
        search_walk_remember(&counting.having, state, query);
    }
    if (last >= state->unindexed) {
        count_newest(&counting, state->unindexed, last);
        last = state->unindexed - 1;
    }
    count_by_runs(&counting, last);
    if (query->before_sequence == 0) {
        correct_edges(&counting, state);
    }
    search_walk_close(&counting.having);
    search_walk_close(&counting.replaced);
    finding->found = (size_t)counting.added;
    finding->replaced = (size_t)counting.taken;
}

/* ---- Which way ---- */

void count_records(struct finding *finding)
{
    const struct record_query *query = finding->query;
    const struct finding fresh = *finding;
    uint64_t newest = finding->txn->head->export.last_sequence;
    uint64_t last = query->before_sequence != 0 && query->before_sequence <= newest
                        ? query->before_sequence - 1
                        : newest;
    struct search_state state;
    bool by_runs = query->key_count > 0 && query->kind == 0 && query->serial.size == 0 &&
                   search_state_get(finding->txn, &state) &&
                   newest < state.unindexed + UNINDEXED_MAX;
    if (by_runs && query->before_sequence != 0) {
        count_all(finding, &state,
                  last); /* The call before subtracted records that reading would skip. */
        return;
    }
    if (by_runs) {
        finding->wanted = READ_MAX;
        finding->effort = READ_MAX * EFFORT_OF_RECORD;
    }
    find_records(finding);
    if (by_runs && finding->next != 0) {
        *finding = fresh;
        count_all(finding, &state, last);
    }
}

struct status store_count(struct store *store, struct arena *arena,
                          const struct record_query *query, int64_t *count, uint64_t *next)
{
    struct txn txn;
    struct head head;
    struct record_query messages = *query;
    struct finding finding = {
        .txn = &txn,
        .tail = &store->tail,
        .filters = &store->filters,
        .query = &messages,
        .effort = FINDING_EFFORT,
        .wanted = SIZE_MAX,
    };
    messages.newest_only = true;
    flushed_begin(&txn, store, arena, &head);
    count_records(&finding);
    *count = (int64_t)finding.found - (int64_t)finding.replaced;
    *next = finding.next;
    return flushed_end(&txn, store);
}
