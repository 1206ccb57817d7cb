/*
 * Handlers of case.wave and case.report. But for the report's section on what is left, they read only the case, and no
 * record, so retention does not change what they say.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "action_request.h"
#include "base/clock.h"
#include "case_markdown.h"
#include "case_summary.h"
#include "case_view.h"
#include "catalogue/case_report.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/record_action.h"
#include "store/command.h"
#include "store/mailbox.h"

_Static_assert(STORE_CASE_ACTIONS_MAX + PIVOT_ROWS_MAX <= WAVE_ACTIONS_MAX, "an answer has all");

/* The ids are decimal numbers, so the longer one is the greater. */
static int compare_newest_first(const void *left, const void *right)
{
    const struct slice one = ((const struct rpc_pivot_answer *)left)->id;
    const struct slice other = ((const struct rpc_pivot_answer *)right)->id;
    if (one.size != other.size) {
        return one.size > other.size ? -1 : 1;
    }
    return slice_compare(other, one);
}

/* Keep the newest actions that fit. */
static struct status sift_actions(struct arena *arena, struct rpc_case_wave *view)
{
    struct rpc_pivot_answer *rows = view->actions.items;
    const size_t count = view->actions.count;
    struct status status = OK;
    size_t total = 0;
    qsort(rows, count, sizeof *rows, compare_newest_first);
    view->summary = case_summary(view->actions, arena);
    action_list_shorten(arena, view->actions);
    view->actions.count = 0;
    for (size_t i = 0; i < count && !failed(status); i++) {
        size_t size = 0;
        status = codec_keep(&rpc_pivot_answer_codec, &rows[i], arena, &size);
        total += size;
        if (total > ACTIONS_SIZE_MAX || i == WAVE_ACTIONS_MAX) {
            view->more_actions = true;
            break;
        }
        rows[view->actions.count++] = rows[i];
    }
    return status;
}

static bool is_about_message(const struct rpc_pivot_answer *action)
{
    return action->outcomes.count > 0 && (slice_equal(action->action, slice_of("delete")) ||
                                          slice_equal(action->action, slice_of("release")));
}

enum { MESSAGE_OTHER = WAVE_MESSAGES_MAX, MESSAGE_UNKNOWN };

static bool has_sender(const struct rpc_wave_message *message, struct slice sender)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice key;
    if (!record_key_normalise(RECORD_KEY_SENDER, message->sender, buffer, &key)) {
        key = message->sender.size > 0 ? message->sender : slice_of("<>");
    }
    return slice_equal(key, sender);
}

/* The index of the wave's message that the action is about. */
static size_t find_message(const struct rpc_wave *wave, const struct rpc_pivot_answer *action)
{
    /* Then the action has the management appliance's name, not the gateway's. */
    const bool is_central = action->gateway.size > 0;
    bool may_be_member = action->mid == 0 || wave->messages.count < wave->message_count;
    size_t found = 0;
    size_t count = 0;
    for (size_t i = 0; i < wave->messages.count; i++) {
        const struct rpc_wave_message *one = &wave->messages.items[i];
        may_be_member |= one->mid == action->mid;
        if (one->mid == action->mid && has_sender(one, action->value) &&
            (is_central || slice_equal(one->appliance, action->module))) {
            found = i;
            count++;
        }
    }
    if (count == 1) {
        return found;
    }
    return may_be_member ? MESSAGE_UNKNOWN : MESSAGE_OTHER;
}

/* Mark the messages that are held no longer, and return how many are left. That is a lower bound, as an action counts
 * if it may be about a held message. */
static uint64_t mark_gone(struct rpc_case_wave *view)
{
    struct rpc_wave_message *messages = view->wave.messages.items;
    const struct rpc_pivot_answer *actions = view->actions.items;
    /* The quarantines that each message has left. A deletion takes it out of all. */
    uint64_t exits[WAVE_MESSAGES_MAX] = {0};
    uint64_t gone = 0;
    for (size_t i = 0; i < view->actions.count; i++) {
        const bool is_done = is_about_message(&actions[i]) &&
                             slice_equal(actions[i].state, slice_of(ACTION_STATE_DONE));
        const size_t at = is_done ? find_message(&view->wave, &actions[i]) : MESSAGE_OTHER;
        gone += at == MESSAGE_UNKNOWN;
        if (at >= MESSAGE_OTHER) {
            continue;
        }
        if (slice_equal(actions[i].action, slice_of("delete"))) {
            messages[at].action = slice_of(MESSAGE_DELETED);
        } else if (++exits[at] >= messages[at].quarantine_count && messages[at].action.size == 0) {
            messages[at].action = slice_of(MESSAGE_RELEASED);
        }
    }
    for (size_t i = 0; i < view->wave.messages.count; i++) {
        gone += messages[i].quarantine_count > 0 && messages[i].action.size > 0;
    }
    return view->more_actions || gone > view->wave.held_count ? 0 : view->wave.held_count - gone;
}

static bool is_among(const struct rpc_pivot_answer *action, const struct rpc_pivot_answer *rows,
                     size_t count)
{
    bool found = false;
    for (size_t i = 0; i < count && !found; i++) {
        found = slice_equal(rows[i].id, action->id);
    }
    return found;
}

