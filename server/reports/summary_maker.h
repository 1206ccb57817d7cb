/*
 * Saves the summaries of every key before anybody asks, because a top list without them reads every record
 * (docs/developers/adr/0011-search-index.md). After a deletion it removes the files that have values of those records.
 *
 * A file is due for every 16,384 records, but none is written during an import. Each file has a share of a tenth of the
 * records' size, and can borrow what other files leave. What does not fit is counted from the records. A file that a
 * deletion has removed is made again about ten minutes later.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SUMMARY_MAKER_H
#define SERVER_SUMMARY_MAKER_H

#include "node/chore.h"

struct summary_maker {
    struct chore chore;
    unsigned turns;  /* In a row that did not finish. */
    bool summarises; /* Otherwise the turn only removes and shrinks files. */
    bool may_save;
    uint64_t looked_at_ms;    /* Monotonic. */
    uint64_t looked_sequence; /* The last one then. */
    uint64_t used_by_records; /* Bytes, then. */
    uint64_t record_size;     /* Bytes, on average. */
    uint64_t deleted;         /* Records in all, when the last turn began. */
    uint64_t remake_at_ms;    /* Monotonic; 0: no turn is left over. */
    uint64_t paused_until_ms; /* Monotonic. Files are removed and shrunk meanwhile, too. */
    uint64_t sequence;        /* The last one when a turn last summarised. */
    bool is_unfinished;       /* The last turn left work. */
};

void summary_maker_init(struct summary_maker *maker, struct chore_runner *runner);

#endif
