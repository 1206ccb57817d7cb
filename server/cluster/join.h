/*
 * Joining, on the side of the node that joins.
 *
 * Why was a join refused? admission.h lists every refusal and where it is decided; store/apply/refusal.c has the wording.
 *
 * Order matters: the node's own registration is looked at before anything is asked, the
 * node is locked (standing JOINING: it cannot be registered meanwhile), and only then is a cluster
 * asked to admit it, with a statement about that registration signed by its key. When it is
 * admitted a new lineage is staged and the daemon starts again in it. Whatever fails before that
 * unlocks the node and leaves nothing behind; the cluster forgets an admission that is not followed
 * up (doubt.h: and the node finds out).
 *
 * A stolen member cannot intercept a new node. The node talks only to the keys that its token names, and sends a
 * signature for that one connection instead of the token's secret. The leader contacts the node only after it has
 * verified the token (join_probe.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_JOIN_H
#define SERVER_JOIN_H

#include "base/status.h"

struct call;
struct daemon;
struct identity;
struct joiner;
struct rpc_join;

/* Its row in musterd/workers.c. */
void joiner_start(struct daemon *daemon);
void joiner_stop(struct daemon *daemon);

/* cluster.join: answers the call. */
void joiner_begin(struct joiner *joiner, struct call *call, const struct rpc_join *in);

/* Called once a turn when something was applied. */
void joiner_on_applied(struct joiner *joiner);

/* Write `staged` as a new lineage, and make it the current one. */
MUST_USE struct status join_switch_lineage(struct daemon *daemon, struct identity *staged);

#endif
