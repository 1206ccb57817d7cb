/*
 * The turns of the recorder of actions.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "action_recorder.h"

#include <string.h>

#include "action_target.h"
#include "base/clock.h"
#include "move_parts.h"
#include "node/daemon.h"
#include "store/remedy_kind.h"

/* For the archive's answers in one turn. */
#define ARCHIVE_MS 3000U

/* A missing message is looked for again after this share of the action's age, within these bounds. */
#define RETRY_AGE_DIVISOR 20U
#define RETRY_MIN_MS 500U
#define RETRY_MAX_MS 600000U

/* Moves of one turn, and how long results are gathered: each turn gives a large mailing one more revision. */
#define MOVES_MAX 1000U
#define MOVES_PAUSE_MS 10000U

_Static_assert(RECORDER_TURN_MAX <= STORE_RECORDS_MAX, "a turn is one submission");

static bool needs_recording(const struct action_view *action)
{
    return action->state == ACTION_DONE && remedy_is_on_copy(action->remedy);
}

static void end_turn(struct action_recorder *recorder, bool is_stored)
{
    const uint64_t now_ms = clock_now_ms();
    for (size_t i = 0; i < recorder->action_count; i++) {
        const struct action_view *action = &recorder->actions[i];
        const uint64_t share_ms =
            now_ms > action->at_ms ? (now_ms - action->at_ms) / RETRY_AGE_DIVISOR : 0;
        const uint64_t rest_ms = RETRY_MIN_MS + (share_ms < RETRY_MAX_MS ? share_ms : RETRY_MAX_MS);
        recorder->marks[action->number % STORE_ACTIONS_MAX] = (struct action_mark){
            action->number,
            is_stored && recorder->is_found[i] ? UINT64_MAX : clock_monotonic_ms() + rest_ms};
    }
    recorder->action_count = 0;
    recorder->moves.count = 0;
    arena_release(&recorder->arena);
}

/* ---- Choosing and finding ---- */

/* The newest first, because somebody waits for those. */
static struct status choose_actions(struct action_recorder *recorder, uint64_t now_ms)
{
    struct store *store = recorder->chore.daemon->store;
    union list_of_action_view newest = {0};
    struct status status = store_actions(store, &recorder->arena, 0, 1, &newest);
    const uint64_t last = newest.count > 0 ? newest.items->number : 0;
    for (uint64_t number = last;
         !failed(status) && number > 0 && last - number < STORE_ACTIONS_MAX &&
         recorder->action_count < RECORDER_TURN_MAX;
         number--) {
        struct action_mark *mark = &recorder->marks[number % STORE_ACTIONS_MAX];
        struct action_view *action = &recorder->actions[recorder->action_count];
        if (mark->number == number && now_ms < mark->again_at_ms) {
            continue;
        }
        status = store_action(store, &recorder->arena, number, action);
        if (!failed(status) && needs_recording(action)) {
            recorder->action_count++;
        } else if (!failed(status) && action->state != ACTION_ASKED) {
            *mark = (struct action_mark){number, UINT64_MAX};
        }
    }
    return status;
}

static struct status choose_moves(struct action_recorder *recorder, uint64_t now_ms)
{
    struct store *store = recorder->chore.daemon->store;
    struct move_counts counts;
    const struct status status = store_move_counts(store, 0, &counts);
    if (failed(status) || counts.unrecorded == 0 ||
        (counts.open > 0 && counts.unrecorded < MOVES_MAX && now_ms < recorder->moves_at_ms)) {
        return status;
    }
    recorder->moves_at_ms = now_ms + MOVES_PAUSE_MS;
    return store_moves(store, &recorder->arena,
                       (struct move_query){MOVES_UNRECORDED, .count_max = MOVES_MAX},
                       &recorder->moves);
}

static struct status begin(struct chore *chore, uint64_t now_ms)
{
    struct action_recorder *recorder = chore->owner;
    if (!daemon_leads(chore->daemon)) {
        return OK;
    }
    if (recorder->term != chore->daemon->event.term) {
        recorder->term = chore->daemon->event.term;
        memset(recorder->marks, 0, sizeof recorder->marks);
    }
    struct status status = choose_actions(recorder, now_ms);
    if (!failed(status) && recorder->action_count == 0) {
        status = choose_moves(recorder, now_ms);
    }
    if (failed(status) || recorder->action_count + recorder->moves.count == 0) {
        end_turn(recorder, false);
        return status;
    }
    archive_reach_begin(&recorder->reach, chore->daemon, now_ms + ARCHIVE_MS);
    recorder->reach.may_wait = true;
    return chore_work(chore);
}

