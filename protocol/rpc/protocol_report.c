/*
 * The admin RPC's tables about reports. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/mail_report.h"

static const struct codec_field count_fields[] = {
    CODEC_FIELD(struct rpc_count, 1, count, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct rpc_count, 2, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
    CODEC_OPTIONAL(struct rpc_count, 3, requests, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_count, 4, uncounted, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_count_codec = CODEC(struct rpc_count, "count", count_fields);

static const struct codec_field flow_query_fields[] = {
    CODEC_FIELD(struct rpc_flow_query, 1, from_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_FIELD(struct rpc_flow_query, 2, until_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct rpc_flow_query, 3, step, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_flow_query, 4, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_flow_query, 5, direction, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_flow_query, 6, search, CODEC_MESSAGE, 0, &rpc_search_codec),
};
const struct codec rpc_flow_query_codec =
    CODEC(struct rpc_flow_query, "flow_query", flow_query_fields);

static const struct codec_field flow_step_fields[] = {
    CODEC_FIELD(struct rpc_flow_step, 1, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_flow_step, 2, clean, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_flow_step, 3, graymail, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_flow_step, 4, spam, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_flow_step, 5, threat, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_flow_step, 6, refused, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_flow_step, 7, threat_delivered, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_flow_step, 8, unclear, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_flow_step, 9, threat_disarmed, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_flow_step, 10, stopped, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_flow_step, 11, generated, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_flow_step_codec = CODEC(struct rpc_flow_step, "flow_step", flow_step_fields);

static const struct codec_field flow_appliance_fields[] = {
    CODEC_FIELD(struct rpc_flow_appliance, 1, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_FIELD(struct rpc_flow_appliance, 2, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_flow_appliance, 3, messages, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_flow_appliance_codec =
    CODEC(struct rpc_flow_appliance, "flow_appliance", flow_appliance_fields);

static const struct codec_field flow_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_flow, 1, steps, CODEC_LIST, RPC_FLOW_STEPS_MAX,
                          &rpc_flow_step_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_flow, 2, appliances, CODEC_LIST, RPC_MEMBERS_MAX,
                          &rpc_flow_appliance_codec),
    CODEC_FIELD(struct rpc_flow, 3, begins_ms, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct rpc_flow, 4, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
    CODEC_OPTIONAL(struct rpc_flow, 5, other_appliances, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_flow, 6, unknown_direction, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_flow, 7, oldest_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_flow, 8, searched, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_flow, 9, from_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_flow, 10, until_ms, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_flow_codec = CODEC(struct rpc_flow, "flow", flow_fields);

static const struct codec_field top_query_fields[] = {
    CODEC_FIELD(struct rpc_top_query, 1, kind, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_top_query, 2, by, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_top_query, 3, from_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_FIELD(struct rpc_top_query, 4, until_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct rpc_top_query, 5, limit, CODEC_U64, RPC_TOP_MAX),
    CODEC_OPTIONAL(struct rpc_top_query, 6, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_top_query, 7, direction, CODEC_TEXT, RECORD_WORD_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_top_query, 8, search, CODEC_MESSAGE, 0, &rpc_search_codec),
};
const struct codec rpc_top_query_codec = CODEC(struct rpc_top_query, "top_query", top_query_fields);

static const struct codec_field top_value_fields[] = {
    CODEC_FIELD(struct rpc_top_value, 1, value, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_FIELD(struct rpc_top_value, 2, label, CODEC_TEXT, MESSAGE_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_top_value, 3, messages, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_top_value, 4, threats, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_top_value, 5, delivered, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_top_value, 6, last_seen_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_top_value, 7, blocked, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_top_value, 8, total, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_top_value, 9, percent, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_top_value, 10, bytes, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_top_value_codec = CODEC(struct rpc_top_value, "top_value", top_value_fields);

static const struct codec_field top_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_top, 1, values, CODEC_LIST, RPC_TOP_MAX, &rpc_top_value_codec),
    CODEC_NESTED(struct rpc_top, 2, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
    CODEC_OPTIONAL(struct rpc_top, 3, exact, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_top, 4, searched, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_top, 5, from_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_top, 6, until_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_top, 7, shares_unknown, CODEC_BOOL, 1),
};
const struct codec rpc_top_codec = CODEC(struct rpc_top, "top", top_fields);

bool rpc_search_narrows(const struct rpc_search *search)
{
    return search->key.size > 0 || search->also.count > 0 || search->serial.size > 0 ||
           search->since_ms != 0 || search->until_ms != 0;
}
