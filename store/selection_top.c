/*
 * The most frequent values of a set, with a proof that no other value belongs among them.
 *
 * Every count in a list comes from the index. But the index cannot say which values are worth counting, so that takes
 * bounds: for each value a number that its count does not exceed. Values are counted in the order of their bounds,
 * until the next bound is too low to enter the list. That proves the list. For example, a list of two with the counts
 * 90 and 70 is exact once no uncounted value has a bound above 69.
 *
 * There are two stages, and each runs once:
 *
 * 1. Bounds from summaries (selection_summarised.c) are cheap, and prove a list whose values stand out.
 * 2. Otherwise all values are counted by their hashes (selection_hashed.c), which gives the closest bounds, but reads
 *    a column of each segment, or its records. The rows of stage 1 stay in the list.
 *
 * If the time or the memory does not suffice for stage 2, the list is not exact. Its counts are still right.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "selection_private.h"

/* Counts beyond those that fill the list, which are made without knowing whether they lead to a proof. */
#define TRIAL_COUNTS 100U

/* Counts beyond those that fill the list, if they are sure to prove it. More take as long as stage 2. */
#define EXTRA_COUNTS_MAX 2000U

/* Values beyond the list's that stage 2 names, in case records are deleted between bounding and counting. */
#define HASHED_SPARE_COUNT 8U

/* So many more if `narrow` can take a value's count far below its bound. They are counted only if they could enter. */
#define NARROWED_SPARE_COUNT 500U

struct ranking {
    struct selection *selection;
    struct top_question asked;
    struct top_values list;
    /* Those of `asked.within` that have the value counted last. */
    uint64_t *members;
    uint64_t member_count;
};

/* ---- The list ---- */

static bool is_full(const struct ranking *ranking)
{
    return ranking->list.count == ranking->asked.limit;
}

static bool enters(const struct ranking *ranking, struct top_value row)
{
    const struct top_values *list = &ranking->list;
    return row.count > 0 &&
           (!is_full(ranking) || top_value_ranks_before(row, list->items[list->count - 1]));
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

static void insert_row(struct ranking *ranking, struct top_value row)
{
    struct top_values *list = &ranking->list;
    row.value = arena_try_copy(ranking->selection->arena, row.value);
    if (row.value.data == NULL) {
        ranking->selection->status = fail(STATUS_NO_MEMORY, "count messages");
        return;
    }
    if (ranking->asked.describe != NULL) {
        row.details = ranking->asked.describe(ranking->asked.context, row, ranking->members,
                                              ranking->member_count);
    }
    if (!is_full(ranking)) {
        list->count++;
    }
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
    if (asked->narrow != NULL && ranking->member_count > 0) {
        asked->narrow(asked->context, value, ranking->members);
        ranking->member_count = selection_count(ranking->selection, ranking->members);
    }
    return asked->within == asked->set
               ? ranking->member_count
               : selection_count_both(ranking->selection, ranking->members, asked->set);
}

static void offer_value(struct ranking *ranking, struct slice value)
{
    if (is_listed(&ranking->list, value)) {
        return;
    }
    const struct top_value row = {.value = value, .count = count_value(ranking, value)};
    if (enters(ranking, row)) {
        insert_row(ranking, row);
    }
}

/* ---- The proof ---- */

/* The best row that the value at `index` of the bounds, or any after it, could become. Behind the table stand the
 * values that it does not name. */
static struct top_value best_row_from(const struct value_bounds *bounds, size_t index)
{
    const struct value_table *table = &bounds->table;
    if (index >= table->count && !bounds->has_more) {
        return (struct top_value){.count = bounds->floor_sum};
    }
    const struct value_entry *entry =
        &table->entries[index < table->count ? index : table->count - 1];
    return (struct top_value){.value = entry->value, .count = bounds->floor_sum + entry->count};
}

/* As many values as the list has rows are always counted, so that an unproven list is not empty. */
static bool is_worth_counting(const struct ranking *ranking, const struct value_bounds *bounds,
                              size_t counted)
{
    const size_t limit = ranking->asked.limit;
    if (counted < limit) {
        return true;
    }
    if (!selection_has_time(ranking->selection)) {
        return false;
    }
    if (counted < limit + TRIAL_COUNTS) {
        return true;
    }
    /* The last row only gets better, so a bound that is too low now stays too low. */
    return !bounds->is_partial && is_full(ranking) &&
           !enters(ranking, best_row_from(bounds, limit + EXTRA_COUNTS_MAX));
}

/* Count the values that the bounds point to, and decide whether the list is exact. Releases the bounds. */
static void rank(struct ranking *ranking, struct value_bounds bounds)
{
    size_t next = 0;
    size_t counted = 0;
    while (next < bounds.table.count && !failed(ranking->selection->status) &&
           enters(ranking, best_row_from(&bounds, next)) &&
           is_worth_counting(ranking, &bounds, counted)) {
        const struct slice value = bounds.table.entries[next++].value;
        if (value_filter_admits(ranking->asked.filter, value)) {
            offer_value(ranking, value);
            counted++;
        }
    }
    ranking->list.is_exact = !bounds.is_partial && !enters(ranking, best_row_from(&bounds, next));
    value_table_release(&bounds.table);
}

struct top_values selection_top(struct selection *selection, struct top_question question)
{
    if (question.within == NULL) {
        question.within = question.set;
    }
    const size_t limit = question.limit;
    struct ranking ranking = {.selection = selection, .asked = question};
    ranking.members = selection_new_set(selection);
    ranking.list.items = selection_alloc(selection, limit, sizeof *ranking.list.items);
    if (ranking.list.items == NULL) {
        return ranking.list;
    }
    rank(&ranking,
         selection_bound_by_summaries(selection, &question, limit + EXTRA_COUNTS_MAX + 1));
    if (!ranking.list.is_exact && selection_has_time(selection)) {
        const size_t spare = question.narrow != NULL ? NARROWED_SPARE_COUNT : HASHED_SPARE_COUNT;
        rank(&ranking, selection_bound_by_hashes(selection, &question, limit + spare));
    }
    ranking.asked.narrow = NULL;
    /* A record with more keys than were stored may have any value. */
    if (ranking.list.is_exact && count_value(&ranking, slice_of(STORE_KEY_OVERFLOW)) > 0) {
        ranking.list.is_exact = false;
    }
    return failed(selection->status) ? (struct top_values){0} : ranking.list;
}
