/*
 * The queue in which submissions wait for their drafts (record_puts.h), so that the loop need not
 * encode their records and derive their keys.
 *
 * Submissions leave in the order in which they came, because a feed's second batch may continue
 * the messages of its first. The first in the queue is always a large one, and a worker thread
 * drafts it. So the queue never uses more than one thread, which is faster than the loop anyway.
 * A small submission gets no drafts, and waits only if the queue is not empty. For example:
 *
 *   1. L1 comes, and the thread drafts it. Then s1, L2 and s2 come, and wait.
 *   2. The thread is back, and goes on with L2. Meanwhile the loop begins L1, and then s1.
 *   3. The thread is back. The loop begins L2, and then s2.
 *
 * From `work` until draft_queue_on_made(), the thread owns the submission's records and drafts, and
 * touches nothing else. Nothing has been looked up or proposed yet. So a submission that has lost its
 * caller or its leader meanwhile is simply dropped by `begin`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DRAFT_QUEUE_H
#define SERVER_DRAFT_QUEUE_H

#include <stddef.h>

#include "base/status.h"

/* Records of a large submission. They take ten times as long as the trip to a thread and back. */
#define DRAFT_COUNT_MIN 64U

/* Records that wait: about a third of a second of drafting. */
#define DRAFT_WAITING_MAX 32768U

struct draft_ops {
    /* Call record_drafts_make() on a worker thread, and later draft_queue_on_made() on the loop. */
    void (*work)(void *context);
    /* The submission has left the queue. The ticket may be freed in this call. */
    void (*begin)(void *context);
};

/* A submission's place in the queue. The caller allocates it, and does not move it. */
struct draft_ticket {
    size_t record_count;
    const struct draft_ops *ops;
    void *context;
    struct draft_ticket *next;
};

/* Zero-initialised is empty. */
struct draft_queue {
    struct draft_ticket *first;
    struct draft_ticket *last;
    size_t record_count;
};

/* False if a submission of so many records is to begin at once, without the queue. */
bool draft_queue_is_needed(const struct draft_queue *queue, size_t record_count);

/* OK: `begin` is called exactly once, later. STATUS_BUSY: too many records wait. */
MUST_USE struct status draft_queue_add(struct draft_queue *queue, struct draft_ticket *ticket);

void draft_queue_on_made(struct draft_queue *queue);

#endif
