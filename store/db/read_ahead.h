/*
 * Whether the kernel reads around a page of the data file that is not in memory.
 *
 * By default it does, by the disk's read-ahead, which is often 128 KiB or more. That suits a walk through a table. But
 * a list of 100 messages needs a few pages from each of 100 places; it would read ten times as much, and push other
 * pages out of memory. So the open store's map is marked as used at random, except while somebody walks:
 *
 *     a scan that has stepped through some pages      txn_scan.c: the scrub, merges of the index, digests
 *     a transaction that reads neighbouring blocks    block_table.c: summaries, the export, reports that read messages
 *     code that knows that it walks                   backups and transfers, images, the filters of the index
 *
 * The mark belongs to the whole map, so a question that runs at the same moment as a walk also reads ahead. All of this
 * is advice to the kernel, and changes no result. Files that are only verified or built keep the default.
 *
 * Any thread may call read_ahead_begin() and read_ahead_end().
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_READ_AHEAD_H
#define STORE_READ_AHEAD_H

#include <lmdb.h>
#include <pthread.h>
#include <stddef.h>

struct read_ahead {
    pthread_mutex_t lock;
    /* LMDB's map, or NULL while the kernel's default applies. */
    void *map;
    size_t map_size;
    unsigned walker_count;
};

/* Switch reading ahead off for an environment that has tables, and that no other thread uses yet. */
void read_ahead_attach(struct read_ahead *read_ahead, MDB_env *env);

/* Call this before the environment is closed. */
void read_ahead_detach(struct read_ahead *read_ahead);

/* The kernel reads ahead from the first begin to the last end. */
void read_ahead_begin(struct read_ahead *read_ahead);
void read_ahead_end(struct read_ahead *read_ahead);

/* Ask for the pages of `size` bytes from `start` on with one read, without waiting. The range need not be mapped. */
void read_ahead_range(const void *start, size_t size);

#endif
