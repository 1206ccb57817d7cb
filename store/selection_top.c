/*
 * The most frequent values of a set, with a proof that no other value belongs among them.
 *
 * 1. Each segment has a summary: a floor, and the values that occur more often than that, each
 *    with its excess over the floor. The summary may cover a few records more than the set has;
 *    those that it lacks are read. So no value occurs more often than the sum of all floors plus
 *    the sum of its excesses: its bound.
 * 2. Values are counted by the index, the highest bound first, until the next bound could not
 *    reach the list.
 * 3. The list is exact if its last count is above the sum of the floors, or that sum is 0.
 * 4. Otherwise the values are spread too evenly. All is done again without summaries: every record
 *    is read, and the floors are 0.
 *
 * The list stays unproven if the time or the table's memory does not suffice for that.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "rows/record_store.h"
#include "search/search_index.h"
#include "search/value_table.h"
#include "selection_private.h"
#include "store_state.h"

/* What one summary holds: a sixteenth of the records, and 64 bytes for each. */
#define SUMMARY_VALUES_MAX 1024U
#define SUMMARY_SIZE_MAX ((size_t)64 << 10U)

/* Of one segment and kind: for several directions, appliances and edges of windows. */
#define SUMMARY_VARIANTS_MAX 32U

/* So many records are read rather than summarised anew. */
#define UNCOVERED_MAX 1024U

/* Counts by the index beyond those that fill the list. More cost as much as reading the records. */
#define EXTRA_COUNTS_MAX 2000U

/* In a summary: the floor as uint32_t, then for each value this header and its bytes. */
struct value_header {
    uint16_t excess;
    uint16_t size;
};

_Static_assert(SEGMENT_SIZE <= UINT16_MAX && STORE_KEY_SIZE_MAX <= UINT16_MAX, "both fit");

struct ranking {
    struct selection *selection;
    const uint64_t *set;
    uint64_t kind;
    size_t limit;
    /* For counting one value. */
    uint64_t *scratch;
    bool uses_summaries;
    /* The counts are excesses. */
    struct value_table bounds;
    uint64_t floor_sum;
    /* Some records were not read, so there are no bounds. */
    bool is_partial;
};

/* ---- Bounds ---- */

static void tally_record(const struct record_row *row, uint64_t kind, struct value_table *table)
{
    struct packed_keys keys = row->keys;
    struct index_key key;
    while (packed_keys_next(&keys, &key)) {
        if (key.kind == kind && !slice_equal(key.value, slice_of(STORE_KEY_OVERFLOW))) {
            value_table_add(table, key.value, 1);
        }
    }
}

/* Count the values of the records in the summary's cover. Records that are gone leave the cover. */
static void tally_cover(struct txn *txn, struct summary *summary, struct value_table *table)
{
    if (bits_count(summary->cover, SEGMENT_WORDS) == 0) {
        return;
    }
    for (uint64_t bit = 0; bit < SEGMENT_SIZE; bit++) {
        const uint64_t mask = UINT64_C(1) << bit % 64;
        struct record_row row;
        if ((summary->cover[bit / 64] & mask) != 0 &&
            record_row_get(txn, summary->first + bit, &row)) {
            tally_record(&row, summary->kind, table);
        } else {
            summary->cover[bit / 64] &= ~mask;
        }
    }
}

/* The lowest floor above which the sorted values fit into a summary. */
static uint32_t find_floor(const struct value_table *table)
{
    size_t size = 0;
    for (size_t i = 0; i < table->count; i++) {
        size += sizeof(struct value_header) + table->entries[i].value.size;
        if (i == SUMMARY_VALUES_MAX || size > SUMMARY_SIZE_MAX) {
            return (uint32_t)table->entries[i].count;
        }
    }
    return 0;
}

/* Make the content for the summary's cover. False if memory did not suffice. */
static bool summarise(struct txn *txn, uint64_t seed, struct summary *summary)
{
    struct value_table table = {.seed = seed};
    struct buffer *out = &summary->content;
    tally_cover(txn, summary, &table);
    value_table_sort(&table);
    const uint32_t floor = find_floor(&table);
    buffer_clear(out);
    bool done = !table.is_full && buffer_append(out, &floor, sizeof floor);
    for (size_t i = 0; done && i < table.count && table.entries[i].count > floor; i++) {
        const struct value_entry *entry = &table.entries[i];
        const struct value_header header = {.excess = (uint16_t)(entry->count - floor),
                                            .size = (uint16_t)entry->value.size};
        done = buffer_append(out, &header, sizeof header) &&
               buffer_append(out, entry->value.data, entry->value.size);
    }
    value_table_release(&table);
    return done && !failed(txn->status);
}

