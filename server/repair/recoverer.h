/*
 * Recovering: the voters are lost for good and no quorum will come back. The node that is asked
 * looks who is left, refuses while anything better is possible, says what may be lost, and, if told
 * to proceed, orders its succession (succession.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RECOVERER_H
#define SERVER_RECOVERER_H

#include "base/status.h"

struct call;
struct daemon;
struct recoverer;
struct rpc_recover;

/* Its row in musterd/workers.c. */
void recoverer_start(struct daemon *daemon);
void recoverer_stop(struct daemon *daemon);

/* cluster.recover: answers the call. */
void recoverer_begin(struct recoverer *recoverer, struct call *call, const struct rpc_recover *in);

#endif
