/*
 * The admin RPC's tables about the directory. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/directory_messages.h"

static const struct codec_field settings_fields[] = {
    CODEC_FIELD(struct rpc_directory_settings, 1, url, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_directory_settings, 2, user, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_directory_settings, 3, base, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_directory_settings, 4, attribute, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_directory_settings, 5, filter, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_directory_settings, 6, active_directory, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_directory_settings, 7, admins, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_directory_settings, 8, operators, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_directory_settings, 9, viewers, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_directory_settings, 10, recheck_s, CODEC_U64,
                   RPC_DIRECTORY_RECHECK_MAX_S),
    CODEC_OPTIONAL(struct rpc_directory_settings, 11, helpdesk, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
};
const struct codec rpc_directory_settings_codec =
    CODEC(struct rpc_directory_settings, "directory_settings", settings_fields);

static const struct codec_field enable_fields[] = {
    CODEC_NESTED(struct rpc_directory_enable, 1, settings, CODEC_MESSAGE, 0,
                 &rpc_directory_settings_codec),
    CODEC_OPTIONAL(struct rpc_directory_enable, 2, ca, CODEC_TEXT, RPC_DIRECTORY_CA_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_directory_enable, 3, password, CODEC_TEXT, RPC_PASSWORD_SIZE_MAX),
};
const struct codec rpc_directory_enable_codec =
    CODEC(struct rpc_directory_enable, "directory_enable", enable_fields);

static const struct codec_field directory_fields[] = {
    CODEC_FIELD(struct rpc_directory, 1, enabled, CODEC_BOOL, 1),
    CODEC_NESTED(struct rpc_directory, 2, settings, CODEC_MESSAGE, 0,
                 &rpc_directory_settings_codec),
    CODEC_OPTIONAL(struct rpc_directory, 3, error, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_directory, 4, failure, CODEC_MESSAGE, 0, &coded_codec),
};
const struct codec rpc_directory_codec = CODEC(struct rpc_directory, "directory", directory_fields);
