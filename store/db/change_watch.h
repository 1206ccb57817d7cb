/*
 * Watching which ranges of keys the write transaction changes, for a reader on another thread that reads the store
 * from its beginning to its end, each range in a transaction of its own (store/piece.h).
 *
 * The ranges cover all keys. The last range is the rest that the reader has yet to read. A range is *stale* if it may
 * have changed after it was read.
 *
 * The writer notes a key before its transaction commits, with that transaction's number. A note cannot mark its range at
 * once, because the reader may yet read that key without seeing the change. So notes wait, until one of two things:
 *
 *   1. The reader has read a range. The notes that its transaction could see then mark the earlier ranges.
 *   2. Many notes wait, because the reader does. The writer then lets the notes of its committed transactions mark their
 *      ranges.
 *
 * So a watch needs memory for its ranges and for the notes of about one transaction, however long the reader waits.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_CHANGE_WATCH_H
#define STORE_CHANGE_WATCH_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"

/* Bytes of notes from which the writer marks their ranges itself. These are about 8,000 notes. */
#define CHANGE_WATCH_NOTES_SIZE ((size_t)256 << 10U)

struct change_watch {
    /* The store's next watch. Only the writer's thread touches the chain. */
    struct change_watch *next;
    /* It guards all below, until the watch has ended. */
    pthread_mutex_t lock;
    struct buffer notes;
    struct buffer ranges;
    struct buffer keys;
    bool has_ended;
    bool has_lost_notes;
};

/* A range begins after a key of a table, or with an empty key at the table's beginning. */
struct watched_range {
    unsigned table;
    struct slice after;
    bool is_stale;
};

/* The watch starts with one range. STATUS_NO_MEMORY, and then there is nothing to release. */
MUST_USE struct status change_watch_init(struct change_watch *watch);
void change_watch_release(struct change_watch *watch);

/* The writer tells each watch of the chain. Never fails, and waits for no disk. */
void change_watch_note(struct change_watch *first, uint64_t txn_id, unsigned table,
                       struct slice key);

/* The reader is about to begin a transaction, in which it reads on. */
void change_watch_begin_range(struct change_watch *watch);

/* The transaction `txn_id` has read up to this table and key, where the rest now begins. STATUS_NO_MEMORY. */
MUST_USE struct status change_watch_end_range(struct change_watch *watch, uint64_t txn_id,
                                              unsigned table, struct slice after);

/* Stop watching. The transaction `txn_id`, which has begun, sees each range that is not stale as it was read.
 * STATUS_NO_MEMORY if a note was lost. */
MUST_USE struct status change_watch_end(struct change_watch *watch, uint64_t txn_id);

/* After the end. The ranges that were read have the indexes from 0, and the rest follows. The watch owns the key. */
struct watched_range change_watch_get_range(const struct change_watch *watch, size_t index);

/* As memcmp(): the beginning of a range, against a table and a key. */
int watched_range_compare(struct watched_range range, unsigned table, struct slice key);

#endif
