/*
 * Dispatch: from a method's name to who answers it.
 *
 * Deny by default: the method table (protocol/protocol.h) is the policy. What a follower cannot answer
 * it passes on to the leader, with the name of who really asked.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DISPATCH_H
#define SERVER_DISPATCH_H

#include "node/call.h"

/*
 * Take a request, whose params are copied. It is answered through `answer`, maybe before this
 * returns. False, with nothing answered, when memory runs out.
 */
bool dispatch(struct daemon *daemon, const struct rpc_frame *frame, const struct caller *caller,
              void *connection, call_answer answer);

/* A new node has nothing true to say before its first entry, and no index before its second, so calls wait for those.
 * This lets them go on when both are applied or overdue, and fails them when the daemon stops. */
void dispatch_early(struct daemon *daemon);

#endif
