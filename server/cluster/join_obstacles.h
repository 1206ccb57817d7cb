/*
 * Addresses that would keep a join from finishing, in words.
 *
 * A node that is admitted and then cannot be reached waits for join_timeout_s, its token is spent, and the cluster
 * key is replaced. So the addresses are judged before the admission: by the joining node, from its configuration and
 * the token, and by connecting in both directions (join_probe.h, join_route.h).
 *
 * Loopback and wildcard addresses are obstacles only between different hosts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_JOIN_OBSTACLES_H
#define SERVER_JOIN_OBSTACLES_H

#include "base/arena.h"
#include "protocol/protocol.h"

struct call;
struct config;

enum join_port {
    JOIN_PORT_PEER,
    JOIN_PORT_RPC,
    JOIN_PORT_COUNT,
};

struct join_obstacle {
    char what[RPC_TEXT_SIZE_MAX];
    char remedy[RPC_TEXT_SIZE_MAX];
};

/* Begins as zero. One obstacle at most for each port of the joining node and of the leader. */
struct join_obstacles {
    struct join_obstacle all[2 * JOIN_PORT_COUNT];
    size_t count;
};

/* On the joining node: its own loopback or wildcard addresses, if the token names another host. */
void join_obstacles_of_self(struct join_obstacles *obstacles, const struct config *config,
                            const struct join_token *token);

/* On the leader: its own loopback or wildcard addresses, if `joiner_address` is on another host. */
void join_obstacles_of_leader(struct join_obstacles *obstacles, const struct config *config,
                              const char *joiner_address);

/* On the leader: connecting to a port of the joining node ended with `reason`, a code of stream.h. */
void join_obstacles_add_unreached(struct join_obstacles *obstacles, const struct config *config,
                                  enum join_port port, const char *address, struct status reason);

/* On the joining node: connecting to the leader's peer port ended with `reason`. */
void join_obstacles_add_no_route(struct join_obstacles *obstacles, const char *address,
                                 struct status reason);

/* Append them to a list of struct rpc_problem, which then borrows their text. */
void join_obstacles_append(const struct join_obstacles *obstacles, struct arena *arena,
                           union list_of_rpc_problem *problems);

/* Answer the call with all of them, of which there is one at least. */
void join_obstacles_refuse(const struct join_obstacles *obstacles, struct call *call);

/* The same as text. */
void join_obstacles_message(const struct join_obstacles *obstacles, char out[RPC_ERROR_SIZE_MAX]);

/* The error message of a join that reached no member at the token's addresses; `reason` is from ask.h. */
void join_obstacles_explain_token(const struct join_token *token, struct status reason,
                                  char out[RPC_ERROR_SIZE_MAX]);

#endif
