/*
 * Bounds for a top list from the summaries of a set's segments (value_summary.h).
 *
 * A summary names the frequent values of some records of a segment. Any other value occurs at most as often as its
 * floor. A summary may cover more records than the set has, which only raises the bounds: that of all mail serves one
 * appliance or direction, too. Records of the set that it does not cover are counted. A segment without a usable
 * summary gets one, which is cached, so that a list that ran out of time gets further at the next try.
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

/* A summary is used if it covers at most so many times the records that are wanted. */
#define WIDER_TIMES_MAX 16U

/* An abridged column gives no summary, so the records must be read. This many blocks suffice for the edges of a
 * window. Beyond that no summaries are made, because counting by hashes can use those columns. */
#define ABRIDGED_BLOCKS_MAX 64U

struct summing {
    struct selection *selection;
    const struct top_question *asked;
    struct value_bounds *bounds;
    /* Of the present segment. */
    struct summary summary;
    /* By segment: its records are not in the bounds yet. */
    bool *is_missing;
    /* Of the missing segments that have an abridged column. */
    size_t abridged_blocks;
};

static const uint64_t *wanted_in(const struct summing *summing, size_t index)
{
    return summing->asked->set + index * SEGMENT_WORDS;
}

/* Find the closest summary for `wanted`, and make its cover the wanted records that it lacks. */
static bool find_summary(struct store *store, const uint64_t *wanted, struct summary *summary)
{
    const uint64_t count = bits_count(wanted, SEGMENT_WORDS);
    const struct cover_tolerance tolerance = {
        .surplus_max = (WIDER_TIMES_MAX - 1) * count,
        .lacking_max = count / 8 < UNCOVERED_MAX ? count / 8 : UNCOVERED_MAX};
    if (!summary_cache_find(&store->summaries, wanted, tolerance, summary)) {
        return false;
    }
    for (size_t i = 0; i < SEGMENT_WORDS; i++) {
        summary->cover[i] = wanted[i] & ~summary->cover[i];
    }
    return true;
}

/* A word of a set is about one block of records. */
static size_t count_blocks(const uint64_t *wanted)
{
    size_t count = 0;
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        count += wanted[word] != 0;
    }
    return count;
}

/* False if the segment has no usable summary, in the cache or in its file. */
static bool add_existing(struct summing *summing, struct txn *txn, const uint64_t *wanted)
{
    struct store *store = summing->selection->store;
    struct summary *summary = &summing->summary;
    struct value_bounds *bounds = summing->bounds;
    selection_load(summing->selection, txn, summary);
    if (find_summary(store, wanted, summary)) {
        bounds->floor_sum += value_summary_add(summary, &bounds->table);
        selection_tally(summing->selection, txn, summary, &bounds->table);
        return true;
    }
    if (summary_file_has(store->directory, txn, summary->first,
                         summary->kind | SUMMARY_KIND_ABRIDGED)) {
        summing->abridged_blocks += count_blocks(wanted);
    }
    return false;
}

/* False if there is no time or memory for a new summary. */
static bool add_new(struct summing *summing, struct txn *txn, const uint64_t *wanted)
{
    struct selection *selection = summing->selection;
    struct summary *summary = &summing->summary;
    struct value_bounds *bounds = summing->bounds;
    struct value_table table = {.seed = selection->seed};
    if (bounds->table.is_full || !selection_has_time(selection)) {
        return false;
    }
    memcpy(summary->cover, wanted, sizeof summary->cover);
    selection_tally(selection, txn, summary, &table);
    if (!value_summary_write(summary, &table) || failed(txn->status)) {
        return false;
    }
    selection_cache(selection->store, txn, summary);
    bounds->floor_sum += value_summary_add(summary, &bounds->table);
    return true;
}

/* The newest first: if the time runs out, they have given the candidates. True if no segment is missing now. */
static bool add_missing(struct summing *summing,
                        bool (*add)(struct summing *, struct txn *, const uint64_t *wanted))
{
    struct selection *selection = summing->selection;
    struct selection_read read;
    bool has_all = true;
    for (size_t i = selection->segment_count; i-- > 0;) {
        if (summing->is_missing[i] && selection_read_begin(selection, &read)) {
            summing->summary.first = selection->segments[i].first;
            summing->is_missing[i] = !add(summing, &read.txn, wanted_in(summing, i));
            selection_read_end(selection, &read);
        }
        has_all = has_all && !summing->is_missing[i];
    }
    return has_all;
}

struct value_bounds selection_bound_by_summaries(struct selection *selection,
                                                 const struct top_question *asked, size_t count)
{
    struct value_bounds bounds = {.table.seed = selection->seed, .is_partial = true};
    struct summing summing = {
        .selection = selection,
        .asked = asked,
        .bounds = &bounds,
        .summary.kind = asked->kind,
        .is_missing = selection_alloc(selection, selection->segment_count, sizeof(bool))};
    if (summing.is_missing == NULL) {
        return bounds;
    }
    for (size_t i = 0; i < selection->segment_count; i++) {
        summing.is_missing[i] = !bits_are_empty(wanted_in(&summing, i), SEGMENT_WORDS);
    }
    bool has_all = add_missing(&summing, add_existing);
    if (!has_all && summing.abridged_blocks <= ABRIDGED_BLOCKS_MAX) {
        has_all = add_missing(&summing, add_new);
    }
    buffer_release(&summing.summary.content);
    bounds.is_partial = !has_all || bounds.table.is_full;
    /* A filter may refuse any number of the first values. */
    if (asked->filter.admits != NULL) {
        value_table_sort(&bounds.table);
    } else {
        bounds.has_more = bounds.table.count > count;
        value_table_keep_first(&bounds.table, count);
    }
    return bounds;
}
