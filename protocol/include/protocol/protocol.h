/*
 * The admin RPC: its framing, errors, join tokens and roles. protocol/schema has the
 * messages, and methods.h has the methods.
 *
 * Protocol: MessagePack-RPC over a UNIX socket (the caller is who the kernel says) or mutual TLS
 * (the caller is who the certificate says). A request is [0, id, method, [params]] with id a 32-bit
 * number and exactly one params map (an absent or empty array is an empty map), the response
 * [1, id, error, result], error nil or [code, message]. Maps are keyed by field names (codec
 * dialect CODEC_NAMES): unknown fields are ignored, absent optional ones are zero. Times are ms
 * since 1970-01-01 UTC. Requests of one connection may be answered in any order.
 *
 * Every params map may also hold the fields of struct rpc_options.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_PROTOCOL_H
#define PROTOCOL_PROTOCOL_H

#include <stdbool.h>
#include <stdint.h>

#include "base/address.h"
#include "base/codec.h"
#include "base/coded.h"
#include "base/coded_field.h"
#include "base/status.h"
#include "protocol/record.h"
#include "protocol/record_danger.h"
#include "protocol/schema/cluster.h"
#include "protocol/schema/common.h"
#include "protocol/schema/credentials.h"
#include "protocol/schema/export.h"
#include "protocol/schema/host.h"
#include "protocol/schema/records.h"
#include "protocol/schema/recovery.h"
#include "protocol/schema/registration.h"

#define RPC_PROTOCOL_VERSION 1
#define RPC_FRAME_SIZE_MAX (1U << 20U) /* Bytes of one message; a longer one ends the connection. */
#define RPC_DEPTH_MAX 10               /* Containers within each other. */
#define RPC_VALUES_MAX 131072          /* Values in one message: some 1000 records of 100 each. */
#define RPC_FORWARD_SIZE_MAX (RPC_FRAME_SIZE_MAX - 4096U) /* A forwarded call fits one frame. */
#define RPC_ERROR_SIZE_MAX                                                                         \
    2048 /* Bytes of an error's message: every reason to refuse a join at once. */

/*
 * Errors on the wire. Numbers are stable; clients branch on them, people read the message, which
 * says why and what helps. RPC_REFUSED + n carries refusal n of the state (its stable name stands
 * in the message in brackets: "[registered] ..."). Where something helps, the message says so after a
 * newline: "[registered] node b is registered on its own\nRun `muster registration deregister` ...".
 */
enum rpc_error {
    RPC_OK = 0,
    RPC_INVALID = 1, /* The request; retrying unchanged cannot help. */
    RPC_UNKNOWN_METHOD = 2,
    RPC_NOT_FOUND = 3,
    RPC_UNAUTHORIZED = 4,
    RPC_NO_QUORUM = 5,       /* Nothing was changed. */
    RPC_UNREACHABLE = 6,     /* The leader, or the cluster to join, cannot be reached, or another
                                answers there; nothing was changed. */
    RPC_OUTCOME_UNKNOWN = 7, /* It may have taken effect: look before you repeat. */
    RPC_BUSY = 8,            /* A limit was reached; the same request may succeed later. */
    RPC_TIMEOUT = 9,         /* The deadline passed; nothing was changed. */
    RPC_FULL = 10,           /* No space left. */
    RPC_INTERNAL = 11,
    RPC_SUSPENDED = 12, /* The node takes no part for now, its disk failed: nothing was changed. The
                           message begins with the kind in brackets: "[disk-full] ...". */
    RPC_REFUSED = 1000,
};

/* The exit code of a program for an error: 0 ok, 1 error, 2 usage, 3 refused or not found, 4 not
 * reachable or no quorum, 5 not authorised, 6 outcome unknown, 78 bad configuration. */
int rpc_exit_code(enum rpc_error error);
enum rpc_error rpc_error_of_status(enum status_code code);
enum status_code rpc_status_of_error(uint64_t error);

