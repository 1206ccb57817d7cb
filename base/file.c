/*
 * Small files, whole or absent.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/file.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/fault.h"

struct status file_read(const char *path, size_t size_max, struct buffer *out)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) {
        return fail_errno(errno, "read %s", path);
    }
    struct status status = OK;
    size_t size_before = out->size;
    for (;;) {
        buffer_reserve(out, 4096);
        ssize_t got = read(fd, out->data + out->size, 4096);
        if (got < 0 && errno == EINTR) {
            continue;
        }
        if (got < 0) {
            status = fail_errno(errno, "read %s", path);
        }
        if (got <= 0) {
            break;
        }
        out->size += (size_t)got;
        if (out->size - size_before > size_max) {
            status = fail(STATUS_INVALID, "%s has more than %zu bytes", path, size_max);
            break;
        }
    }
    (void)close(fd);
    if (failed(status)) {
        out->size = size_before;
    }
    return status;
}

static struct status write_all(int fd, struct slice bytes, const char *name)
{
    size_t done = 0;
    while (done < bytes.size) {
        ssize_t count = write(fd, (const char *)bytes.data + done, bytes.size - done);
        if (count < 0 && errno == EINTR) {
            continue;
        }
        if (count < 0) {
            return fail_errno(errno, "write %s", name);
        }
        done += (size_t)count;
    }
    return OK;
}

struct status file_write_all(int fd, struct slice bytes)
{
    return write_all(fd, bytes, "it");
}

struct status file_write_synced(int fd, struct slice bytes, const char *path)
{
    if (fault_fires(FAULT_FILE_WRITE)) {
        (void)!write(fd, bytes.data, bytes.size / 2); /* As a disk that becomes full. */
        return fail_errno(ENOSPC, "write %s", path);
    }
    const struct status status = write_all(fd, bytes, path);
    if (failed(status)) {
        return status;
    }
    int error = fault_fires(FAULT_FILE_SYNC) ? (errno = EIO, -1) : fsync(fd);
    return error == 0 ? OK : fail_errno(errno, "sync %s", path);
}

struct status file_sync_folder(const char *path)
{
    int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0) {
        return fail_errno(errno, "open %s", path);
    }
    int error = fault_fires(FAULT_FILE_SYNC_FOLDER) ? (errno = EIO, -1) : fsync(fd);
    struct status status = error == 0 ? OK : fail_errno(errno, "sync %s", path);
    (void)close(fd);
    return status;
}

struct status file_sync_folder_of(const char *path)
{
    char *copy = alloc_text(path);
    const struct status status = file_sync_folder(dirname(copy));
    free(copy);
    return status;
}

static struct status fill_and_close(int fd, struct slice bytes, const char *path,
                                    const gid_t *readers)
{
    const bool has_mode =
        readers == NULL || (fchown(fd, (uid_t)-1, *readers) == 0 && fchmod(fd, 0640) == 0);
    const struct status status = has_mode ? file_write_synced(fd, bytes, path)
                                          : fail_errno(errno, "set the group of %s", path);
    return close(fd) == 0 || failed(status) ? status : fail_errno(errno, "write %s", path);
}

struct status file_replace(const char *path, struct slice bytes, const struct file_options *options)
{
    char beside[PATH_MAX];
    if (snprintf(beside, sizeof beside, "%s.new", options->draft != NULL ? options->draft : path) >=
        PATH_MAX) {
        return fail_errno(ENAMETOOLONG, "write %.60s", path);
    }
    /* A leftover may have another mode or owner, or be a link that somebody has planted. */
    (void)unlink(beside);
    int fd =
        open(beside, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, options->is_ordinary ? 0666 : 0600);
    if (fd < 0) {
        return fail_errno(errno, "make %s", beside);
    }
    struct status status = fill_and_close(fd, bytes, beside, options->readers);
    if (!failed(status)) {
        int error = fault_fires(FAULT_FILE_RENAME) ? (errno = EIO, -1) : rename(beside, path);
        status = error == 0 ? OK : fail_errno(errno, "rename %s", beside);
    }
    if (failed(status)) {
        (void)unlink(beside);
        return status;
    }
    status = file_sync_folder_of(path);
    return options->is_ordinary ? OK : status;
}

struct status file_write(const char *path, struct slice bytes)
{
    return file_replace(path, bytes, &(struct file_options){0});
}

bool file_is_there(const char *folder, const char *name)
{
    char path[PATH_MAX];
    return snprintf(path, sizeof path, "%s/%s", folder, name) < PATH_MAX && access(path, F_OK) == 0;
}

struct status file_make_folder(const char *path)
{
    int error = fault_fires(FAULT_FILE_MAKE_FOLDER) ? (errno = ENOSPC, -1) : mkdir(path, 0700);
    if (error != 0) {
        return errno == EEXIST ? OK : fail_errno(errno, "make the folder %s", path);
    }
    return file_sync_folder_of(path);
}

static int remove_one(const char *path, const struct stat *info, int kind, struct FTW *walk)
{
    (void)info;
    (void)kind;
    (void)walk;
    return fault_fires(FAULT_FILE_REMOVE) ? (errno = EIO, -1) : remove(path);
}

struct status file_remove_tree(const char *path)
{
    if (nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS) != 0 && errno != ENOENT) {
        return fail_errno(errno, "remove %s", path);
    }
    return OK;
}
