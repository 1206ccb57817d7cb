/*
 * Leaving, on the side of the node that leaves: another leads first if it leads, the leader is
 * asked to remove it, and it starts again as a standalone node.
 *
 * A node that another member has removed comes to the same end by itself, once that is certain (doubt.h). Otherwise it
 * keeps its data until `cluster reset` or `cluster join`, because it may have the only copy of some records.
 *
 * From the moment it knows until `cluster init` or `cluster join`, the node is *out*. It takes no logs, so that they stay
 * in the feeds' spools, and it shows its data only to an administrator at its socket (rpc/dispatch.c).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_LEAVE_H
#define SERVER_LEAVE_H

#include "base/status.h"

struct call;
struct daemon;
struct leaver;
struct rpc_reset;

/* Its row in musterd/workers.c. */
void leaver_start(struct daemon *daemon);
void leaver_step(struct daemon *daemon, uint64_t now_ms);
void leaver_stop(struct daemon *daemon);

/* cluster.leave: answers the call. */
void leaver_begin(struct leaver *leaver, struct call *call);

/* cluster.reset: the same end without the cluster, for a node that it removed or left behind. A node
 * that has a leader is refused; one that has none asks the members first, and is refused unless one
 * of them says that it is gone. Answers the call. */
void leaver_reset(struct leaver *leaver, struct call *call, const struct rpc_reset *in);

/* Whether this node has erased its copy of a cluster, and has not formed or joined another. */
bool leave_has_left(const struct daemon *daemon);

/* The same, or it knows that it was removed and still has its copy. */
bool leave_is_out(const struct daemon *daemon);

/*
 * This node is no longer a member: begin a fresh standalone lineage, wipe the secrets of the
 * cluster, and start again in it. `is_left_behind`: by a recovery or a restore, so that this node
 * may know of registrations that the cluster does not (store/leftover.h).
 */
MUST_USE struct status leave_become_standalone(struct daemon *daemon, bool is_left_behind);

#endif
