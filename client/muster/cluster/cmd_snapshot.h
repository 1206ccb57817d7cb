/*
 * Restoring a snapshot, for `muster setup --restore`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_SNAPSHOT_H
#define CMD_SNAPSHOT_H

#include "cli/cli.h"

/* Restore the file that is the call's argument, without a further question. The exit code. */
int cmd_snapshot_restore(struct cli *cli, struct slice key);

#endif
