/*
 * Search by time: the newest records that fit, in whatever order they were stored.
 *
 * The index is in the order of storing. So records are found in that order, and the newest ones
 * are kept. Once there are enough, the window of time shrinks to what could still displace one.
 * If logs came in order, that excludes all the rest at once.
 *
 * If the first pass does not end soon, the remaining sequences are searched in ranges, the range
 * with the newest record first. When the effort is used up, the answer ends at the newest record
 * of the remaining ranges: all that is newer has been seen.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "query_records.h"
#include "search/search_time.h"
#include "store_state.h"

/* Records that the first pass reads beyond twice the wanted ones: the tail, and as many again. */
#define FIRST_PASS_RECORDS (2 * INDEX_STEP)

struct newest {
    /* The caller's search, for its transaction, filters and effort. */
    struct finding *outer;
    /* The caller's, with a window that ends at `before`. */
    struct record_query query;
    /* Only older records are wanted. */
    struct record_position before;
    /* The newest first. */
    struct record_position *items;
    size_t count;
    size_t wanted;
};

/* The sequences above `after` up to `last`, none of which is newer than `highest_ms`. */
struct range {
    uint64_t after;
    uint64_t last;
    uint64_t highest_ms;
};

/* The lowest time with which a record at or below this sequence would be kept. */
static uint64_t lowest_wanted_ms(const struct newest *newest, uint64_t sequence)
{
    if (newest->count < newest->wanted) {
        return newest->query.since_ms;
    }
    const struct record_position oldest = newest->items[newest->count - 1];
    return oldest.time_ms + (sequence <= oldest.sequence && oldest.time_ms < UINT64_MAX);
}

static void keep_if_newer(struct finding *finding, uint64_t sequence, const struct record_row *row)
{
    struct newest *newest = finding->context;
    struct record_position *items = newest->items;
    const struct record_position position = {.time_ms = row->observed_at_ms, .sequence = sequence};
    if (!record_position_is_before(position, newest->before) ||
        (newest->count == newest->wanted &&
         !record_position_is_before(items[newest->count - 1], position))) {
        return;
    }
    newest->count += newest->count < newest->wanted;
    size_t at = newest->count - 1;
    for (; at > 0 && record_position_is_before(items[at - 1], position); at--) {
        items[at] = items[at - 1];
    }
    items[at] = position;
    finding->time.since_ms = lowest_wanted_ms(newest, sequence);
}

/* Returns where find_records() would continue. What it spends is taken from the caller's effort. */
static uint64_t search_range(struct newest *newest, struct range range, uint64_t effort)
{
    struct finding *outer = newest->outer;
    struct record_query query = newest->query;
    struct finding finding = {.txn = outer->txn,
                              .tail = outer->tail,
                              .filters = outer->filters,
                              .query = &query,
                              .after_sequence = range.after,
                              .effort = effort,
                              .wanted = SIZE_MAX,
                              .context = newest,
                              .visit = keep_if_newer};
    query.before_sequence = range.last + 1;
    query.since_ms = lowest_wanted_ms(newest, range.last);
    find_records(&finding);
    const uint64_t spent = effort - finding.effort;
    outer->effort -= spent < outer->effort ? spent : outer->effort;
    return finding.next;
}

/* ---- Ranges ---- */

/* The range that ends at `last`: all that the runs do not hold, a span of the runs, or all dead
 * letters below the trimmed. */
static struct range range_at(struct search_time *time, uint64_t unindexed, uint64_t last)
{
    struct txn *txn = time->txn;
    const uint64_t trimmed = txn->head->export.trimmed;
    struct range range = {.last = last, .highest_ms = UINT64_MAX};
    struct time_pair pair = {.highest_ms = UINT64_MAX};
    if (last <= trimmed) {
        return range;
    }
    if (last >= unindexed) {
        range.after = unindexed - 1;
    } else {
        range.after = (last - 1) / TIME_SPAN * TIME_SPAN;
        (void)search_time_span(time, last, &pair);
        range.highest_ms = pair.highest_ms;
    }
    range.after = range.after < trimmed ? trimmed : range.after;
    return range;
}

static int compare_ranges(const void *left, const void *right)
{
    const struct range *l = left;
    const struct range *r = right;
    if (l->highest_ms != r->highest_ms) {
        return l->highest_ms > r->highest_ms ? -1 : 1;
    }
    return (l->last < r->last) - (l->last > r->last);
}

