/*
 * The admin RPC's tables about batches of remedies. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/remedy_batch.h"

#include "protocol/cases.h"

static const struct codec_field item_fields[] = {
    CODEC_FIELD(struct rpc_remedy_item, 1, what, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_remedy_item, 2, type, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_remedy_item, 3, value, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_remedy_item, 4, expires_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_NESTED_OPTIONAL(struct rpc_remedy_item, 5, search, CODEC_MESSAGE, 0,
                          &rpc_quarantine_search_codec),
    CODEC_OPTIONAL(struct rpc_remedy_item, 6, id, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_remedy_item, 7, generation, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_remedy_item, 8, appliance, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_remedy_item, 9, mid, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_remedy_item, 10, sender, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
};
const struct codec rpc_remedy_item_codec =
    CODEC(struct rpc_remedy_item, "remedy_item", item_fields);

static const struct codec_field batch_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_remedy_batch, 1, items, CODEC_LIST, REMEDY_ITEMS_MAX,
                          &rpc_remedy_item_codec),
    CODEC_FIELD(struct rpc_remedy_batch, 2, reason, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_remedy_batch, 3, request_id, CODEC_BYTES, PIVOT_REQUEST_SIZE),
    CASE_OPTIONAL(struct rpc_remedy_batch, 4),
};
const struct codec rpc_remedy_batch_codec =
    CODEC(struct rpc_remedy_batch, "remedy_batch", batch_fields);

static const struct codec_field query_fields[] = {
    CODEC_OPTIONAL(struct rpc_remedy_query, 1, batch, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CASE_OPTIONAL(struct rpc_remedy_query, 2),
};
const struct codec rpc_remedy_query_codec =
    CODEC(struct rpc_remedy_query, "remedy_query", query_fields);

static const struct codec_field progress_fields[] = {
    CODEC_FIELD(struct rpc_remedy_progress, 1, batch, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_remedy_progress, 2, waiting, CODEC_U64, REMEDY_ITEMS_MAX),
    CODEC_FIELD(struct rpc_remedy_progress, 3, done, CODEC_U64, REMEDY_ITEMS_MAX),
    CODEC_FIELD(struct rpc_remedy_progress, 4, failed, CODEC_U64, REMEDY_ITEMS_MAX),
    CODEC_FIELD(struct rpc_remedy_progress, 5, unknown, CODEC_U64, REMEDY_ITEMS_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_remedy_progress, 6, actions, CODEC_LIST, REMEDY_ITEMS_MAX,
                          &rpc_pivot_answer_codec),
    CODEC_NESTED(struct rpc_remedy_progress, 7, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_remedy_progress_codec =
    CODEC(struct rpc_remedy_progress, "remedy_progress", progress_fields);
