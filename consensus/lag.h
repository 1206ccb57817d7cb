/*
 * How far a member is that catches up by the log or a backlog, for the status at both ends. A state transfer has figures of its own.
 *
 * A member is *behind* while it lacks more committed entries than its window lets out at once (guard/guard_window.c).
 * The leader counts the bytes. The member knows only how many entries it lacks, and estimates their size from those that
 * have arrived.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef LAG_H
#define LAG_H

#include <raft.h>
#include <stdbool.h>
#include <stdint.h>

#include "consensus/consensus.h"
#include "peers/transfer_meter.h"

/* Zero-initialised, nobody is behind. */
struct lag_meter {
    uint64_t node_id;
    /* The member had the entries up to `first_index` when it was first seen to be behind, and has those up to `index`. */
    uint64_t first_index;
    uint64_t index;
    uint64_t began_at_ms;
    uint64_t moved_at_ms;
    /* Bytes of the entries between the two. */
    uint64_t size;
    struct transfer_meter meter;
};

struct lags {
    /* On a leader, by the place in the configuration. */
    struct lag_meter members[CONSENSUS_NODES_MAX];
    /* On a follower, with the highest commit index that a leader has told, and the bytes of entries taken since `own`
     * began. */
    struct lag_meter own;
    uint64_t leader_commit;
    uint64_t taken_size;
    /* See consensus_is_filling(). */
    bool is_filling;
};

void lag_on_entries(struct consensus *node, const struct raft_append_entries *message);

/* With each tick. */
void lag_tick(struct consensus *node);

/* Set `is_behind` and `catch_up` of the member at this place of the configuration. */
void lag_describe_member(const struct consensus *node, unsigned server,
                         struct consensus_member *out);

/* Zero unless this node catches up. */
struct consensus_transfer lag_describe_own(const struct consensus *node);

#endif
