/*
 * Running an unpacker on a worker, at the pace of the caller's uploads.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "piece_receiver.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "base/file.h"
#include "catalogue/maintenance.h"
#include "heir.h"
#include "node/daemon.h"
#include "piece_unpacker.h"

/* The caller may read from a slow file server. */
#define IDLE_MS 600000U

struct piece_receiver {
    struct daemon *daemon;
    void (*on_idle)(void *context);
    void *context;
    char folder[HEIR_PATH_SIZE];
    uint64_t size;
    uint64_t used_at_ms;
    bool is_working;
    uv_work_t work;

    /* The rest belongs to the worker while it works. */
    struct arena arena;
    struct slice lead;
    struct snapshot_header header;
    struct secret keys;
    struct buffer part;
    /* NULL if there is no upload; `result` then says why. */
    struct piece_unpacker *unpacker;
    struct status result;
};

struct piece_receiver *piece_receiver_create(struct daemon *daemon, void (*on_idle)(void *context),
                                             void *context)
{
    struct piece_receiver *receiver = alloc_zeroed(1, sizeof *receiver);
    receiver->daemon = daemon;
    receiver->on_idle = on_idle;
    receiver->context = context;
    receiver->work.data = receiver;
    receiver->result = fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE());
    (void)snprintf(receiver->folder, sizeof receiver->folder, "%.400s/" HEIR_UNPACK_NAME,
                   daemon->config.data_directory);
    (void)failed(file_remove_tree(receiver->folder));
    return receiver;
}

void piece_receiver_destroy(struct piece_receiver *receiver)
{
    assert(!receiver->is_working);
    piece_unpacker_close(receiver->unpacker);
    arena_release(&receiver->arena);
    secret_release(&receiver->keys);
    buffer_release(&receiver->part);
    free(receiver);
}

/* ---- On the worker ---- */

static struct status discard(struct piece_receiver *receiver)
{
    piece_unpacker_close(receiver->unpacker);
    receiver->unpacker = NULL;
    return file_remove_tree(receiver->folder);
}

static void work_open(uv_work_t *work)
{
    struct piece_receiver *receiver = work->data;
    const struct config *config = &receiver->daemon->config;
    char path[HEIR_PATH_SIZE + 16];
    (void)snprintf(path, sizeof path, "%s/data.mdb", receiver->folder);
    const struct piece_builder_options file = {
        .path = path,
        .map_size = (config->store_size_max_mib << 20U) + config_map_reserve(config),
    };
    struct status status = discard(receiver);
    if (!failed(status)) {
        status = file_make_folder(receiver->folder);
    }
    if (!failed(status)) {
        status = piece_unpacker_open(&receiver->header, secret_slice(&receiver->keys), &file,
                                     &receiver->unpacker);
    }
    secret_release(&receiver->keys);
    receiver->result = status;
}

static void work_add(uv_work_t *work)
{
    struct piece_receiver *receiver = work->data;
    receiver->result = piece_unpacker_add(receiver->unpacker, buffer_slice(&receiver->part));
    if (failed(receiver->result)) {
        (void)failed(discard(receiver));
    }
}

static void work_discard(uv_work_t *work)
{
    struct piece_receiver *receiver = work->data;
    (void)failed(discard(receiver));
    receiver->result = fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE());
}

/* ---- On the loop ---- */

static void on_worked(uv_work_t *work, int code)
{
    struct piece_receiver *receiver = work->data;
    assert(code == 0); /* Nothing cancels the work. */
    receiver->is_working = false;
    receiver->used_at_ms = clock_monotonic_ms();
    if (receiver->unpacker == NULL) {
        receiver->size = 0;
    }
    receiver->on_idle(receiver->context);
}

static struct status start(struct piece_receiver *receiver, uv_work_cb job)
{
    if (uv_queue_work(receiver->daemon->loop, &receiver->work, job, on_worked) != 0) {
        return fail(STATUS_NO_MEMORY, "unpack the backup");
    }
    receiver->is_working = true;
    return OK;
}

bool piece_receiver_is_working(const struct piece_receiver *receiver)
{
    return receiver->is_working;
}

struct status piece_receiver_begin(struct piece_receiver *receiver, struct slice lead,
                                   struct slice keys)
{
    size_t lead_size = 0;
    assert(!receiver->is_working);
    receiver->result = fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE());
    receiver->size = 0;
    arena_release(&receiver->arena);
    secret_release(&receiver->keys);
    receiver->lead = arena_copy(&receiver->arena, lead);
    struct status status =
        snapshot_header_decode(receiver->lead, &receiver->arena, &receiver->header, &lead_size);
    if (!failed(status)) {
        status = secret_copy(&receiver->keys, keys);
    }
    return failed(status) ? status : start(receiver, work_open);
}

struct status piece_receiver_add(struct piece_receiver *receiver, uint64_t offset,
                                 struct slice bytes)
{
    assert(!receiver->is_working);
    if (failed(receiver->result)) {
        return receiver->result;
    }
    if (offset != receiver->size) {
        return fail_as(STATUS_INVALID, CODED_RESTORE_PART_MISPLACED(receiver->size, offset));
    }
    buffer_clear(&receiver->part);
    if (!buffer_try_append(&receiver->part, bytes.data, bytes.size)) {
        return fail(STATUS_NO_MEMORY, "unpack the backup");
    }
    const struct status status = start(receiver, work_add);
    if (!failed(status)) {
        receiver->size += bytes.size;
    }
    return status;
}

struct status piece_receiver_check_end(const struct piece_receiver *receiver, struct slice lead)
{
    assert(!receiver->is_working);
    if (failed(receiver->result)) {
        return receiver->result;
    }
    if (!slice_equal(lead, receiver->lead)) {
        return fail_as(STATUS_INVALID, CODED_RESTORE_SNAPSHOT_DIFFERS());
    }
    return piece_unpacker_check_end(receiver->unpacker);
}

uint64_t piece_receiver_size(const struct piece_receiver *receiver)
{
    return receiver->size;
}

void piece_receiver_sweep(struct piece_receiver *receiver, uint64_t now_ms)
{
    if (!receiver->is_working && receiver->unpacker != NULL &&
        now_ms > receiver->used_at_ms + IDLE_MS) {
        (void)failed(start(receiver, work_discard));
    }
}
