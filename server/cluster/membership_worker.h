/*
 * Membership: on the leader, brings raft's configuration into line with the members that the state
 * names, one change at a time, and keeps the voters odd and few. What is to be done next
 * membership_decide.h says.
 *
 * The state decides who is a member; this worker only follows it. So a leader that dies half way
 * leaves nothing that the next one would not see and finish.
 *
 * A leader that is stopped first replaces the voters that are down, and then hands over.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MEMBERSHIP_WORKER_H
#define SERVER_MEMBERSHIP_WORKER_H

#include "membership_decide.h"

struct call;
struct daemon;
struct membership;

/* Its row in musterd/workers.c. */
void membership_start(struct daemon *daemon);
void membership_stop(struct daemon *daemon);

/* Why a member that asked to be let out still is in raft's configuration; may be empty. */
struct slice membership_why_not_out(struct membership *membership, uint64_t node_id);

/* Look again: called once a turn when something was applied, and by the tick. */
void membership_step(struct membership *membership);

/* Nobody else can lead: begin to make a standby a voter that can, and keep it one for a while. False
 * if no standby can. Called again until handing over succeeds. */
bool membership_make_heir(struct membership *membership);

/* On the leader: if this node, which is alive, went away now, would a quorum be left without it? */
bool membership_lets_go(struct membership *membership, uint64_t node_id);

/*
 * For a call that wants a node gone, when membership_lets_go() is against it. If this node has begun to
 * lead so lately that it cannot say yet who else lives, the call is held, and `resume` called as soon as
 * that is known, unless its deadline has answered it. False if there is nothing to wait for, or another
 * call waits.
 */
bool membership_wait(struct membership *membership, uint64_t node_id, struct call *call,
                     void (*resume)(struct call *call));

/* On a leader that is to stop: true when the others can do without it, or cannot be helped. Otherwise
 * the next step towards that is under way: ask again. */
bool membership_lets_stop(struct membership *membership);

/* Whether a leader that began to stop so long ago may still prepare the others. */
bool membership_has_time(const struct membership *membership, uint64_t stopping_ms);

#endif
