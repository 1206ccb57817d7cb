/*
 * Counting the actions of a case by their kind.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "case_summary.h"

#include "action_request.h"
#include "base/array.h"
#include "catalogue/message_actions.h"
#include "catalogue/remedies.h"
#include "catalogue/removal.h"
#include "protocol/wave.h"
#include "store/moves.h"

/* In the order in which they are shown. */
enum line {
    LINE_DELETED,
    LINE_RELEASED,
    LINE_INFERRED, /* Counted in one of the two above, too. */
    LINE_BLOCKED,
    LINE_UNBLOCKED,
    LINE_CLOUD,
    LINE_WAITING,
    LINE_FAILED,
    LINE_COUNT,
};
_Static_assert(LINE_COUNT <= CASE_SUMMARY_MAX, "an answer has all lines");

static enum line line_of(const struct rpc_pivot_answer *action)
{
    static const char *const remedies[LINE_CLOUD] = {[LINE_DELETED] = "delete",
                                                     [LINE_RELEASED] = "release",
                                                     [LINE_BLOCKED] = "list",
                                                     [LINE_UNBLOCKED] = "unlist"};
    if (!slice_equal(action->state, slice_of(ACTION_STATE_DONE))) {
        return slice_equal(action->state, slice_of(ACTION_STATE_ASKED)) ? LINE_WAITING
                                                                        : LINE_FAILED;
    }
    for (enum line line = 0; action->outcomes.count > 0 && line < LINE_CLOUD; line++) {
        if (remedies[line] != NULL && slice_equal(action->action, slice_of(remedies[line]))) {
            return line;
        }
    }
    return LINE_CLOUD;
}

static bool is_same_target(const struct rpc_pivot_answer *one, const struct rpc_pivot_answer *other)
{
    return one->number == other->number && slice_equal(one->value, other->value) &&
           slice_equal(one->type, other->type) && slice_equal(one->module, other->module) &&
           slice_equal(one->quarantine, other->quarantine);
}

static bool is_superseded(const struct rpc_pivot_answer *actions, size_t index)
{
    const enum line line = line_of(&actions[index]);
    if (line != LINE_FAILED && line != LINE_BLOCKED && line != LINE_UNBLOCKED) {
        return false;
    }
    for (size_t newer = 0; newer < index; newer++) {
        if (!is_same_target(&actions[newer], &actions[index])) {
            continue;
        }
        const enum line newer_line = line_of(&actions[newer]);
        if (line == LINE_FAILED ? slice_equal(actions[newer].action, actions[index].action)
                                : newer_line == line || newer_line == LINE_BLOCKED) {
            return true;
        }
    }
    return false;
}

union list_of_coded case_summary(union list_of_rpc_pivot_answer actions, struct arena *arena)
{
    const struct rpc_pivot_answer *all = actions.items;
    uint64_t counts[LINE_COUNT] = {0};
    for (size_t i = 0; i < actions.count; i++) {
        counts[line_of(&all[i])] += !is_superseded(all, i);
        counts[LINE_INFERRED] += coded_is(&all[i].error_coded, CODE_REMEDY_COPY_SEEN_GONE);
    }
    const struct coded_draft *const drafts[LINE_COUNT] = {
        [LINE_DELETED] = CODED_SUMMARY_DELETED(counts[LINE_DELETED]),
        [LINE_RELEASED] = CODED_SUMMARY_RELEASED(counts[LINE_RELEASED]),
        [LINE_INFERRED] = CODED_SUMMARY_INFERRED(counts[LINE_INFERRED]),
        [LINE_BLOCKED] = CODED_SUMMARY_BLOCKED(counts[LINE_BLOCKED]),
        [LINE_UNBLOCKED] = CODED_SUMMARY_UNBLOCKED(counts[LINE_UNBLOCKED]),
        [LINE_CLOUD] = CODED_SUMMARY_CLOUD(counts[LINE_CLOUD]),
        [LINE_WAITING] = CODED_SUMMARY_WAITING(counts[LINE_WAITING]),
        [LINE_FAILED] = CODED_SUMMARY_FAILED(counts[LINE_FAILED]),
    };
    struct coded *lines = arena_alloc(arena, CASE_SUMMARY_MAX, sizeof *lines);
    size_t count = 0;
    for (enum line line = 0; line < LINE_COUNT; line++) {
        if (counts[line] > 0) {
            lines[count++] = coded_make(arena, drafts[line]);
        }
    }
    return (union list_of_coded){.items = lines, .count = count};
}

struct status case_summary_add_moves(struct store *store, struct arena *arena, uint64_t id,
                                     union list_of_coded *lines)
{
    struct move_counts counts = {0};
    const struct status status = store_move_counts(store, id, &counts);
    const uint64_t *of = counts.by_state;
    const uint64_t removed = of[MOVE_REMOVED] + of[MOVE_NOT_RESTORED] + of[MOVE_PURGED];
    const uint64_t left =
        of[MOVE_IN_DOUBT] + of[MOVE_NOT_REACHED] + of[MOVE_NOT_FOUND] + of[MOVE_UNKNOWN];
    const struct {
        uint64_t count;
        const struct coded_draft *draft;
    } rows[] = {{removed, CODED_SUMMARY_MOVED(removed)},
                {of[MOVE_RESTORED], CODED_SUMMARY_MOVED_BACK(of[MOVE_RESTORED])},
                {counts.open, CODED_SUMMARY_MOVING(counts.open)},
                {left, CODED_SUMMARY_UNMOVED(left)}};
    _Static_assert(LINE_COUNT + COUNT(rows) <= CASE_SUMMARY_MAX, "all lines fit");
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (rows[i].count > 0) {
            lines->items[lines->count++] = coded_make(arena, rows[i].draft);
        }
    }
    return status;
}

struct status case_summary_read(struct store *store, struct arena *arena, uint64_t id,
                                union list_of_coded *out)
{
    union list_of_action_view filed = {0};
    const struct status status = store_case_actions(store, arena, id, &filed);
    if (failed(status)) {
        return status;
    }
    const struct action_view *oldest_first = filed.items;
    struct rpc_pivot_answer *actions = arena_alloc(arena, filed.count, sizeof *actions);
    for (size_t i = 0; i < filed.count; i++) {
        actions[filed.count - 1 - i] = action_show(arena, &oldest_first[i]);
    }
    *out = case_summary((union list_of_rpc_pivot_answer){.items = actions, .count = filed.count},
                        arena);
    return case_summary_add_moves(store, arena, id, out);
}
