/*
 * What `muster status` and `muster cluster resume` show of the retention.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_RETENTION_H
#define CMD_RETENTION_H

#include <stdio.h>

#include "cli/cli.h"
#include "protocol/retention_messages.h"

/* A line for each plan to delete records. */
void cmd_print_plans(struct cli *cli, const struct rpc_retention *retention, FILE *out);

/* How far back the records reach, and how many days fit. */
void cmd_print_retention_line(struct cli *cli, const struct rpc_retention *retention);

#endif
