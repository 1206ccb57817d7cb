/*
 * New gaps in logs, and lines that arrive cut, as problems.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <sys/param.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "catalogue/gaps.h"
#include "problem_list.h"
#include "protocol/schema/gaps.h"
#include "store/gaps.h"

/* A gap is a problem for a week after it last grew. Answers keep their notes. */
#define GAP_NEW_MS (7 * DAY_MS)

/* The other gaps are only counted. */
#define GAP_PROBLEMS_MAX 10U

/* The new gaps that one feed has in one appliance's log. Those of cut lines are a group of their own. */
struct gap_group {
    const struct log_gap *newest;
    uint64_t count;
    uint64_t lines;
    uint64_t from_ms;
    uint64_t until_ms;
};

static bool is_cut(const struct log_gap *gap)
{
    return slice_is(gap->span.reason, LOSS_REASON_CUT_LINES);
}

static bool is_in_group(const struct log_gap *gap, const struct gap_group *group)
{
    return slice_equal(gap->span.serial, group->newest->span.serial) &&
           slice_equal(gap->reader.source, group->newest->reader.source) &&
           is_cut(gap) == is_cut(group->newest);
}

/* False if the gap needs a new group, and there is no room. */
static bool join_group(struct gap_group groups[GAP_PROBLEMS_MAX], size_t *count,
                       const struct log_gap *gap)
{
    size_t at = 0;
    while (at < *count && !is_in_group(gap, &groups[at])) {
        at++;
    }
    if (at == GAP_PROBLEMS_MAX) {
        return false;
    }
    if (at == *count) {
        groups[(*count)++] = (struct gap_group){.newest = gap, .from_ms = UINT64_MAX};
    }
    groups[at].count++;
    groups[at].lines += MIN(gap->span.lines, UINT32_MAX);
    groups[at].from_ms = MIN(groups[at].from_ms, gap->open_from_ms);
    groups[at].until_ms = MAX(groups[at].until_ms, gap->open_until_ms);
    return true;
}

static void add_group(struct problem_list *list, const struct gap_group *group)
{
    const struct log_gap *gap = group->newest;
    const bool has_serial = gap->span.serial.size > 0;
    struct problem_values values = {
        .name = has_serial ? gap->span.serial : slice_of("any"),
        .id = has_serial ? gap->span.serial : slice_of("SERIAL"),
        .feed = gap->reader.source,
        .from = group->from_ms,
        .until = group->until_ms,
        .more = gap->reader.source.size > 0 ? CODE_PHRASE_GAP_FEED : NULL,
    };
    const struct slice place = view_text(list->arena, "%.*s:%.*s", SLICE_ARG(gap->span.serial),
                                         SLICE_ARG(gap->reader.source));
    topic_of(list, is_cut(gap) ? "lines-cut" : "log-gap", slice_cut(place, RPC_ID_SIZE_MAX - 16));
    if (is_cut(gap)) {
        values.limit = gap->span.line_size;
        values.part = gap->span.line_size > 0 ? CODE_PHRASE_GAP_LINE_SIZE : NULL;
        add(list, CODE_PROBLEM_LINES_CUT, &values);
        return;
    }
    values.total = group->count;
    values.kind = gap->span.reason.size > 0 ? gap->span.reason : slice_of("several");
    values.count = group->lines;
    values.part = group->lines > 0 ? CODE_PHRASE_GAP_LINES : NULL;
    add(list, CODE_PROBLEM_LOG_GAP, &values);
}

void problems_gaps(struct daemon *daemon, struct problem_list *list)
{
    const uint64_t now_ms = clock_now_ms();
    struct codec_list stored = {0};
    if (daemon->store == NULL || failed(store_gaps(daemon->store, list->arena, now_ms, &stored))) {
        return;
    }
    const struct log_gap *gaps = stored.items;
    struct gap_group groups[GAP_PROBLEMS_MAX];
    size_t group_count = 0;
    uint64_t left_out = 0;
    for (size_t i = stored.count; i-- > 0;) {
        /* A silence is a problem of its appliance. */
        if (gaps[i].silent_at_ms == 0 && gap_is_told(&gaps[i], now_ms) &&
            gaps[i].noted_at_ms + GAP_NEW_MS > now_ms) {
            left_out += !join_group(groups, &group_count, &gaps[i]);
        }
    }
    for (size_t i = 0; i < group_count; i++) {
        add_group(list, &groups[i]);
    }
    if (left_out > 0) {
        topic(list, "log-gaps-more");
        add(list, CODE_PROBLEM_LOG_GAPS_MORE, VALUES(.count = left_out));
    }
}
