/*
 * The admin RPC's tables about the access log. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/access_messages.h"

static const struct codec_field access_fields[] = {
    CODEC_FIELD(struct rpc_access, 1, position, CODEC_U64, INT64_MAX),
    CODEC_FIELD(struct rpc_access, 2, at_ms, CODEC_U64, INT64_MAX),
    CODEC_OPTIONAL(struct rpc_access, 3, node, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_access, 4, actor, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_access, 5, origin, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_FIELD(struct rpc_access, 6, action, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_access, 7, method, CODEC_TEXT, RPC_METHOD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_access, 8, target, CODEC_TEXT, RPC_ACCESS_TARGET_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_access, 9, since_ms, CODEC_U64, INT64_MAX),
    CODEC_OPTIONAL(struct rpc_access, 10, until_ms, CODEC_U64, INT64_MAX),
};
const struct codec rpc_access_codec = CODEC(struct rpc_access, "access", access_fields);

static const struct codec_field query_fields[] = {
    CODEC_OPTIONAL(struct rpc_access_query, 1, before, CODEC_U64, INT64_MAX),
    CODEC_OPTIONAL(struct rpc_access_query, 2, limit, CODEC_U64, RPC_LIST_MAX),
    CODEC_OPTIONAL(struct rpc_access_query, 3, since_ms, CODEC_U64, INT64_MAX),
    CODEC_OPTIONAL(struct rpc_access_query, 4, until_ms, CODEC_U64, INT64_MAX),
    CODEC_OPTIONAL(struct rpc_access_query, 5, actor, CODEC_TEXT, RPC_ACTOR_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_access_query, 6, text, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_access_query, 7, action, CODEC_TEXT, RPC_WORD_SIZE_MAX),
};
const struct codec rpc_access_query_codec =
    CODEC(struct rpc_access_query, "access_query", query_fields);

static const struct codec_field gap_fields[] = {
    CODEC_FIELD(struct rpc_access_gap, 1, node, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_access_gap, 2, cause, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_access_gap, 3, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_access_gap, 4, count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_access_gap, 5, detail, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
};
const struct codec rpc_access_gap_codec = CODEC(struct rpc_access_gap, "access_gap", gap_fields);

static const struct codec_field accesses_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_accesses, 1, entries, CODEC_LIST, RPC_LIST_MAX,
                          &rpc_access_codec),
    CODEC_OPTIONAL(struct rpc_accesses, 2, next, CODEC_U64, INT64_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_accesses, 3, gaps, CODEC_LIST, RPC_LIST_MAX,
                          &rpc_access_gap_codec),
};
const struct codec rpc_accesses_codec = CODEC(struct rpc_accesses, "accesses", accesses_fields);
