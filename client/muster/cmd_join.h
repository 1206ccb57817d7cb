/*
 * Joining, for commands that have read the token themselves.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_JOIN_H
#define CMD_JOIN_H

#include "cli.h"

/* As `muster cluster join` with the options of `cli`. The exit code. */
int cmd_join(struct cli *cli, struct slice token);

#endif
