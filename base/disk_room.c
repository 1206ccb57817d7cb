/*
 * The room that a large temporary file leaves on its disk.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/disk_room.h"

#include <errno.h>
#include <sys/statvfs.h>

#define KEPT_SHARE 16U

uint64_t disk_room_kept(uint64_t disk_size)
{
    const uint64_t share = disk_size / KEPT_SHARE;
    return share < DISK_ROOM_KEPT ? share : DISK_ROOM_KEPT;
}

struct status disk_room_check(int fd, uint64_t size, const char *path)
{
    struct statvfs disk;
    if (fstatvfs(fd, &disk) != 0) {
        return fail_errno(errno, "look at the disk of %s", path);
    }
    const uint64_t kept = disk_room_kept((uint64_t)disk.f_blocks * disk.f_frsize);
    if ((uint64_t)disk.f_bavail * disk.f_frsize < kept + size) {
        return fail(STATUS_FULL, "the disk is full: writing %s would leave less than %llu MiB free",
                    path, (unsigned long long)(kept >> 20U));
    }
    return OK;
}
