/*
 * The books of what was reported.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "notices.h"

#include <string.h>
#include <sys/param.h>

#include "base/units.h"
#include "notice_smtp.h"

#define REMINDER_MS DAY_MS
#define BURST 6        /* Messages that may follow each other at once. */
#define PACE_DELAYS 10 /* After a burst, one message in so many delays, unless it has a failure. */

/* Without its code and values: notices do not use them, and older versions refuse such a state. */
static const struct codec_field kept_problem_fields[] = {
    CODEC_FIELD(struct rpc_problem, 1, what, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_problem, 2, remedy, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_problem, 3, about, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_problem, 4, severe, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_problem, 5, topic, CODEC_TEXT, RPC_ID_SIZE_MAX),
};
static const struct codec kept_problem_codec =
    CODEC(struct rpc_problem, "problem", kept_problem_fields);

static const struct codec_field notice_fields[] = {
    CODEC_NESTED(struct notice, 1, problem, CODEC_MESSAGE, 0, &kept_problem_codec),
    CODEC_FIELD(struct notice, 2, since_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct notice, 3, gone_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct notice, 4, due_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct notice, 5, reported_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct notice, 6, reported_severe, CODEC_BOOL, 1),
    CODEC_FIELD(struct notice, 7, owed, CODEC_BOOL, 1),
    CODEC_FIELD(struct notice, 8, ours, CODEC_BOOL, 1),
};
static const struct codec notice_codec = CODEC(struct notice, "notice", notice_fields);

static const struct codec_field notices_fields[] = {
    CODEC_NESTED(struct notices, 1, list, CODEC_LIST, NOTICES_MAX, &notice_codec),
    CODEC_FIELD(struct notices, 2, leader, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct notices, 3, leader_since_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct notices, 4, spent_until_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct notices, 5, failed_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct notices, 6, sent_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct notices, 7, reason, CODEC_TEXT, RPC_HOST_TEXT_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct notices, 8, deferred, CODEC_LIST, NOTICES_MAX, &notice_codec),
    CODEC_OPTIONAL(struct notices, 9, deferred_to, CODEC_TEXT, NOTICE_SET_SIZE - 1),
    CODEC_OPTIONAL(struct notices, 10, deferred_tried_ms, CODEC_U64, UINT64_MAX),
};
const struct codec notices_codec = CODEC(struct notices, "notices", notices_fields);

/* A time in the future counts as long ago: a clock that was set back must not silence anything. */
static bool has_passed(const struct notices_look *look, uint64_t from_ms, uint64_t span_ms)
{
    return from_ms > look->now_ms || look->now_ms - from_ms >= span_ms;
}

/* A leader of version 0.1.0 names no topics. */
static bool is_same(const struct rpc_problem *left, const struct rpc_problem *right)
{
    return left->topic.size > 0 && right->topic.size > 0 ? slice_equal(left->topic, right->topic)
                                                         : slice_equal(left->what, right->what);
}

/* Something that has happened, such as delivered malware, rather than a state that ends. */
static bool is_event(const struct notice *notice)
{
    return slice_equal(notice->problem.about, slice_of(PROBLEM_ABOUT_MAIL)) ||
           slice_equal(notice->problem.about, slice_of(PROBLEM_ABOUT_EVENT));
}

/* An event whose text has changed is reported anew, but not at each change. */
static void update_problem(struct notice *notice, const struct notices_look *look,
                           const struct rpc_problem *problem)
{
    bool has_grown = is_event(notice) && notice->reported_ms != 0 &&
                     !slice_equal(notice->problem.what, problem->what);
    if (!has_grown) {
        notice->problem = *problem;
    } else if (has_passed(look, notice->reported_ms, PACE_DELAYS * look->delay_ms)) {
        *notice = (struct notice){.problem = *problem, .since_ms = look->now_ms};
    }
}

