/*
 * What is wrong, and what to do about it: the last part of `cluster status`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PROBLEMS_H
#define SERVER_PROBLEMS_H

#include "node/daemon.h"
#include "protocol/protocol.h"

/* Fill out->problems from everything else in `out`. */
void problems_list(struct daemon *daemon, struct arena *arena, const struct consensus_status *raft,
                   struct rpc_cluster_status *out);

/* Leave only the kind and severity of each problem: their words and values may quote mail. */
void problems_withhold_words(struct rpc_cluster_status *view, struct arena *arena);

#endif
