/*
 * The admin RPC's tables for a host's duties. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/host_messages.h"
#include "protocol/protocol.h"

static const struct codec_field service_fields[] = {
    CODEC_FIELD(struct rpc_service, 1, unit, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_service, 2, state, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_service, 3, outdated, CODEC_BOOL, 1),
};
const struct codec rpc_service_codec = CODEC(struct rpc_service, "service", service_fields);

static const struct codec_field channel_fields[] = {
    CODEC_FIELD(struct rpc_channel, 1, name, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_channel, 2, sent_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_channel, 3, settled_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_channel, 4, failing, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_channel, 5, reason, CODEC_TEXT, RPC_HOST_TEXT_SIZE_MAX),
};
const struct codec rpc_channel_codec = CODEC(struct rpc_channel, "channel", channel_fields);

static const struct codec_field channel_report_fields[] = {
    CODEC_NESTED(struct rpc_channel_report, 1, channel, CODEC_MESSAGE, 0, &rpc_channel_codec),
    CODEC_FIELD(struct rpc_channel_report, 2, lasts_ms, CODEC_U64, RPC_CHANNEL_LASTS_MS_MAX),
};
const struct codec rpc_channel_report_codec =
    CODEC(struct rpc_channel_report, "channel_report", channel_report_fields);

static const struct codec_field kept_backup_fields[] = {
    CODEC_OPTIONAL(struct rpc_kept_backup, 1, host, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_kept_backup, 2, folder, CODEC_TEXT, RPC_HOST_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_kept_backup, 3, copied_to, CODEC_TEXT, RPC_HOST_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_kept_backup, 4, name, CODEC_TEXT, RPC_HOST_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_kept_backup, 5, node, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_kept_backup, 6, taken_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_kept_backup, 7, read_back_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_kept_backup, 8, state, CODEC_TEXT, RPC_WORD_SIZE_MAX),
};
const struct codec rpc_kept_backup_codec =
    CODEC(struct rpc_kept_backup, "kept_backup", kept_backup_fields);

static const struct codec_field kept_backups_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_kept_backups, 1, backups, CODEC_LIST, RPC_HOST_BACKUPS_MAX,
                          &rpc_kept_backup_codec),
    CODEC_OPTIONAL(struct rpc_kept_backups, 2, left_out, CODEC_U64, UINT32_MAX),
};
const struct codec rpc_kept_backups_codec =
    CODEC(struct rpc_kept_backups, "kept_backups", kept_backups_fields);

static const struct codec_field host_fields[] = {
    CODEC_OPTIONAL(struct rpc_host, 1, state, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_host, 2, set_up, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_host, 3, services, CODEC_LIST, RPC_HOST_SERVICES_MAX,
                          &rpc_service_codec),
    CODEC_OPTIONAL(struct rpc_host, 4, backup_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_host, 5, backup_failed, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_host, 6, copy_failed, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_host, 7, backup_remote, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_host, 8, key_file, CODEC_TEXT, RPC_HOST_TEXT_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_host, 9, channels, CODEC_LIST, RPC_HOST_CHANNELS_MAX,
                          &rpc_channel_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_host, 10, kept, CODEC_MESSAGE, 0, &rpc_kept_backups_codec),
};
const struct codec rpc_host_codec = CODEC(struct rpc_host, "host", host_fields);
