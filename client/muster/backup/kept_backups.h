/*
 * The backups that a folder keeps and their copies, with what their last reading found. No backup is read for this.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef KEPT_BACKUPS_H
#define KEPT_BACKUPS_H

#include "cli/cli.h"

/* `out` gets struct rpc_kept_backup, the newest first. They live in the arena. */
MUST_USE struct status kept_backups_list(const char *folder, struct arena *arena,
                                         union list_of_rpc_kept_backup *out);

/* Tell the node of them, for the web interface. Nothing depends on that, so a failure is ignored. */
void kept_backups_report(struct cli *cli, const char *folder);

#endif
