/*
 * The error message that explains why there is no leader.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/clock.h"
#include "catalogue/cluster.h"
#include "daemon.h"

static size_t append_name(char *out, size_t out_size, size_t used, struct slice name)
{
    int size =
        snprintf(out + used, out_size - used, "%s%.*s", used == 0 ? "" : ", ", SLICE_ARG(name));
    return size < 0 || used + (size_t)size >= out_size ? used : used + (size_t)size;
}

/* A follower has links to the leader only. Until an election has opened the others, a member
 * without a link need not be down. */
static bool has_just_lost_leader(const struct daemon *daemon)
{
    uint64_t since_ms = daemon->leaderless_since_ms;
    return daemon->followed &&
           (since_ms == 0 || clock_monotonic_ms() < since_ms + daemon->config.election_timeout_ms);
}

/* Only a member can tell a node that it was removed while it was down, and those that it knows may be gone too. */
static struct status no_quorum(const struct daemon *daemon, unsigned reached, unsigned voters,
                               const char *down)
{
    if (daemon->leaderless_since_ms != 0 && daemon->leaderless_since_ms == daemon->started_at_ms) {
        return fail_as(STATUS_NO_QUORUM, CODED_NO_QUORUM_SINCE_START(reached, voters, down));
    }
    return fail_as(STATUS_NO_QUORUM, CODED_NO_QUORUM(reached, voters, down));
}

struct status daemon_no_leader(struct daemon *daemon)
{
    struct arena arena = {0};
    char down[100] = "";
    size_t used = 0;
    unsigned voters = 0;
    unsigned reached = 0;
    struct consensus_status *raft = arena_alloc(&arena, 1, sizeof *raft);
    if (daemon->removed) {
        arena_release(&arena);
        return fail_as(STATUS_REFUSED, CODED_NODE_REMOVED());
    }
    consensus_status(daemon->consensus, raft);
    for (size_t i = 0; i < raft->member_count; i++) {
        const struct consensus_member *node = &raft->members[i];
        bool self = node->node_id == daemon->identity.node_id;
        if (node->role != MEMBER_VOTER) {
            continue;
        }
        voters++;
        /* The same test in every role: a leader that steps down must not take back what it said. */
        if (self || node->connected) {
            reached++;
        } else {
            used =
                append_name(down, sizeof down, used, daemon_name_of(daemon, &arena, node->node_id));
        }
    }
    /* A quorum has just voted for it, and has yet to answer its first entry. */
    const bool is_just_elected = raft->event.role == CONSENSUS_LEADER && !raft->event.ready;
    arena_release(&arena);
    if (voters > 0 && reached <= voters / 2 && !is_just_elected && !has_just_lost_leader(daemon)) {
        return no_quorum(daemon, reached, voters, down);
    }
    if (voters == 0) {
        return fail_as(STATUS_NO_QUORUM, CODED_CLUSTER_UNHEARD());
    }
    return fail_as(STATUS_NO_QUORUM, CODED_NO_LEADER());
}
