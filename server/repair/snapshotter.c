/*
 * Handing the calls of a backup to its sender.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "snapshotter.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/random.h"
#include "catalogue/cluster.h"
#include "catalogue/maintenance.h"
#include "node/call.h"
#include "node/daemon.h"
#include "piece_seal.h"
#include "piece_sender.h"
#include "protocol/schema/recovery.h"

/* The time in which this node must have applied what the leader has. */
#define BEHIND_MS 30000U
/* The reader is still connected, and may wait for a slow file server. */
#define IDLE_MS 600000U
/* A backup leaves room for the store to grow by one part in so many, which is some days of mail. */
#define GROWTH_SHARE 16U

struct snapshotter {
    struct daemon *daemon;
    /* The latest backup, or NULL. */
    struct piece_sender *sender;
    uint64_t id;
    /* The time (monotonic) and the connection of its last call. The connection is only compared. */
    uint64_t used_at_ms;
    const void *connection;
};

struct status snapshotter_remove_spool(const struct daemon *daemon)
{
    /* A release up to 0.8.0 leaves a copy of the state there if it is killed during a backup. */
    char folder[IDENTITY_PATH_SIZE];
    (void)snprintf(folder, sizeof folder, "%.400s/snapshot.work", daemon->config.data_directory);
    const struct status status = file_remove_tree(folder);
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

void snapshotter_start(struct daemon *daemon)
{
    daemon->snapshotter = arena_alloc(&daemon->workers_arena, 1, sizeof *daemon->snapshotter);
    daemon->snapshotter->daemon = daemon;
}

void snapshotter_free(struct daemon *daemon)
{
    piece_sender_destroy(daemon->snapshotter->sender);
}

/* The header's `restored_at_ms`; 0 if the caller could not read it. */
static uint64_t find_restore_ms(struct store *store, const struct rpc_snapshot_begin *begin)
{
    struct arena arena = {0};
    struct cluster_view cluster;
    const bool is_told = begin->restored && !failed(store_cluster(store, &arena, &cluster));
    arena_release(&arena);
    return is_told ? cluster.recovered_at_ms : 0;
}

static struct status begin_anew(struct snapshotter *snapshotter, uint64_t index,
                                const struct rpc_snapshot_begin *begin)
{
    struct daemon *daemon = snapshotter->daemon;
    if (daemon->phase != DAEMON_RUNNING) {
        return fail_as(STATUS_UNREACHABLE, CODED_DAEMON_STOPPING());
    }
    if (snapshotter->sender != NULL && !piece_sender_is_over(snapshotter->sender)) {
        return fail_as(STATUS_BUSY, CODED_SNAPSHOT_RUNNING());
    }
    piece_sender_destroy(snapshotter->sender);
    snapshotter->sender = NULL;
    snapshotter->id = random_u64();
    return piece_sender_create(daemon, index, BEHIND_MS, find_restore_ms(daemon->store, begin),
                               &snapshotter->sender);
}

void snapshotter_begin(struct snapshotter *snapshotter, struct call *call, uint64_t index,
                       const struct rpc_snapshot_begin *begin)
{
    const struct status status = call->connection == NULL
                                     ? fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE())
                                     : begin_anew(snapshotter, index, begin);
    if (failed(status)) {
        call_fail(call, status);
        return;
    }
    snapshotter->used_at_ms = clock_monotonic_ms();
    snapshotter->connection = call->connection;
    log_event(LOG_LEVEL_NOTICE, "a snapshot is asked for", log_text("actor", call->caller.actor),
              log_text("origin", call->caller.origin));
    /* Only a committed note proves a quorum, and that nothing acknowledged is missing. */
    const struct rpc_snapshot_begun begun = {
        .id = snapshotter->id, .quorum = index != 0, .pieces = true};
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
    struct rpc_snapshot_folder told = {0};
    if (call->caller.is_local) {
        tell_room(snapshotter->daemon, &told);
    }
    const struct status status = piece_seal_secret(secret_slice(&identity->node_key),
                                                   slice_of(identity->cluster_id), &secret, folder);
    secret_release(&secret);
    if (failed(status)) {
        return status;
    }
    told.piece_folder = slice_of(folder);
    return call_reply(call, &told);
}

/* NULL unless this is the id of the latest backup. */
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

struct status snapshotter_read(struct snapshotter *snapshotter, struct call *call,
                               const struct rpc_snapshot_read *in)
{
    struct piece_sender *sender = use_sender(snapshotter, call, in->id);
    if (sender == NULL) {
        return fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE());
    }
    piece_sender_read(sender, call, in->offset);
    return OK;
}

static bool has_sender(const struct snapshotter *snapshotter)
{
    return snapshotter != NULL && snapshotter->sender != NULL;
}

void snapshotter_on_disconnect(struct snapshotter *snapshotter, const void *connection)
{
    if (has_sender(snapshotter) && snapshotter->connection == connection) {
        piece_sender_give_up(snapshotter->sender, fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE()));
    }
}

void snapshotter_stop(struct daemon *daemon)
{
    struct snapshotter *snapshotter = daemon->snapshotter;
    if (has_sender(snapshotter)) {
        piece_sender_give_up(snapshotter->sender,
                             fail_as(STATUS_UNREACHABLE, CODED_DAEMON_STOPPING()));
    }
}

void snapshotter_step(struct daemon *daemon, uint64_t now_ms)
{
    struct snapshotter *snapshotter = daemon->snapshotter;
    if (!has_sender(snapshotter)) {
        return;
    }
    if (now_ms > snapshotter->used_at_ms + IDLE_MS) {
        piece_sender_give_up(snapshotter->sender, fail_as(STATUS_NOT_FOUND, CODED_SNAPSHOT_GONE()));
    }
    piece_sender_on_tick(snapshotter->sender);
}
