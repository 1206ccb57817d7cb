/*
 * Saving snapshots, one at a time. Format 4 is left to piece_sender.h.
 *
 * A snapshot of an older format is made on a worker thread into a file without a name in the data
 * folder, and read from there in parts. So the state is read as fast as the disk allows, and not as
 * slow as the one who asked: a long reader would keep LMDB from reusing its pages.
 *
 *     IDLE ──begin──► WAITING ──applied──► MAKING ──made──► READY ──read, or nobody reads──► IDLE
 *       ▲                │ never came         │ failed
 *       └────────────────┴────────────────────┘ the next read says why
 *
 * It waits until this node has applied what the cluster had acknowledged when the snapshot was asked for.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SNAPSHOTTER_H
#define SERVER_SNAPSHOTTER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

struct call;
struct daemon;
struct rpc_snapshot_begin;
struct rpc_snapshot_known;
struct rpc_snapshot_read;
struct rpc_snapshot_saved;
struct snapshotter;

MUST_USE struct status snapshotter_create(struct daemon *daemon, struct snapshotter **out);
void snapshotter_destroy(struct snapshotter *snapshotter); /* After the loop has ended. */

/* Answer snapshot.begin. The snapshot holds entry `index`; 0: what there is, without a quorum.
 * It has the newest format that the caller can read and every member can restore. */
void snapshotter_begin(struct snapshotter *snapshotter, struct call *call, uint64_t index,
                       const struct rpc_snapshot_begin *begin);

/* Answer snapshot.folder and snapshot.known, as a handler does. */
struct status snapshotter_tell_folder(struct snapshotter *snapshotter, struct call *call);
struct status snapshotter_know(struct snapshotter *snapshotter, struct call *call,
                               const struct rpc_snapshot_known *in);

/* Answer snapshot.read. True if that was the last part, and the caller will not report `*out` itself. */
bool snapshotter_read(struct snapshotter *snapshotter, struct call *call,
                      const struct rpc_snapshot_read *in, struct rpc_snapshot_saved *out);

/* Goes on when enough is applied; gives up what nobody reads. */
void snapshotter_sweep(struct snapshotter *snapshotter, uint64_t now_ms);

/* Give up a backup of format 4 that this connection was reading. NULL is ignored. */
void snapshotter_on_disconnect(struct snapshotter *snapshotter, const void *connection);

/* Give up any backup, because the node stops. NULL is ignored. */
void snapshotter_stop(struct snapshotter *snapshotter);

#endif
