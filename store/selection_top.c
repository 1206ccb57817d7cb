/*
 * The most frequent values of a set, with a proof that no other value belongs among them.
 *
 * 1. Each segment has a summary (value_summary.h). It may cover more records than the set has; those
 *    that it lacks are read. So no value occurs more often than the sum of all floors plus the sum
 *    of its excesses: its bound.
 * 2. Values are counted by the index, the highest bound first, until the next bound could not
 *    reach the list, or a proof has become unlikely.
 * 3. The list is exact if its last count is above the sum of the floors, or that sum is 0.
 * 4. Otherwise the bounds were too loose, and closer ones are sought (enum basis), at last by counting
 *    all values (selection_hashed.c). The rows that were counted stay in the list.
 * 5. If counting all values fails or would read many records, the candidates that step 2 skipped are counted.
 *    After a failure, closer summaries are tried too.
 *
 * The list stays unproven if the time or the table's memory does not suffice for that.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "search/summary_file.h"
#include "search/value_column.h"
#include "search/value_summary.h"
#include "selection_private.h"
#include "store_state.h"

/* So many records are read rather than summarised anew. */
#define UNCOVERED_MAX 1024U

/* A wider summary covers at most so many times the records that are wanted. */
#define WIDER_TIMES_MAX 16U

/* Counts by the index beyond those that fill the list. More cost as much as reading the records. */
#define EXTRA_COUNTS_MAX 2000U

/* The same with wider summaries, after which closer ones are cheap to make. */
#define WIDER_EXTRA_COUNTS_MAX 200U

/* Counting goes on beyond that if it is sure to prove the list within so many. */
#define SURE_EXTRA_COUNTS_MAX 500U

/* If more segments lack their column, counting by hashes reads many records at each try. The candidates that were
 * skipped in its favour are then counted first. */
#define UNSAVED_SEGMENTS_MAX 8U

/* See is_faint(). */
#define FAINT_SEGMENTS 8U

/* See is_absent(). */
#define ABSENT_COUNT 20U

/* Bounds by hashes are too high only if a record has a key twice, so few more are tried at first. */
#define HASHED_EXTRA_COUNTS 8U

/* An abridged column gives no summary. So many blocks are read instead, which suffices for the edges
 * of a window; beyond that, counting by hashes is faster. */
#define ABRIDGED_BLOCKS_MAX 64U

/* What the bounds rest on, from the cheapest to the closest. */
enum basis {
    /* Any summary that has the set's records: that of all mail serves one appliance or direction. */
    BASIS_WIDER_SUMMARIES,
    /* Summaries of nearly the set's records alone. */
    BASIS_CLOSE_SUMMARIES,
    BASIS_HASHES,
};

struct ranking {
    struct selection *selection;
    struct top_question asked;
    /* Those of `asked.within` that have the value counted last. */
    uint64_t *members;
    uint64_t member_count;
    enum basis basis;
    bool has_wider_summary;
    /* The counts are excesses. */
    struct value_table bounds;
    uint64_t floor_sum;
    /* Segments whose floor is not 0. */
    size_t floor_count;
    /* Faint and absent candidates are left to the hashes, unless `is_thorough`. */
    bool has_skipped;
    bool is_thorough;
    /* Not even the values that fill the list stand out. */
    bool is_flat;
    /* Some records were not read, so there are no bounds. */
    bool is_partial;
    size_t abridged_blocks;
};

/* ---- Bounds ---- */

/* Find a cached summary for `wanted`, and make its cover the records that it lacks. A surplus of a
 * sixteenth loosens the bounds little. */
static bool find_cached(struct store *store, const uint64_t *wanted, enum basis basis,
                        struct summary *summary)
{
    const uint64_t count = bits_count(wanted, SEGMENT_WORDS);
    const struct cover_tolerance tolerance = {
        .surplus_max = basis == BASIS_WIDER_SUMMARIES ? (WIDER_TIMES_MAX - 1) * count : count / 16,
        .lacking_max = count / 8 < UNCOVERED_MAX ? count / 8 : UNCOVERED_MAX};
    if (!summary_cache_find(&store->summaries, wanted, tolerance, summary)) {
        return false;
    }
    for (size_t i = 0; i < SEGMENT_WORDS; i++) {
        summary->cover[i] = wanted[i] & ~summary->cover[i];
    }
    return true;
}

