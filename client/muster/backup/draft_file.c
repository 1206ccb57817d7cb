/*
 * Writing a file under a temporary name.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "draft_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/file.h"

struct status draft_file_open(const char *path, struct draft_file *out)
{
    if (snprintf(out->temporary, PATH_MAX, "%s.XXXXXX.tmp", path) >= PATH_MAX) {
        return fail(STATUS_INVALID, "the name of the file is too long");
    }
    (void)snprintf(out->path, PATH_MAX, "%s", path);
    out->fd = mkostemps(out->temporary, sizeof ".tmp" - 1, O_CLOEXEC);
    out->is_open = out->fd >= 0;
    if (!out->is_open || fchmod(out->fd, 0600) != 0) {
        const struct status status = fail_errno(errno, "make %s", path);
        draft_file_discard(out);
        return status;
    }
    return OK;
}

struct status draft_file_commit(struct draft_file *draft)
{
    if (fsync(draft->fd) != 0) {
        return fail_errno(errno, "sync %s", draft->temporary);
    }
    if (rename(draft->temporary, draft->path) != 0) {
        return fail_errno(errno, "rename %s", draft->temporary);
    }
    (void)close(draft->fd);
    draft->is_open = false;
    return file_sync_folder_of(draft->path);
}

void draft_file_discard(struct draft_file *draft)
{
    if (draft->is_open) {
        (void)close(draft->fd);
        (void)unlink(draft->temporary);
        draft->is_open = false;
    }
}

struct status draft_file_hand_over(int fd, const char *like)
{
    struct stat folder;
    if (geteuid() != 0) {
        return OK;
    }
    if (stat(like, &folder) != 0) {
        return fail_errno(errno, "inspect %s", like);
    }
    /* A file server may choose the owners itself. */
    if (fchown(fd, folder.st_uid, folder.st_gid) != 0 && errno != EPERM) {
        return fail_errno(errno, "give a file to the owner of %s", like);
    }
    return OK;
}
