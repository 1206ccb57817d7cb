/*
 * Verifying and restoring a snapshot, for `muster setup --restore`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_SNAPSHOT_H
#define CMD_SNAPSHOT_H

#include "cli/cli.h"
#include "protocol/resume_messages.h"

/* Read the file as a restore does. STATUS_REFUSED if the key does not open it, STATUS_CORRUPT if it is damaged. */
MUST_USE struct status cmd_snapshot_verify(struct cli *cli, const char *path, struct slice key,
                                           struct rpc_resumed *out);

/* Restore the file that is the call's argument, without a further question. The exit code. */
int cmd_snapshot_restore(struct cli *cli, struct slice key);

#endif
