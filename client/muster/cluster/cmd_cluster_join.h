/*
 * Joining, for commands that have read the token themselves.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_CLUSTER_JOIN_H
#define CMD_CLUSTER_JOIN_H

#include "cli/cli.h"

/* As `muster cluster join` with the options of `cli`. The exit code. */
int cmd_join(struct cli *cli, struct slice token);

/* Ask the token's cluster what would keep this member out after a reset. Changes nothing, and fails if the token is
 * refused. A node that is suspended, or older than 0.4.0, cannot ask and lists nothing. */
MUST_USE struct status cmd_join_check_member(struct cli *cli, struct slice token,
                                             struct rpc_joined *out,
                                             struct connection_error *error);

#endif
