/*
 * What other commands use of `muster pivot`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_PIVOT_H
#define CMD_PIVOT_H

#include "cli/cli.h"
#include "protocol/pivot.h"

/* Print a response action, with its outcome at each gateway. The exit code follows its state. */
int cmd_show_action(struct cli *cli, const struct rpc_pivot_answer *answer);

#endif
