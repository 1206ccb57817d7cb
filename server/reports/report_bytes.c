/*
 * Adding up the sizes of requests.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report_bytes.h"

#include "base/clock.h"
#include "catalogue/search_details.h"
#include "protocol/note_list.h"
#include "search/request_numbers.h"

/* Of the report's time, so much is left for the rows' other numbers. */
#define RESERVE_MS 1500U

/* A key of protocol/record/message_amount.c. */
#define LARGE_KEY ">100kb"

static bool has_reading_time(void *context)
{
    const struct report *report = context;
    return clock_monotonic_ms() + RESERVE_MS <= report->end_at_ms;
}

struct top_values report_bytes_rank(struct report *report, struct selection *selection,
                                    struct top_question question, struct rpc_freshness *freshness)
{
    const struct sum_question sum = {
        .kind = question.kind,
        .filter = question.filter,
        .number = REQUEST_NUMBER_SIZE,
        .first = report_narrow(selection, question.set, RECORD_KEY_SIZE, slice_of(LARGE_KEY)),
        .limit = REPORT_BYTES_VALUES_MAX};
    uint64_t *unread = selection_new_set(selection);
    selection_copy(selection, unread, question.set);
    bool (*has_time)(void *context) = selection->has_time;
    selection->has_time = has_reading_time;
    const struct top_values sums = selection_sum(selection, unread, sum);
    selection->has_time = has_time;
    const uint64_t count = selection_count(selection, unread);
    if (count > 0) {
        note_list_add(&freshness->notes, &report->arena, CODED_BYTES_INCOMPLETE(count));
    }
    return sums;
}

uint64_t report_bytes_find(struct top_values *sums, struct slice value)
{
    for (size_t i = 0; i < sums->count; i++) {
        if (slice_equal(sums->items[i].value, value)) {
            return sums->items[i].count;
        }
    }
    sums->is_exact &= sums->count < REPORT_BYTES_VALUES_MAX;
    return 0;
}
