/*
 * Neighbours: how the other members are, asked of each of them every few seconds over the admin RPC
 * (node.status), whoever leads. So each node can say of any other that it is suspended and why, or that
 * its disk runs full, and a leader without room knows to whom it can hand over.
 *
 * The answers also compare the members' clocks. A member read its clock at some moment of the round trip, so its
 * offset from this node's is known to half of that. A clock differs if it is certainly more than a minute from the
 * median of all, and agrees again within half a minute. Unless more than half of the clocks agree, nobody can tell
 * which is right, and all are disputed. A member that tells no time is left out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_NEIGHBOURS_H
#define SERVER_NEIGHBOURS_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"
#include "consensus/consensus.h"
#include "protocol/protocol.h"

struct daemon;
struct neighbours;

struct neighbour {
    uint64_t node_id;
    uint64_t told_at_ms; /* Monotonic: of the last answer; 0: none yet. */
    bool suspended;
    char disk[RPC_WORD_SIZE_MAX + 1]; /* ok, low, full */
    char kind[RPC_WORD_SIZE_MAX + 1];
    char reason[RPC_TEXT_SIZE_MAX + 1];
    char remedy[RPC_TEXT_SIZE_MAX + 1];
    uint64_t disk_free;
    uint64_t aside; /* Undelivered records in its saved lives. */
    /* What a rebuild has left there, as in struct rpc_node_status. */
    char damaged_folder[RPC_TEXT_SIZE_MAX + 1];
    uint64_t damaged_size;
    /* 0: it does not tell. */
    uint64_t store_size_max_mib;
    /* Valid until its next answer. */
    struct rpc_host host;
    /* It was asked after the last neighbours_ask_again(). */
    bool is_current;
};

enum neighbour_clock_verdict {
    NEIGHBOUR_CLOCK_UNKNOWN,
    NEIGHBOUR_CLOCK_AGREES,
    NEIGHBOUR_CLOCK_DIFFERS,
    NEIGHBOUR_CLOCK_DISPUTED,
};

struct neighbour_clock {
    enum neighbour_clock_verdict verdict;
    /* Ahead of the majority; if disputed, of the member `other_id`, whose clock is the farthest. */
    int64_t skew_ms;
    uint64_t other_id;
};

#define NEIGHBOUR_FRESH_MS 30000U /* An older answer says nothing. */

/* A clock or a setting is remembered across a reboot, so that its problem does not end and begin again. */
#define NEIGHBOUR_MEMORY_MS 600000U

/* Its row in musterd/workers.c. */
void neighbours_start(struct daemon *daemon);
void neighbours_stop(struct daemon *daemon);

void neighbours_on_tick(struct neighbours *neighbours, uint64_t now_ms);

/* What a node said of itself of late, or NULL. */
const struct neighbour *neighbours_find(const struct neighbours *neighbours, uint64_t node_id);

/* The same within NEIGHBOUR_MEMORY_MS. */
const struct neighbour *neighbours_recall(const struct neighbours *neighbours, uint64_t node_id);

/* The last question to this member got no answer. */
bool neighbours_is_silent(const struct neighbours *neighbours, uint64_t node_id);

/* Ask all members as soon as possible. Until a member answers, what it said is not current. */
void neighbours_ask_again(struct neighbours *neighbours);

/* Of any member, this node included. */
struct neighbour_clock neighbours_clock(const struct neighbours *neighbours, uint64_t node_id);

#endif
