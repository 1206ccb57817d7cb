/*
 * Watching which keys the write transaction changes, for a reader on another thread that reads the store in many short
 * transactions (store/piece.h).
 *
 * The writer notes a key before its transaction commits, with that transaction's number. A reader that has begun a
 * transaction therefore finds every change that it can see among the notes, and tells them from the ones that it cannot
 * see yet.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_CHANGE_WATCH_H
#define STORE_CHANGE_WATCH_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

/* Bytes of notes that wait for a reader. An import makes about 2 MiB of them a second. */
#define CHANGE_WATCH_SIZE_MAX ((size_t)64 << 20U)

/* Zero-initialised, but for the lock. */
struct change_watch {
    /* The store's next watch. Only the writer's thread touches the chain. */
    struct change_watch *next;
    pthread_mutex_t lock;
    /* Under the lock. */
    struct buffer noted;
    bool has_overflowed;
    /* The reader's: notes that it has taken over, and whose changes it could not see yet. */
    struct buffer taken;
};

/* Tell each watch of the chain. Never fails, and waits for no disk. */
void change_watch_note(struct change_watch *first, uint64_t txn_id, unsigned table,
                       struct slice key);

typedef void (*change_watch_visit)(void *context, unsigned table, struct slice key);

/* Visit and forget the keys that the transactions up to `txn_id` have changed. False if notes were lost, now or earlier:
 * then any key may have changed. */
bool change_watch_take(struct change_watch *watch, uint64_t txn_id, change_watch_visit visit,
                       void *context);

void change_watch_release(struct change_watch *watch);

#endif
