/*
 * Handlers of gaps in logs. store/gaps.h has the overview.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <sys/param.h>

#include "base/clock.h"
#include "base/text.h"
#include "base/units.h"
#include "catalogue/gaps.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/schema/gaps.h"
#include "store/command.h"
#include "store/gaps.h"

/* A cover ends at most so far ahead of the clock. One misdated line must not fill the gaps of the next years. */
#define COVER_AHEAD_MS_MAX HOUR_MS

_Static_assert(RPC_GAPS_REPORTED_MAX == STORE_NOTED_SPANS_MAX, "a report is one command");
_Static_assert(RPC_GAPS_MAX == GAPS_MAX + STORE_APPLIANCES_MAX, "gaps.list shows all of them");
_Static_assert(RPC_MID_SKIPS_MAX == MID_SKIPS_MAX && RPC_MID_COUNT_MIN == MID_COUNT_MIN,
               "a feed ends a range where the store sees a jump");

/* ---- gaps.report ---- */

static bool is_reason(struct slice reason)
{
    return slice_is(reason, LOSS_REASON_UNCLEAN_END) || slice_is(reason, LOSS_REASON_DROPPED) ||
           slice_is(reason, LOSS_REASON_ROTATION) || slice_is(reason, LOSS_REASON_CUT_LINES);
}

/* 0 would be shown as no time. */
static uint64_t clamp_ms(uint64_t at_ms)
{
    return MAX(1, MIN(at_ms, RECORD_TIME_MAX_MS));
}

/* A feed repeats a refused report for ever, so odd times are mended: the gateway's clock may have been set back. */
static struct log_span span_of_gap(const struct rpc_log_gap *gap)
{
    return (struct log_span){.serial = gap->serial,
                             .from_ms = clamp_ms(MIN(gap->from_ms, gap->until_ms)),
                             .until_ms = clamp_ms(MAX(gap->from_ms, gap->until_ms)),
                             .reason = gap->reason,
                             .lines = gap->lines,
                             .line_size = gap->line_size,
                             .cut = gap->cut};
}

static union list_of_log_span spans_of_covers(struct arena *arena, union list_of_rpc_log_cover list)
{
    const struct rpc_log_cover *covers = list.items;
    struct log_span *spans = arena_alloc(arena, list.count + 1, sizeof *spans);
    const uint64_t latest_ms = clock_now_ms() + COVER_AHEAD_MS_MAX;
    size_t count = 0;
    for (size_t i = 0; i < list.count; i++) {
        const uint64_t until_ms = MIN(covers[i].until_ms, latest_ms);
        if (covers[i].serial.size > 0 && covers[i].from_ms <= until_ms) {
            spans[count++] = (struct log_span){.serial = covers[i].serial,
                                               .from_ms = covers[i].from_ms,
                                               .until_ms = until_ms,
                                               .pause_ms = covers[i].pause_ms};
        }
    }
    return (union list_of_log_span){.items = spans, .count = count};
}

/* Whether one of the few messages from this MID on is stored. A failure counts as yes, and so opens no gap. */
static bool has_message_near(struct call *call, struct slice serial, uint64_t mid)
{
    struct arena arena = {0};
    bool found = false;
    for (uint64_t i = 0; !found && i <= MID_SKIPS_MAX; i++) {
        char id[RECORD_ID_SIZE];
        const struct message_record message = {.mid = mid + i};
        const struct story_query query = {.kind = RECORD_MESSAGE,
                                          .serial = serial,
                                          .id = slice_of(message_record_id(&message, id)),
                                          .below = UINT64_MAX};
        struct record_view view;
        found = store_earlier(call->daemon->store, &arena, &query, &view).code != STATUS_NOT_FOUND;
    }
    arena_release(&arena);
    return found;
}

static union list_of_log_span spans_of_mids(struct call *call, union list_of_rpc_mid_range list)
{
    struct log_span *spans = arena_alloc(&call->arena, list.count + 1, sizeof *spans);
    const uint64_t latest_ms = clock_now_ms() + COVER_AHEAD_MS_MAX;
    size_t count = 0;
    for (size_t i = 0; i < list.count; i++) {
        const struct rpc_mid_range *one = list.items + i;
        const uint64_t until_ms = MIN(one->until_ms, latest_ms);
        if (one->serial.size == 0 || one->from_ms > until_ms || one->first == 0 ||
            one->first > one->last || one->last > INT64_MAX) {
            continue;
        }
        const struct mid_range mids = {
            .first = one->first,
            .last = one->last,
            .count = MIN(one->count, one->last - one->first + 1),
            .has_previous = one->first > MID_SKIPS_MAX + 1 &&
                            has_message_near(call, one->serial, one->first - MID_SKIPS_MAX - 1),
            .has_next = has_message_near(call, one->serial, one->last + 1)};
        spans[count++] = (struct log_span){
            .serial = one->serial, .from_ms = one->from_ms, .until_ms = until_ms, .mids = mids};
    }
    return (union list_of_log_span){.items = spans, .count = count};
}