static void add_summary(struct ranking *ranking, const struct buffer *content)
{
    uint32_t floor;
    memcpy(&floor, content->data, sizeof floor);
    ranking->floor_sum += floor;
    for (size_t at = sizeof floor; at < content->size;) {
        struct value_header header;
        memcpy(&header, content->data + at, sizeof header);
        at += sizeof header;
        value_table_add(&ranking->bounds,
                        (struct slice){.data = content->data + at, .size = header.size},
                        header.excess);
        at += header.size;
    }
}

/* Find a cached summary that is close to `wanted`, and make its cover the records that it lacks.
 * A surplus of a sixteenth loosens the bounds little. */
static bool find_cached(struct store *store, const uint64_t *wanted, struct summary *summary)
{
    const uint64_t count = bits_count(wanted, SEGMENT_WORDS);
    if (!summary_cache_find(&store->summaries, wanted, count / 16, summary)) {
        return false;
    }
    for (size_t i = 0; i < SEGMENT_WORDS; i++) {
        summary->cover[i] = wanted[i] & ~summary->cover[i];
    }
    const uint64_t uncovered = bits_count(summary->cover, SEGMENT_WORDS);
    return uncovered <= UNCOVERED_MAX && uncovered <= count / 8;
}

/* The cache is filled inside the transaction, while no other state can be installed; and only once
 * index_rekey can no longer change the keys of a record. */
static void cache_summary(struct store *store, struct txn *txn, struct summary *summary)
{
    if (search_rekey_phase(txn) >= REKEY_CLEARING) {
        summary->expired = txn->head->export.expired;
        summary_cache_put(&store->summaries, summary, SUMMARY_VARIANTS_MAX);
    }
}

static void add_segment(struct ranking *ranking, struct txn *txn, const uint64_t *wanted,
                        struct summary *summary)
{
    if (ranking->uses_summaries && find_cached(ranking->selection->store, wanted, summary)) {
        add_summary(ranking, &summary->content);
        tally_cover(txn, summary, &ranking->bounds);
        return;
    }
    memcpy(summary->cover, wanted, sizeof summary->cover);
    if (ranking->bounds.is_full || !selection_has_time(ranking->selection)) {
        ranking->is_partial = true;
    } else if (ranking->uses_summaries && summarise(txn, ranking->bounds.seed, summary)) {
        cache_summary(ranking->selection->store, txn, summary);
        add_summary(ranking, &summary->content);
    } else {
        tally_cover(txn, summary, &ranking->bounds);
    }
}

/* The newest first: if the time runs out, they have given the candidates. */
static void find_bounds(struct ranking *ranking)
{
    struct selection *selection = ranking->selection;
    struct summary summary = {.kind = ranking->kind};
    struct selection_read read;
    for (size_t i = selection->segment_count; i-- > 0;) {
        const uint64_t *wanted = ranking->set + i * SEGMENT_WORDS;
        if (bits_count(wanted, SEGMENT_WORDS) > 0 && selection_read_begin(selection, &read)) {
            summary.first = selection->segments[i].first;
            add_segment(ranking, &read.txn, wanted, &summary);
            selection_read_end(selection, &read);
        }
    }
    buffer_release(&summary.content);
    ranking->is_partial = ranking->is_partial || ranking->bounds.is_full;
    value_table_sort(&ranking->bounds);
}

/* ---- Counts ---- */

static bool ranks_before(struct top_value one, struct top_value other)
{
    return one.count != other.count ? one.count > other.count
                                    : slice_compare(one.value, other.value) < 0;
}

static bool enters(const struct top_values *list, size_t limit, struct top_value row)
{
    return row.count > 0 && (list->count < limit || ranks_before(row, list->items[limit - 1]));
}

static void insert_row(struct ranking *ranking, struct top_values *list, struct top_value row)
{
    row.value = arena_copy(ranking->selection->arena, row.value);
    if (row.value.data == NULL) {
        ranking->selection->status = fail(STATUS_NO_MEMORY, "count messages");
        return;
    }
    list->count += list->count < ranking->limit;
    size_t at = list->count - 1;
    for (; at > 0 && ranks_before(row, list->items[at - 1]); at--) {
        list->items[at] = list->items[at - 1];
    }
    list->items[at] = row;
}

