/*
 * The saved lives of this node (saved_life.h): counts what is in them, gives their undelivered records
 * to the cluster where that was asked for, and removes those that hold nothing any more, but for the
 * newest.
 *
 * Giving continues after a restart, pauses while the export's queue is full, and leaves out discarded records. It makes
 * a duplicate in the cloud in one case: the node was deregistered in the middle of an export, and the answer was lost.
 * Those records count as undelivered, and are exported again under the cluster's name.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SAVED_H
#define SERVER_SAVED_H

#include "base/status.h"
#include "saved_life.h"

struct daemon;
struct saved;

/* Its row in musterd/workers.c. */
void saved_start(struct daemon *daemon);
void saved_step(struct daemon *daemon, uint64_t now_ms);
void saved_stop(struct daemon *daemon);
void saved_free(struct daemon *daemon);

/* The lives, oldest first, valid until the next call; none while a join is not settled. */
const struct saved_life *saved_lives(struct saved *saved, size_t *count);

/* Records in all lives that are neither delivered nor given, as far as is known. NULL has none. */
uint64_t saved_undelivered(struct saved *saved);

/* As many lives with records as may be kept: another join has to wait for somebody to decide. */
bool saved_is_full(struct saved *saved);

/* Give the records of this life, or of all with an empty name, to the cluster. STATUS_NOT_FOUND. */
MUST_USE struct status saved_submit(struct saved *saved, struct slice lineage);

/* Remove a life and what is in it. STATUS_NOT_FOUND, STATUS_BUSY while it is being opened. */
MUST_USE struct status saved_discard(struct saved *saved, struct slice lineage);

#endif
