/*
 * The settings that a restore brings back, for `muster cluster resume` and `muster backup`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_CLUSTER_RESUME_H
#define CMD_CLUSTER_RESUME_H

#include <stdio.h>

#include "cli/cli.h"
#include "protocol/schema/resume.h"

/* A line for each struct rpc_resumed_setting. */
void cmd_print_resumed_settings(struct cli *cli, const union list_of_rpc_resumed_setting *settings,
                                FILE *out);

#endif
