/*
 * Moves: one row for each delivered copy that somebody has ordered out of its mailbox, and the commands that change it.
 *
 *     waiting ──► moving ──► removed ──undo──► restoring ──► restored
 *        │          ├──► unknown ─────undo──────►  ├──► not restored ──undo──► restoring
 *        │          ▼                              └──► purged
 *        ├──► already deleted, not found, not reached, in doubt
 *        └──undo──► cancelled
 *
 * A row has the message's ID and folder before the leader moves anything, and keeps them while the message may be in
 * Recoverable Items because of muster. server/m365/mover.h says how the leader works through the rows.
 *
 * Moves are no response actions, of which only STORE_ACTIONS_MAX are kept: a large campaign would push out its own undo.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_MOVE_COMMANDS_H
#define STORE_MOVE_COMMANDS_H

#include "store/values.h"

#define STORE_MOVE_KEY_SIZE 16
#define STORE_MOVE_TEXT_SIZE_MAX 1024
/* Rows that one command adds, changes or undoes. */
#define STORE_MOVES_STEP_MAX 10000

/* Stored: never renumbered. A case lists its rows in this order, so those that need a person come first. */
enum move_state {
    /* In a settlement: the row is deleted. */
    MOVE_NONE = 0,
    MOVE_UNKNOWN = 1,
    MOVE_NOT_RESTORED = 2,
    MOVE_IN_DOUBT = 3,
    MOVE_NOT_REACHED = 4,
    MOVE_NOT_FOUND = 5,
    MOVE_PURGED = 6,
    MOVE_WAITING = 7,
    MOVE_MOVING = 8,
    MOVE_RESTORING = 9,
    MOVE_REMOVED = 10,
    MOVE_ALREADY_DELETED = 11,
    MOVE_RESTORED = 12,
    MOVE_CANCELLED = 13,
    MOVE_STATE_COUNT,
};

/* What the logs say of one delivery. */
struct move_copy {
    struct slice mailbox;
    struct slice serial;
    uint64_t mid;
    uint64_t start_ms;
    /* When it was delivered. A large mailing keeps no time for each recipient; then `start_ms` counts, too. */
    uint64_t delivered_ms;
    bool is_time_rough;
    struct slice message_id;
    /* The address in the From header, or "@" and its domain, or else the envelope sender's. Empty if none was logged. */
    struct slice from;
    struct slice subject;
    /* Why the logs alone forbid the move; empty if they do not. */
    struct coded doubt;
};
CODEC_LIST_OF(move_copies, struct move_copy);

/* How far the leader has come with a copy. */
struct move_progress {
    uint64_t state; /* enum move_state */
    struct coded reason;
    /* Microsoft's ID of the message, and its folder and version when it was found. */
    struct slice id;
    struct slice folder_id;
    struct slice change_key;
    /* Failed tries in this state. */
    uint64_t try_count;
    /* When the leader takes the row up again: for its next step, or to delete it. */
    uint64_t due_ms;
};

/* Adds a row for each copy, unless its row is open, says that it is out of the mailbox, or is of this same request. */
struct moves_ask {
    uint64_t casebook;
    struct slice request_id;
    struct slice tenant_id;
    union move_copies copies;
};

/* It is skipped unless the row still has this revision, as when an undo has come in between. */
struct move_settle {
    struct slice key;
    uint64_t revision;
    /* Set if the message's record has been told of the row's state; `progress` is not read then. */
    bool is_recorded;
    struct move_progress progress;
};
CODEC_LIST_OF(move_settlements, struct move_settle);

struct moves_settle {
    union move_settlements items;
};

/* Cancels a case's moves that wait, and orders the others back. The outcome's value is the number of rows changed;
 * if that is STORE_MOVES_STEP_MAX, more may be left. */
struct moves_undo {
    uint64_t casebook;
};

#endif