static void enter_problems(struct notices *notices, const struct notices_look *look,
                           bool seen[NOTICES_MAX])
{
    const struct rpc_problem *problems = look->problems.items;
    struct notice *items = notices->list.items;
    for (size_t i = 0; i < look->problems.count; i++) {
        size_t at = 0;
        while (at < notices->list.count &&
               (seen[at] || !is_same(&items[at].problem, &problems[i]))) {
            at++;
        }
        if (at == NOTICES_MAX) {
            continue;
        }
        if (at == notices->list.count) {
            items[notices->list.count++] = (struct notice){.since_ms = look->now_ms};
        }
        update_problem(&items[at], look, &problems[i]);
        seen[at] = true;
    }
}

static bool has_news(const struct notice *notice, const struct notices_look *look)
{
    if (notice->gone_ms != 0) {
        return has_passed(look, notice->gone_ms, look->delay_ms);
    }
    if (notice->reported_ms == 0) {
        return has_passed(look, notice->since_ms, look->delay_ms);
    }
    return (notice->problem.severe && !notice->reported_severe) ||
           (!is_event(notice) && has_passed(look, notice->reported_ms, REMINDER_MS));
}

static void advance(struct notice *notice, const struct notices_look *look, bool seen)
{
    bool known = seen || look->sender.name.size > 0;
    if (known && seen != (notice->gone_ms == 0)) {
        notice->gone_ms = seen ? 0 : look->now_ms;
        notice->due_ms = 0;
    }
    if (!known || !has_news(notice, look)) {
        notice->due_ms = 0;
    } else if (notice->due_ms == 0) {
        notice->due_ms = look->now_ms;
    }
    notice->owed |= notice->due_ms != 0 && (look->speaks || (notice->ours && notice->gone_ms != 0));
}

/* Note that a notice was reported, by this node or by another; false if that was its end. */
static bool note_reported(struct notice *notice, const struct notices_look *look)
{
    notice->ours = notice->owed;
    notice->owed = false;
    notice->due_ms = 0;
    notice->reported_ms = look->now_ms;
    notice->reported_severe = notice->problem.severe;
    return notice->gone_ms == 0;
}

/* Settle a notice that needs no message from this node; false if it can be forgotten. */
static bool pass_over(const struct notices *notices, struct notice *notice,
                      const struct notices_look *look)
{
    if (notice->due_ms == 0 || (notice->owed && notice->gone_ms == 0)) {
        return true;
    }
    if (notice->gone_ms != 0 && (notice->reported_ms == 0 || is_event(notice))) {
        return false;
    }
    bool by_sender = !notice->owed &&
                     look->sender.settled_at_ms >= notice->due_ms + look->delay_ms &&
                     has_passed(look, notice->due_ms, look->delay_ms) &&
                     has_passed(look, notices->leader_since_ms, 2 * look->delay_ms);
    return !by_sender || note_reported(notice, look);
}

static bool is_to_send(const struct notice *notice)
{
    return notice->due_ms != 0 && notice->owed;
}

static bool is_within_pace(struct notices *notices, const struct notices_look *look)
{
    uint64_t pace_ms = PACE_DELAYS * look->delay_ms;
    if (notices->spent_until_ms > look->now_ms + BURST * pace_ms) {
        notices->spent_until_ms = 0; /* The clock was set back, or the delay shortened. */
    }
    return notices->spent_until_ms <= look->now_ms + (BURST - 1) * pace_ms;
}

void notices_update(struct notices *notices, const struct notices_look *look, struct arena *arena,
                    struct codec_list *due)
{
    bool seen[NOTICES_MAX] = {0};
    struct notice *items = arena_alloc(arena, NOTICES_MAX, sizeof *items);
    struct notice *due_items = arena_alloc(arena, NOTICES_MAX, sizeof *items);
    size_t count = notices->list.count < NOTICES_MAX ? notices->list.count : NOTICES_MAX;
    if (count > 0) {
        memcpy(items, notices->list.items, count * sizeof *items);
    }
    notices->list = (struct codec_list){.items = items, .count = count};
    if (!slice_equal(notices->leader, look->sender.name)) {
        notices->leader = look->sender.name;
        notices->leader_since_ms = look->now_ms;
    }
    enter_problems(notices, look, seen);

