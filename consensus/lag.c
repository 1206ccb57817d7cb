/*
 * How far a member is that catches up by entries.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "lag.h"

#include "base/number.h"
#include "guard/raft_view.h"
#include "node.h"

/* A member that gets nothing for so many election time-outs is not catching up: it is away, or its disk is full. The
 * largest entry takes twelve seconds at 2 Mbit/s. */
#define STALLED_TIMEOUTS 15U

/* Begin anew unless this member was behind already, and is getting on. Returns whether it began. */
static bool begin_if_new(const struct consensus *node, struct lag_meter *lag, uint64_t node_id,
                         uint64_t index)
{
    uint64_t now_ms = node_now_ms(node);
    uint64_t stalled_ms = (uint64_t)STALLED_TIMEOUTS * node->options.election_timeout_ms;
    if (lag->node_id == node_id && index >= lag->index && now_ms - lag->moved_at_ms < stalled_ms) {
        return false;
    }
    *lag = (struct lag_meter){.node_id = node_id,
                              .first_index = index,
                              .index = index,
                              .began_at_ms = now_ms,
                              .moved_at_ms = now_ms};
    return true;
}

/* A lag that is over within an election time-out is no news. */
static struct consensus_transfer describe(const struct consensus *node, const struct lag_meter *lag)
{
    struct peer_transfer figures = {0};
    uint64_t now_ms = node_now_ms(node);
    if (lag->meter.done_size > 0 &&
        now_ms - lag->began_at_ms >= node->options.election_timeout_ms) {
        transfer_meter_read(&lag->meter, now_ms, &figures);
    }
    return (struct consensus_transfer){.node_id = lag->node_id,
                                       .done_size = figures.done_size,
                                       .total_size = figures.total_size,
                                       .rate = figures.rate};
}

/* ---- On the leader ---- */

static bool is_behind(const struct consensus *node, unsigned server)
{
    const struct raft *raft = &node->raft;
    raft_id id = raft->configuration.servers[server].id;
    raft_index match = raft->leader_state.progress[server].match_index;
    return id != raft->id && match < raft->commit_index &&
           (raft_view_entry(raft, match + 1) == NULL ||
            raft_view_size(raft, match, raft->commit_index) > guard_window_size(node->guard, id));
}

static void look_at_member(struct consensus *node, unsigned server)
{
    const struct raft *raft = &node->raft;
    struct lag_meter *lag = &node->lags.members[server];
    raft_id id = raft->configuration.servers[server].id;
    raft_index index = raft->leader_state.progress[server].match_index;
    if (!node_peer_answers(node, id) || !is_behind(node, server) || index == 0 ||
        raft_view_entry(raft, index + 1) == NULL) {
        *lag = (struct lag_meter){0};
        return;
    }
    (void)begin_if_new(node, lag, id, index);
    if (index > lag->index) {
        lag->size += raft_view_size(raft, lag->index, index);
        lag->index = index;
        lag->moved_at_ms = node_now_ms(node);
    }
    transfer_meter_note(&lag->meter, lag->size,
                        lag->size + raft_view_size(raft, index, raft->commit_index),
                        node_now_ms(node));
}

void lag_describe_member(const struct consensus *node, unsigned server,
                         struct consensus_member *out)
{
    const struct lag_meter *lag = &node->lags.members[server];
    out->is_behind = node_is_leader(node) && is_behind(node, server);
    if (out->is_behind && lag->node_id == out->node_id) {
        out->catch_up = describe(node, lag);
        out->catch_up.sending = true;
    }
}

/* ---- On the member ---- */

static void look_at_self(struct consensus *node)
{
    struct lags *lags = &node->lags;
    struct lag_meter *lag = &lags->own;
    struct peers_statistics peers;
    uint64_t index = raft_view_last(&node->raft);
    if (node_leader_is_silent(node) || index >= lags->leader_commit || node->images.held) {
        *lag = (struct lag_meter){0};
        return;
    }
    peers_statistics(node->peers, &peers);
    if (begin_if_new(node, lag, node->raft.id, index)) {
        lags->received_before_size = peers.bytes_received;
    }
    if (index > lag->index) {
        lag->size = peers.bytes_received - lags->received_before_size;
        lag->index = index;
        lag->moved_at_ms = node_now_ms(node);
        uint64_t left_size = lag->size / (index - lag->first_index) * (lags->leader_commit - index);
        transfer_meter_note(&lag->meter, lag->size, lag->size + left_size, node_now_ms(node));
    }
}

struct consensus_transfer lag_describe_own(const struct consensus *node)
{
    return describe(node, &node->lags.own);
}

void lag_tick(struct consensus *node)
{
    if (!node_is_leader(node)) {
        look_at_self(node);
        return;
    }
    node->lags.own = (struct lag_meter){0};
    for (unsigned i = 0; i < node->raft.configuration.n && i < CONSENSUS_NODES_MAX; i++) {
        look_at_member(node, i);
    }
}
