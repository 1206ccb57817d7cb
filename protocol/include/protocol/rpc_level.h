/*
 * Requests that release 0.1.0 would misunderstand. It ignores fields that it does not know, so the sender must
 * keep these from it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RPC_LEVEL_H
#define PROTOCOL_RPC_LEVEL_H

#include "protocol/methods.h"
#include "protocol/protocol.h"

/* `params` is the struct of the method's codec. False for new methods: an old node refuses them itself. */
bool rpc_needs_level_2(enum rpc_method method, const void *params);

/* Members of 0.1.0 can keep these, but their leader would take all refused connections for one message, MID 0. */
bool rpc_needs_new_leader(enum rpc_method method, const void *params);

/* Whether release 0.2.0 lacks a key of the search, or would miss records by another form of it. */
bool rpc_search_needs_level_3(const struct rpc_search *search);

/* STATUS_REFUSED if the node would misunderstand such requests. */
MUST_USE struct status rpc_check_level_2(const struct rpc_version *node);

#endif
