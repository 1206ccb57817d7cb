/*
 * What a leader keeps for members that catch up (catch_up.c has the follower's end).
 *
 * While a member answers and lacks entries that a cut would remove, the leader does not cut its log: libraft can then
 * send them, or go on after a state transfer. libraft has that log in memory, so it is bounded. Once half of it is used,
 * the rate limit is lifted. Once all is used, the log is cut, and the backlog (catch_up_backlog.c) stands in for it, as
 * it does for a member that is away.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "guard/raft_view.h"
#include "node.h"

#define LOG_MAX_DEFAULT ((size_t)256 << 20U)
/* How often a log that is held is looked at. One that the next entry would cut is looked at in every
 * turn, since a member may return and begin its transfer before that entry. */
#define LOOK_EVERY_MS 100U

/* ---- Who needs the log ---- */

/* Would a cut of the log behind `index` leave this follower, which answers, without the entries that it
 * needs next? */
static bool needs_log(const struct consensus *node, unsigned server, raft_index index)
{
    const struct raft *raft = &node->raft;
    const struct raft_server *row = &raft->configuration.servers[server];
    bool replicates = row->role != RAFT_SPARE || row->id == raft->leader_state.promotee_id;
    return row->id != raft->id && replicates && node_peer_answers(node, row->id) &&
           raft->leader_state.progress[server].match_index < index;
}

static bool somebody_needs_log(const struct consensus *node)
{
    const struct raft *raft = &node->raft;
    unsigned trailing = snapshot_trailing_count(node);
    raft_index cut = raft->last_applied > trailing ? raft->last_applied - trailing : 0;
    for (unsigned i = 0; i < raft->configuration.n; i++) {
        if (needs_log(node, i, cut)) {
            return true;
        }
    }
    return false;
}

/* ---- Holding and cutting the log ---- */

static void hurry(struct consensus *node, bool hurries)
{
    if (node->kept.hurries == hurries || !node->peers_open ||
        node->options.catch_up_rate_max == 0) {
        return;
    }
    node->kept.hurries = hurries;
    peers_set_image_rate(node->peers, hurries ? 0 : node->options.catch_up_rate_max);
    catch_up_say(node, 0,
                 hurries ? "catchup_rate_max_mib is lifted: the log that is kept for a member has "
                           "reached half of catchup_log_max_mib"
                         : "catchup_rate_max_mib applies again");
}

static void look_at_followers(struct consensus *node, bool is_due)
{
    struct kept_log *kept = &node->kept;
    uint64_t now_ms = node_now_ms(node);
    if (!node_is_leader(node) || (!is_due && !kept->is_needed)) {
        kept->is_needed = false;
        kept->look_at_ms = 0;
    } else if (now_ms >= kept->look_at_ms) {
        kept->is_needed = somebody_needs_log(node);
        kept->look_at_ms = kept->is_needed ? now_ms + LOOK_EVERY_MS : 0;
    }
}

bool catch_up_holds_log(struct consensus *node, bool is_due)
{
    struct kept_log *kept = &node->kept;
    size_t size_max = node->options.catch_up_log_max;
    look_at_followers(node, is_due);
    hurry(node, kept->is_needed && (kept->hurries || node->log_size >= size_max / 2));
    return kept->is_needed && node->log_size < size_max;
}

void catch_up_before_cut(struct consensus *node)
{
    catch_up_backlog_copy(node);
    if (node->kept.is_needed && node->kept.backlog.size == 0) {
        catch_up_say(node, 0,
                     "a node does not catch up with what is written: the log is cut, and it will "
                     "need another state transfer (catchup_log_max_mib)");
    }
}

void catch_up_leader_open(struct consensus *node)
{
    if (node->options.catch_up_log_max == 0) {
        node->options.catch_up_log_max = LOG_MAX_DEFAULT;
    }
}