static bool find_summary(struct ranking *ranking, const uint64_t *wanted, struct summary *summary)
{
    struct store *store = ranking->selection->store;
    if (find_cached(store, wanted, BASIS_CLOSE_SUMMARIES, summary)) {
        return true;
    }
    const bool is_found = ranking->basis == BASIS_WIDER_SUMMARIES &&
                          find_cached(store, wanted, BASIS_WIDER_SUMMARIES, summary);
    ranking->has_wider_summary = ranking->has_wider_summary || is_found;
    return is_found;
}

/* Make the content of the tally's summary, and cache it. False if memory did not suffice. */
static bool keep_tally(struct store *store, struct txn *txn, struct value_tally tally)
{
    if (!value_summary_write(tally) || failed(txn->status)) {
        return false;
    }
    selection_cache(store, txn, tally.summary);
    return true;
}

static bool summarise(struct selection *selection, struct txn *txn, struct summary *summary)
{
    struct value_table table = {.seed = selection->seed};
    const struct value_tally tally = {summary, &table};
    selection_tally(selection, txn, summary, &table);
    return keep_tally(selection->store, txn, tally);
}

static bool prefers_hashes(const struct ranking *ranking)
{
    return ranking->abridged_blocks > ABRIDGED_BLOCKS_MAX && selection_has_time(ranking->selection);
}

/* A word of the cover is about one block. */
static void count_abridged(struct ranking *ranking, struct txn *txn, const struct summary *summary)
{
    if (summary_file_has(ranking->selection->store->directory, txn, summary->first,
                         summary->kind | SUMMARY_KIND_ABRIDGED)) {
        for (size_t word = 0; word < SEGMENT_WORDS; word++) {
            ranking->abridged_blocks += summary->cover[word] != 0;
        }
    }
}

static void add_summary(struct ranking *ranking, const struct summary *summary)
{
    const uint32_t floor = value_summary_add(summary, &ranking->bounds);
    ranking->floor_sum += floor;
    ranking->floor_count += floor > 0;
}

/* False if the segment has no summary for `wanted` yet. */
static bool add_existing(struct ranking *ranking, struct txn *txn, const uint64_t *wanted,
                         struct summary *summary)
{
    selection_load(ranking->selection, txn, summary);
    if (!find_summary(ranking, wanted, summary)) {
        memcpy(summary->cover, wanted, sizeof summary->cover);
        count_abridged(ranking, txn, summary);
        return false;
    }
    add_summary(ranking, summary);
    selection_tally(ranking->selection, txn, summary, &ranking->bounds);
    return true;
}

/* False if there is no time or memory for it. */
static bool add_new(struct ranking *ranking, struct txn *txn, const uint64_t *wanted,
                    struct summary *summary)
{
    if (ranking->bounds.is_full || !selection_has_time(ranking->selection)) {
        return false;
    }
    memcpy(summary->cover, wanted, sizeof summary->cover);
    if (summarise(ranking->selection, txn, summary)) {
        add_summary(ranking, summary);
    } else {
        selection_tally(ranking->selection, txn, summary, &ranking->bounds);
    }
    return true;
}

/* The newest first: if the time runs out, they have given the candidates. True if all are added now. */
static bool add_segments(struct ranking *ranking, bool *is_added,
                         bool (*add)(struct ranking *, struct txn *, const uint64_t *,
                                     struct summary *))
{
    struct selection *selection = ranking->selection;
    struct summary summary = {.kind = ranking->asked.kind};
    struct selection_read read;
    bool has_all = true;
    for (size_t i = selection->segment_count; i-- > 0;) {
        const uint64_t *wanted = ranking->asked.set + i * SEGMENT_WORDS;
        is_added[i] = is_added[i] || bits_are_empty(wanted, SEGMENT_WORDS);
        if (!is_added[i] && !prefers_hashes(ranking) && selection_read_begin(selection, &read)) {
            summary.first = selection->segments[i].first;
            is_added[i] = add(ranking, &read.txn, wanted, &summary);
            selection_read_end(selection, &read);
        }
        has_all = has_all && is_added[i];
    }
    buffer_release(&summary.content);
    return has_all;
}

