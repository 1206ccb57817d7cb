/*
 * Giving out one backup while it is made (piece_packer.h).
 *
 * A worker fills one buffer while the caller reads another, and pauses when both are full. So a backup needs no room on
 * the node's disk, and a slow caller keeps no read transaction open. A read is answered when there are bytes, or else at
 * the next tick, with the progress.
 *
 * The work begins with the first read, once the node has applied the entry that the backup must hold.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_PIECE_SENDER_H
#define SERVER_PIECE_SENDER_H

#include "base/slice.h"

struct call;
struct daemon;
struct piece_sender;

/* The backup will hold the entry `index`, which must be applied here within `patience_ms`. The time of a state
 * transfer does not count. `restored_at_ms` is for the header. */
MUST_USE struct status piece_sender_create(struct daemon *daemon, uint64_t index,
                                           uint64_t patience_ms, uint64_t restored_at_ms,
                                           struct piece_sender **out);

/* Only if it is over, or the loop has ended. NULL is ignored. */
void piece_sender_destroy(struct piece_sender *sender);

/* As piece_packer_know(). STATUS_INVALID after the first read. */
MUST_USE struct status piece_sender_know(struct piece_sender *sender, struct slice names);

/* Answer snapshot.read, now or later. Each part must begin where the last one ended. */
void piece_sender_read(struct piece_sender *sender, struct call *call, uint64_t offset);

void piece_sender_on_tick(struct piece_sender *sender);

/* End the work at its next step, and answer this and every later read with the reason. */
void piece_sender_give_up(struct piece_sender *sender, struct status reason);

/* Whether all was read or it has failed, and no worker uses it. */
bool piece_sender_is_over(const struct piece_sender *sender);

#endif
