/*
 * The admin RPC's tables about the web gateway. How they are written: see protocol_common.c.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/web_messages.h"

static const struct codec_field create_fields[] = {
    CODEC_FIELD(struct rpc_api_token_create, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_api_token_create, 2, role, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_api_token_create, 3, days, CODEC_U64, RPC_API_TOKEN_DAYS_MAX),
};
const struct codec rpc_api_token_create_codec =
    CODEC(struct rpc_api_token_create, "api_token_create", create_fields);

static const struct codec_field token_fields[] = {
    CODEC_FIELD(struct rpc_api_token, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_FIELD(struct rpc_api_token, 2, role, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct rpc_api_token, 3, created_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct rpc_api_token, 4, created_by, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_FIELD(struct rpc_api_token, 5, expires_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct rpc_api_token, 6, expired, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct rpc_api_token, 7, token, CODEC_TEXT, RPC_API_TOKEN_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_api_token, 8, used_at_ms, CODEC_U64, UINT64_MAX),
};
const struct codec rpc_api_token_codec = CODEC(struct rpc_api_token, "api_token", token_fields);

static const struct codec_field tokens_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_api_tokens, 1, tokens, CODEC_LIST, RPC_LIST_MAX,
                          &rpc_api_token_codec),
    CODEC_NESTED(struct rpc_api_tokens, 2, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_api_tokens_codec = CODEC(struct rpc_api_tokens, "api_tokens", tokens_fields);

static const struct codec_field grants_query_fields[] = {
    CODEC_OPTIONAL(struct rpc_grants_query, 1, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_grants_query, 2, role, CODEC_TEXT, RPC_WORD_SIZE_MAX),
};
const struct codec rpc_grants_query_codec =
    CODEC(struct rpc_grants_query, "grants_query", grants_query_fields);

static const struct codec_field grant_fields[] = {
    CODEC_FIELD(struct rpc_grant, 1, kind, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_grant, 2, name, CODEC_TEXT, RPC_NAME_SIZE_MAX),
    CODEC_NESTED(struct rpc_grant, 3, coded, CODEC_MESSAGE, 0, &coded_codec),
};
const struct codec rpc_grant_codec = CODEC(struct rpc_grant, "grant", grant_fields);

static const struct codec_field grants_fields[] = {
    CODEC_NESTED_OPTIONAL(struct rpc_grants, 1, grants, CODEC_LIST, RPC_LIST_MAX, &rpc_grant_codec),
    CODEC_NESTED_OPTIONAL(struct rpc_grants, 2, warnings, CODEC_LIST, RPC_LIST_MAX, &coded_codec),
    CODEC_NESTED(struct rpc_grants, 3, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_grants_codec = CODEC(struct rpc_grants, "grants", grants_fields);

static const struct codec_field groups_fields[] = {
    CODEC_OPTIONAL(struct rpc_proxy_groups, 1, operators, CODEC_TEXT, RPC_PROXY_GROUP_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_proxy_groups, 2, viewers, CODEC_TEXT, RPC_PROXY_GROUP_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_proxy_groups, 3, helpdesk, CODEC_TEXT, RPC_PROXY_GROUP_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_proxy_groups, 4, sign_out, CODEC_TEXT, RPC_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_proxy_groups, 5, allow_delete, CODEC_BOOL, 1),
};
const struct codec rpc_proxy_groups_codec =
    CODEC(struct rpc_proxy_groups, "proxy_groups", groups_fields);

static const struct codec_field proxy_fields[] = {
    CODEC_FIELD(struct rpc_proxy, 1, enabled, CODEC_BOOL, 1),
    CODEC_NESTED(struct rpc_proxy, 2, groups, CODEC_MESSAGE, 0, &rpc_proxy_groups_codec),
    CODEC_OPTIONAL(struct rpc_proxy, 3, secret, CODEC_TEXT, RPC_PASSWORD_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct rpc_proxy, 4, freshness, CODEC_MESSAGE, 0, &rpc_freshness_codec),
};
const struct codec rpc_proxy_codec = CODEC(struct rpc_proxy, "proxy", proxy_fields);

static const struct codec_field claim_fields[] = {
    CODEC_FIELD(struct rpc_proxy_claim, 1, secret, CODEC_TEXT, RPC_PASSWORD_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_proxy_claim, 2, name, CODEC_BYTES, RPC_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct rpc_proxy_claim, 3, groups, CODEC_BYTES, RPC_PROXY_GROUPS_SIZE_MAX),
    CODEC_FIELD(struct rpc_proxy_claim, 4, origin, CODEC_TEXT, RPC_ORIGIN_SIZE_MAX),
};
const struct codec rpc_proxy_claim_codec =
    CODEC(struct rpc_proxy_claim, "proxy_claim", claim_fields);

static const struct codec_field report_fields[] = {
    CODEC_OPTIONAL(struct rpc_web_report, 1, page_not_after_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct rpc_web_report, 2, relay_not_after_ms, CODEC_U64, RECORD_TIME_MAX_MS),
};
const struct codec rpc_web_report_codec = CODEC(struct rpc_web_report, "web_report", report_fields);
