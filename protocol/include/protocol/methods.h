/*
 * The methods of the admin RPC, made from method_table.h. Include this only where a method is named: every file that
 * does is compiled again when the table changes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_METHODS_H
#define PROTOCOL_METHODS_H

#include "protocol/method_table.h"
#include "protocol/protocol.h"

enum rpc_method {
#define ROW(method, ...) method,
    RPC_METHODS(ROW)
#undef ROW
    /* clang-format off */
    RPC_PEER_FORWARD, /* Dispatch unwraps it. */
    RPC_METHOD_COUNT,
    /* clang-format on */
};

enum rpc_routing {
    RPC_HERE,   /* Answered by the node that is asked. */
    RPC_READ,   /* By the leader, linearizable; here if stale. */
    RPC_LEADER, /* By the leader: it changes the state. */
};

/* When a suspended node answers a method. */
enum rpc_when {
    RPC_WHEN_NEVER,
    RPC_WHEN_STALE,   /* Its state can be read, and a stale answer was asked for. */
    RPC_WHEN_STATE,   /* Its state can be read. */
    RPC_WHEN_DAMAGED, /* Its data is damaged, but not its identity. */
    RPC_WHEN_ALWAYS,
};

struct rpc_method_row {
    const char *name; /* "cluster.status" */
    const struct codec *params;
    const struct codec *result;
    enum rpc_role role; /* Least one; deny by default. */
    enum rpc_routing routing;
    enum rpc_when suspended;
    bool web;            /* The web gateway passes it on. */
    bool needs_password; /* Through the gateway, unless the call is a trial. */
    bool secret_params;  /* Never traced; wiped after use. */
    bool secret_result;  /* The same. */
    const char *summary; /* One sentence. */
};

extern const struct rpc_method_row rpc_methods[RPC_METHOD_COUNT];

const char *rpc_routing_name(enum rpc_routing routing);

/*
 * Whether a caller of that role may call the method. Roles from viewer to admin are each worth the
 * ones below; a peer is none of them: it may forward a call, and compare digests and positions; nor is
 * the gateway, whose own calls open sessions and read counters, nor a feed, which submits records and
 * asks for the version of the node that is to understand them.
 */
bool rpc_role_allows(enum rpc_role caller, enum rpc_method method);

/* RPC_METHOD_COUNT if there is none of that name. */
enum rpc_method rpc_method_find(struct slice name);

#endif
