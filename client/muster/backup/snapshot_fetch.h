/*
 * Fetching a backup from the node, with the progress on stderr.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SNAPSHOT_FETCH_H
#define SNAPSHOT_FETCH_H

#include "backup_room.h"
#include "cli/cli.h"
#include "piece_index.h"
#include "protocol/schema/recovery.h"

struct snapshot_target {
    /* An empty file. */
    int fd;
    /* If not NULL, the backup becomes a night: the pieces that this folder lacks go into new packs there. */
    const struct piece_index *pieces;
    struct backup_room room;
};

/* Write the backup to its target. If a call to the node fails, `*call_error` gets a code other than 0. Empties the arena
 * of `cli`. */
MUST_USE struct status snapshot_fetch(struct cli *cli, const struct rpc_snapshot_begun *begun,
                                      const struct snapshot_target *target,
                                      struct connection_error *call_error);

#endif
