/*
 * Making snapshots and giving them out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "snapshotter.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/alloc.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/random.h"
#include "catalogue/cluster.h"
#include "catalogue/maintenance.h"
#include "image_compression.h"
#include "node/call.h"
#include "node/daemon.h"
#include "node/suspension.h"
#include "node/view_text.h"
#include "piece_seal.h"
#include "piece_sender.h"
#include "protocol/recovery.h"
#include "snapshot_facts.h"

#define SPOOL_NAME "snapshot.work"
#define IDLE_MS 60000U   /* Nobody reads it any more: it goes. */
#define LEFT_MS 10000U   /* After so long another may begin one instead. */
#define BEHIND_MS 30000U /* So long it may take until this node has what the leader has. */
/* The reader of pieces is still connected, and may wait for a slow file server. */
#define SENDER_IDLE_MS 600000U
#define COMPRESSED_FROM_LEVEL 3
#define PIECES_FROM_LEVEL 7
#define RESTORED_FROM_LEVEL 8
/* A backup leaves room for the store to grow by one part in so many, which is some days of mail. */
#define GROWTH_SHARE 16U
#define PATH_SIZE (IDENTITY_PATH_SIZE + 64)

enum snapshotter_state {
    SNAPSHOTTER_IDLE,
    SNAPSHOTTER_WAITING,
    SNAPSHOTTER_MAKING,
    SNAPSHOTTER_READY,
    SNAPSHOTTER_FAILED,
};

struct snapshotter {
    struct daemon *daemon;
    enum snapshotter_state state;
    uint64_t id;
    uint64_t used_at_ms; /* Monotonic. */
    int file;            /* The finished snapshot, without a name; -1. */
    uint64_t size;
    struct status failure;
    uint64_t index;          /* While WAITING: to be applied here, */
    uint64_t give_up_at_ms;  /* by then. */
    atomic_bool is_given_up; /* While MAKING. */

    /* A backup of format 4, or NULL; the state is IDLE meanwhile. The connection of its last call is only compared. */
    struct piece_sender *sender;
    const void *connection;

    /* Set by the worker when it begins: its processor clock, and what that showed then. */
    atomic_bool is_working;
    clockid_t worker_clock;
    uint64_t worker_began_ms;

    /* The worker's while MAKING. */
    struct rpc_snapshot_begin asked;
    uint64_t key_epoch;
    uv_work_t work;
    struct store *store;
    struct keyring keys;
    char folder[PATH_SIZE];
    size_t map_size_max;
    uint64_t term;
    uint64_t taken_at_ms;
    char node[RPC_NAME_SIZE_MAX + 1];
    struct status result;
};

struct status snapshotter_create(struct daemon *daemon, struct snapshotter **out)
{
    struct snapshotter *snapshotter = alloc_zeroed(1, sizeof *snapshotter);
    snapshotter->daemon = daemon;
    snapshotter->file = -1;
    (void)snprintf(snapshotter->folder, sizeof snapshotter->folder, "%.400s/" SPOOL_NAME,
                   daemon->config.data_directory);
    struct status status = file_remove_tree(snapshotter->folder); /* Of a crash. */
    if (failed(status) && status.code != STATUS_NOT_FOUND) {
        free(snapshotter);
        return status;
    }
    *out = snapshotter;
    return OK;
}

static void drop(struct snapshotter *snapshotter)
{
    if (snapshotter->file >= 0) {
        (void)close(snapshotter->file);
    }
    snapshotter->file = -1;
    snapshotter->size = 0;
    snapshotter->state = SNAPSHOTTER_IDLE;
}

void snapshotter_destroy(struct snapshotter *snapshotter)
{
    if (snapshotter != NULL) {
        assert(snapshotter->state != SNAPSHOTTER_MAKING);
        drop(snapshotter);
        piece_sender_destroy(snapshotter->sender);
        free(snapshotter);
    }
}

/* ---- On the worker ---- */

static struct status copy_image(const struct snapshotter *snapshotter, int *out)
{
    char path[PATH_SIZE + 16];
    struct status status = file_make_folder(snapshotter->folder);
    if (failed(status)) {
        return status;
    }
    (void)snprintf(path, sizeof path, "%s/data.mdb", snapshotter->folder);
    *out = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    return *out < 0 ? fail_errno(errno, "make %s", path)
                    : store_image_write(snapshotter->store, *out);
}

