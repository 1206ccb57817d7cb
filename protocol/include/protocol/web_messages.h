/*
 * Messages of the admin RPC about the web gateway: the tokens of its HTTP API, the other credentials
 * that a user has created, the reverse proxy in front of it, and its certificates.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_WEB_MESSAGES_H
#define PROTOCOL_WEB_MESSAGES_H

#include "protocol/protocol.h"

/* A token is this, and RPC_SECRET_SIZE random bytes as base64url. Scanners for leaked secrets can
 * look for it. The gateway passes the bytes on as the option `session`, with `client_address`. */
#define RPC_API_TOKEN_PREFIX "muster_api_"
#define RPC_API_TOKEN_SIZE_MAX 64
#define RPC_API_TOKEN_DAYS 365
#define RPC_API_TOKEN_DAYS_MAX 3650

struct rpc_api_token_create {
    struct slice name;
    struct slice role; /* monitor, helpdesk, viewer, operator or admin */
    uint64_t days;     /* 0: RPC_API_TOKEN_DAYS. */
};
extern const struct codec rpc_api_token_create_codec;

struct rpc_api_token {
    struct slice name;
    struct slice role;
    uint64_t created_at_ms;
    struct slice created_by;
    uint64_t expires_at_ms;
    bool expired;
    struct slice token; /* A secret: from api.token.create alone, once. */
    /* Its last use, to within an hour; 0: none is known. */
    uint64_t used_at_ms;
};
extern const struct codec rpc_api_token_codec;

struct rpc_api_tokens {
    struct codec_list tokens; /* rpc_api_token */
    struct rpc_freshness freshness;
};
extern const struct codec rpc_api_tokens_codec;

#define RPC_GRANT_API_TOKEN "api_token"

struct rpc_grants_query {
    struct slice name;
    struct slice role; /* The role that the user is to get; empty if the user is to be removed. */
};
extern const struct codec rpc_grants_query_codec;

/* A credential that a user has created, and may have kept. It does not end with the user's role. */
struct rpc_grant {
    /* api_token, join_token, member, recovery_key, certificate, password, sso_secret, directory, archive or
     * backup_destination */
    struct slice kind;
    struct slice name;  /* The name of the token, member, key or other user, if there is one. */
    struct coded coded; /* What the grant is, and how to end it. */
};
extern const struct codec rpc_grant_codec;
CODEC_LIST_OF(rpc_grant_list, struct rpc_grant);

struct rpc_grants {
    union rpc_grant_list grants;
    struct codec_list warnings; /* coded */
    struct rpc_freshness freshness;
};
extern const struct codec rpc_grants_codec;

#define RPC_PROXY_SECRET_PREFIX "muster_proxy_"
#define RPC_PROXY_GROUP_SIZE_MAX 512
#define RPC_PROXY_GROUPS_SIZE_MAX 16384 /* Of one user: as much as the headers can hold. */

/* The group that gives each role. A proxy cannot give the role admin. */
struct rpc_proxy_groups {
    struct slice operators;
    struct slice viewers;
    struct slice helpdesk;
    /* The address at which users sign out: a path, or an https URL. */
    struct slice sign_out;
    /* Its operators may delete held mail, which otherwise needs a password. */
    bool allow_delete;
};
extern const struct codec rpc_proxy_groups_codec;

struct rpc_proxy {
    bool enabled;
    struct rpc_proxy_groups groups;
    struct slice secret;            /* Only from the proxy.enable that created it. */
    struct rpc_freshness freshness; /* Only from proxy.status. */
};
extern const struct codec rpc_proxy_codec;

/* What the headers of one request say. */
struct rpc_proxy_claim {
    struct slice secret;
    struct slice name;   /* Empty: the proxy only passes the request on. */
    struct slice groups; /* With commas between them. */
    struct slice origin; /* The client's address. */
};
extern const struct codec rpc_proxy_claim_codec;

/* 0: the gateway has no such certificate, or makes and renews it by itself. */
struct rpc_web_report {
    uint64_t page_not_after_ms;
    uint64_t relay_not_after_ms;
};
extern const struct codec rpc_web_report_codec;

#endif