static uint64_t count_value(struct ranking *ranking, struct slice value)
{
    const struct index_key key = {.kind = ranking->kind, .value = value};
    return selection_narrow(ranking->selection, ranking->set, &key, ranking->scratch);
}

/* False if a value that might enter the list was not counted. */
static bool count_candidates(struct ranking *ranking, struct top_values *list)
{
    struct selection *selection = ranking->selection;
    for (size_t i = 0; i < ranking->bounds.count && !failed(selection->status); i++) {
        const struct value_entry *entry = &ranking->bounds.entries[i];
        struct top_value row = {.value = entry->value, .count = ranking->floor_sum + entry->count};
        if (i >= ranking->limit && !enters(list, ranking->limit, row)) {
            return true;
        }
        if (i >= ranking->limit &&
            (i >= ranking->limit + EXTRA_COUNTS_MAX || !selection_has_time(selection))) {
            return false;
        }
        row.count = count_value(ranking, row.value);
        if (enters(list, ranking->limit, row)) {
            insert_row(ranking, list, row);
        }
    }
    return true;
}

static struct top_values rank(struct ranking *ranking, bool uses_summaries)
{
    struct top_values list = {
        .items = selection_alloc(ranking->selection, ranking->limit, sizeof *list.items)};
    if (list.items == NULL) {
        return list;
    }
    ranking->uses_summaries = uses_summaries;
    ranking->floor_sum = 0;
    ranking->is_partial = false;
    find_bounds(ranking);
    bool is_counted = count_candidates(ranking, &list);
    bool is_above_floors =
        list.count == ranking->limit && list.items[list.count - 1].count > ranking->floor_sum;
    list.is_exact =
        is_counted && !ranking->is_partial && (ranking->floor_sum == 0 || is_above_floors);
    value_table_release(&ranking->bounds);
    return list;
}

struct top_values selection_top(struct selection *selection, const uint64_t *set, uint64_t kind,
                                size_t limit)
{
    struct ranking ranking = {.selection = selection,
                              .set = set,
                              .kind = kind,
                              .limit = limit,
                              .scratch = selection_new_set(selection),
                              .bounds.seed = selection->seed};
    struct top_values list = rank(&ranking, true);
    if (!list.is_exact && selection_has_time(selection)) {
        struct top_values by_reading = rank(&ranking, false);
        list = by_reading.is_exact ? by_reading : list;
    }
    /* A record with more keys than were stored may have any value. */
    list.is_exact = list.is_exact && count_value(&ranking, slice_of(STORE_KEY_OVERFLOW)) == 0;
    return failed(selection->status) ? (struct top_values){0} : list;
}

/* ---- Ahead of the question ---- */

/* Returns the room that the summary takes in the cache. */
static size_t prepare_segment(struct selection *selection, const uint64_t *wanted,
                              struct summary *summary)
{
    struct selection_read read;
    if (bits_count(wanted, SEGMENT_WORDS) == 0 || !selection_read_begin(selection, &read)) {
        return 0;
    }
    if (!find_cached(selection->store, wanted, summary)) {
        memcpy(summary->cover, wanted, sizeof summary->cover);
        if (!selection_has_time(selection)) {
            txn_fail(&read.txn, fail(STATUS_BUSY, "counting takes too long"));
        } else if (summarise(&read.txn, selection->seed, summary)) {
            cache_summary(selection->store, &read.txn, summary);
        }
    }
    selection_read_end(selection, &read);
    return sizeof summary->cover + summary->content.size;
}

/* All lists of one segment follow each other, so that its blocks are decompressed once. Half of the
 * cache is left to other summaries; more would push out those that were made first. */
void selection_prepare_top(struct selection *selection, const struct top_list *lists, size_t count)
{
    const size_t room = selection->store->summaries.of_records.size_max / 2;
    struct summary summary = {0};
    size_t used = 0;
    for (size_t segment = selection->segment_count; segment-- > 0 && used < room;) {
        summary.first = selection->segments[segment].first;
        for (size_t i = 0; i < count && !failed(selection->status); i++) {
            summary.kind = lists[i].kind;
            used += prepare_segment(selection, lists[i].set + segment * SEGMENT_WORDS, &summary);
        }
    }
    buffer_release(&summary.content);
}
