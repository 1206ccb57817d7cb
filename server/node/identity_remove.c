/*
 * Removing a lineage. Its identity file goes first: without it nobody takes the rest for a life, no sealed key is
 * left, and what a crash leaves goes with identity_sweep() at the next start.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "identity.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <uv.h>

#include "base/alloc.h"
#include "base/file.h"
#include "base/log.h"

/* Leaves the path of the folder, which is no lineage any more. */
static struct status remove_identity(const char *data_directory, const char *lineage,
                                     char path[IDENTITY_PATH_SIZE])
{
    (void)snprintf(path, IDENTITY_PATH_SIZE, "%.400s/%.31s/identity", data_directory, lineage);
    if (unlink(path) != 0 && errno != ENOENT) {
        return fail_errno(errno, "remove %s", path);
    }
    (void)snprintf(path, IDENTITY_PATH_SIZE, "%.400s/%.31s", data_directory, lineage);
    return OK;
}

struct status identity_remove(const char *data_directory, const char *lineage)
{
    char path[IDENTITY_PATH_SIZE];
    struct status status = remove_identity(data_directory, lineage, path);
    return failed(status) ? status : file_remove_tree(path);
}

/* ---- On a worker thread ---- */

struct removal {
    uv_work_t work;
    struct status status;
    char path[IDENTITY_PATH_SIZE];
};

/* Synced first: a power failure must not bring the identity back to a life that is half gone. */
static void remove_rest(uv_work_t *work)
{
    struct removal *removal = work->data;
    removal->status = file_sync_folder(removal->path);
    if (!failed(removal->status)) {
        removal->status = file_remove_tree(removal->path);
    }
}

static void on_removed(uv_work_t *work, int error)
{
    struct removal *removal = work->data;
    if (error != 0 || failed(removal->status)) {
        log_event(LOG_LEVEL_WARNING, "the rest of an old life stays until the next start",
                  log_text("folder", removal->path), log_text("error", removal->status.message));
    }
    free(removal);
}

struct status identity_remove_later(struct uv_loop_s *loop, const char *data_directory,
                                    const char *lineage)
{
    struct removal *removal = alloc_zeroed(1, sizeof *removal);
    removal->work.data = removal;
    struct status status = remove_identity(data_directory, lineage, removal->path);
    if (failed(status)) {
        free(removal);
        return status;
    }
    int error = uv_queue_work(loop, &removal->work, remove_rest, on_removed);
    if (error != 0) {
        on_removed(&removal->work, error);
    }
    return OK;
}
