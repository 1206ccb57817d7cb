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

/* Bytes of the committed entries after `index`. */
static uint64_t size_after(const struct consensus *node, uint64_t index)
{
    const struct raft *raft = &node->raft;
    return raft_view_entry(raft, index + 1) != NULL
               ? raft_view_size(raft, index, raft->commit_index)
               : backlog_size_after(&node->kept.backlog, index);
}

/* Bytes of a part of the backlog that have gone out to this member, while the rest follows. */
static uint64_t backlog_sent_size(const struct consensus *node, raft_id id)
{
    struct peer_transfer transfers[PEER_TRANSFERS_MAX];
    size_t count = peers_transfers(node->peers, transfers);
    for (size_t i = 0; i < count; i++) {
        if (transfers[i].node_id == id && transfers[i].is_backlog) {
            return transfers[i].done_size;
        }
    }
    return 0;
}

/* The last entry that a member has, if it answers and gets the next ones from the log or the backlog; else 0. */
static uint64_t find_place(const struct consensus *node, unsigned server)
{
    const struct raft *raft = &node->raft;
    raft_id id = raft->configuration.servers[server].id;
    raft_index match = raft->leader_state.progress[server].match_index;
    if (!node_peer_answers(node, id) || !is_behind(node, server)) {
        return 0;
    }
    uint64_t backlog_index = node_peer_find(node, id)->backlog_index;
    if (backlog_index > 0 && backlog_index >= match) {
        return backlog_index;
    }
    return raft_view_entry(raft, match + 1) != NULL ? match : 0;
}

static void look_at_member(struct consensus *node, unsigned server)
{
    struct lag_meter *lag = &node->lags.members[server];
    raft_id id = node->raft.configuration.servers[server].id;
    uint64_t index = find_place(node, server);
    if (index == 0) {
        *lag = (struct lag_meter){0};
        return;
    }
    (void)begin_if_new(node, lag, id, index);
    uint64_t left_size = size_after(node, index);
    if (index > lag->index) {
        lag->size += number_minus(size_after(node, lag->index), left_size);
        lag->index = index;
    }
    uint64_t done_size = number_max(lag->meter.done_size, lag->size + backlog_sent_size(node, id));
    if (done_size > lag->meter.done_size) {
        lag->moved_at_ms = node_now_ms(node);
    }
    transfer_meter_note(&lag->meter, done_size, number_max(done_size, lag->size + left_size),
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

void lag_on_entries(struct consensus *node, const struct raft_append_entries *message)
{
    node->lags.leader_commit = number_max(node->lags.leader_commit, message->leader_commit);
    for (unsigned i = 0; i < message->n_entries; i++) {
        node->lags.taken_size += message->entries[i].buf.len;
    }
}

static void look_at_self(struct consensus *node)
{
    const struct machine *machine = &node->options.machine;
    const struct images *images = &node->images;
    struct lags *lags = &node->lags;
    struct lag_meter *lag = &lags->own;
    uint64_t index =
        number_max(raft_view_last(&node->raft), machine->applied_index(machine->context));
    if (node_leader_is_silent(node) || index >= lags->leader_commit ||
        (images->fetching && images->request.kind == PEER_PIECES)) {
        *lag = (struct lag_meter){0};
        return;
    }
    if (begin_if_new(node, lag, node->raft.id, index)) {
        lags->taken_size = 0;
    }
    if (images->fetching && images->request.kind == PEER_BACKLOG) {
        lag->moved_at_ms = node_now_ms(node);
    }
    if (index > lag->index) {
        lag->size = lags->taken_size;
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

bool consensus_is_filling(const struct consensus *consensus)
{
    return consensus->lags.is_filling;
}

void lag_tick(struct consensus *node)
{
    const uint64_t commit_index = node->lags.leader_commit;
    if (node_is_leader(node) || (commit_index > 0 && node->raft.last_applied >= commit_index)) {
        node->lags.is_filling = false;
    }
    if (!node_is_leader(node)) {
        look_at_self(node);
        return;
    }
    node->lags.own = (struct lag_meter){0};
    for (unsigned i = 0; i < node->raft.configuration.n && i < CONSENSUS_NODES_MAX; i++) {
        look_at_member(node, i);
    }
}
