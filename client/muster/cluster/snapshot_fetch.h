/*
 * Fetching a backup from the node, with the progress on stderr.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SNAPSHOT_FETCH_H
#define SNAPSHOT_FETCH_H

#include "cli/cli.h"
#include "piece_index.h"
#include "protocol/recovery.h"

/*
 * Write the backup into the empty file `fd`. With `pieces`, a backup of format 4 becomes a night: the pieces that their
 * folder lacks go into new packs there. The exit code, after explaining a failure. Empties the arena of `cli`.
 */
int snapshot_fetch(struct cli *cli, const struct rpc_snapshot_begun *begun, int fd,
                   const struct piece_index *pieces);

#endif
