/*
 * Moves out of mailboxes and back: what somebody has ordered, and what the leader has seen (store/move_commands.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "apply.h"
#include "audit.h"
#include "base/number.h"
#include "rows/command_fields.h"
#include "rows/move_row.h"

static bool add_move(struct apply *apply, const struct moves_ask *ask, const struct move_copy *copy)
{
    uint8_t buffer[STORE_MOVE_KEY_SIZE];
    const struct slice key = move_row_key(copy, buffer);
    struct move_view before = {0};
    (void)move_row_get(apply->txn, key, &before);
    const struct move_state_row *state = move_state_row(before.progress.state);
    if (state->is_open || state->is_out || slice_equal(before.request_id, ask->request_id)) {
        return false;
    }
    struct move_view row = {.key = key,
                            .casebook = ask->casebook,
                            .request_id = ask->request_id,
                            .tenant_id = ask->tenant_id,
                            .asked_ms = apply->stamp->at_ms,
                            .copy = *copy,
                            .progress = {.state = MOVE_WAITING, .due_ms = 1}};
    /* An earlier move with an unknown outcome may have happened, and must stay undoable. */
    if (slice_equal(before.tenant_id, ask->tenant_id)) {
        row.progress.id = before.progress.id;
        row.progress.folder_id = before.progress.folder_id;
    }
    move_row_replace(apply->txn, &before, &row);
    return true;
}

enum refusal apply_moves_ask(struct apply *apply, const struct moves_ask *ask)
{
    if (ask->casebook == 0 || ask->request_id.size != STORE_REQUEST_SIZE) {
        return REFUSAL_FIELD;
    }
    apply->value = 0;
    for (size_t i = 0; i < ask->copies.count; i++) {
        apply->value += add_move(apply, ask, &ask->copies.items[i]);
    }
    return REFUSAL_NONE;
}

/* A case gets one line when the last of its moves has a result. */
static void audit_results(struct apply *apply, uint64_t casebook)
{
    const struct move_counts counts = move_row_counts(apply->txn, casebook);
    const uint64_t removed = counts.by_state[MOVE_REMOVED];
    const uint64_t restored = counts.by_state[MOVE_RESTORED];
    char target[AUDIT_TARGET_SIZE];
    if (counts.open > 0) {
        return;
    }
    (void)snprintf(target, sizeof target, "casebook %llu, removed %llu, put back %llu, other %llu",
                   (unsigned long long)casebook, (unsigned long long)removed,
                   (unsigned long long)restored,
                   (unsigned long long)(counts.total - removed - restored));
    audit_write(apply->txn, apply->index,
                &(struct command){.type = COMMAND_MOVES_SETTLE, .stamp = *apply->stamp}, target,
                REFUSAL_NONE);
}

enum refusal apply_moves_settle(struct apply *apply, const struct moves_settle *settle)
{
    for (size_t i = 0; i < settle->items.count; i++) {
        const struct move_settle *item = &settle->items.items[i];
        const struct move_state_row *state = move_state_row(item->progress.state);
        struct move_view before;
        if (!move_row_get(apply->txn, item->key, &before) || before.revision != item->revision) {
            continue;
        }
        struct move_view row = before;
        row.is_unrecorded = !item->is_recorded && (state->is_out || state->is_back);
        if (!item->is_recorded) {
            row.progress = item->progress;
        }
        move_row_replace(apply->txn, &before, &row);
        if (move_state_row(before.progress.state)->is_open) {
            audit_results(apply, row.casebook);
        }
    }
    return REFUSAL_NONE;
}

static void undo_move(struct apply *apply, const struct move_view *before)
{
    struct move_view row = *before;
    row.asked_ms = apply->stamp->at_ms;
    row.is_unrecorded = false;
    row.progress = (struct move_progress){.state = MOVE_RESTORING,
                                          .id = before->progress.id,
                                          .folder_id = before->progress.folder_id,
                                          .due_ms = 1};
    if (row.progress.id.size == 0) {
        row.progress = (struct move_progress){.state = MOVE_CANCELLED,
                                              .due_ms = row.asked_ms + STORE_MOVE_KEPT_MS};
    }
    move_row_replace(apply->txn, before, &row);
}

enum refusal apply_moves_undo(struct apply *apply, const struct moves_undo *undo)
{
    const struct move_counts counts = move_row_counts(apply->txn, undo->casebook);
    for (uint64_t state = MOVE_NONE; state < MOVE_STATE_COUNT; state++) {
        const uint64_t count = move_state_row(state)->can_undo ? counts.by_state[state] : 0;
        const union list_of_move_view rows = move_row_list(
            apply->txn, (struct move_query){
                            MOVES_OF_CASE, undo->casebook, state,
                            .count_max = number_min(count, STORE_MOVES_STEP_MAX - apply->value)});
        for (size_t i = 0; i < rows.count; i++) {
            undo_move(apply, &rows.items[i]);
        }
        apply->value += (uint32_t)rows.count;
    }
    apply->is_repetition = apply->value == 0;
    return REFUSAL_NONE;
}