/* No summary is made until it is known that hashes are not preferred. */
static void find_bounds(struct ranking *ranking)
{
    struct selection *selection = ranking->selection;
    bool *is_added = selection_alloc(selection, selection->segment_count, sizeof *is_added);
    const bool has_all = is_added != NULL && (add_segments(ranking, is_added, add_existing) ||
                                              add_segments(ranking, is_added, add_new));
    ranking->is_partial = !has_all || ranking->bounds.is_full;
    if (ranking->asked.filter.admits == NULL) {
        value_table_keep_first(&ranking->bounds, ranking->asked.limit + EXTRA_COUNTS_MAX + 1);
    } else {
        value_table_sort(&ranking->bounds);
    }
}

/* ---- Counts ---- */

static bool enters(const struct top_values *list, size_t limit, struct top_value row)
{
    return row.count > 0 &&
           (list->count < limit || top_value_ranks_before(row, list->items[limit - 1]));
}

static void insert_row(struct ranking *ranking, struct top_values *list, struct top_value row)
{
    row.value = arena_try_copy(ranking->selection->arena, row.value);
    if (row.value.data == NULL) {
        ranking->selection->status = fail(STATUS_NO_MEMORY, "count messages");
        return;
    }
    if (ranking->asked.describe != NULL) {
        row.details = ranking->asked.describe(ranking->asked.context, row, ranking->members,
                                              ranking->member_count);
    }
    list->count += list->count < ranking->asked.limit;
    size_t at = list->count - 1;
    for (; at > 0 && top_value_ranks_before(row, list->items[at - 1]); at--) {
        list->items[at] = list->items[at - 1];
    }
    list->items[at] = row;
}

static uint64_t count_value(struct ranking *ranking, struct slice value)
{
    const struct index_key key = {.kind = ranking->asked.kind, .value = value};
    const struct top_question *asked = &ranking->asked;
    ranking->member_count =
        selection_narrow(ranking->selection, asked->within, &key, ranking->members);
    return asked->within == asked->set
               ? ranking->member_count
               : selection_count_both(ranking->selection, ranking->members, asked->set);
}

static bool is_listed(const struct top_values *list, struct slice value)
{
    for (size_t i = 0; i < list->count; i++) {
        if (slice_equal(list->items[i].value, value)) {
            return true;
        }
    }
    return false;
}

static size_t extra_counts_of(const struct ranking *ranking)
{
    const bool is_wider = ranking->basis == BASIS_WIDER_SUMMARIES && ranking->has_wider_summary;
    return is_wider ? WIDER_EXTRA_COUNTS_MAX : EXTRA_COUNTS_MAX;
}

static bool is_above_floors(const struct ranking *ranking, const struct top_values *list)
{
    return ranking->floor_sum == 0 || (list->count == ranking->asked.limit &&
                                       list->items[list->count - 1].count > ranking->floor_sum);
}

static uint64_t excess_at(const struct ranking *ranking, size_t index)
{
    return index < ranking->bounds.count ? ranking->bounds.entries[index].count : 0;
}

/* A faint candidate is hardly ahead of those that will not be counted. To beat their bounds, it would have to reach
 * the floor in seven of eight segments, and such a value has a larger excess as a rule. */
static bool is_faint(const struct ranking *ranking, size_t index)
{
    const uint64_t uncounted = excess_at(ranking, ranking->asked.limit + EXTRA_COUNTS_MAX);
    const uint64_t lead_max = (ranking->floor_count + FAINT_SEGMENTS - 1) / FAINT_SEGMENTS;
    return !ranking->is_thorough && lead_max > 0 &&
           excess_at(ranking, index) <= uncounted + lead_max;
}

/* The set has none of the first candidates, so it probably lacks this key, as spam lacks users. Without floors
 * the key has few values, and counting them all by hashes is cheap. */
static bool is_absent(const struct ranking *ranking, const struct top_values *list, size_t index)
{
    return !ranking->is_thorough && ranking->basis == BASIS_WIDER_SUMMARIES &&
           ranking->floor_sum == 0 && list->count == 0 && index >= ABSENT_COUNT;
}

/* Whether counting the candidates from `index` on is likely to prove the list. */
static bool is_promising(const struct ranking *ranking, const struct top_values *list, size_t index)
{
    return selection_has_time(ranking->selection) && !is_absent(ranking, list, index) &&
           (is_above_floors(ranking, list) || !is_faint(ranking, index));
}

static bool is_proof_near(const struct ranking *ranking, const struct top_values *list)
{
    const size_t limit = ranking->asked.limit;
    return list->count == limit &&
           list->items[limit - 1].count >
               ranking->floor_sum + excess_at(ranking, limit + SURE_EXTRA_COUNTS_MAX);
}

