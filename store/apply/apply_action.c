/*
 * Response actions: what somebody asked for, and what became of it. The leader acts on what stands here, once.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "apply.h"
#include "rows/action_row.h"

static const struct codec_field action_ask_fields[] = {
    CODEC_FIELD(struct action_ask, 1, request_id, CODEC_BYTES, STORE_REQUEST_SIZE),
    CODEC_FIELD(struct action_ask, 2, type, CODEC_TEXT, STORE_MODE_SIZE_MAX),
    CODEC_FIELD(struct action_ask, 3, value, CODEC_TEXT, STORE_KEY_SIZE_MAX),
    CODEC_FIELD(struct action_ask, 4, module, CODEC_TEXT, STORE_ID_SIZE_MAX),
    CODEC_FIELD(struct action_ask, 5, action, CODEC_TEXT, STORE_ACTION_SIZE_MAX),
    CODEC_OPTIONAL(struct action_ask, 6, title, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
    CODEC_FIELD(struct action_ask, 7, reason, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
};
COMMAND_CODEC(action_ask);

enum refusal apply_action_ask(struct apply *apply, const struct action_ask *ask)
{
    struct action_view oldest;
    if (ask->request_id.size != STORE_REQUEST_SIZE) {
        return REFUSAL_FIELD;
    }
    if (action_row_find(apply->txn, ask->request_id) != 0) {
        return REFUSAL_NONE; /* And the value stays 0. */
    }
    const struct action_view row = {
        .number = action_row_last(apply->txn) + 1,
        .state = ACTION_ASKED,
        .at_ms = apply->stamp->at_ms,
        .actor = apply->stamp->actor,
        .request_id = ask->request_id,
        .type = ask->type,
        .value = ask->value,
        .module = ask->module,
        .action = ask->action,
        .title = ask->title,
        .reason = ask->reason,
    };
    action_row_put(apply->txn, &row);
    if (row.number > STORE_ACTIONS_MAX &&
        action_row_get(apply->txn, row.number - STORE_ACTIONS_MAX, &oldest)) {
        action_row_delete(apply->txn, &oldest);
    }
    apply->value = (uint32_t)row.number;
    return REFUSAL_NONE;
}

static const struct codec_field action_settle_fields[] = {
    CODEC_FIELD(struct action_settle, 1, number, CODEC_U64, UINT32_MAX),
    CODEC_FIELD(struct action_settle, 2, state, CODEC_U64, ACTION_UNKNOWN),
    CODEC_OPTIONAL(struct action_settle, 3, error, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
};
COMMAND_CODEC(action_settle);

enum refusal apply_action_settle(struct apply *apply, const struct action_settle *settle)
{
    struct action_view row;
    if (settle->state < ACTION_DONE || settle->state > ACTION_UNKNOWN ||
        !action_row_get(apply->txn, settle->number, &row) || row.state != ACTION_ASKED) {
        return REFUSAL_FIELD;
    }
    row.state = settle->state;
    row.error = settle->error;
    action_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}
