/*
 * The admin RPC's tables about lists of indicators. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/indicators.h"

static const struct codec_field query_fields[] = {
    CODEC_OPTIONAL(struct rpc_indicator_query, 1, text, CODEC_TEXT, INDICATOR_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_indicator_query, 2, more, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_indicator_query, 3, layout, CODEC_U64, RECORD_NUMBER_MAX),
    CODEC_OPTIONAL(struct rpc_indicator_query, 4, since_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct rpc_indicator_query, 5, until_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct rpc_indicator_query, 6, document, CODEC_TEXT,
                   INDICATOR_DOCUMENT_SIZE_MAX),
};
const struct codec rpc_indicator_query_codec =
    CODEC(struct rpc_indicator_query, "indicator_query", query_fields);

static const struct codec_field row_fields[] = {
    CODEC_FIELD(struct rpc_indicator_row, 1, type, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_indicator_row, 2, value, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_FIELD(struct rpc_indicator_row, 3, query, CODEC_TEXT,
                2 * RECORD_KEY_SIZE_MAX + RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_indicator_row, 4, messages, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_indicator_row, 5, requests, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_indicator_row, 6, last_seen_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_indicator_row, 7, at_least, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_indicator_row, 12, mark, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_indicator_row, 8, connections, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_indicator_row_codec =
    CODEC(struct rpc_indicator_row, "indicator_row", row_fields);

static const struct codec_field hits_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_indicator_hits, 1, rows, CODEC_LIST, INDICATOR_ROWS_MAX,
                          &rpc_indicator_row_codec),
    CODEC_OPTIONAL(struct rpc_indicator_hits, 2, unread_count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_indicator_hits, 3, unread, CODEC_TEXTS, INDICATOR_UNREAD_MAX),
    CODEC_OPTIONAL(struct rpc_indicator_hits, 4, rest, CODEC_TEXT, INDICATOR_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_indicator_hits, 5, layout, CODEC_U64, RECORD_NUMBER_MAX),
    CODEC_NESTED(struct rpc_indicator_hits, 6, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_indicator_hits_codec =
    CODEC(struct rpc_indicator_hits, "indicator_hits", hits_fields);
