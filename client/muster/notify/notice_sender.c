/*
 * Ranking the members by their channels.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "notice_sender.h"

static const struct rpc_channel *find_channel(const struct rpc_member *member, struct slice name)
{
    const struct rpc_channel *channels = member->host.channels.items;
    for (size_t i = 0; i < member->host.channels.count; i++) {
        if (slice_equal(channels[i].name, name)) {
            return &channels[i];
        }
    }
    return NULL;
}

struct notice_sender notice_sender_choose(const struct rpc_cluster_status *status,
                                          struct slice self, const struct rpc_channel *own)
{
    const struct notice_sender leader = {status->leader, UINT64_MAX};
    struct notice_sender best = leader;
    int best_rank = 0;
    for (size_t i = 0; i < status->members.count; i++) {
        const struct rpc_member *member = &status->members.items[i];
        const bool leads = slice_equal(member->name, status->leader);
        const struct rpc_channel *channel =
            slice_equal(member->name, self) ? own : find_channel(member, own->name);
        if (slice_equal(member->standing, slice_of(NODE_STANDING_REMOVED))) {
            continue;
        }
        /* A leader of 0.4.0 knows of no channels, and its notifier always sends. */
        if (leads && member->host.state.size == 0) {
            return leader;
        }
        if (channel == NULL) {
            continue;
        }
        const int rank = (channel->failing ? 1 : 3) + leads;
        if (rank > best_rank) {
            best = (struct notice_sender){member->name, channel->settled_at_ms};
            best_rank = rank;
        }
    }
    return best;
}
