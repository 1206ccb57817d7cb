/*
 * A part of a backlog on its way to disk.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "image_file.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#include "base/alloc.h"
#include "base/disk_room.h"
#include "base/fault.h"
#include "base/file.h"

/* A part of a backlog is smaller, and may use the room that is kept free on the disk. */
#define UNCHECKED_SIZE_MAX (8U << 20U)

struct image_file {
    const struct image_file_handlers *handlers;
    void *context;
    char path[IMAGE_PATH_SIZE];
    int fd;
    EVP_MD_CTX *digest;

    struct buffer collected;
    struct buffer working; /* The worker's while `busy`. */
    uv_work_t work;
    uv_timer_t timer; /* Calls `closed` from the loop. */
    bool busy;

    bool finishing; /* Asked for; `finish_in_work`: the work in flight is the last. */
    bool finish_in_work;
    bool kept;
    uint64_t size;
    uint64_t expected_size;
    uint8_t expected_digest[IMAGE_DIGEST_SIZE];
    struct status status; /* Of the work; sticky. */
    void (*closed)(void *context);
};

/* ---- On the worker ---- */

static struct status write_all(struct image_file *file)
{
    const struct slice bytes = buffer_slice(&file->working);
    if (bytes.size > 0 && EVP_DigestUpdate(file->digest, bytes.data, bytes.size) != 1) {
        return fail(STATUS_NO_MEMORY, "hash a backlog");
    }
    if (fault_fires(FAULT_IMAGE_WRITE)) {
        return fail_errno(ENOSPC, "write %s", file->path);
    }
    const struct status status = file_write_all(file->fd, bytes);
    if (failed(status)) {
        return wrap(status, "write %s", file->path);
    }
    file->size += bytes.size;
    return file->size > UNCHECKED_SIZE_MAX ? disk_room_check(file->fd, 0, file->path) : OK;
}

static struct status verify_and_sync(struct image_file *file)
{
    uint8_t digest[IMAGE_DIGEST_SIZE];
    if (EVP_DigestFinal_ex(file->digest, digest, NULL) != 1) {
        return fail(STATUS_NO_MEMORY, "hash a backlog");
    }
    if (file->size != file->expected_size) {
        return fail(STATUS_CORRUPT, "a backlog has %llu bytes, not %llu",
                    (unsigned long long)file->size, (unsigned long long)file->expected_size);
    }
    if (memcmp(digest, file->expected_digest, sizeof digest) != 0) {
        return fail(STATUS_CORRUPT, "a backlog does not have its checksum");
    }
    if (fault_fires(FAULT_IMAGE_SYNC) ? (errno = EIO, true) : fsync(file->fd) != 0) {
        return fail_errno(errno, "sync %s", file->path);
    }
    return OK;
}

static void run(uv_work_t *work)
{
    struct image_file *file = work->data;
    file->status = write_all(file);
    if (!failed(file->status) && file->finish_in_work) {
        file->status = verify_and_sync(file);
    }
}

/* ---- On the loop ---- */

static void on_timer_closed(uv_handle_t *handle)
{
    struct image_file *file = handle->data;
    void (*closed)(void *context) = file->closed;
    void *context = file->context;
    (void)close(file->fd);
    if (!file->kept) {
        image_file_remove(handle->loop, file->path);
    }
    EVP_MD_CTX_free(file->digest);
    buffer_release(&file->collected);
    buffer_release(&file->working);
    free(file);
    closed(context);
}

static void begin_work(struct image_file *file);

static void on_worked(uv_work_t *work, int error)
{
    struct image_file *file = work->data;
    (void)error; /* Never cancelled. */
    file->busy = false;
    buffer_clear(&file->working);
    if (file->closed != NULL) {
        uv_close((uv_handle_t *)&file->timer, on_timer_closed);
        return;
    }
    if (file->finish_in_work) {
        file->kept = !failed(file->status);
        file->handlers->on_finished(file->context, file->status);
    } else if (failed(file->status)) {
        file->handlers->on_progress(file->context, file->status);
    } else if (file->finishing || file->collected.size >= IMAGE_FILE_WORK_SIZE) {
        bool was_full = file->collected.size >= IMAGE_FILE_COLLECTED_MAX;
        begin_work(file);
        if (was_full) {
            file->handlers->on_progress(file->context, OK);
        }
    } else {
        file->handlers->on_progress(file->context, OK);
    }
}

