/*
 * The free space that a backup leaves on its disk.
 *
 * Setup puts the backups on the disk of the data folder. A backup that filled that disk would stop the storing of mail,
 * so the node says how much it needs there (snapshot.folder). Any other disk keeps what base/disk_room.h asks for.
 *
 * The node needs twice disk_reserve_mib and a sixteenth of the store. A folder on Btrfs or ZFS counts as being on the
 * node's disk. A backup that does not fit gives back what it has written, and fails.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BACKUP_ROOM_H
#define BACKUP_ROOM_H

#include "protocol/schema/recovery.h"

/* Zero-initialised, it lets a disk be filled. */
struct backup_room {
    uint64_t kept_size;
    /* The node's data lies on this disk. */
    bool is_shared;
};

struct backup_room backup_room_of(const char *folder, const struct rpc_snapshot_folder *told);

/* Write to an open file on that disk. STATUS_FULL, before anything is written, if that would not leave the room. */
MUST_USE struct status backup_room_write(const struct backup_room *room, int fd,
                                         struct slice bytes);

#endif
