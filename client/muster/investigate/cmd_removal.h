/*
 * Watching a case's removal from mailboxes, for `muster removal` and for a containment.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_REMOVAL_H
#define CMD_REMOVAL_H

#include "cli/cli.h"
#include "protocol/schema/removal.h"

/* Until nothing waits, or the cluster is silent or stands still. `*out` is the last that was seen, without its copies.
 * The exit code: 0 only if each copy is where it was ordered to be. */
int cmd_removal_watch(struct cli *cli, struct slice casebook, struct rpc_removal *out);

/* The counts, and the commands that can follow. */
void cmd_removal_print_summary(struct cli *cli, struct slice casebook,
                               const struct rpc_removal *removal);

#endif
