/*
 * LMDB's list of free pages, as one read transaction sees it.
 *
 * LMDB never changes a page in place, so a free page often holds an older version of a page that is in use. A damaged
 * page number that leads there gives rows with good checksums, in good order and in the right number. Only the list of
 * free pages shows that those rows are outdated.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_FREE_PAGES_H
#define STORE_FREE_PAGES_H

#include "txn.h"

/* Zero-initialised is ready. */
struct free_pages {
    /* The commit whose list was read, or 0. */
    uint64_t txn_id;
    uint64_t page_count;
    size_t page_size;
    /* A bit for each page. */
    struct buffer bits;
    /* The address of page 0, or 0 until a row was checked. */
    uintptr_t map;
};

/* Read the list, unless `pages` has the one of the same commit. Latches STATUS_CORRUPT or STATUS_NO_MEMORY. */
void free_pages_read(struct free_pages *pages, struct txn *txn);

/* Latch STATUS_CORRUPT unless the scan's row lies in the used part of pages that are in use, and that bear
 * their own numbers. The scan belongs to the transaction that free_pages_read() was last called with. */
void free_pages_check_row(struct free_pages *pages, const struct scan *row);

void free_pages_release(struct free_pages *pages);

#endif
