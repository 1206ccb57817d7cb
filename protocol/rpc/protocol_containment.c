/*
 * The admin RPC's tables about choices in a containment. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/containment.h"

static const struct codec_field tick_fields[] = {
    CODEC_FIELD(struct rpc_tick, 1, what, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_tick, 2, index, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct rpc_tick, 3, on, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_tick, 4, days, CODEC_U64, CHOICE_DAYS_MAX),
};
static const struct codec tick_codec = CODEC(struct rpc_tick, "tick", tick_fields);

static const struct codec_field choice_fields[] = {
    CODEC_OPTIONAL(struct rpc_choice, 1, held, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_choice, 2, starts_empty, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_choice, 3, guessed, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_choice, 4, has_block_types, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_choice, 5, block_types, CODEC_TEXTS, WAVE_LABELS_MAX),
    CODEC_OPTIONAL(struct rpc_choice, 6, expires_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct rpc_choice, 7, links_expire, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_choice, 8, ticks, CODEC_LIST, CHOICE_TICKS_MAX, &tick_codec),
    CODEC_OPTIONAL(struct rpc_choice, 12, remove_delivered, CODEC_BOOL, 1),
};
static const struct codec choice_codec = CODEC(struct rpc_choice, "choice", choice_fields);

static const struct codec_field group_fields[] = {
    CODEC_FIELD(struct rpc_decided_group, 1, ticked, CODEC_BOOL, 1),
    CODEC_FIELD(struct rpc_decided_group, 2, located_count, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_decided_group, 3, ticked_count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_decided_group, 4, removes, CODEC_BOOL, 1),
};
static const struct codec group_codec =
    CODEC(struct rpc_decided_group, "decided_group", group_fields);

static const struct codec_field row_fields[] = {
    CODEC_OPTIONAL(struct rpc_decided_row, 1, can_tick, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_decided_row, 2, ticked, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_decided_row, 3, planned, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_decided_row, 4, located, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_decided_row, 5, aside, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_decided_row, 6, detail, CODEC_MESSAGE, 0, &coded_codec),
    CODEC_OPTIONAL(struct rpc_decided_row, 7, warns, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_decided_row, 8, days, CODEC_U64, CHOICE_DAYS_MAX),
};
static const struct codec row_codec = CODEC(struct rpc_decided_row, "decided_row", row_fields);

#define ROWS_MAX (2 * (uint64_t)WAVE_COPIES_MAX + WAVE_BLOCKS_MAX)

static const struct codec_field decision_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_decision, 1, groups, CODEC_LIST, WAVE_GROUPS_MAX,
                          &group_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_decision, 2, blocks, CODEC_LIST, WAVE_BLOCKS_MAX, &row_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_decision, 3, copies, CODEC_LIST, ROWS_MAX, &row_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_decision, 4, items, CODEC_LIST, REMEDY_ITEMS_MAX,
                          &rpc_remedy_item_codec),
    CODEC_FIELD(struct rpc_decision, 5, block_count, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_decision, 6, copy_count, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_decision, 7, delete_count, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_decision, 8, release_count, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_decision, 9, left_count, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_decision, 10, deletes, CODEC_BOOL, 1),
    CODEC_FIELD(struct rpc_decision, 11, partial, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_decision, 12, warnings, CODEC_LIST, DECISION_WARNINGS_MAX,
                          &coded_codec),
    CODEC_OPTIONAL(struct rpc_decision, 13, left, CODEC_TEXTS, WAVE_LEFT_MAX),
    CODEC_OPTIONAL(struct rpc_decision, 14, group_ids, CODEC_TEXTS, WAVE_GROUPS_MAX),
    CODEC_OPTIONAL(struct rpc_decision, 15, removal_count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_decision, 16, removable_count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_decision, 17, needs_tick, CODEC_BOOL, 1),
};
const struct codec rpc_decision_codec = CODEC(struct rpc_decision, "decision", decision_fields);

static const struct codec_field plan_choice_fields[] = {
    CODEC_NESTED(struct rpc_plan_choice, 1, plan, CODEC_MESSAGE, 0, &rpc_wave_plan_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_plan_choice, 2, choice, CODEC_MESSAGE, 0, &choice_codec),
};
const struct codec rpc_plan_choice_codec =
    CODEC(struct rpc_plan_choice, "plan_choice", plan_choice_fields);

static const struct codec_field confirmation_fields[] = {
    CODEC_NESTED(struct rpc_confirmation, 1, query, CODEC_MESSAGE, 0, &rpc_wave_query_codec),
    CODEC_NESTED(struct rpc_confirmation, 2, plan, CODEC_MESSAGE, 0, &rpc_wave_plan_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_confirmation, 3, choice, CODEC_MESSAGE, 0, &choice_codec),
    CODEC_OPTIONAL(struct rpc_confirmation, 4, reason, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_confirmation, 5, request_id, CODEC_BYTES, PIVOT_REQUEST_SIZE),
};
const struct codec rpc_confirmation_codec =
    CODEC(struct rpc_confirmation, "confirmation", confirmation_fields);

static const struct codec_field confirmed_fields[] = {
    {.tag = 1,
     .kind = CODEC_MESSAGE,
     .offset = CODEC_OFFSET(struct rpc_confirmed, casebook, CODEC_MESSAGE),
     .of = &rpc_case_codec,
     .name = "case"},
    CODEC_NESTED(struct rpc_confirmed, 2, progress, CODEC_MESSAGE, 0, &rpc_remedy_progress_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_confirmed, 3, alerts, CODEC_LIST, RPC_ALERTS_MAX,
                          &rpc_alert_number_codec),
    CODEC_OPTIONAL(struct rpc_confirmed, 8, more_delivered, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_confirmed_codec = CODEC(struct rpc_confirmed, "confirmed", confirmed_fields);
