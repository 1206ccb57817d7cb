/*
 * The admin RPC's tables about the mailbox for reported mail. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/mailbox_messages.h"

static const struct codec_field settings_fields[] = {
    CODEC_OPTIONAL(struct rpc_mailbox_settings, 1, url, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_mailbox_settings, 2, user, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_mailbox_settings, 3, client_id, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_mailbox_settings, 4, token_url, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_mailbox_settings, 5, scope, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_mailbox_settings, 6, folder, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_mailbox_settings, 7, done_folder, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_mailbox_settings, 8, aside_folder, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_mailbox_settings, 9, no_proxy, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_mailbox_settings, 10, ca, CODEC_TEXT, RPC_MAILBOX_CA_SIZE_MAX),
};
const struct codec rpc_mailbox_settings_codec =
    CODEC(struct rpc_mailbox_settings, "mailbox_settings", settings_fields);

static const struct codec_field enable_fields[] = {
    CODEC_NESTED(struct rpc_mailbox_enable, 1, settings, CODEC_MESSAGE, 0,
                 &rpc_mailbox_settings_codec),
    CODEC_OPTIONAL(struct rpc_mailbox_enable, 2, tenant, CODEC_TEXT, RPC_ID_SIZE_MAX),
    CODEC_FIELD(struct rpc_mailbox_enable, 3, password, CODEC_TEXT, RPC_PASSWORD_SIZE_MAX),
};
const struct codec rpc_mailbox_enable_codec =
    CODEC(struct rpc_mailbox_enable, "mailbox_enable", enable_fields);

static const struct codec_field trial_fields[] = {
    CODEC_NESTED(struct rpc_mailbox_trial, 1, settings, CODEC_MESSAGE, 0,
                 &rpc_mailbox_settings_codec),
    CODEC_FIELD(struct rpc_mailbox_trial, 2, messages, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_mailbox_trial_codec =
    CODEC(struct rpc_mailbox_trial, "mailbox_trial", trial_fields);

static const struct codec_field mailbox_fields[] = {
    CODEC_FIELD(struct rpc_mailbox, 1, enabled, CODEC_BOOL, 1),
    CODEC_NESTED_OPTIONAL(struct rpc_mailbox, 2, settings, CODEC_MESSAGE, 0,
                          &rpc_mailbox_settings_codec),
    CODEC_FIELD(struct rpc_mailbox, 3, matched, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_mailbox, 4, not_junk, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_mailbox, 5, set_aside, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_mailbox, 6, checked_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_mailbox, 7, waiting, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_mailbox, 8, failure, CODEC_MESSAGE, 0, &coded_codec),
    CODEC_NESTED(struct rpc_mailbox, 9, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
    CODEC_OPTIONAL(struct rpc_mailbox, 10, paused_until_ms, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_mailbox_codec = CODEC(struct rpc_mailbox, "mailbox", mailbox_fields);
