/*
 * The gate: a cluster does no work until it has the feature level STORE_LEVEL_MIN. So handlers and
 * workers may take everything up to that level for granted.
 *
 * Below that level a node applies entries, votes, keeps its membership and announces itself, and
 * the leader raises the level as soon as every member has announced it. Only the workers and chores
 * that say so run (musterd/workers.c, chore.h). A call fails with an error that passes, so feeds
 * wait and lose nothing. The exceptions are the status and metrics, backups, and the ways to get
 * rid of a member that will never announce the level.
 *
 * For example, a, b and c ran release 0.6.0, and only a and b have started with this one. They elect
 * a leader, and a search fails with "the upgrade waits for c". The level rises about a second after
 * c has started too, or after `muster cluster remove c`.
 *
 * A new cluster begins above the gate, and a restore or a recovery passes it in its first entry
 * (repair/succession.c). The level never falls, so an open gate stays open.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_LEVEL_GATE_H
#define SERVER_LEVEL_GATE_H

#include "protocol/methods.h"

struct daemon;

/* False while the node has no state, as a joiner at first. Its calls then go to the leader. */
bool level_gate_is_closed(const struct daemon *daemon);

/* The other members that have not announced STORE_LEVEL_MIN, as in "b, c". Empty if there are none. */
struct slice level_gate_awaited(const struct daemon *daemon, struct arena *arena);

/* STATUS_BUSY if the gate is closed for this method. */
MUST_USE struct status level_gate_check(const struct daemon *daemon, enum rpc_method method);

#endif