#define RPC_DELETED_TEXT_SIZE 210

/* Add what another answer says. */
void rpc_deleted_add(struct rpc_deleted *all, struct rpc_deleted one);

/* One sentence with times in UTC. False if nothing was deleted. */
bool rpc_deleted_text(struct rpc_deleted deleted, char out[RPC_DELETED_TEXT_SIZE]);

/* ---- cluster ---- */

/* The bytes that a joiner signs: what it says of itself, bound to the token. */
MUST_USE struct status rpc_admit_statement(const struct rpc_admit *admit, struct buffer *out);

/*
 * A join token as text, "muster2." and base64url of: token id (8 bytes), secret (32), CA fingerprint (32),
 * cluster id (16), then up to 5 members, each the size of its RPC address (a byte), the address, and the
 * SHA-256 of its key (32), and a CRC-32C of all before it. The joiner talks to these members alone, and
 * proves that it has the secret without telling it.
 */
#define RPC_JOIN_TOKEN_ADDRESSES_MAX 5
#define RPC_CLUSTER_ID_SIZE 16 /* As bytes; twice as many hexadecimal digits. */
struct join_token {
    uint8_t id[8];
    uint8_t secret[32];
    uint8_t ca_fingerprint[32];
    uint8_t cluster_id[RPC_CLUSTER_ID_SIZE];
    size_t address_count; /* 1 to RPC_JOIN_TOKEN_ADDRESSES_MAX */
    char addresses[RPC_JOIN_TOKEN_ADDRESSES_MAX][128];
    uint8_t keys[RPC_JOIN_TOKEN_ADDRESSES_MAX][32];
};
/* STATUS_FULL: longer than RPC_JOIN_TOKEN_SIZE_MAX; with an address less it may fit. */
MUST_USE struct status join_token_format(const struct join_token *token, struct buffer *out);
/* STATUS_INVALID says what is wrong with it (cut, mistyped, another version), never its content. */
MUST_USE struct status join_token_parse(struct slice text, struct join_token *out);

/* Is this the SHA-256 of the key of a member that the token names? */
bool join_token_names(const struct join_token *token, const uint8_t key_hash[32]);

/* The public half of the key that is derived from a token's secret: what the state keeps of it. */
MUST_USE struct status join_proof_key(const struct join_token *token, uint8_t out[RPC_SECRET_SIZE]);

/* By the secret half, over the connection and the joiner's statement, which has its key. */
MUST_USE struct status join_proof_make(const struct join_token *token, struct slice binding,
                                       struct slice statement, uint8_t out[RPC_PROOF_SIZE]);
bool join_proof_check(struct slice public_key, struct slice binding, struct slice statement,
                      struct slice proof);

/* ---- operators and audit ---- */

/* Begins the lines after an operator's certificates that name the nodes: "muster-node ADDRESS KEY", the
 * key as the SHA-256 of SubjectPublicKeyInfo (DER) in hexadecimal digits. To readers of PEM they are nothing. */
#define RPC_NODE_LINE "muster-node "

/* ---- Roles ---- */

enum rpc_role {
    RPC_ROLE_ANYONE = 0, /* No certificate: cluster.admit alone, which proves itself. */
    RPC_ROLE_VIEWER = 1,
    RPC_ROLE_OPERATOR = 2,
    RPC_ROLE_ADMIN = 3,
    RPC_ROLE_PEER = 4, /* Another member's node certificate: may forward and announce. */
    RPC_ROLE_GATEWAY =
        5,             /* muster-web: may open sessions and see how the node is; below a viewer. */
    RPC_ROLE_FEED = 6, /* muster-feed: may only submit records. */
    RPC_ROLE_HELPDESK = 7, /* May only look up deliveries. */
    RPC_ROLE_MONITOR = 8,  /* An API token that may only read the gateway's metrics. */
};

const char *rpc_role_name(enum rpc_role role);

#endif
