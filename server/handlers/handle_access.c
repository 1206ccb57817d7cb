/*
 * Handlers of access.list and peer.access.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "access/access_review.h"
#include "handlers.h"

struct status handle_access_list(struct call *call, const struct rpc_access_query *in)
{
    access_review_begin(call, *in, true);
    return OK;
}

struct status handle_peer_access(struct call *call, const struct rpc_access_query *in)
{
    access_review_begin(call, *in, false);
    return OK;
}
