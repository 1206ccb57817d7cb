/*
 * The fields of cloud.check.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/cloud_check.h"

static const struct codec_field order_fields[] = {
    CODEC_OPTIONAL(struct rpc_probe_order, 1, begin, CODEC_TEXT, RPC_WORD_SIZE_MAX),
};
const struct codec rpc_probe_order_codec =
    CODEC(struct rpc_probe_order, "probe_order", order_fields);

static const struct codec_field row_fields[] = {
    CODEC_FIELD(struct rpc_probe_row, 1, name, CODEC_TEXT, RPC_PROBE_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_probe_row, 2, outcome, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_probe_row, 3, note, CODEC_TEXT, RPC_PROBE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_probe_row, 4, detail, CODEC_TEXT, RPC_PROBE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_probe_row, 5, status, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_probe_row, 6, took_ms, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_probe_row_codec = CODEC(struct rpc_probe_row, "probe_row", row_fields);

static const struct codec_field probe_fields[] = {
    CODEC_OPTIONAL(struct rpc_probe, 1, started_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_probe, 2, done, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_probe, 3, version, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_probe, 4, region, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_probe, 5, calls, CODEC_LIST, RPC_PROBE_ROWS_MAX,
                          &rpc_probe_row_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_probe, 6, questions, CODEC_LIST, RPC_PROBE_ROWS_MAX,
                          &rpc_probe_row_codec),
    CODEC_OPTIONAL(struct rpc_probe, 7, data_left, CODEC_BOOL, 1),
};
const struct codec rpc_probe_codec = CODEC(struct rpc_probe, "probe", probe_fields);
