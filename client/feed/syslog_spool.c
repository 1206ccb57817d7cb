/*
 * Writing the spool.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "syslog_spool.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "tail/log_files.h"

#define PREFIX "syslog.@"
#define SPARE_NAME ".spare"
#define SPARE_SHARE 32
#define NODE_RESERVE_DEFAULT_MIB 64 /* As in musterd. */

/* Bytes of all files that are there. */
static struct status measure(struct syslog_spool *spool)
{
    DIR *folder = opendir(spool->folder);
    if (folder == NULL) {
        return fail_errno(errno, "open folder %s", spool->folder);
    }
    spool->size = 0;
    for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        struct stat info;
        if (strncmp(entry->d_name, PREFIX, strlen(PREFIX)) == 0 &&
            fstatat(dirfd(folder), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) == 0) {
            spool->size += (uint64_t)info.st_size;
        }
    }
    closedir(folder);
    return OK;
}

/* The feed may not ask the node, and needs the number most while the node is down. */
static uint64_t node_reserve(void)
{
    char line[512];
    char digits[8];
    uint64_t mib = NODE_RESERVE_DEFAULT_MIB;
    FILE *config = fopen(SYSLOG_NODE_CONFIG, "re");
    while (config != NULL && fgets(line, sizeof(line), config) != NULL) {
        if (sscanf(line, " disk_reserve_mib%*[ \t=\"']%7[0-9]", digits) == 1) {
            mib = strtoull(digits, NULL, 10);
        }
    }
    if (config != NULL) {
        (void)fclose(config);
    }
    return mib << 20U;
}

static bool spare_path(const struct syslog_spool *spool, char out[PATH_MAX])
{
    return snprintf(out, PATH_MAX, "%s/" SPARE_NAME, spool->folder) < PATH_MAX;
}

/* Not at the cost of the reserve. A failure is not retried: not every file system can allocate. */
static void make_spare(struct syslog_spool *spool, const struct statvfs *disk)
{
    char path[PATH_MAX];
    uint64_t size = (uint64_t)disk->f_blocks * disk->f_frsize / SPARE_SHARE;
    size = size < SYSLOG_DRAIN_SIZE_MAX ? size : SYSLOG_DRAIN_SIZE_MAX;
    if (spool->has_spare || (uint64_t)disk->f_bavail * disk->f_frsize < spool->reserve + 2 * size) {
        return;
    }
    spool->has_spare = true;
    int file = spare_path(spool, path)
                   ? open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600)
                   : -1;
    if (file >= 0) {
        (void)fallocate(file, 0, 0, (off_t)size);
        close(file);
    }
}

struct status syslog_spool_open(const char *folder, uint64_t size_max, uint64_t reserve,
                                struct syslog_spool *out)
{
    struct statvfs disk;
    *out = (struct syslog_spool){
        .folder = folder, .size_max = size_max, .reserve = reserve, .file = -1};
    if ((mkdir(folder, 0700) != 0 && errno != EEXIST) || statvfs(folder, &disk) != 0) {
        return fail_errno(errno, "create folder %s", folder);
    }
    (void)failed(file_sync_folder_of(folder)); /* Not every file system can. */
    if (reserve == SYSLOG_RESERVE_OF_NODE) {
        uint64_t half = (uint64_t)disk.f_blocks * disk.f_frsize / 2;
        uint64_t wanted = 2 * node_reserve();
        out->reserve = wanted < half ? wanted : half;
    }
    make_spare(out, &disk);
    return measure(out);
}

/* The time that begin_file() has put into a name; 0 if it is no such name. */
static uint64_t time_of_name(const char *name)
{
    const bool is_ours = strlen(name) == strlen(PREFIX "20260302T100000.123") &&
                         strncmp(name, PREFIX, strlen(PREFIX)) == 0;
    return is_ours ? log_files_order_ms(name, 0) : 0;
}

/* Cut the file after its last line end. True if that removed something. */
static bool cut_partial_line(int file)
{
    char block[4096];
    const off_t size = lseek(file, 0, SEEK_END);
    const char *end = NULL;
    off_t at = size;
    while (at > 0 && end == NULL) {
        size_t count = at < (off_t)sizeof(block) ? (size_t)at : sizeof(block);
        at -= (off_t)count;
        if (pread(file, block, count, at) != (ssize_t)count) {
            return false;
        }
        end = memrchr(block, '\n', count);
    }
    at += end != NULL ? end + 1 - block : 0;
    return at < size && ftruncate(file, at) == 0 && fdatasync(file) == 0;
}