    bool may = is_within_pace(notices, look) || look->is_test;
    /* What this node could not send is now the sender's, unless no sender is known. */
    const bool is_relieved =
        notices->failed_ms != 0 && !look->speaks && look->sender.settled_at_ms != UINT64_MAX;
    size_t kept = 0;
    *due = (struct codec_list){.items = due_items};
    for (size_t i = 0; i < notices->list.count; i++) {
        advance(&items[i], look, seen[i]);
        items[i].owed &= !is_relieved;
        if (!pass_over(notices, &items[i], look)) {
            continue;
        }
        if (is_to_send(&items[i])) {
            may |= items[i].problem.severe && items[i].gone_ms == 0;
            due_items[due->count++] = items[i];
        }
        items[kept++] = items[i];
    }
    notices->list.count = kept;
    if (!may || !has_passed(look, notices->failed_ms, look->delay_ms)) {
        due->count = 0;
    }
}

bool notices_is_retry_due(const struct notices *notices, const struct notices_look *look)
{
    const struct notice *items = notices->list.items;
    for (size_t i = 0; i < notices->list.count; i++) {
        if (is_to_send(&items[i])) {
            return false;
        }
    }
    return look->is_test ||
           (notices->failed_ms != 0 && has_passed(look, notices->failed_ms, look->delay_ms));
}

bool notices_is_waiting(const struct notices *notices)
{
    const struct notice *items = notices->list.items;
    for (size_t i = 0; i < notices->list.count; i++) {
        if (items[i].due_ms != 0) {
            return true;
        }
    }
    return false;
}

void notices_settle(struct notices *notices, const struct notices_look *look, bool sent)
{
    notices->failed_ms = sent ? 0 : look->now_ms;
    if (!sent) {
        return;
    }
    struct notice *items = notices->list.items;
    size_t kept = 0;
    for (size_t i = 0; i < notices->list.count; i++) {
        if (!is_to_send(&items[i]) || note_reported(&items[i], look)) {
            items[kept++] = items[i];
        }
    }
    notices->list.count = kept;
    notices->sent_ms = look->now_ms;
    const uint64_t pace_ms = PACE_DELAYS * look->delay_ms;
    const uint64_t from_ms = MAX(notices->spent_until_ms, look->now_ms);
    notices->spent_until_ms = MIN(from_ms + pace_ms, look->now_ms + BURST * pace_ms);
}

void notices_defer(struct notices *notices, const struct notices_look *look, struct codec_list sent,
                   struct arena *arena)
{
    const struct notice *earlier = notices->deferred.items;
    const struct notice *added = sent.items;
    struct notice *items = arena_alloc(arena, notices->deferred.count + sent.count, sizeof *items);
    size_t count = 0;
    for (; count < notices->deferred.count; count++) {
        items[count] = earlier[count];
    }
    for (size_t i = 0; i < sent.count; i++, count++) {
        items[count] = added[i];
        items[count].reported_ms = look->now_ms;
    }
    const size_t lost = count > NOTICES_MAX ? count - NOTICES_MAX : 0;
    notices->deferred = (struct codec_list){items + lost, count - lost};
    notices->deferred_tried_ms = look->now_ms;
}

bool notices_update_deferred(struct notices *notices, const struct notices_look *look)
{
    struct notice *oldest = notices->deferred.items;
    while (notices->deferred.count > 0 && look->now_ms > oldest->reported_ms + REMINDER_MS) {
        notices->deferred = (struct codec_list){++oldest, notices->deferred.count - 1};
    }
    if (notices->deferred.count == 0) {
        notices->deferred_to = (struct slice){0};
    }
    return has_passed(look, notices->deferred_tried_ms, look->delay_ms);
}
