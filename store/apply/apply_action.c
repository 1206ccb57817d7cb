/*
 * Response actions: what somebody asked for, and what became of it. The leader acts on what stands here, once.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "apply.h"
#include "rows/action_row.h"
#include "rows/case_row.h"
#include "rows/entry_row.h"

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

/* `row` has only what a remedy adds. */
static void add_action(struct apply *apply, const struct action_ask *ask, struct action_view row)
{
    struct action_view oldest;
    row.number = action_row_last(apply->txn) + 1;
    row.state = ACTION_ASKED;
    row.at_ms = apply->stamp->at_ms;
    row.actor = apply->stamp->actor;
    row.request_id = ask->request_id;
    row.type = ask->type;
    row.value = ask->value;
    row.module = ask->module;
    row.action = ask->action;
    row.title = ask->title;
    row.reason = ask->reason;
    action_row_put(apply->txn, &row);
    if (row.number > STORE_ACTIONS_MAX &&
        action_row_get(apply->txn, row.number - STORE_ACTIONS_MAX, &oldest)) {
        action_row_delete(apply->txn, &oldest);
    }
    apply->value = (uint32_t)row.number;
}

enum refusal apply_action_ask(struct apply *apply, const struct action_ask *ask)
{
    if (ask->request_id.size != STORE_REQUEST_SIZE) {
        return REFUSAL_FIELD;
    }
    /* For a request that is known, the value stays 0. */
    if (action_row_find(apply->txn, ask->request_id) == 0) {
        add_action(apply, ask, (struct action_view){0});
    }
    return REFUSAL_NONE;
}

