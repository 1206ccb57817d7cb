/*
 * Handing a batch of remedies to the leader, and watching its progress.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef REMEDY_PROGRESS_H
#define REMEDY_PROGRESS_H

#include "cli/cli.h"
#include "protocol/remedy_batch.h"

/* Read it once. An empty query only checks that the cluster takes batches. The exit code. */
int remedy_progress_read(struct cli *cli, const struct rpc_remedy_query *query,
                         struct rpc_remedy_progress *out);

/* Send the batch, and wait out a change of leader. STATUS_UNKNOWN if the cluster may have it. */
MUST_USE struct status remedy_progress_start(struct cli *cli, enum rpc_method method,
                                             const struct rpc_remedy_batch *batch,
                                             struct rpc_remedy_progress *out,
                                             struct connection_error *error);

/* Until nothing waits, or the cluster is silent or stands still. `progress` is the last that was seen. */
void remedy_progress_watch(struct cli *cli, struct rpc_remedy_progress *progress);

/* "3 of 4 actions completed, 1 failed." */
const char *remedy_progress_summary(struct cli *cli, const struct rpc_remedy_progress *progress);

/* "esa2: it has no dictionary muster_senders", for each gateway that has something to say. */
struct slice remedy_progress_detail(struct cli *cli, const struct rpc_pivot_answer *answer);

int remedy_progress_exit_code(const struct rpc_remedy_progress *progress);

#endif
