/*
 * The open store, for the files of this room.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_STORE_STATE_H
#define STORE_STORE_STATE_H

#include <lmdb.h>
#include <pthread.h>
#include <stdbool.h>

#include "db/head.h"
#include "db/read_ahead.h"
#include "db/txn.h"
#include "rows/block_cache.h"
#include "rows/identity_pages.h"
#include "search/run_filter.h"
#include "search/search_tail.h"
#include "search/summary_cache.h"
#include "store/store.h"
#include "unflushed.h"

/* Of the tables; any other is refused. 1 had no checksums. A store has format 3 from its first block of
 * records on: an older program would miss those records, and take the store for damaged. */
#define STORE_FORMAT_PLAIN 2
#define STORE_FORMAT 3

/* The head of one commit, decoded: a search begins a dozen transactions, mostly on the same commit. */
struct flushed_head {
    pthread_mutex_t lock;
    /* LMDB's number of that commit; 0 if there is none. */
    size_t txn_id;
    struct head head;
};

struct store {
    char *directory; /* Of an image that is looked at: its file. */
    unsigned env_flags;
    size_t map_size_max;
    size_t map_reserve;
    size_t map_size; /* As it is open. */
    uint64_t outbox_max;

    MDB_env *env;
    MDB_dbi tables[TABLE_COUNT];

    struct head head;       /* As applied. */
    uint64_t flushed_index; /* As committed. */
    bool dirty;             /* The head is not committed as it stands. */
    struct txn writer;      /* Open from the first change after a flush to the flush. */
    struct txn_hints hints;
    struct group_ends group_ends;
    struct write_buffer write_buffer;
    struct arena arena;   /* Of the entry that is being applied. */
    struct status broken; /* What every call fails with, once one change has failed. */
    struct status damage; /* The first STATUS_CORRUPT of any call. */
    bool at_own_level;    /* The cluster was seen to have STORE_LEVEL. */
    struct divergence divergence;
    unsigned uncompared; /* Checkpoints that must follow until all that was applied is compared. */

    /* Held for reading by those who read what was flushed, for writing while the environment is exchanged.
     * That waits for queries, which are short, and is refused while a long one is under way: an image being
     * written, a deep digest, the audit's chain. */
    pthread_rwlock_t read_lock;
    pthread_rwlock_t long_lock;

    struct flushed_head flushed;
    struct read_ahead read_ahead;
    struct search_tail tail;
    struct run_filters filters;
    struct summary_cache summaries;
    struct block_cache blocks;
    struct unflushed unflushed;
};

/* Open the environment in the store's directory and read the head; close it. */
MUST_USE struct status store_attach(struct store *store);
void store_detach(struct store *store);

/* The first half of store_attach(), for a file that holds no whole state yet. The caller detaches after a failure. */
MUST_USE struct status store_attach_tables(struct store *store);

/* After each commit. A page that one transaction took at the end of the file and gave back is free, and was never
 * written: then the file is shorter than its last commit says, as if it had been cut. */
MUST_USE struct status store_fill_file(struct store *store);

/* STATUS_INVALID if the state is of a level that this program does not know. In query_cluster.c. */
MUST_USE struct status store_check_level(struct store *store);

/* Remove what an installation that was cut short left behind. In image.c. */
MUST_USE struct status image_clean(const struct store *store);

/* "DIRECTORY/name", to be freed. NULL when memory runs out. */
char *store_path(const struct store *store, const char *name);

/* A read within the present state: the open write transaction, or a snapshot of its own.
 * reader_end() closes it and gives the first failure, and STATUS_NOT_FOUND naming `what` if `found` is false. */
void reader_begin(struct txn *txn, struct store *store, struct arena *arena);
void reader_close(struct txn *txn, struct store *store);
MUST_USE struct status reader_end(struct txn *txn, struct store *store, bool found,
                                  const char *what);

/* Remember the first STATUS_CORRUPT. */
void note_damage(struct store *store, struct status status);

/* A read of what was flushed last, from any thread, with the head as it was then in `head`. */
void flushed_begin(struct txn *txn, struct store *store, struct arena *arena, struct head *head);
MUST_USE struct status flushed_end(struct txn *txn, struct store *store);

/* The same for one that takes longer than some milliseconds. */
void long_begin(struct txn *txn, struct store *store, struct head *head);
MUST_USE struct status long_end(struct txn *txn, struct store *store);

#endif
