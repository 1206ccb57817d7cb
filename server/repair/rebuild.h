/*
 * Rebuilding this node's data from the other members (docs/developers/adr/0006-damage.md): in a suspended
 * run it goes through the states of the mark (damage.h), asking the leader over the admin RPC; in a
 * normal run it sees that the node is filled, and removes the mark.
 *
 * Why a forgotten vote and a lost log do no harm. Let D be the damaged voter of n, R the entry that removes D from
 * Raft's configuration, and M the majority of the other n-1 that has R when R is committed. The leader records `out` in
 * an entry after R, and `none` when D asks to return. D empties itself only after the leader has applied `out`, so R is
 * committed by then.
 *
 *   1. No leader without R can be elected. It would need a majority Q of the n, perhaps with D's forgotten vote. Q
 *      without D has at least n/2 (rounded down) of the others, and M has more than half of n-1. Together that is more
 *      than n-1, so they share a node that has R and does not vote for a log without R. A leader with R counts D
 *      neither in votes nor in acknowledgements until it has added D again.
 *   2. What D had acknowledged lies before R in the leader's log, so M has it. Nothing after R counts D.
 *   3. Only the same leader in the same term could believe a late acknowledgement from before the rebuild, after adding
 *      D again with a match index of 0. But D's old connections end when Raft drops D, and its new ones begin after
 *      `none` is applied. Messages of another term are ignored.
 *   4. A late request of an earlier rebuild has no effect. Each rebuild has a random number that is used once, and
 *      `out` and `none` must name that number.
 *   5. A snapshot or an old entry may still name D as a voter, so D may stand or vote while it is being filled. D's log
 *      lacks R, so by the first point neither makes a leader without R.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REBUILD_H
#define SERVER_REBUILD_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

struct daemon;
struct rebuild;

/* Its row in musterd/workers.c. */
void rebuild_start(struct daemon *daemon);
void rebuild_step(struct daemon *daemon, uint64_t now_ms);
void rebuild_stop(struct daemon *daemon);

/* Begin, whether the data is damaged or the operator wants it so. STATUS_REFUSED says why it cannot be;
 * with `check` only that is said. */
MUST_USE struct status rebuild_begin(struct daemon *daemon, bool check);

/* Where it stands, in words; empty when there is nothing to say. */
const char *rebuild_words(const struct rebuild *rebuild);

/* Write the mark for damage that was just found; the caller suspends the node. `index` as in damage.h. */
void rebuild_mark(struct daemon *daemon, struct status reason, uint64_t index);

/* Before the store is opened: read the mark, and look at log and store. STATUS_CORRUPT says what is
 * damaged. The inspector may go on reading the store behind the start. */
MUST_USE struct status rebuild_look(struct daemon *daemon);

#endif