/* False if a value that might enter the list was not counted. */
static bool count_candidates(struct ranking *ranking, struct top_values *list, size_t extra_counts)
{
    struct selection *selection = ranking->selection;
    const struct top_question *asked = &ranking->asked;
    const size_t counted_max = asked->limit + extra_counts;
    size_t counted = 0;
    for (size_t i = 0; i < ranking->bounds.count && !failed(selection->status); i++) {
        const struct value_entry *entry = &ranking->bounds.entries[i];
        struct top_value row = {.value = entry->value, .count = ranking->floor_sum + entry->count};
        if (!enters(list, asked->limit, row)) {
            return true;
        }
        if (!value_filter_admits(asked->filter, row.value)) {
            continue;
        }
        const bool is_spent = counted >= counted_max && !is_proof_near(ranking, list);
        if (counted >= asked->limit && (is_spent || !is_promising(ranking, list, i))) {
            ranking->has_skipped |= !is_spent;
            return false;
        }
        counted++;
        row.count = is_listed(list, row.value) ? 0 : count_value(ranking, row.value);
        if (enters(list, ranking->asked.limit, row)) {
            insert_row(ranking, list, row);
        }
    }
    return true;
}

/* Add to the list what the bounds of this basis point to, and try to prove it. */
static void rank(struct ranking *ranking, enum basis basis, struct top_values *list)
{
    ranking->basis = basis;
    ranking->floor_sum = 0;
    ranking->floor_count = 0;
    find_bounds(ranking);
    bool is_counted =
        !prefers_hashes(ranking) && count_candidates(ranking, list, extra_counts_of(ranking));
    list->is_exact = is_counted && !ranking->is_partial && is_above_floors(ranking, list);
    ranking->is_flat = is_faint(ranking, ranking->asked.limit - 1);
    ranking->has_skipped |= ranking->is_flat && ranking->has_wider_summary;
    value_table_release(&ranking->bounds);
}

/* The same from the counts of all values. False if more extra counts would not help. */
static bool rank_by_hashes(struct ranking *ranking, size_t extra_counts, struct top_values *list)
{
    const size_t limit = ranking->asked.limit;
    const struct hashed_bounds found = selection_bound_by_hashes(
        ranking->selection, &ranking->asked, limit + extra_counts, &ranking->bounds);
    ranking->basis = BASIS_HASHES;
    ranking->floor_sum = 0;
    ranking->floor_count = 0;
    list->is_exact = count_candidates(ranking, list, ranking->bounds.count) && !found.is_partial;
    if (list->is_exact && found.has_more) {
        const struct value_entry *last = &ranking->bounds.entries[ranking->bounds.count - 1];
        list->is_exact =
            !enters(list, limit, (struct top_value){.value = last->value, .count = last->count});
    }
    value_table_release(&ranking->bounds);
    return !list->is_exact && !found.is_partial && selection_has_time(ranking->selection);
}

static void rank_by_summaries(struct ranking *ranking, bool is_thorough, struct top_values *list)
{
    const struct selection *selection = ranking->selection;
    const bool is_last_try = ranking->basis == BASIS_HASHES;
    ranking->is_thorough = is_thorough;
    ranking->has_skipped = false;
    ranking->abridged_blocks = 0;
    rank(ranking, BASIS_WIDER_SUMMARIES, list);
    /* If the last row occurs once, any floor defeats the proof. */
    const bool stands_out =
        list->count == ranking->asked.limit && list->items[list->count - 1].count > 1;
    if (!list->is_exact && ranking->has_wider_summary && (stands_out || is_last_try) &&
        !ranking->is_flat && !prefers_hashes(ranking) && selection_has_time(selection)) {
        rank(ranking, BASIS_CLOSE_SUMMARIES, list);
    }
}

static bool lacks_columns(const struct ranking *ranking)
{
    struct selection *selection = ranking->selection;
    const char *directory = selection->store->directory;
    const uint64_t kind = ranking->asked.kind;
    struct selection_read read;
    size_t count = 0;
    for (size_t i = 0; i < selection->segment_count && selection_read_begin(selection, &read);
         i++) {
        const uint64_t first = selection->segments[i].first;
        count += !bits_are_empty(ranking->asked.set + i * SEGMENT_WORDS, SEGMENT_WORDS) &&
                 !summary_file_has(directory, &read.txn, first, kind | SUMMARY_KIND_COLUMN) &&
                 !summary_file_has(directory, &read.txn, first, kind | SUMMARY_KIND_ABRIDGED);
        selection_read_end(selection, &read);
    }
    return count > UNSAVED_SEGMENTS_MAX;
}

