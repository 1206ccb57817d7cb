/*
 * What the queries on records share.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_QUERY_RECORDS_H
#define STORE_QUERY_RECORDS_H

#include "db/txn.h"
#include "rows/record_store.h"
#include "search/run_filter.h"
#include "search/search_tail.h"
#include "search/search_time.h"
#include "store/store.h"

/* Copy a stored record into the transaction's arena. */
void record_view_fill(struct txn *txn, uint64_t sequence, const struct record_row *row,
                      struct record_view *out);

/* Room for an answer of `count_max` items; the list is empty. False after a failure. */
bool page_begin(struct txn *txn, size_t count_max, size_t item_size, struct codec_list *out);

/* `count_max`, but at most STORE_PAGE_MAX. */
size_t page_count(size_t count_max);

/* ---- In query_search.c ---- */

/* A search under way: over the records that fit a query, from the last stored down. */
struct finding {
    struct txn *txn;
    struct search_tail *tail;    /* NULL: the newest records are all read. */
    struct run_filters *filters; /* NULL: all runs are. */
    const struct record_query *query;
    /* Only records above this one. */
    uint64_t after_sequence;
    /* Set by find_records(). `visit` may shrink its window. */
    struct search_time time;
    uint64_t effort; /* Left: as many entries of the index may be passed. */
    /* End at the first record that the index lists, unread, and give it as `next`. */
    bool trusts_index;
    size_t wanted;
    size_t found;
    struct codec_list *out; /* NULL: they are only visited. */
    uint64_t next;          /* As store_find() gives it. */
    bool ended;             /* The page is full, or enough was looked at. */
    /* Called for each record that fits; may be NULL. */
    void (*visit)(struct finding *finding, uint64_t sequence, const struct record_row *row);
    void *context;
};

/* As store_find(), in any transaction. */
void find_records(struct finding *finding);

#define FINDING_EFFORT (STORE_LOOKS_MAX * EFFORT_OF_RECORD)
#define EFFORT_OF_RECORD ((uint64_t)8)

/* Does the record fit, but for its being the newest? */
bool query_fits(const struct record_query *query, const struct record_row *row);

/* Of a record that fits: does it have every key, even the loose ones? */
bool query_fits_firmly(const struct record_query *query, const struct record_row *row);

#endif