/* The worker asks this between its long steps. */
static struct status check_wanted(const struct snapshotter *snapshotter)
{
    return snapshotter->is_given_up ? fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE()) : OK;
}

/* What the header says is read from the image itself, and all of it is read on the way. */
static struct status describe(const struct snapshotter *snapshotter, struct store *image,
                              struct arena *arena, struct snapshot_header *out)
{
    struct store_digest digest;
    const struct status status = store_digest_deep(image, &digest);
    if (failed(status)) {
        return status;
    }
    *out = (struct snapshot_header){
        .term = snapshotter->term,
        .taken_at_ms = snapshotter->taken_at_ms,
        .node = slice_of(snapshotter->node),
        .digest = view_digest(&digest, arena),
    };
    return snapshot_facts_describe(image, arena, out);
}

/* Afterwards `*image` is the compressed one, and the disk space of the other is free. */
static struct status compress(const struct snapshotter *snapshotter, int *image,
                              struct snapshot_header *header)
{
    int compressed = open(snapshotter->folder, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    if (compressed < 0) {
        return fail_errno(errno, "make a file in %s", snapshotter->folder);
    }
    struct status status =
        image_compress(*image, compressed, &header->image_size, &header->compressed_size);
    (void)close(*image);
    *image = compressed;
    return failed(status) ? status : file_remove_tree(snapshotter->folder);
}

/* By the image's own keys: a rotation may have ended since the snapshot was asked for. */
static struct status choose_keys(const struct snapshotter *snapshotter, struct store *image,
                                 struct arena *arena, struct snapshot_sealing *out)
{
    const struct status status =
        snapshot_facts_sealing(image, &snapshotter->keys, snapshotter->key_epoch, arena, out);
    if (!snapshotter->asked.lasting) {
        out->lasting_keys = (struct codec_list){0};
    }
    return status;
}

static struct status seal_image(struct snapshotter *snapshotter, int *image)
{
    struct arena arena = {0};
    struct store *store = NULL;
    struct snapshot_header header;
    struct snapshot_sealing sealing;
    struct stat file;
    const struct store_options options = {
        .directory = snapshotter->folder,
        .map_size_max = snapshotter->map_size_max,
        .read_only = true,
    };
    snapshotter->file =
        open(snapshotter->daemon->config.data_directory, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
    struct status status = snapshotter->file < 0 ? fail_errno(errno, "make the backup's file")
                                                 : store_open(&options, &store);
    if (!failed(status)) {
        status = describe(snapshotter, store, &arena, &header);
    }
    if (!failed(status)) {
        snapshotter->key_epoch = header.key_epoch;
        status = choose_keys(snapshotter, store, &arena, &sealing);
    }
    uint64_t level = 0;
    if (!failed(status)) {
        status = store_level(store, &level);
    }
    store_close(store);
    if (!failed(status)) {
        status = check_wanted(snapshotter);
    }
    if (!failed(status) && snapshotter->asked.compressed && level >= COMPRESSED_FROM_LEVEL) {
        status = compress(snapshotter, image, &header);
    }
    if (!failed(status)) {
        status = check_wanted(snapshotter);
    }
    if (!failed(status)) {
        status = snapshot_pack(*image, &sealing, &arena, &header, snapshotter->file);
    }
    if (!failed(status) && fstat(snapshotter->file, &file) == 0) {
        snapshotter->size = (uint64_t)file.st_size;
    }
    arena_release(&arena);
    return status;
}

static uint64_t read_clock_ms(clockid_t clock)
{
    struct timespec time = {0};
    (void)clock_gettime(clock, &time);
    return (uint64_t)time.tv_sec * 1000U + (uint64_t)time.tv_nsec / 1000000U;
}

static void make(uv_work_t *work)
{
    struct snapshotter *snapshotter = work->data;
    int image = -1;
    if (pthread_getcpuclockid(pthread_self(), &snapshotter->worker_clock) == 0) {
        snapshotter->worker_began_ms = read_clock_ms(snapshotter->worker_clock);
        atomic_store(&snapshotter->is_working, true);
    }
    struct status status = copy_image(snapshotter, &image);
    if (!failed(status)) {
        status = check_wanted(snapshotter);
    }
    if (!failed(status)) {
        status = seal_image(snapshotter, &image);
    }
    if (image >= 0) {
        (void)close(image);
    }
    struct status removed = file_remove_tree(snapshotter->folder);
    (void)removed; /* The next start tries again. */
    snapshotter->result = status;
}

/* ---- On the loop ---- */

static void on_made(uv_work_t *work, int code)
{
    struct snapshotter *snapshotter = work->data;
    struct status status =
        code != 0 ? fail_as(STATUS_UNKNOWN, CODED_DAEMON_STOPPING()) : snapshotter->result;
    keyring_release(&snapshotter->keys);
    atomic_store(&snapshotter->is_working, false);
    snapshotter->used_at_ms = clock_monotonic_ms();
    snapshotter->failure = status;
    if (failed(status)) {
        drop(snapshotter);
        snapshotter->state = SNAPSHOTTER_FAILED;
        log_event(LOG_LEVEL_WARNING, "no snapshot was made", log_text("reason", status.message));
    } else {
        snapshotter->state = SNAPSHOTTER_READY;
        log_event(LOG_LEVEL_INFO, "a snapshot was made", log_u64("size", snapshotter->size));
    }
}

/* Two more copies of the state for a while: the image, and the sealed one. */
static struct status check_space(const struct daemon *daemon)
{
    struct disk_space space;
    struct store_size size;
    store_size(daemon->store, &size);
    struct status status = disk_space_of(daemon->config.data_directory, &space);
    if (!failed(status) && space.free < 2 * size.used) {
        return fail_as(STATUS_FULL,
                       CODED_SNAPSHOT_SPACE_SHORT(space.free >> 20U, 2 * size.used >> 20U));
    }
    return status;
}

static struct status start(struct snapshotter *snapshotter)
{
    struct daemon *daemon = snapshotter->daemon;
    struct status status = store_flush(daemon->store); /* What was answered so far is in it. */
    if (!failed(status)) {
        status = keyring_copy(&daemon->identity.keys, &snapshotter->keys);
    }
    if (failed(status)) {
        return status;
    }
    snapshotter->store = daemon->store;
    snapshotter->map_size_max = daemon->config.store_size_max_mib << 20U;
    snapshotter->term = daemon->event.term;
    snapshotter->taken_at_ms = clock_now_ms();
    (void)snprintf(snapshotter->node, sizeof snapshotter->node, "%.64s", daemon->config.name);
    snapshotter->work.data = snapshotter;
    snapshotter->is_given_up = false;
    if (uv_queue_work(daemon->loop, &snapshotter->work, make, on_made) != 0) {
        keyring_release(&snapshotter->keys);
        return fail(STATUS_NO_MEMORY, "start a backup");
    }
    snapshotter->state = SNAPSHOTTER_MAKING;
    return OK;
}

/* WAITING: begin as soon as all that it must hold is here. */
static struct status go_on(struct snapshotter *snapshotter, uint64_t now_ms)
{
    if (store_applied_index(snapshotter->daemon->store) >= snapshotter->index) {
        return start(snapshotter);
    }
    return now_ms < snapshotter->give_up_at_ms
               ? OK
               : fail_as(STATUS_UNREACHABLE, CODED_SNAPSHOT_NODE_BEHIND());
}

static struct status wait_for(struct snapshotter *snapshotter, uint64_t index, uint64_t now_ms)
{
    struct status status = check_space(snapshotter->daemon);
    if (failed(status)) {
        return status;
    }
    snapshotter->index = index;
    snapshotter->give_up_at_ms = now_ms + BEHIND_MS;
    snapshotter->state = SNAPSHOTTER_WAITING;
    status = go_on(snapshotter, now_ms);
    if (failed(status)) {
        drop(snapshotter);
    }
    return status;
}

static bool has_pieces(const struct snapshotter *snapshotter)
{
    uint64_t level = 0;
    return !failed(store_level(snapshotter->daemon->store, &level)) && level >= PIECES_FROM_LEVEL;
}

/* The header's `restored_at_ms`; 0 if the caller or a member could not read it. */
static uint64_t find_restore_ms(const struct snapshotter *snapshotter)
{
    struct arena arena = {0};
    struct cluster_view cluster;
    const bool is_told = snapshotter->asked.restored &&
                         !failed(store_cluster(snapshotter->daemon->store, &arena, &cluster)) &&
                         cluster.level >= RESTORED_FROM_LEVEL;
    arena_release(&arena);
    return is_told ? cluster.recovered_at_ms : 0;
}

static bool is_in_use(const struct snapshotter *snapshotter, uint64_t now_ms)
{
    if (snapshotter->sender != NULL) {
        return !piece_sender_is_over(snapshotter->sender);
    }
    return snapshotter->state == SNAPSHOTTER_MAKING ||
           ((snapshotter->state == SNAPSHOTTER_READY ||
             snapshotter->state == SNAPSHOTTER_WAITING) &&
            now_ms < snapshotter->used_at_ms + LEFT_MS);
}

static struct status begin_anew(struct snapshotter *snapshotter, uint64_t index, uint64_t now_ms,
                                const struct rpc_snapshot_begin *begin)
{
    if (snapshotter->daemon->phase != DAEMON_RUNNING) {
        return fail_as(STATUS_UNREACHABLE, CODED_DAEMON_STOPPING());
    }
    if (is_in_use(snapshotter, now_ms)) {
        return fail_as(STATUS_BUSY, CODED_SNAPSHOT_RUNNING());
    }
    drop(snapshotter);
    piece_sender_destroy(snapshotter->sender);
    snapshotter->sender = NULL;
    snapshotter->id = random_u64();
    snapshotter->asked = *begin;
    if (begin->pieces && has_pieces(snapshotter)) {
        return piece_sender_create(snapshotter->daemon, index, BEHIND_MS,
                                   find_restore_ms(snapshotter), &snapshotter->sender);
    }
    return wait_for(snapshotter, index, now_ms);
}

void snapshotter_begin(struct snapshotter *snapshotter, struct call *call, uint64_t index,
                       const struct rpc_snapshot_begin *begin)
{
    const uint64_t now_ms = clock_monotonic_ms();
    const struct status status = call->connection == NULL
                                     ? fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE())
                                     : begin_anew(snapshotter, index, now_ms, begin);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    snapshotter->used_at_ms = now_ms;
    snapshotter->connection = call->connection;
    log_event(LOG_LEVEL_NOTICE, "a snapshot is asked for", log_text("actor", call->caller.actor),
              log_text("origin", call->caller.origin));
    /* Only a committed note proves a quorum, and that nothing acknowledged is missing. */
    const struct rpc_snapshot_begun begun = {
        .id = snapshotter->id, .quorum = index != 0, .pieces = snapshotter->sender != NULL};
    call_reply(call, &begun);
}

/* `muster status` warns below twice the reserve. */
static void tell_room(const struct daemon *daemon, struct rpc_snapshot_folder *out)
{
    struct stat data;
    struct store_size size;
    if (stat(daemon->config.data_directory, &data) == 0) {
        store_size(daemon->store, &size);
        out->device = data.st_dev;
        out->disk_kept = (2 * daemon->config.disk_reserve_mib << 20U) + size.used / GROWTH_SHARE;
    }
}

struct status snapshotter_tell_folder(struct snapshotter *snapshotter, struct call *call)
{
    const struct identity *identity = &snapshotter->daemon->identity;
    char folder[SNAPSHOT_PIECE_FOLDER_SIZE + 1] = "";
    struct secret secret = {0};
    struct status status = OK;
    if (has_pieces(snapshotter)) {
        status = piece_seal_secret(secret_slice(&identity->node_key),
                                   slice_of(identity->cluster_id), &secret, folder);
    }
    secret_release(&secret);
    if (failed(status)) {
        return status;
    }
    struct rpc_snapshot_folder told = {.piece_folder = slice_of(folder)};
    if (call->caller.is_local) {
        tell_room(snapshotter->daemon, &told);
    }
    return call_reply(call, &told);
}

/* NULL unless this is the id of a backup of format 4. */
static struct piece_sender *use_sender(struct snapshotter *snapshotter, const struct call *call,
                                       uint64_t id)
{
    if (snapshotter->sender == NULL || id != snapshotter->id) {
        return NULL;
    }
    snapshotter->used_at_ms = clock_monotonic_ms();
    snapshotter->connection = call->connection;
    return snapshotter->sender;
}

struct status snapshotter_know(struct snapshotter *snapshotter, struct call *call,
                               const struct rpc_snapshot_known *in)
{
    struct piece_sender *sender = use_sender(snapshotter, call, in->id);
    if (sender == NULL) {
        return fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE());
    }
    const struct status status = piece_sender_know(sender, in->names);
    return failed(status) ? status : call_done(call, "these pieces are left out");
}

