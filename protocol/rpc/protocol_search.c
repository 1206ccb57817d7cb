/*
 * The admin RPC's tables about searches. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/search_answers.h"

static const struct codec_field term_fields[] = {
    CODEC_NESTED(struct rpc_term, 1, values, CODEC_LIST, SEARCH_VALUES_MAX, &rpc_search_key_codec),
    CODEC_OPTIONAL(struct rpc_term, 2, excludes, CODEC_BOOL, 1),
    CODEC_FIELD(struct rpc_term, 3, without, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
};
const struct codec rpc_term_codec = CODEC(struct rpc_term, "term", term_fields);

static const struct codec_field offer_fields[] = {
    CODEC_FIELD(struct rpc_offer, 1, change, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_offer, 2, key, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_offer, 3, value, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_FIELD(struct rpc_offer, 4, query, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_FIELD(struct rpc_offer, 5, count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_offer, 6, at_least, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_offer, 7, requests, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_offer, 8, uncounted, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_offer_codec = CODEC(struct rpc_offer, "offer", offer_fields);

static const struct codec_field explanation_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_explanation, 1, terms, CODEC_LIST, SEARCH_TERMS_MAX,
                          &rpc_term_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_explanation, 2, offers, CODEC_LIST, RPC_OFFERS_MAX,
                          &rpc_offer_codec),
    CODEC_NESTED(struct rpc_explanation, 3, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_explanation_codec =
    CODEC(struct rpc_explanation, "explanation", explanation_fields);
