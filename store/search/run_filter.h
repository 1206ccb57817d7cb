/*
 * Filters of the runs, in memory: a byte for each different key of a run. A search reads a page only of the runs
 * that may have its key, so it hardly slows down as runs are added, and seldom waits for the disk.
 *
 * A run is divided by hash into parts of about equal work, and each part gets its filter in one step, from verified
 * pages. Entries that a merge has put into a run never change, so a filter is true in every transaction. A part
 * without a filter is searched as if there were none: no answer depends on them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_RUN_FILTER_H
#define STORE_RUN_FILTER_H

#include <pthread.h>

#include "search_stretch.h"

#define RUN_FILTER_PLACES 128U /* The newest so many runs of a level have filters, */
#define RUN_FILTERS_SIZE_MAX ((size_t)256 << 20U) /* as far as they fit into these bytes. */

struct run_filter;

/* Zero, and an initialised lock, is empty. */
struct run_filters {
    pthread_mutex_t lock; /* For reading, and for the one thread that changes them. */
    /* By level; then the same for runs with RUN_REKEYED. */
    struct run_filter *places[2 * RUN_LEVELS][RUN_FILTER_PLACES];
};

/* Drop the filters of runs that are out of use or beyond `size_max`, and make the newest one that is missing.
 * False if none is. Only one thread at a time may call this. */
bool run_filters_step(struct run_filters *filters, struct txn *txn, size_t size_max);

/* Rule out the runs whose filters lack the hash. */
void run_filters_sift(struct run_filters *filters, struct run_sifting *sifting);

/* When the store is closed or gets another state. Nobody uses them meanwhile. */
void run_filters_forget(struct run_filters *filters);

#endif
