/*
 * Saving one backup: fetching it from the node, reading it back from the disk, and only then giving it its name.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BACKUP_SAVE_H
#define BACKUP_SAVE_H

#include "backup_room.h"
#include "cli/cli.h"
#include "night_folder.h"

struct backup_save {
    struct cli *cli;
    const char *path;
    struct backup_room room;
    /* If not NULL, the backup becomes one of these nights, provided that the node makes backups of pieces. Their index
     * gets the new packs. */
    const struct night_folder *nights;

    /* The caller zeroes the rest. The header lives in the arena of `cli`. */
    struct snapshot_header header;
    uint64_t inode;
    /* The node had a quorum, so the backup lacks nothing that was acknowledged. */
    bool has_quorum;
    /* An earlier attempt has stopped in the middle of the node's backup. */
    bool has_abandoned;
    /* The failure of a call to the node; its code is 0 after any other outcome. */
    struct connection_error call_error;
};

/* Nothing is at `path` after a failure but what was there before, so the call may be repeated. STATUS_FULL if the backup
 * does not fit, STATUS_CORRUPT if it reads back damaged. */
MUST_USE struct status backup_save_run(struct backup_save *save);

/* Explain a failure; or show the backup, and record it in the cluster. The exit code. */
int backup_save_report(const struct backup_save *save, struct status status);

#endif
