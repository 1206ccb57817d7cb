/*
 * A state transfer between two stores, as bytes that the caller carries from one to the other.
 *
 *   1. The receiver surveys the file that it builds (piece.h), and lists the names of the pieces that it holds.
 *   2. The sender walks its store, and sends each piece of the first pass that is not among those names, and each piece
 *      of the second pass.
 *
 *          for each piece: u32 its size, the piece
 *          at the end:     u32 0, u64 the number of rows in the state          (little-endian)
 *
 * Neither end remembers an attempt. The next one, with any sender, begins with the names of what the file holds by then.
 *
 * A sender or a receiver is used by one thread at a time, which may be any thread unless a function says otherwise.
 * After a failure it can only be closed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_TRANSFER_H
#define STORE_TRANSFER_H

#include <stdatomic.h>

#include "store/piece.h"

struct transfer_sender;
struct transfer_receiver;

/* As piece_walk_open(), on the thread that applies. The sender takes over the memory of `held`, also if it fails. */
MUST_USE struct status transfer_sender_open(struct store *store, struct buffer *held,
                                            struct transfer_sender **out);

/* Append about `size` bytes, or fewer after walking a few MiB that the receiver holds. The step after the first
 * pass takes as long as cutting the changed pieces, and ends with STATUS_UNKNOWN once `*cancelled` is set. No read
 * transaction is open between two calls. STATUS_NOT_FOUND after the last bytes; otherwise as piece_walk_next(). */
MUST_USE struct status transfer_sender_next(struct transfer_sender *sender, size_t size,
                                            const atomic_bool *cancelled, struct buffer *out);

/* Pieces that the receiver holds count as done. */
struct piece_progress transfer_sender_progress(const struct transfer_sender *sender);

/* On the thread that applies. NULL is ignored. */
void transfer_sender_close(struct transfer_sender *sender);

/* Go on with the file `path`, or begin it from the rows of `store`, which must stay open until the survey has ended.
 * Whenever the file turns out to be damaged, it is removed. As piece_builder_open(). */
MUST_USE struct status transfer_receiver_open(struct store *store, const char *path,
                                              struct transfer_receiver **out);

/* Read a few MiB, and append the names of their pieces to `held`. STATUS_NOT_FOUND after the last names. */
MUST_USE struct status transfer_receiver_survey(struct transfer_receiver *receiver,
                                                struct buffer *held);

/* The sender's next bytes, cut anywhere. As piece_builder_add(). */
MUST_USE struct status transfer_receiver_take(struct transfer_receiver *receiver,
                                              struct slice bytes);

/* The sender has ended: make the file ready for store_image_install(). STATUS_CORRUPT if something is missing. */
MUST_USE struct status transfer_receiver_finish(struct transfer_receiver *receiver);

/* The pieces that have arrived stay in the file. NULL is ignored. */
void transfer_receiver_close(struct transfer_receiver *receiver);

#endif