static struct status read_part(struct snapshotter *snapshotter, struct call *call, uint64_t offset,
                               struct rpc_snapshot_part *out)
{
    uint64_t left = offset < snapshotter->size ? snapshotter->size - offset : 0;
    size_t size = left < RPC_SNAPSHOT_PART_MAX ? (size_t)left : RPC_SNAPSHOT_PART_MAX;
    void *bytes = arena_try_alloc(&call->arena, size + 1, 1);
    if (bytes == NULL) {
        return fail(STATUS_NO_MEMORY, "read the backup");
    }
    ssize_t count = pread(snapshotter->file, bytes, size, (off_t)offset);
    if (count < 0 || (size_t)count != size) {
        return fail(STATUS_IO, "read the backup at %llu", (unsigned long long)offset);
    }
    *out = (struct rpc_snapshot_part){
        .ready = true,
        .size = snapshotter->size,
        .bytes = {.data = bytes, .size = size},
    };
    return OK;
}

bool snapshotter_read(struct snapshotter *snapshotter, struct call *call,
                      const struct rpc_snapshot_read *in, struct rpc_snapshot_saved *out)
{
    struct rpc_snapshot_part part = {.bytes = slice_of("")};
    struct status status = OK;
    struct piece_sender *sender = use_sender(snapshotter, call, in->id);
    if (sender != NULL) {
        piece_sender_read(sender, call, in->offset);
        return false;
    }
    if (snapshotter->state == SNAPSHOTTER_IDLE || in->id != snapshotter->id) {
        status = fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE());
    } else if (snapshotter->state == SNAPSHOTTER_FAILED) {
        status = snapshotter->failure;
    } else if (snapshotter->state == SNAPSHOTTER_READY) {
        status = read_part(snapshotter, call, in->offset, &part);
    } else if (atomic_load(&snapshotter->is_working)) {
        part.work_ms = read_clock_ms(snapshotter->worker_clock) - snapshotter->worker_began_ms;
    }
    snapshotter->used_at_ms = clock_monotonic_ms();
    if (failed(status)) {
        call_fail(call, status);
        return false;
    }
    bool finished = part.ready && in->offset + part.bytes.size >= snapshotter->size;
    call_reply(call, &part);
    if (!finished) {
        return false;
    }
    drop(snapshotter);
    *out = (struct rpc_snapshot_saved){slice_of(snapshotter->node), snapshotter->key_epoch, false};
    return !snapshotter->asked.lasting;
}

