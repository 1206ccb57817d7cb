/*
 * The fields of relay.tile and relay.refer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/relay.h"

static const struct codec_field relay_tile_fields[] = {
    CODEC_FIELD(struct rpc_relay_tile, 1, authorization, CODEC_TEXT, RELAY_AUTHORIZATION_SIZE),
    CODEC_OPTIONAL(struct rpc_relay_tile, 2, tile, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_relay_tile, 3, period, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_relay_tile, 4, content, CODEC_BOOL, 1),
};
const struct codec rpc_relay_tile_codec =
    CODEC(struct rpc_relay_tile, "relay_tile", relay_tile_fields);

static const struct codec_field relay_data_fields[] = {
    CODEC_FIELD(struct rpc_relay_data, 1, data, CODEC_TEXT, RELAY_ANSWER_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_relay_data, 2, missing, CODEC_MESSAGE, 0, &rpc_missing_codec),
};
const struct codec rpc_relay_data_codec =
    CODEC(struct rpc_relay_data, "relay_data", relay_data_fields);
