/*
 * The admin RPC's tables about appliances. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/appliances.h"

static const struct codec_field silent_log_fields[] = {
    CODEC_FIELD(struct rpc_silent_log, 1, log, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_silent_log, 2, feed, CODEC_TEXT, RPC_FEED_SOURCE_SIZE_MAX),
    CODEC_FIELD(struct rpc_silent_log, 3, last_arrival_ms, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_silent_log_codec =
    CODEC(struct rpc_silent_log, "silent_log", silent_log_fields);

static const struct codec_field appliance_fields[] = {
    CODEC_FIELD(struct rpc_appliance, 1, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_FIELD(struct rpc_appliance, 2, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_appliance, 3, member, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_appliance, 4, logs, CODEC_TEXTS, RPC_APPLIANCE_LOGS_MAX),
    CODEC_FIELD(struct rpc_appliance, 5, state, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_appliance, 6, first_arrival_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_appliance, 7, last_arrival_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_appliance, 8, silent_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_appliance, 9, records_last_hour, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_appliance, 10, lines, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_appliance, 11, lines_not_understood, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_appliance, 12, silent_logs, CODEC_LIST, RPC_APPLIANCE_LOGS_MAX,
                          &rpc_silent_log_codec),
    CODEC_OPTIONAL(struct rpc_appliance, 13, entry, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_appliance, 14, feeds, CODEC_LIST, RPC_APPLIANCE_LOGS_MAX,
                          &rpc_silent_log_codec),
    CODEC_OPTIONAL(struct rpc_appliance, 15, misread, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_appliance_codec = CODEC(struct rpc_appliance, "appliance", appliance_fields);

struct slice rpc_appliance_name(const struct rpc_appliance *appliance)
{
    return appliance->entry.size > 0 ? appliance->entry : appliance->name;
}

static const struct codec_field appliances_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_appliances, 1, appliances, CODEC_LIST, RPC_APPLIANCES_MAX,
                          &rpc_appliance_codec),
    CODEC_NESTED(struct rpc_appliances, 2, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_appliances_codec =
    CODEC(struct rpc_appliances, "appliances", appliances_fields);

static const struct codec_field serial_fields[] = {
    CODEC_FIELD(struct rpc_appliance_serial, 1, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
};
const struct codec rpc_appliance_serial_codec =
    CODEC(struct rpc_appliance_serial, "appliance_serial", serial_fields);

static const struct codec_field lines_fields[] = {
    CODEC_FIELD(struct rpc_appliance_lines, 1, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_appliance_lines, 2, host, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_appliance_lines, 3, lines, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct rpc_appliance_lines, 4, lines_not_understood, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct rpc_appliance_lines, 5, newest_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_appliance_lines, 6, misread, CODEC_U64, UINT32_MAX),
};
const struct codec rpc_appliance_lines_codec =
    CODEC(struct rpc_appliance_lines, "appliance_lines", lines_fields);

static const struct codec_field health_fields[] = {
    CODEC_OPTIONAL(struct rpc_feed_health, 1, source, CODEC_TEXT, RPC_FEED_SOURCE_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 2, files_unread, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 3, is_full, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_feed_health, 4, messages_lost, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 5, connections_cut, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 6, lacks_serial, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_feed_health, 7, failed_syncs, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 8, kept_mib, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 9, unnamed_host, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 10, shifted_serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 11, shift_minutes, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 12, is_ahead, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_feed_health, 13, lines_unread, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 14, unread_host, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 15, stranger, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 16, acceptance, CODEC_TEXT, RPC_ACCEPTANCE_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_feed_health, 17, zoneless_serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
};
const struct codec rpc_feed_health_codec =
    CODEC(struct rpc_feed_health, "feed_health", health_fields);

static const struct codec_field report_fields[] = {
    CODEC_OPTIONAL(struct rpc_appliance_report, 1, feed, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_appliance_report, 2, appliances, CODEC_LIST,
                          RPC_APPLIANCES_MAX, &rpc_appliance_lines_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_appliance_report, 3, health, CODEC_MESSAGE, 0,
                          &rpc_feed_health_codec),
};
const struct codec rpc_appliance_report_codec =
    CODEC(struct rpc_appliance_report, "appliance_report", report_fields);