static const struct codec_field action_settle_fields[] = {
    CODEC_FIELD(struct action_settle, 1, number, CODEC_U64, UINT32_MAX),
    CODEC_FIELD(struct action_settle, 2, state, CODEC_U64, ACTION_UNKNOWN),
    CODEC_OPTIONAL(struct action_settle, 3, error, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
    CODED_FIELD(struct action_settle, 4, error_coded),
};
COMMAND_CODEC(action_settle);

enum refusal apply_action_settle(struct apply *apply, const struct action_settle *settle)
{
    struct action_view row;
    if (settle->state < ACTION_DONE || settle->state > ACTION_UNKNOWN ||
        !action_row_get(apply->txn, settle->number, &row) || row.state != ACTION_ASKED ||
        row.remedy != REMEDY_NONE) {
        return REFUSAL_FIELD;
    }
    row.state = settle->state;
    row.error = settle->error;
    row.error_coded = settle->error_coded;
    action_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}

/* ---- Remedies ---- */

static const struct codec_field remedy_ask_fields[] = {
    CODEC_NESTED(struct remedy_ask, 1, ask, CODEC_MESSAGE, 0, &action_ask_codec),
    CODEC_FIELD(struct remedy_ask, 2, remedy, CODEC_U64, REMEDY_DELETE),
    CODEC_FIELD(struct remedy_ask, 3, appliances, CODEC_TEXTS, STORE_ENTRIES_MAX),
    CODEC_OPTIONAL(struct remedy_ask, 4, quarantine, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct remedy_ask, 5, mid, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct remedy_ask, 6, generation, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct remedy_ask, 7, casebook, CODEC_U64, UINT64_MAX),
    CODEC_SINCE(struct remedy_ask, 8, gateway_mid, CODEC_U64, UINT64_MAX, 5),
    CODEC_SINCE(struct remedy_ask, 9, gateway_host, CODEC_TEXT, STORE_NAME_SIZE_MAX, 5),
};
COMMAND_CODEC(remedy_ask);

static bool has_valid_appliances(const struct remedy_ask *remedy)
{
    const struct slice *names = remedy->appliances.items;
    bool is_valid = remedy->appliances.count == 1 ||
                    (remedy->appliances.count > 1 && remedy_is_listing(remedy->remedy));
    for (size_t i = 0; is_valid && i < remedy->appliances.count; i++) {
        is_valid = names[i].size > 0 && names[i].size <= STORE_NAME_SIZE_MAX &&
                   (i == 0 || slice_compare(names[i - 1], names[i]) < 0);
    }
    return is_valid;
}

static bool is_entry_replaced(struct txn *txn, const struct remedy_ask *remedy)
{
    const struct slice *appliance = remedy->appliances.items;
    struct entries_view view;
    (void)entry_row_get(txn, &view);
    const struct appliance_entry *entry = entry_find(&view, *appliance);
    return entry == NULL || entry->generation != remedy->generation;
}

/* Two people have picked the same message. */
static bool is_message_taken(struct txn *txn, const struct remedy_ask *remedy)
{
    const struct slice *appliance = remedy->appliances.items;
    struct action_view row;
    for (uint64_t number = action_row_last(txn); action_row_get(txn, number, &row); number--) {
        const struct remedy_outcome *outcome = row.outcomes.items;
        if (row.state == ACTION_ASKED && row.outcomes.count == 1 &&
            !remedy_is_listing(row.remedy) && row.mid == remedy->mid &&
            slice_equal(row.quarantine, remedy->quarantine) &&
            slice_equal(outcome->appliance, *appliance)) {
            return true;
        }
    }
    return false;
}

enum refusal apply_remedy_ask(struct apply *apply, const struct remedy_ask *remedy)
{
    const struct slice *names = remedy->appliances.items;
    struct remedy_outcome outcomes[STORE_ENTRIES_MAX];
    if (remedy->ask.request_id.size != STORE_REQUEST_SIZE || remedy->remedy == REMEDY_NONE ||
        !has_valid_appliances(remedy)) {
        return REFUSAL_FIELD;
    }
    if (action_row_find(apply->txn, remedy->ask.request_id) != 0) {
        return REFUSAL_NONE;
    }
    if (!remedy_is_listing(remedy->remedy) && is_entry_replaced(apply->txn, remedy)) {
        return REFUSAL_APPLIANCE_CHANGED;
    }
    if (!remedy_is_listing(remedy->remedy) && is_message_taken(apply->txn, remedy)) {
        return REFUSAL_MESSAGE_TAKEN;
    }
    if (case_action_count(apply->txn, remedy->casebook) >= STORE_CASE_ACTIONS_MAX) {
        return REFUSAL_CASE_FULL;
    }
    for (size_t i = 0; i < remedy->appliances.count; i++) {
        outcomes[i] = (struct remedy_outcome){.appliance = names[i], .state = ACTION_ASKED};
    }
    add_action(apply, &remedy->ask,
               (struct action_view){.remedy = remedy->remedy,
                                    .outcomes = {outcomes, remedy->appliances.count},
                                    .quarantine = remedy->quarantine,
                                    .mid = remedy->mid,
                                    .gateway_mid = remedy->gateway_mid,
                                    .gateway_host = remedy->gateway_host,
                                    .generation = remedy->generation,
                                    .casebook = remedy->casebook});
    return REFUSAL_NONE;
}

static const struct codec_field remedy_settle_fields[] = {
    CODEC_FIELD(struct remedy_settle, 1, number, CODEC_U64, UINT32_MAX),
    CODEC_NESTED(struct remedy_settle, 2, outcome, CODEC_MESSAGE, 0, &remedy_outcome_codec),
};
COMMAND_CODEC(remedy_settle);

/* Once no gateway is left, the action has the worst state of all, and the first error of that state. */
static void sum_up(struct action_view *row, char error[STORE_TEXT_SIZE_MAX])
{
    const struct remedy_outcome *all = row->outcomes.items;
    const struct remedy_outcome *worst = all;
    size_t done_count = 0;
    for (size_t i = 0; i < row->outcomes.count; i++) {
        if (all[i].state == ACTION_ASKED) {
            return;
        }
        done_count += all[i].state == ACTION_DONE;
        worst = all[i].state > worst->state ? &all[i] : worst;
    }
    row->state = worst->state;
    row->error = worst->error;
    if (row->outcomes.count > 1 && worst->state != ACTION_DONE) {
        (void)snprintf(error, STORE_TEXT_SIZE_MAX, "done on %zu of %zu gateways; %.*s: %.*s",
                       done_count, row->outcomes.count, SLICE_ARG(worst->appliance),
                       (int)worst->error.size,
                       worst->error.size > 0 ? (const char *)worst->error.data : "");
        row->error = slice_of(error);
    }
}

enum refusal apply_remedy_settle(struct apply *apply, const struct remedy_settle *settle)
{
    char error[STORE_TEXT_SIZE_MAX];
    struct action_view row;
    if (settle->outcome.state < ACTION_DONE || !action_row_get(apply->txn, settle->number, &row)) {
        return REFUSAL_FIELD;
    }
    struct remedy_outcome *all = row.outcomes.items;
    for (size_t i = 0; i < row.outcomes.count; i++) {
        if (all[i].state == ACTION_ASKED &&
            slice_equal(all[i].appliance, settle->outcome.appliance)) {
            all[i] = settle->outcome;
            sum_up(&row, error);
            action_row_put(apply->txn, &row);
            return REFUSAL_NONE;
        }
    }
    return REFUSAL_FIELD;
}
