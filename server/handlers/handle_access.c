/*
 * Handlers of access.list and peer.access.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "access/access_review.h"
#include "handlers.h"

void handle_access_list(struct call *call)
{
    access_review_begin(call, true);
}

void handle_peer_access(struct call *call)
{
    access_review_begin(call, false);
}
