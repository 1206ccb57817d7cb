/*
 * What `cluster recover` and `backup restore` share: showing the plan, asking for the name, and
 * waiting for the node that starts again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_CLUSTER_RECOVER_H
#define CMD_CLUSTER_RECOVER_H

#include "base/units.h"
#include "cli/cli.h"
#include "protocol/schema/recovery.h"

#define RECOVERY_PATIENCE_MS HOUR_MS /* A large state is copied, and its log read. */
#define RECOVERY_LOOK_MS 500U

/* The plan, or with -o json all of it; the exit code says whether it is refused. */
int recovery_show(struct cli *cli, const struct rpc_recovery *plan);

/* A person at a terminal types the cluster's name; a program has said --yes. */
bool recovery_confirm(struct slice name, int *exit_code);

/* Until the node is back, and what became of it. The exit code. */
int recovery_wait(struct cli *cli, uint64_t lineage, uint64_t patience_ms);

#endif
