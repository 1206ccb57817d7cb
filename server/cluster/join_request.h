/*
 * What a joining node says, and what it makes of the answer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_JOIN_REQUEST_H
#define SERVER_JOIN_REQUEST_H

#include <stdbool.h>

#include "node/identity.h"
#include "protocol/protocol.h"

struct daemon;

/* Flags. */
enum join_question {
    JOIN_CHECK = 1,    /* Only list the obstacles. */
    JOIN_ROUTE = 2,    /* Only name the leader's peer address, if the leader knows this flag. */
    JOIN_AS_RESET = 4, /* Of a check: leave out the registration, which a reset ends. */
    JOIN_REFUSED = 8,  /* A check that tells the leader why this node has given up. */
};

/* Append a whole cluster.admit request for the connection with this binding, with the statement about this
 * node signed by its key. It has the token's secret if the token names no members: wipe it. `remark` is the
 * refusal with JOIN_REFUSED, and otherwise the administrator's reason for --unchecked. */
MUST_USE struct status join_request(struct daemon *daemon, const struct join_token *token,
                                    unsigned question, struct slice remark,
                                    const uint8_t binding[RPC_BINDING_SIZE], struct buffer *out);

/* The identity that follows from the admission: everything but its lineage. STATUS_INVALID when the
 * answer is not complete, STATUS_REFUSED when its CA is not the token's, or the certificate not for this
 * node's key or not of that CA; `staged`
 * is to be released either way. */
MUST_USE struct status join_identity(struct daemon *daemon, const struct join_token *token,
                                     const struct rpc_admitted *admitted, struct identity *staged);

#endif
