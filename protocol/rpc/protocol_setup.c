/*
 * The admin RPC's tables for `muster setup`. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/setup_messages.h"

#include "base/text.h"

static const struct codec_field setup_fields[] = {
    CODEC_OPTIONAL(struct rpc_setup, 1, syslog, CODEC_TEXT, RPC_SETUP_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_setup, 2, gateways, CODEC_TEXT, RPC_SETUP_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_setup, 3, timezone, CODEC_TEXT, RPC_SETUP_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_setup, 4, page, CODEC_TEXT, RPC_SETUP_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_setup, 5, notify, CODEC_TEXT, RPC_SETUP_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_setup, 6, smtp, CODEC_TEXT, RPC_SETUP_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_setup, 7, copy_to, CODEC_TEXT, RPC_SETUP_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_setup, 8, page_name, CODEC_TEXT, RPC_SETUP_TEXT_SIZE_MAX),
};
const struct codec rpc_setup_codec = CODEC(struct rpc_setup, "setup", setup_fields);

uint64_t rpc_setup_level(const struct rpc_setup *answers)
{
    return slice_has(answers->gateways, "@") ? RPC_SETUP_SENDERS_LEVEL : 0;
}

static const struct codec_field view_fields[] = {
    CODEC_NESTED(struct rpc_setup_view, 1, setup, CODEC_MESSAGE, 0, &rpc_setup_codec),
    CODEC_NESTED(struct rpc_setup_view, 2, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_setup_view_codec = CODEC(struct rpc_setup_view, "setup_view", view_fields);