static struct status find_messages(struct chore *chore)
{
    struct action_recorder *recorder = chore->owner;
    if (recorder->moves.count > 0) {
        const struct status status =
            move_parts_make(chore->daemon->store, &recorder->moves, RECORDER_TURN_MAX,
                            &recorder->arena, &recorder->parts);
        recorder->addition_count = recorder->parts.count;
        return status;
    }
    struct message_record *parts =
        arena_alloc(&recorder->arena, recorder->action_count, sizeof *parts);
    recorder->parts = (struct codec_list){.items = parts};
    recorder->addition_count = 0;
    for (size_t i = 0; i < recorder->action_count; i++) {
        struct message_record part;
        bool is_archived = false;
        const struct status status =
            action_target_part(chore->daemon->store, &recorder->reach, &recorder->actions[i],
                               &recorder->arena, &part, &is_archived);
        if (status.code == STATUS_CORRUPT) {
            return status;
        }
        recorder->is_found[i] = !failed(status);
        if (failed(status) || part.mid == 0) {
            continue;
        }
        parts[recorder->parts.count++] = part;
        if (!is_archived) {
            parts[recorder->parts.count - 1] = parts[recorder->addition_count];
            parts[recorder->addition_count++] = part;
        }
    }
    return OK;
}

/* ---- Submitting ---- */

/* After the parts are stored, or if there are none; and once more after the moves are marked. */
static struct status finish(struct chore *chore, struct status status, struct apply_outcome outcome)
{
    struct action_recorder *recorder = chore->owner;
    const bool is_stored = !failed(status);
    (void)outcome;
    if (is_stored && recorder->moves.count > 0) {
        struct command command = {.type = COMMAND_MOVES_SETTLE};
        union list_of_move_settle *list = &command.body.moves_settle.items;
        list->items = arena_alloc(&recorder->arena, recorder->moves.count, sizeof *list->items);
        for (; list->count < recorder->moves.count; list->count++) {
            const struct move_view *row = &recorder->moves.items[list->count];
            list->items[list->count] =
                (struct move_settle){row->key, row->revision, .is_recorded = true};
        }
        status = chore_propose(chore, &command);
    }
    end_turn(recorder, is_stored);
    return status;
}

static struct status submit(struct chore *chore, struct status status)
{
    struct action_recorder *recorder = chore->owner;
    if (failed(status) || recorder->parts.count == 0) {
        return finish(chore, status, (struct apply_outcome){0});
    }
    recorder->submission = (struct part_submission){.chore = chore,
                                                    .feed = "response actions",
                                                    .parts = recorder->parts,
                                                    .addition_count = recorder->addition_count};
    /* Deleted messages are looked for again, like missing ones: the archive may have them. */
    return part_submission_start(&recorder->submission);
}

static void release(struct chore *chore)
{
    struct action_recorder *recorder = chore->owner;
    archive_reach_end(&recorder->reach);
    if (chore_is_idle(chore)) {
        end_turn(recorder, false);
    }
}

void action_recorder_init(struct action_recorder *recorder, struct chore_runner *runner)
{
    static const struct chore_row row = {.name = "record actions",
                                         .needs_leader = true,
                                         .needs_flush = true,
                                         .retry_ms = RETRY_MIN_MS,
                                         .begin = begin,
                                         .work = find_messages,
                                         .on_worked = submit,
                                         .on_answer = finish,
                                         .release = release};
    chore_init(&recorder->chore, &row, recorder, runner);
}

bool action_recorder_is_due(const struct action_recorder *recorder, uint64_t number)
{
    const struct daemon *daemon = recorder->chore.daemon;
    if (recorder->marks[number % STORE_ACTIONS_MAX].number == number || !daemon_leads(daemon)) {
        return false;
    }
    struct arena arena = {0};
    struct action_view action;
    const bool is_due =
        !failed(store_action(daemon->store, &arena, number, &action)) && needs_recording(&action);
    arena_release(&arena);
    return is_due;
}
