/*
 * Views: what the store and consensus know, in the words of the RPC. Used by the handlers of reads.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_VIEWS_H
#define SERVER_VIEWS_H

#include "node/daemon.h"
#include "node/view_text.h"
#include "protocol/protocol.h"

MUST_USE struct status view_members(struct daemon *daemon, struct arena *arena,
                                    const struct consensus_status *raft,
                                    union list_of_rpc_member *out);
MUST_USE struct status view_registration(struct daemon *daemon, struct arena *arena,
                                         struct rpc_registration *out);
/* Whether all records are exported, or were until the export was disabled. A cluster that has not chosen yet, or has
 * never sent a record by its choice, selects threats. */
bool view_export_selects_all(const struct export_view *export);
MUST_USE struct status view_export(struct daemon *daemon, struct arena *arena, bool stale,
                                   struct rpc_export *out);
MUST_USE struct status view_cluster(struct daemon *daemon, struct arena *arena, bool stale,
                                    struct rpc_cluster_status *out);

/* What a member, or this node, has lately told of its host. It is valid for this turn of the loop. */
struct rpc_host view_host(struct daemon *daemon, struct arena *arena, uint64_t node_id);

/* What this node is, by all that it knows: standalone, joining, member, removed. Empty without a readable state. */
struct slice view_standing(struct daemon *daemon, struct arena *arena);

/* The member of that name that was not removed. STATUS_NOT_FOUND says where names are listed. */
MUST_USE struct status view_member_named(struct daemon *daemon, struct arena *arena,
                                         struct slice name, struct member *out);

/* What a node is told that a recovery left behind, in the arena. */
struct slice view_recovery(const struct cluster_view *cluster, struct arena *arena);

struct voter_counts {
    uint64_t all;
    /* A majority of all. */
    uint64_t needed;
    /* Reachable, and able to write. */
    uint64_t writing;
    /* Suspended, or with a full disk. */
    uint64_t refusing;
};

/* As far as this node knows: a leader hears the voters itself, and a follower asks them (cluster/neighbours.h). */
struct voter_counts view_voters(struct daemon *daemon, const struct consensus_status *raft);

#endif
