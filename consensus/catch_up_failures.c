/*
 * State transfers that keep failing, for the status at both ends.
 *
 * The member counts its attempts (catch_up.c), because only the member sees every way in which one can fail, and tells
 * the leader with each new attempt. The connection of a backlog has no frame for that,
 * so the leader itself counts the backlogs that it could not read.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "guard/raft_view.h"
#include "node.h"

/* The member's row, or else a free one. NULL if all are taken: the status then has problems enough. */
static struct consensus_transfer_failure *find_row(struct consensus *node, uint64_t node_id)
{
    struct consensus_transfer_failure *free_row = NULL;
    for (size_t i = 0; i < PEER_IMAGES_MAX; i++) {
        struct consensus_transfer_failure *row = &node->transfer_failures[i];
        if (row->count == 0) {
            free_row = row;
        } else if (row->node_id == node_id) {
            return row;
        }
    }
    return free_row;
}

void catch_up_on_failures_told(void *context, uint64_t node_id, unsigned count,
                               struct status reason)
{
    struct consensus_transfer_failure *row = find_row(context, node_id);
    if (row != NULL) {
        *row = (struct consensus_transfer_failure){
            .node_id = node_id, .sending = true, .count = count, .reason = reason};
    }
}

void catch_up_on_backlog_failed(void *context, uint64_t node_id, struct status reason)
{
    const struct consensus_transfer_failure *row = find_row(context, node_id);
    catch_up_say(context, node_id, reason.message);
    catch_up_on_failures_told(context, node_id, row == NULL ? 0 : row->count + 1, reason);
}

static bool needs_state(const struct consensus *node, uint64_t node_id)
{
    const struct raft *raft = &node->raft;
    for (unsigned i = 0; node_is_leader(node) && i < raft->configuration.n; i++) {
        if (raft->configuration.servers[i].id == node_id) {
            return raft->leader_state.progress[i].match_index + raft_view_count(raft) <
                   raft_view_last(raft);
        }
    }
    return false;
}

void catch_up_failures_turn(struct consensus *node)
{
    for (size_t i = 0; i < PEER_IMAGES_MAX; i++) {
        struct consensus_transfer_failure *row = &node->transfer_failures[i];
        if (row->count > 0 && !needs_state(node, row->node_id)) {
            row->count = 0;
        }
    }
}

void catch_up_failures_list(const struct consensus *node, struct consensus_status *out)
{
    _Static_assert(CONSENSUS_TRANSFERS_MAX > PEER_IMAGES_MAX, "this node's own fits beside them");
    const struct peer_attempts *attempts = &node->images.request.attempts;
    if (node->images.held && attempts->failure_count > 0) {
        out->transfer_failures[out->transfer_failure_count++] =
            (struct consensus_transfer_failure){.node_id = node->images.message.raft.server_id,
                                                .count = attempts->failure_count,
                                                .reason = attempts->failure};
    }
    for (size_t i = 0; i < PEER_IMAGES_MAX; i++) {
        if (node->transfer_failures[i].count > 0) {
            out->transfer_failures[out->transfer_failure_count++] = node->transfer_failures[i];
        }
    }
}
