/*
 * Measuring the kept files.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_kept.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "base/clock.h"
#include "tail/log_folder.h"

#define MEASURE_EVERY_MS 60000U
#define QUIET_SIZE_MAX (UINT64_C(1) << 30U)

static uint64_t measure(const char *path)
{
    uint64_t size = 0;
    DIR *listing = opendir(path);
    if (listing == NULL) {
        return 0;
    }
    for (const struct dirent *entry = readdir(listing); entry != NULL; entry = readdir(listing)) {
        struct stat info;
        if (fstatat(dirfd(listing), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) == 0 &&
            S_ISREG(info.st_mode)) {
            size += (uint64_t)info.st_size;
        }
    }
    closedir(listing);
    return size;
}

uint64_t feed_kept_check(struct feed_kept *kept, const char *log_folder)
{
    if (clock_monotonic_ms() < kept->next_at_ms) {
        return kept->warned_mib;
    }
    char path[PATH_MAX];
    struct statvfs disk;
    (void)snprintf(path, sizeof path, "%s/" LOG_FOLDER_KEPT_NAME, log_folder);
    const uint64_t size = measure(path);
    const bool is_large = size > QUIET_SIZE_MAX || (statvfs(path, &disk) == 0 &&
                                                    size > (uint64_t)disk.f_bavail * disk.f_frsize);
    const uint64_t mib = is_large ? size >> 20U : 0;
    if (mib > 0 && kept->warned_mib == 0) {
        (void)fprintf(
            stderr,
            "muster-feed: warning: %s has %llu MiB of log files, which are never deleted. "
            "Delete or move those that you do not need to import again\n",
            path, (unsigned long long)mib);
    }
    *kept = (struct feed_kept){mib, clock_monotonic_ms() + MEASURE_EVERY_MS};
    return mib;
}
