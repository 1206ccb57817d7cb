/*
 * Saving backups, one at a time. This file knows which backup a call means and when its caller has
 * gone; piece_sender.h makes the bytes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SNAPSHOTTER_H
#define SERVER_SNAPSHOTTER_H

#include <stdint.h>

#include "base/status.h"

struct call;
struct daemon;
struct rpc_snapshot_begin;
struct rpc_snapshot_known;
struct rpc_snapshot_read;
struct snapshotter;

MUST_USE struct status snapshotter_remove_spool(const struct daemon *daemon);

/* Its row in musterd/workers.c. The step gives up a backup that nobody reads. The stop gives up any
 * backup, and may be called at any time. */
void snapshotter_start(struct daemon *daemon);
void snapshotter_step(struct daemon *daemon, uint64_t now_ms);
void snapshotter_stop(struct daemon *daemon);
void snapshotter_free(struct daemon *daemon);

/* Answer snapshot.begin. The snapshot holds entry `index`; 0: what there is, without a quorum. */
void snapshotter_begin(struct snapshotter *snapshotter, struct call *call, uint64_t index,
                       const struct rpc_snapshot_begin *begin);

/* Answer snapshot.folder, snapshot.known and snapshot.read, as a handler does. */
struct status snapshotter_tell_folder(struct snapshotter *snapshotter, struct call *call);
struct status snapshotter_know(struct snapshotter *snapshotter, struct call *call,
                               const struct rpc_snapshot_known *in);
struct status snapshotter_read(struct snapshotter *snapshotter, struct call *call,
                               const struct rpc_snapshot_read *in);

/* Give up a backup that this connection was reading. NULL is ignored. */
void snapshotter_on_disconnect(struct snapshotter *snapshotter, const void *connection);

#endif
