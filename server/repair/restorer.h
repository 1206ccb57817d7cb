/*
 * Restoring: a fresh node is given a snapshot, looks at it, refuses with every reason at once or
 * says what may be lost, and, if told to proceed, orders its succession (succession.h).
 *
 *     upload, upload ... ──► restore: judged ──► the file is checked on a worker ──► restart
 *     restore with `unpack`: judged ──► upload, upload ... (piece_receiver.h) ──► restore: judged ──► restart
 *
 * The first way is for formats 1 to 3, the second for format 4.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RESTORER_H
#define SERVER_RESTORER_H

#include <stdint.h>

#include "base/status.h"

struct call;
struct daemon;
struct restorer;
struct rpc_restore;
struct rpc_snapshot_upload;

#define RESTORER_FILE_NAME "restore.part" /* In the data folder. */

/* Its row in musterd/workers.c. */
void restorer_start(struct daemon *daemon);
void restorer_step(struct daemon *daemon, uint64_t now_ms);
void restorer_stop(struct daemon *daemon);
void restorer_free(struct daemon *daemon);

/* snapshot.upload and snapshot.restore: answer the call. */
void restorer_upload(struct restorer *restorer, struct call *call,
                     const struct rpc_snapshot_upload *in);
void restorer_begin(struct restorer *restorer, struct call *call, const struct rpc_restore *in);

#endif
