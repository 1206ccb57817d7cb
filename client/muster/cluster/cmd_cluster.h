/*
 * What `muster cluster join` needs of a reset.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_CLUSTER_H
#define CMD_CLUSTER_H

#include "cli/cli.h"

/* Until a node that left a cluster stands alone and can be asked again. */
void cmd_await_return(struct cli *cli);

/* What a reset throws away, on stderr. */
void cmd_print_discarded(struct cli *cli, const struct rpc_discarded *discarded);

#endif
