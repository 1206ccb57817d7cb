/*
 * Doubt about a standing, settled by asking the members, whose answer is linearizable.
 *
 * This node's own: it was admitted and hears nobody, or was a member and hears no leader. A cluster
 * that forgot a node before it came lets it return to the standalone lineage it had; a member that
 * was removed is told so (daemon.removed), and leave.h says what follows.
 *
 * Members that were restored on a new machine are unknown to this node. A join token names them, and vouches for
 * what they say: so whoever brings one settles this node's own standing.
 *
 * A peer's: a node that this node's state does not name, for its state lags behind (it was down while
 * the other joined, or joined again after its removal, and the other leads now) or has not begun. It may speak as a
 * member once a member that is known has vouched for it; without that such a node could never catch up. A voucher
 * holds for some seconds and is asked for anew, for the admission of a node that does not finish its join is rolled back.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DOUBT_H
#define SERVER_DOUBT_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"

struct daemon;
struct doubt;

/* Its row in musterd/workers.c. */
void doubt_start(struct daemon *daemon);
void doubt_step(struct daemon *daemon, uint64_t now_ms);
void doubt_stop(struct daemon *daemon);

/* An operator wants to know: a node without a leader asks about itself at the next tick. */
void doubt_hurry(struct doubt *doubt);
/* The same, asking those whom this join token names, even if there is a leader. One of another cluster says
 * nothing of this node, and changes nothing. STATUS_INVALID: it is no token.
 * With `is_check`, a node that has a leader keeps working: the token may come from a trial restore. */
MUST_USE struct status doubt_hurry_by_token(struct doubt *doubt, struct slice token, bool is_check);
/* Why the last token would have stopped this node, had it not been a check; or empty. */
struct slice doubt_denial(const struct doubt *doubt);
bool doubt_is_hurried(const struct doubt *doubt); /* It has not been answered yet. */

/*
 * Whether the cluster has removed this node, and has all that this node ever acknowledged. A member that this node
 * knows must have said "removed", in this node's own lineage: the removal is then an entry of the same log, behind
 * all that this node has applied. These are not enough:
 *
 *   - This node's own state. A node that has joined again replays its earlier removal.
 *   - A member that has never heard of this node.
 *   - Another lineage. If the cluster was restored from Monday's backup, only its old members have Tuesday's mail.
 */
bool doubt_is_removal_certain(const struct doubt *doubt);

/* A node that keeps calling while this one has long had no leader, and no member to ask about it; or 0. */
uint64_t doubt_refused_caller(const struct doubt *doubt);

#endif
