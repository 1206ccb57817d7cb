/*
 * Unpacking an upload of format 4 while it arrives (piece_unpacker.h), into the folder where a succession expects the state.
 *
 * A worker unpacks one part while the caller sends the next, so a failure is reported with a later call. Until the
 * worker is done, the receiver is *working*, and takes nothing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PIECE_RECEIVER_H
#define SERVER_PIECE_RECEIVER_H

#include "base/slice.h"

struct daemon;
struct piece_receiver;

/* `on_idle` is called whenever the worker is done. Removes what an earlier run of the daemon has left. */
struct piece_receiver *piece_receiver_create(struct daemon *daemon, void (*on_idle)(void *context),
                                             void *context);

/* After the loop has ended. What was unpacked stays. */
void piece_receiver_destroy(struct piece_receiver *receiver);

bool piece_receiver_is_working(const struct piece_receiver *receiver);

/* Discard any earlier upload, and expect the backup with this lead. `keys` are those of snapshot_open_key(). */
MUST_USE struct status piece_receiver_begin(struct piece_receiver *receiver, struct slice lead,
                                            struct slice keys);

/* Take the next part. STATUS_INVALID if it does not begin where the last one ended; or an earlier part's failure. */
MUST_USE struct status piece_receiver_add(struct piece_receiver *receiver, uint64_t offset,
                                          struct slice bytes);

/* Whether the backup with this lead is unpacked and synced. */
MUST_USE struct status piece_receiver_check_end(const struct piece_receiver *receiver,
                                                struct slice lead);

/* The bytes that were uploaded and are still kept. */
uint64_t piece_receiver_size(const struct piece_receiver *receiver);

/* Discard an upload that nobody continues. */
void piece_receiver_sweep(struct piece_receiver *receiver, uint64_t now_ms);

#endif