uint64_t syslog_spool_recover(struct syslog_spool *spool)
{
    uint64_t cut_count = 0;
    DIR *folder = opendir(spool->folder);
    if (folder == NULL) {
        return 0;
    }
    for (const struct dirent *entry = readdir(folder); entry != NULL; entry = readdir(folder)) {
        uint64_t at_ms = time_of_name(entry->d_name);
        int file = at_ms == 0 ? -1
                              : openat(dirfd(folder), entry->d_name,
                                       O_RDWR | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
        spool->last_ms = at_ms > spool->last_ms ? at_ms : spool->last_ms;
        if (file >= 0) {
            cut_count += cut_partial_line(file);
            close(file);
        }
    }
    closedir(folder);
    return cut_count;
}

static void close_file(struct syslog_spool *spool)
{
    if (spool->file < 0) {
        return;
    }
    if (fdatasync(spool->file) != 0) {
        spool->last_failed_sync = fail_errno(errno, "sync %s", spool->folder);
        spool->failed_syncs++;
    }
    close(spool->file);
    spool->file = -1;
}

void syslog_spool_close(struct syslog_spool *spool)
{
    close_file(spool);
    buffer_release(&spool->lines);
}

/* Names rise, even if the clock is set back. */
static struct status begin_file(struct syslog_spool *spool)
{
    char path[PATH_MAX];
    char time[CLOCK_TEXT_SIZE];
    uint64_t now_ms = clock_now_ms();
    spool->last_ms = now_ms > spool->last_ms ? now_ms : spool->last_ms + 1;
    (void)clock_format(spool->last_ms, time);
    int size =
        snprintf(path, sizeof(path), "%s/" PREFIX "%.4s%.2s%.2sT%.2s%.2s%.2s.%.3s", spool->folder,
                 time, time + 5, time + 8, time + 11, time + 14, time + 17, time + 20);
    int file = size >= (int)sizeof(path)
                   ? -1
                   : open(path, O_WRONLY | O_CREAT | O_EXCL | O_APPEND | O_CLOEXEC, 0600);
    if (file < 0) {
        return fail_errno(errno, "create a file in %s", spool->folder);
    }
    (void)flock(file, LOCK_EX | LOCK_NB); /* Without locks, only the names protect the file. */
    close_file(spool);
    (void)failed(file_sync_folder(spool->folder)); /* Not every file system can. */
    spool->file = file;
    spool->file_size = 0;
    return OK;
}

static struct status write_lines(struct syslog_spool *spool)
{
    struct status status = OK;
    if (spool->file < 0 || (spool->file_size >= SYSLOG_FILE_SIZE && !spool->is_in_line)) {
        status = begin_file(spool);
    }
    if (failed(status)) {
        return status;
    }
    /* All or nothing, where the file system can promise it: half a line would be misread. */
    bool fits = fallocate(spool->file, FALLOC_FL_KEEP_SIZE, (off_t)spool->file_size,
                          (off_t)spool->lines.size) == 0 ||
                (errno != ENOSPC && errno != EDQUOT);
    ssize_t put = fits ? write(spool->file, spool->lines.data, spool->lines.size) : -1;
    if (put < 0) {
        return fail_errno(errno, "write to %s", spool->folder);
    }
    spool->size += (uint64_t)put;
    spool->file_size += (uint64_t)put;
    spool->is_unsynced = true;
    buffer_consume(&spool->lines, (size_t)put);
    spool->is_in_line = spool->lines.size > 0;
    return spool->is_in_line ? fail_errno(ENOSPC, "write to %s", spool->folder) : OK;
}

static struct status check_reserve(struct syslog_spool *spool)
{
    struct statvfs disk;
    if (statvfs(spool->folder, &disk) != 0) {
        return fail_errno(errno, "check the disk of %s", spool->folder);
    }
    make_spare(spool, &disk);
    return (uint64_t)disk.f_bavail * disk.f_frsize >= spool->reserve
               ? OK
               : fail(STATUS_FULL, "the disk of %s has less than %llu MiB free (--disk-reserve)",
                      spool->folder,
                      (unsigned long long)((spool->reserve + (1U << 20U) - 1) >> 20U));
}

/* The last file may hold just the space that is missing. A new one with an empty line lets the
 * reader remove it. A failure is retried with the next write. */
static void release_last_file(struct syslog_spool *spool)
{
    bool holds_space = spool->file < 0 ? spool->size > 0 : spool->file_size > 1;
    if (holds_space && failed(begin_file(spool))) {
        return;
    }
    if (spool->file >= 0 && spool->file_size == 0 && write(spool->file, "\n", 1) == 1) {
        spool->file_size = 1;
        spool->size++;
    }
}

struct status syslog_spool_write(struct syslog_spool *spool)
{
    struct status status = spool->lines.size == 0 ? OK : write_lines(spool);
    if (failed(status) || spool->size < spool->size_free) {
        return status;
    }
    status = check_reserve(spool);
    if (status.code == STATUS_FULL) {
        release_last_file(spool);
    }
    if (!failed(status) && spool->size > spool->size_max) {
        status = measure(spool);
    }
    return failed(status) || spool->size <= spool->size_max
               ? status
               : fail(STATUS_FULL, "the spool %s is full (--spool-max)", spool->folder);
}

void syslog_spool_relax(struct syslog_spool *spool)
{
    char path[PATH_MAX];
    if (spare_path(spool, path)) {
        (void)unlink(path);
    }
    spool->has_spare = true; /* So that it is not made again. */
    spool->size_max = UINT64_MAX;
    spool->size_free = spool->size + SYSLOG_DRAIN_SIZE_MAX;
    spool->reserve /= 2;
}

int syslog_spool_take_unsynced(struct syslog_spool *spool)
{
    int copy = spool->is_unsynced ? fcntl(spool->file, F_DUPFD_CLOEXEC, 0) : -1;
    spool->is_unsynced = spool->is_unsynced && copy < 0;
    return copy;
}