static void begin_work(struct image_file *file)
{
    struct buffer empty = file->working;
    file->working = file->collected;
    file->collected = empty;
    file->finish_in_work = file->finishing;
    file->busy = true;
    file->work.data = file;
    int error = uv_queue_work(file->timer.loop, &file->work, run, on_worked);
    assert(error == 0); /* Fails for want of a function only. */
}

struct status image_file_add(struct image_file *file, struct slice bytes, bool *full)
{
    if (!buffer_try_append(&file->collected, bytes.data, bytes.size)) {
        return fail(STATUS_NO_MEMORY, "receive a backlog");
    }
    if (!file->busy && file->collected.size >= IMAGE_FILE_WORK_SIZE) {
        begin_work(file);
    }
    *full = file->collected.size >= IMAGE_FILE_COLLECTED_MAX;
    return OK;
}

void image_file_finish(struct image_file *file, uint64_t size,
                       const uint8_t digest[IMAGE_DIGEST_SIZE])
{
    file->finishing = true;
    file->expected_size = size;
    memcpy(file->expected_digest, digest, sizeof file->expected_digest);
    if (!file->busy) {
        begin_work(file);
    }
}

void image_file_close(struct image_file *file, void (*closed)(void *context))
{
    file->closed = closed;
    if (!file->busy) {
        uv_close((uv_handle_t *)&file->timer, on_timer_closed);
    }
}

struct status image_file_open(struct uv_loop_s *loop, const char *path,
                              const struct image_file_handlers *handlers, void *context,
                              struct image_file **out)
{
    if (strlen(path) >= IMAGE_PATH_SIZE) {
        return fail(STATUS_INVALID, "a path has at most %u bytes", IMAGE_PATH_SIZE - 1);
    }
    struct image_file *file = alloc_try_zeroed(1, sizeof *file);
    if (file == NULL) {
        return fail(STATUS_NO_MEMORY, "receive a backlog");
    }
    (void)snprintf(file->path, sizeof file->path, "%s", path);
    file->handlers = handlers;
    file->context = context;
    file->digest = EVP_MD_CTX_new();
    struct status status;
    if (file->digest == NULL || EVP_DigestInit_ex(file->digest, EVP_sha256(), NULL) != 1) {
        status = fail(STATUS_NO_MEMORY, "receive a backlog");
    } else {
        file->fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
        status = file->fd < 0 ? fail_errno(errno, "make %s", path) : OK;
    }
    if (failed(status)) {
        EVP_MD_CTX_free(file->digest);
        free(file);
        return status;
    }
    (void)uv_timer_init(loop, &file->timer);
    file->timer.data = file;
    *out = file;
    return OK;
}

/* ---- Removing ---- */

struct removal {
    uv_work_t work;
    char path[];
};

static void remove_now(uv_work_t *work)
{
    struct removal *removal = work->data;
    (void)unlink(removal->path);
}

static void on_removed(uv_work_t *work, int error)
{
    (void)error;
    free(work->data);
}

void image_file_remove(struct uv_loop_s *loop, const char *path)
{
    size_t size = strlen(path) + sizeof IMAGE_GONE_SUFFIX;
    struct removal *removal = alloc_try_bytes(sizeof *removal + size);
    if (removal == NULL) {
        (void)unlink(path); /* Without a worker this blocks the loop. */
        return;
    }
    removal->work.data = removal;
    (void)snprintf(removal->path, size, "%s" IMAGE_GONE_SUFFIX, path);
    if (rename(path, removal->path) != 0) {
        free(removal); /* Nothing there. */
    } else if (uv_queue_work(loop, &removal->work, remove_now, on_removed) != 0) {
        (void)unlink(removal->path);
        free(removal);
    }
}