struct status handle_gaps_report(struct call *call, const struct rpc_gap_report *in)
{
    const struct rpc_log_gap *gaps = in->gaps.items;
    struct log_span *spans = arena_alloc(&call->arena, in->gaps.count + 1, sizeof *spans);
    for (size_t i = 0; i < in->gaps.count; i++) {
        if (!is_reason(gaps[i].reason)) {
            return call_fail_unchanged(call, fail_as(STATUS_INVALID, CODED_GAP_REASON_UNKNOWN()));
        }
        spans[i] = span_of_gap(&gaps[i]);
    }
    /* A service is the same reader in each of its runs. */
    const struct slice run = in->source.size > 0 ? (struct slice){0} : in->run;
    struct command command = {
        .type = COMMAND_GAPS_NOTE,
        .body.gaps_note = {.reader = {.log = in->feed, .source = in->source, .run = run},
                           .is_web = slice_is(in->feed, "access"),
                           .gaps = {.items = spans, .count = in->gaps.count},
                           .covers = spans_of_covers(&call->arena, in->covers),
                           .mids = spans_of_mids(call, in->mids)}};
    return call_change(call, &command, "The report is stored.");
}

/* ---- gaps.list and gaps.accept ---- */

static struct rpc_gap view_of(const struct log_gap *gap, uint64_t now_ms)
{
    static const char *const states[] = {
        [GAP_OPEN] = "open", [GAP_FILLED] = "filled", [GAP_ACCEPTED] = "accepted"};
    const bool is_filled = gap->state == GAP_FILLED;
    const bool is_waiting = gap->state == GAP_OPEN && !gap_is_told(gap, now_ms);
    const struct mid_range *mids = is_filled ? &gap->span.mids : &gap->open_mids;
    return (struct rpc_gap){.id = gap->id,
                            .state =
                                slice_of(is_waiting ? LOG_GAP_STATE_WAITING : states[gap->state]),
                            .serial = gap->span.serial,
                            .log = gap->reader.log,
                            .from_ms = is_filled ? gap->span.from_ms : gap->open_from_ms,
                            .until_ms = is_filled ? gap->span.until_ms : gap->open_until_ms,
                            .reason = gap->span.reason,
                            .lines = gap->span.lines,
                            .line_size = gap->span.line_size,
                            .feed = gap->reader.source,
                            .noted_ms = gap->noted_at_ms,
                            .cut = gap->span.cut,
                            .messages = mids->first == 0 ? 0 : mids->last - mids->first + 1};
}

struct status handle_gaps_list(struct call *call, const struct rpc_gap_query *in)
{
    struct codec_list list = {0};
    const struct status status =
        store_gaps(call->daemon->store, &call->arena, clock_now_ms(), &list);
    if (failed(status)) {
        return status;
    }
    const struct log_gap *gaps = list.items;
    struct rpc_gap *views = arena_alloc(&call->arena, list.count + 1, sizeof *views);
    struct rpc_gaps result = {.gaps.items = views,
                              .freshness = daemon_freshness(call->daemon, call->options.stale)};
    for (size_t i = list.count; i-- > 0;) {
        if (in->all || gaps[i].state == GAP_OPEN) {
            views[result.gaps.count++] = view_of(&gaps[i], clock_now_ms());
        }
    }
    return call_reply(call, &result);
}

struct status handle_gaps_accept(struct call *call, const struct rpc_gap_id *in)
{
    struct codec_list list = {0};
    const struct status status =
        store_gaps(call->daemon->store, &call->arena, clock_now_ms(), &list);
    if (failed(status)) {
        return status;
    }
    const struct log_gap *gaps = list.items;
    for (size_t i = 0; i < list.count; i++) {
        if (gaps[i].id != in->id) {
            continue;
        }
        if (gaps[i].state == GAP_FILLED) {
            return call_done(call, "The gap is filled already.");
        }
        struct command command = {.type = COMMAND_GAP_ACCEPT, .body.gap_accept.gap = in->id};
        return call_change(call, &command,
                           "The gap is accepted. Answers about its period no longer mention it.");
    }
    return call_fail_unchanged(call, fail_as(STATUS_NOT_FOUND, CODED_GAP_UNKNOWN(in->id)));
}