/* Those up to `last`, the newest first. */
static struct codec_list list_ranges(struct txn *txn, uint64_t last)
{
    const uint64_t trimmed = txn->head->export.trimmed;
    /* No range is smaller than a span, but for those at the ends and where the runs end. */
    const size_t count_max = (last > trimmed ? last - trimmed : 0) / TIME_SPAN + 5;
    struct search_time time = {.txn = txn};
    struct search_state state = {.unindexed = 1};
    struct codec_list list;
    (void)search_state_get(txn, &state);
    if (!page_begin(txn, count_max, sizeof(struct range), &list)) {
        return list;
    }
    struct range *ranges = list.items;
    for (; last > 0 && list.count < count_max; last = ranges[list.count++].after) {
        ranges[list.count] = range_at(&time, state.unindexed, last);
    }
    qsort(ranges, list.count, sizeof *ranges, compare_ranges);
    return list;
}

/* Find the newest record of any kind in these ranges, and keep it if it fits. Zero if there is none. */
static struct record_position stop_at_frontier(struct newest *newest, const struct range *ranges,
                                               size_t count)
{
    struct record_position frontier = {0};
    struct newest any = {
        .outer = newest->outer, .before = newest->before, .items = &frontier, .wanted = 1};
    for (size_t i = 0; i < count && ranges[i].highest_ms >= lowest_wanted_ms(&any, UINT64_MAX);
         i++) {
        (void)search_range(&any, ranges[i], UINT64_MAX);
    }
    if (frontier.sequence != 0) {
        const struct range one = {.after = frontier.sequence - 1, .last = frontier.sequence};
        (void)search_range(newest, one, UINT64_MAX);
    }
    return frontier;
}

/* Returns the record at which the search stopped for its effort; zero if it came to its end. */
static struct record_position search_ranges(struct newest *newest, uint64_t last)
{
    const struct codec_list list = list_ranges(newest->outer->txn, last);
    const struct range *ranges = list.items;
    for (size_t i = 0; i < list.count; i++) {
        if (ranges[i].highest_ms < lowest_wanted_ms(newest, UINT64_MAX)) {
            break;
        }
        /* Stopping in ranges that reach the window's end would not bring the caller forward. */
        if (newest->outer->effort == 0 && ranges[i].highest_ms < newest->query.until_ms) {
            return stop_at_frontier(newest, &ranges[i], list.count - i);
        }
        (void)search_range(newest, ranges[i], UINT64_MAX);
    }
    return (struct record_position){0};
}

/* ---- The answer ---- */

/* Returns where to continue; zero if there is no more. */
static struct record_position find_newest(struct newest *newest)
{
    const struct range all = {.last = newest->outer->txn->head->export.last_sequence};
    const uint64_t next =
        search_range(newest, all, (2 * newest->wanted + FIRST_PASS_RECORDS) * EFFORT_OF_RECORD);
    const struct record_position frontier =
        next > 1 ? search_ranges(newest, next - 1) : (struct record_position){0};
    while (newest->count > 0 &&
           record_position_is_before(newest->items[newest->count - 1], frontier)) {
        newest->count--;
    }
    return newest->count == newest->wanted ? newest->items[newest->count - 1] : frontier;
}

static void fill_views(const struct newest *newest, struct codec_list *out)
{
    struct txn *txn = newest->outer->txn;
    struct record_view *views = out->items;
    for (size_t i = 0; i < newest->count; i++) {
        struct record_row row;
        if (record_row_get(txn, newest->items[i].sequence, &row)) {
            record_view_fill(txn, newest->items[i].sequence, &row, &views[out->count]);
            views[out->count++].fits = query_fits_firmly(&newest->query, &row);
        }
    }
}

struct status store_find_newest(struct store *store, struct arena *arena,
                                const struct record_query *query, size_t count_max,
                                struct codec_list *out, struct record_position *position)
{
    struct txn txn;
    struct head head;
    struct codec_list positions;
    struct finding outer = {
        .txn = &txn, .tail = &store->tail, .filters = &store->filters, .effort = FINDING_EFFORT};
    struct newest newest = {
        .outer = &outer, .query = *query, .before = *position, .wanted = page_count(count_max)};
    if (position->sequence == 0) {
        newest.before = (struct record_position){.time_ms = UINT64_MAX, .sequence = UINT64_MAX};
    }
    if (query->until_ms == 0 || newest.before.time_ms < query->until_ms) {
        /* An end of 0 would mean that there is none. */
        newest.query.until_ms = newest.before.time_ms > 0 ? newest.before.time_ms : 1;
    }
    *position = (struct record_position){0};
    flushed_begin(&txn, store, arena, &head);
    if (page_begin(&txn, newest.wanted, sizeof(struct record_view), out) &&
        page_begin(&txn, newest.wanted, sizeof *newest.items, &positions) && newest.wanted > 0) {
        newest.items = positions.items;
        *position = find_newest(&newest);
        fill_views(&newest, out);
    }
    return flushed_end(&txn, store);
}
