/*
 * Saves the summaries of every key before anybody asks, because a top list without them reads every record
 * (docs/adr/0011-search-index.md). After a deletion it removes the files that have values of those records.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SUMMARY_MAKER_H
#define SERVER_SUMMARY_MAKER_H

#include <uv.h>

#include "store/store.h"

struct daemon;

/* Zero-initialised is ready. */
struct summary_maker {
    uv_work_t work;
    struct daemon *daemon;
    struct store *store;
    bool is_working;
    uint64_t next_at_ms; /* Monotonic. */
    unsigned turns;      /* In a row that did not finish. */
    bool summarises;     /* Otherwise the turn only removes and shrinks files. */
    bool may_save;
    uint64_t looked_at_ms;    /* Monotonic. */
    uint64_t looked_sequence; /* The last one then. */
    uint64_t used_by_records; /* Bytes, then. */
    uint64_t record_size;     /* Bytes, on average. */
    uint64_t deleted;         /* Records in all, when the last turn began. */
    uint64_t remake_at_ms;    /* Monotonic; 0: no turn is left over. */
    uint64_t paused_until_ms; /* Monotonic. Files are removed and shrunk meanwhile, too. */
    uint64_t sequence;        /* The last one when a turn last summarised. */
    struct status status;     /* Of the last turn; STATUS_BUSY: it did not finish. */
};

/* At every tick. `now_ms` is monotonic. */
void summary_maker_step(struct summary_maker *maker, struct daemon *daemon, uint64_t now_ms);

#endif
