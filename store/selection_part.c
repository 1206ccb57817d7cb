/*
 * Reducing a selection to some of its segments, so that its sets cost what a page of a list needs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>
#include <sys/param.h>

#include "base/array.h"
#include "query_records.h"
#include "selection_private.h"
#include "store_state.h"

/* After so many entries of the index without a record that fits, a segment is left to the sets. */
#define PROBE_EFFORT 256U

static void set_segment_count(struct selection *selection, size_t count)
{
    selection->segment_count = count;
    selection->word_count = count * SEGMENT_WORDS;
}

uint64_t selection_keep_last(struct selection *selection, size_t count)
{
    if (selection->segment_count <= count) {
        return 0;
    }
    selection->segments += selection->segment_count - count;
    set_segment_count(selection, count);
    return selection->segments[0].first;
}

uint64_t selection_keep_newest(struct selection *selection, size_t count)
{
    const uint64_t until_ms = selection->until_ms == 0 ? UINT64_MAX : selection->until_ms;
    uint64_t *ends_ms = selection_alloc(selection, selection->segment_count, sizeof *ends_ms);
    size_t end_count = 0;
    for (size_t i = 0; ends_ms != NULL && i < selection->segment_count; i++) {
        const uint64_t end_ms = selection->segments[i].highest_ms;
        if (end_ms > 0 && end_ms < until_ms) {
            ends_ms[end_count++] = end_ms;
        }
    }
    if (end_count <= count) {
        return 0;
    }
    qsort(ends_ms, end_count, sizeof *ends_ms, numbers_order);
    selection->since_ms = ends_ms[end_count - 1 - count] + 1;
    size_t kept = 0;
    for (size_t i = 0; i < selection->segment_count; i++) {
        if (selection->segments[i].highest_ms >= selection->since_ms) {
            selection->segments[kept++] = selection->segments[i];
        }
    }
    set_segment_count(selection, kept);
    return selection->since_ms;
}

/* The highest sequence above `after` that may fit the query; 0 if there is none. */
static uint64_t probe(struct selection *selection, const struct record_query *query, uint64_t after)
{
    struct selection_read read;
    if (!selection_read_begin(selection, &read)) {
        return 0;
    }
    struct finding finding = {.txn = &read.txn,
                              .tail = &selection->store->tail,
                              .filters = &selection->store->filters,
                              .query = query,
                              .after_sequence = after,
                              .effort = PROBE_EFFORT,
                              .trusts_index = true,
                              .wanted = 1};
    find_records(&finding);
    selection_read_end(selection, &read);
    /* Nothing is next after the very first record. */
    return MAX(finding.next, finding.found);
}

bool selection_may_fit(struct store *store, const struct record_query *query)
{
    struct selection selection = {.store = store};
    return probe(&selection, query, 0) != 0 || failed(selection.status);
}

static void mark_fitting(struct selection *selection, struct record_query query, bool *fits)
{
    uint64_t highest = UINT64_MAX;
    for (size_t i = selection->segment_count; i-- > 0;) {
        const uint64_t first = selection->segments[i].first;
        if (!fits[i] && highest >= first + SEGMENT_SIZE) {
            query.before_sequence = first + SEGMENT_SIZE;
            highest = probe(selection, &query, selection->segments[0].first - 1);
        }
        fits[i] |= highest >= first;
    }
}

void selection_keep_fitting(struct selection *selection, const struct record_query *queries,
                            size_t count)
{
    bool *fits = selection_alloc(selection, selection->segment_count, sizeof *fits);
    if (fits == NULL) {
        return;
    }
    for (size_t query = 0; query < count; query++) {
        mark_fitting(selection, queries[query], fits);
    }
    size_t kept = 0;
    for (size_t i = 0; i < selection->segment_count; i++) {
        if (fits[i]) {
            selection->segments[kept++] = selection->segments[i];
        }
    }
    set_segment_count(selection, kept);
}
