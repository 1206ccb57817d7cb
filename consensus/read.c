/*
 * Linearizable reads of a node: read_rounds.h, over its peers and its clock.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "node.h"

static void send_round(void *context, const struct raft_server *server, uint64_t round)
{
    node_io_send_heartbeat(context, server, round, 0);
}

static uint64_t echoed(void *context, raft_id id)
{
    const struct node_peer *peer = node_peer_find(context, id);
    return peer != NULL ? peer->round : 0;
}

struct status consensus_read(struct consensus *consensus, struct read_barrier *barrier,
                             read_barrier_done done)
{
    if (!node_is_leader(consensus)) {
        return fail(STATUS_NOT_LEADER, "this node is not the leader");
    }
    reads_add(&consensus->reads, barrier,
              node_listened_ms(consensus) + consensus->options.election_timeout_ms, done);
    return OK;
}

void read_abandon(struct consensus *node)
{
    reads_abandon(&node->reads);
}

void read_turn(struct consensus *node)
{
    const struct reads_world world = {
        .raft = &node->raft,
        .leads = node_is_leader(node),
        .ready = node_is_ready(node),
        .has_quorum = node->reads.first != NULL && node_has_quorum(node),
        .now_ms = node_listened_ms(node),
        .echoed = echoed,
        .send = send_round,
        .context = node,
    };
    reads_turn(&node->reads, &world);
}

void read_open(struct consensus *node)
{
    reads_open(&node->reads);
}
