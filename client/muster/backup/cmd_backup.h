/*
 * Restoring a snapshot, for `muster setup --restore`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_BACKUP_H
#define CMD_BACKUP_H

#include "cli/cli.h"

/* Restore the file that is the call's argument, without a further question. The exit code. */
int cmd_backup_restore(struct cli *cli, struct slice key);

#endif
