/*
 * What the leader does next about the members: pure, so that it is tested by rows and by seed.
 *
 * The state names the members and how many of them shall vote; raft's configuration is to follow.
 * Each call looks at both and names one step, or none when they agree:
 *
 *     who left goes from raft ─► whose data is damaged goes, until it is empty ─► who was admitted is added, gets the data, is confirmed or
 *     rolled back ─► the voters are made as many as are wanted
 *
 * Rule 10: voters are odd and few. A voter that is silent for long is replaced by a standby that
 * has caught up: first the dead one becomes a standby, then the other votes, so that there are never
 * more voters than wanted. When it comes back it stands by. The leader's own vote is never taken.
 *
 * Stopping a machine never costs the others their quorum. To its leader a member is one of three:
 *
 *     lives      it answered within silent_after_ms, and not only in the leader's first last_words_ms:
 *                whoever hands over in order to stop still answers its successor, and is gone then
 *     is gone    the leader has listened for dead_after_ms, and heard nothing of it in all that time
 *     not known  anything else. It keeps the vote that it has, and is counted on by nobody
 *
 * A change of who votes begins only if (a) a quorum of the old voters has answered within an election
 * time-out, (b) those that live are a quorum of the new voters, and (c) one more than that if the
 * number of voters becomes even by one that is added. What that is worth, with n voters, of whom
 * n / 2 + 1 are a quorum:
 *
 *     n even, one added     a quorum is as large as before: whoever could decide still can
 *     n even, one removed   a quorum is one smaller: whoever could decide still can, without that one
 *     n odd, one removed    a quorum is as large as before: whoever could decide without that one still
 *                           can. So it has to be one that is gone, or that is to go
 *     n odd, one added      a quorum is one larger, and by (c) there is one to spare: any one of them may
 *                           stop, the new one too
 *
 * By (b) the change is finished by those that live. If its leader stops half way, the next one has
 * the old voters or the new ones, and a quorum of either lives without it wherever one did before. Left
 * is what no order of single steps avoids: from one voter to three and back there are two for a moment,
 * who need each other; and between the two steps of a replacement the one that is gone would be missed, if it
 * came back just when another voter dies. A leader that stops in good order waits for the second
 * step, and replaces those that are silent before it goes (`stopping`).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MEMBERSHIP_DECIDE_H
#define SERVER_MEMBERSHIP_DECIDE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "consensus/consensus.h"
#include "store/store.h"

struct membership_view {
    const struct member *members; /* Of the state, removed ones included. */
    size_t member_count;
    const struct consensus_status *raft;
    uint64_t self_id;
    uint64_t voters_wanted;   /* Of the state; odd. */
    uint64_t join_timeout_ms; /* A join is undone after so much silence. */
    uint64_t quiet_ms;        /* Since this leader last changed anything, or began to lead. */
    uint64_t last_words_ms;   /* What a leader hears in its first moments proves no life. */
    uint64_t silent_after_ms; /* A node not heard for so long counts for no quorum. */
    uint64_t dead_after_ms;   /* A voter not heard for so long is replaced. */
    bool giving_way; /* This node is about to hand over: another voter must be able to lead. */
    bool stopping;   /* This node is about to stop: the others must be a quorum without it. */
    bool removing;   /* A removal is under way that the state does not show yet. */
};

enum membership_step {
    MEMBERSHIP_NOTHING,
    MEMBERSHIP_ADD,     /* To raft, as spare. */
    MEMBERSHIP_STANDBY, /* Give this role. */
    MEMBERSHIP_VOTER,
    MEMBERSHIP_DROP,      /* From raft. */
    MEMBERSHIP_HAND_OVER, /* This node itself must go: let another lead. */
    MEMBERSHIP_CONFIRM,   /* JOINING to MEMBER: it has caught up. */
    MEMBERSHIP_ROLL_BACK, /* It is JOINING, and has been silent for join_timeout_ms. */
    MEMBERSHIP_OUT,       /* Its data is damaged, and raft has let it go: say so in the state. */
};

struct membership_action {
    enum membership_step step;
    uint64_t node_id;
};

struct membership_action membership_decide(const struct membership_view *view);

/* How many should vote among so many members: the largest odd number up to `wanted`. */
uint64_t membership_voters(uint64_t member_count, uint64_t wanted);

/* May this node, if it is a voter, go at once, before raft drops it: are those that are heard of
 * among the other voters a quorum of them? */
bool membership_may_go(const struct membership_view *view, uint64_t node_id);

/* May this leader stop, and stay a member? Not while the others would be no quorum, and a step of
 * membership_decide(), or a moment more to learn who lives, may help that. */
bool membership_may_stop(const struct membership_view *view);

/* How long a leader that stops may prepare the others. An even number of voters means that a replacement is half done.
 * A new leader may learn only after 1.9 s that one of three voters is silent. If it took that vote and stopped at 2 s,
 * the one voter that is left could never decide again. */
static inline uint64_t membership_stop_limit_ms(uint64_t voter_count)
{
    return voter_count % 2 == 0 ? 4000 : 2000;
}

/* Is it too early to say who lives? What membership_may_go() refuses then it may allow in a moment. */
bool membership_is_new(const struct membership_view *view);

#endif
