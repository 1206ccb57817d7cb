/*
 * The leader's chore that tells a message of muster's own release or deletion.
 *
 *     the action is done ─► its message is found ─► one more part goes through ingest
 *     (response/remedies.h)  (action_target.h)      (merge/ingest.h)
 *
 * The message then has a new revision, as after a log line. So searches, counts, alerts, the archive and the export
 * need know nothing of actions. protocol/record_action.h says what becomes of its outcomes.
 *
 * The recorder has no replicated state. A part that adds nothing is left out, so a new leader simply goes through all
 * actions that are kept. A log may arrive after the action: a missing message is looked for again, less often as the
 * action gets older.
 *
 * A turn without actions tells messages of the results of moves (move_parts.h). There can be far more of those, so their
 * rows say whether that has been done.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ACTION_RECORDER_H
#define SERVER_ACTION_RECORDER_H

#include "archive/archive_reach.h"
#include "part_submission.h"
#include "store/command.h"
#include "store/moves.h"

/* Actions of one turn. */
#define RECORDER_TURN_MAX 128U

/* An action that has had its first turn in this term, or needs none. */
struct action_mark {
    uint64_t number;
    /* Monotonic; UINT64_MAX: never. */
    uint64_t again_at_ms;
};

struct action_recorder {
    struct chore chore;
    uint64_t term;
    /* Monotonic: while moves are under way, their results are gathered until then. */
    uint64_t moves_at_ms;
    /* By the action's number, modulo their count. */
    struct action_mark marks[STORE_ACTIONS_MAX];

    /* Of one turn. */
    struct arena arena;
    struct archive_reach reach;
    struct action_view actions[RECORDER_TURN_MAX];
    bool is_found[RECORDER_TURN_MAX];
    size_t action_count;
    union list_of_move_view moves;
    struct codec_list parts;
    /* The first so many parts are for messages of the store, the others for those of the archive. */
    size_t addition_count;
    struct part_submission submission;
};

void action_recorder_init(struct action_recorder *recorder, struct chore_runner *runner);

/* Whether this node is about to give the action its first turn. */
bool action_recorder_is_due(const struct action_recorder *recorder, uint64_t number);

#endif