static bool is_open(const struct ranking *ranking, const struct top_values *list)
{
    return !list->is_exact && selection_has_time(ranking->selection);
}

struct top_values selection_top(struct selection *selection, struct top_question question)
{
    question.within = question.within != NULL ? question.within : question.set;
    struct ranking ranking = {.selection = selection,
                              .asked = question,
                              .members = selection_new_set(selection),
                              .bounds.seed = selection->seed};
    struct top_values list = {.items =
                                  selection_alloc(selection, question.limit, sizeof *list.items)};
    if (list.items == NULL) {
        return list;
    }
    rank_by_summaries(&ranking, false, &list);
    if (is_open(&ranking, &list) && ranking.has_skipped && lacks_columns(&ranking)) {
        rank_by_summaries(&ranking, true, &list);
    }
    if (is_open(&ranking, &list) && rank_by_hashes(&ranking, HASHED_EXTRA_COUNTS, &list)) {
        (void)rank_by_hashes(&ranking, EXTRA_COUNTS_MAX, &list);
    }
    if (is_open(&ranking, &list) && (ranking.has_skipped || ranking.has_wider_summary)) {
        rank_by_summaries(&ranking, true, &list);
    }
    /* A record with more keys than were stored may have any value. */
    list.is_exact = list.is_exact && count_value(&ranking, slice_of(STORE_KEY_OVERFLOW)) == 0;
    return failed(selection->status) ? (struct top_values){0} : list;
}

/* ---- Ahead of the question ---- */

struct preparation {
    const uint64_t *set;
    struct summary summary;
    struct value_table table;
};

/* Read the segment's records once, for all lists that lack its summary. */
static void prepare_segment(struct selection *selection, size_t index, struct preparation *lists,
                            size_t count)
{
    struct value_tally missing[VALUE_TALLIES_MAX];
    size_t missing_count = 0;
    struct selection_read read;
    if (!selection_read_begin(selection, &read)) {
        return;
    }
    read.txn.bypasses_cache = true;
    for (size_t i = 0; i < count; i++) {
        const uint64_t *wanted = lists[i].set + index * SEGMENT_WORDS;
        struct summary *summary = &lists[i].summary;
        summary->first = selection->segments[index].first;
        buffer_clear(&summary->content);
        if (bits_are_empty(wanted, SEGMENT_WORDS)) {
            continue;
        }
        selection_load(selection, &read.txn, summary);
        if (!find_cached(selection->store, wanted, BASIS_CLOSE_SUMMARIES, summary)) {
            memcpy(summary->cover, wanted, sizeof summary->cover);
            missing[missing_count++] = (struct value_tally){summary, &lists[i].table};
        }
    }
    if (missing_count > 0 && !selection_has_time(selection)) {
        txn_fail(&read.txn, fail(STATUS_BUSY, "counting takes too long"));
        missing_count = 0;
    }
    value_summary_tally(&read.txn, missing, missing_count);
    for (size_t i = 0; i < missing_count; i++) {
        (void)keep_tally(selection->store, &read.txn, missing[i]);
    }
    selection_read_end(selection, &read);
}

/* A quarter of the cache is left to other summaries; more would push out those that were made first. */
void selection_prepare_top(struct selection *selection, const struct top_list *lists, size_t count)
{
    const size_t room = selection->store->summaries.of_records.size_max / 4 * 3;
    count = count < VALUE_TALLIES_MAX ? count : VALUE_TALLIES_MAX;
    struct preparation *prepared = selection_alloc(selection, count, sizeof *prepared);
    if (prepared == NULL) {
        return;
    }
    for (size_t i = 0; i < count; i++) {
        prepared[i] = (struct preparation){
            .set = lists[i].set, .summary.kind = lists[i].kind, .table.seed = selection->seed};
    }
    size_t used = 0;
    for (size_t segment = selection->segment_count; segment-- > 0 && used < room;) {
        prepare_segment(selection, segment, prepared, count);
        for (size_t i = 0; i < count; i++) {
            const size_t size = prepared[i].summary.content.size;
            used += size > 0 ? sizeof prepared[i].summary.cover + size : 0;
        }
    }
    for (size_t i = 0; i < count; i++) {
        buffer_release(&prepared[i].summary.content);
    }
}
