/*
 * The admin RPC's tables about the archive. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/archiving.h"

static const struct codec_field enable_fields[] = {
    CODEC_FIELD(struct rpc_archive_enable, 1, url, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive_enable, 2, prefix, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive_enable, 3, ca, CODEC_TEXT, RPC_ARCHIVE_CA_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive_enable, 4, user, CODEC_TEXT, RPC_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive_enable, 5, password, CODEC_TEXT, RPC_PASSWORD_SIZE_MAX),
};
const struct codec rpc_archive_enable_codec =
    CODEC(struct rpc_archive_enable, "archive_enable", enable_fields);

static const struct codec_field archive_fields[] = {
    CODEC_FIELD(struct rpc_archive, 1, enabled, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_archive, 2, url, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 3, prefix, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 4, user, CODEC_TEXT, RPC_ID_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 5, enabled_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_archive, 6, mark, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_archive, 7, waiting, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 8, archived_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 9, error, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_archive, 10, failing_since_ms, CODEC_U64, UINT64_MAX),
    CODEC_NESTED(struct rpc_archive, 11, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_archive_codec = CODEC(struct rpc_archive, "archive", archive_fields);
