/*
 * Writing a backup only while its disk has room to spare.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "backup_room.h"

#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/vfs.h>

#include "base/disk_room.h"
#include "base/number.h"
#include "cli/cli_output.h"
#include "cli/cmd.h"

#define ZFS_SUPER_MAGIC 0x2FC12FC1U

/* The subvolumes of Btrfs and the datasets of ZFS have device numbers of their own, but share their free space. */
static bool may_share_disk(const char *folder, uint64_t device)
{
    struct stat facts;
    struct statfs system;
    const uint32_t type = statfs(folder, &system) == 0 ? (uint32_t)system.f_type : 0;
    return type == BTRFS_SUPER_MAGIC || type == ZFS_SUPER_MAGIC ||
           (stat(folder, &facts) == 0 && facts.st_dev == device);
}

struct backup_room backup_room_of(const char *folder, const struct rpc_snapshot_folder *told)
{
    struct backup_room room = {0};
    struct statvfs disk;
    if (statvfs(folder, &disk) == 0) {
        room.kept_size = disk_room_kept((uint64_t)disk.f_blocks * disk.f_frsize);
    }
    if (told->disk_kept > 0 && may_share_disk(folder, told->device)) {
        room.kept_size = number_max(room.kept_size, told->disk_kept);
        room.is_shared = true;
    }
    return room;
}

struct status backup_room_write(const struct backup_room *room, int fd, struct slice bytes)
{
    char kept[OUTPUT_TEXT_SIZE];
    struct statvfs disk;
    /* Some file servers tell no size. They refuse the write itself when they are full. */
    if (room->kept_size == 0 || fstatvfs(fd, &disk) != 0 ||
        (uint64_t)disk.f_bavail * disk.f_frsize >= room->kept_size + bytes.size) {
        return cmd_write_all(fd, bytes);
    }
    return fail(STATUS_FULL,
                "the backup does not fit: its disk is full but for %s that must stay free%s\n"
                "Delete the oldest backups, free space there, or choose a folder on another disk.",
                output_size(room->kept_size, kept), room->is_shared ? " for the node's data" : "");
}