static void give_up(struct snapshotter *snapshotter, struct status reason)
{
    snapshotter->is_given_up = true;
    if (snapshotter->sender != NULL) {
        piece_sender_give_up(snapshotter->sender, reason);
    }
}

void snapshotter_on_disconnect(struct snapshotter *snapshotter, const void *connection)
{
    if (snapshotter != NULL && snapshotter->sender != NULL &&
        snapshotter->connection == connection) {
        give_up(snapshotter, fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE()));
    }
}

void snapshotter_stop(struct snapshotter *snapshotter)
{
    if (snapshotter != NULL) {
        give_up(snapshotter, fail_as(STATUS_UNREACHABLE, CODED_DAEMON_STOPPING()));
    }
}

void snapshotter_sweep(struct snapshotter *snapshotter, uint64_t now_ms)
{
    if (snapshotter == NULL) {
        return;
    }
    if (now_ms >
        snapshotter->used_at_ms + (snapshotter->sender != NULL ? SENDER_IDLE_MS : IDLE_MS)) {
        give_up(snapshotter, fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE()));
    }
    if (snapshotter->sender != NULL) {
        piece_sender_on_tick(snapshotter->sender);
    } else if (snapshotter->state == SNAPSHOTTER_WAITING) {
        struct status status = go_on(snapshotter, now_ms);
        if (failed(status)) {
            snapshotter->failure = status;
            snapshotter->state = SNAPSHOTTER_FAILED;
        }
    } else if (snapshotter->state == SNAPSHOTTER_READY &&
               now_ms > snapshotter->used_at_ms + IDLE_MS) {
        drop(snapshotter);
    }
}