/* Deletions and releases of the wave's messages that were asked for outside the case. */
static struct status add_unfiled(struct call *call, struct rpc_case_wave *view)
{
    struct rpc_pivot_answer *rows = view->actions.items;
    union list_of_action_view recent = {0};
    const struct status status =
        store_actions(call->daemon->store, &call->arena, 0, STORE_ACTIONS_MAX, &recent);
    for (size_t i = 0; i < recent.count && !failed(status); i++) {
        struct rpc_pivot_answer *row = &rows[view->actions.count];
        *row = action_show(&call->arena, recent.items + i);
        view->actions.count += is_about_message(row) && row->at_ms >= view->wave.at_ms &&
                               find_message(&view->wave, row) < MESSAGE_OTHER &&
                               !is_among(row, rows, view->actions.count);
    }
    return status;
}

static struct status list_actions(struct call *call, struct slice name, uint64_t id,
                                  struct rpc_case_wave *view)
{
    struct rpc_pivot_answers history = {0};
    union list_of_action_view filed = {0};
    struct status status =
        action_history(call, (struct rpc_pivot_history){.casebook = name}, &history);
    if (!failed(status)) {
        status = store_case_actions(call->daemon->store, &call->arena, id, &filed);
    }
    if (failed(status)) {
        return status;
    }
    const struct action_view *stored = filed.items;
    const size_t count = filed.count + history.actions.count + STORE_ACTIONS_MAX;
    struct rpc_pivot_answer *rows = arena_alloc(&call->arena, count, sizeof *rows);
    for (size_t i = 0; i < filed.count; i++) {
        rows[i] = action_show(&call->arena, &stored[i]);
    }
    const struct rpc_pivot_answer *found = history.actions.items;
    size_t shared_count = 0;
    view->actions = (union list_of_rpc_pivot_answer){.items = rows, .count = filed.count};
    for (size_t i = 0; i < history.actions.count; i++) {
        if (is_among(&found[i], rows, filed.count)) {
            shared_count++;
        } else if (view->wave.at_ms == 0 || !is_about_message(&found[i])) {
            /* The history finds a deletion by its sender, so it may be of mail outside the wave. */
            rows[view->actions.count++] = found[i];
        }
    }
    status = add_unfiled(call, view);
    /* Where the history ends among the case's own actions, those go on. */
    view->more_actions |= history.more && shared_count == filed.count;
    return status;
}

static struct status read_case(struct call *call, struct slice name, uint64_t *id,
                               struct rpc_case_wave *out)
{
    struct slice stored = {0};
    *out = (struct rpc_case_wave){.freshness = daemon_freshness(call->daemon, call->options.stale)};
    struct status status = case_find(call, name, id);
    if (!failed(status)) {
        status = store_case_wave(call->daemon->store, &call->arena, *id, &stored);
    }
    if (!failed(status)) {
        status = store_case_reporters(call->daemon->store, &call->arena, *id, &out->reporters);
    }
    if (!failed(status) && stored.size > 0) {
        status = codec_decode(&rpc_wave_codec, CODEC_TAGS, stored, &call->arena, &out->wave);
        out->wave.harmful = out->wave.harmless = (union codec_texts){0};
        out->wave.more_searches = out->wave.sites = (union codec_texts){0};
        out->wave.sequence = 0;
        out->wave.is_of_search = false;
    }
    if (!failed(status)) {
        status = list_actions(call, name, *id, out);
    }
    if (!failed(status)) {
        status = sift_actions(&call->arena, out);
        out->left_count = mark_gone(out);
    }
    if (!failed(status)) {
        status = case_summary_add_moves(call->daemon->store, &call->arena, *id, &out->summary);
    }
    return status;
}

struct status handle_case_wave(struct call *call, const struct rpc_case_id *in)
{
    struct rpc_case_wave view;
    uint64_t id = 0;
    const struct status status = read_case(call, in->casebook, &id, &view);
    if (failed(status)) {
        return status;
    }
    return call_reply(call, &view);
}

static struct status write_report(struct call *call, struct rpc_case_left *left)
{
    const struct rpc_case_report_query *in = call->in;
    struct rpc_case_wave kept;
    struct rpc_case casebook;
    struct buffer text = {0};
    uint64_t id = 0;
    struct status status = read_case(call, left->casebook, &id, &kept);
    if (!failed(status)) {
        status = case_view(call, id, &casebook);
    }
    if (failed(status)) {
        return status;
    }
    case_markdown(&casebook, &kept, left, clock_now_ms(),
                  slice_equal(in->language, slice_of(LANGUAGE_JA)) ? LANGUAGE_JAPANESE
                                                                   : LANGUAGE_ENGLISH,
                  &text);
    status = call_reply(call, &(struct rpc_case_report){buffer_slice(&text), kept.freshness});
    buffer_release(&text);
    return status;
}

struct status handle_case_report(struct call *call, const struct rpc_case_report_query *in)
{
    if (in->language.size > 0 && !slice_equal(in->language, slice_of(LANGUAGE_JA)) &&
        !slice_equal(in->language, slice_of(LANGUAGE_EN))) {
        return fail_as(STATUS_INVALID, CODED_CASE_LANGUAGE_UNKNOWN());
    }
    uint64_t id = 0;
    const struct status status = case_find(call, in->casebook, &id);
    return failed(status) ? status : case_left_begin(call, id, write_report);
}
