/*
 * One batch for the archive: the messages of the next records above the mark. On a worker thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_BATCH_H
#define SERVER_ARCHIVE_BATCH_H

#include "archive_link.h"

#define ARCHIVE_BATCH_MAX 2000U

struct archive_batch {
    struct store *store;
    struct archive_link *link;
    /* The records above `mark` are due. Those up to `last_sequence` have been flushed. */
    uint64_t mark;
    uint64_t last_sequence;
    /* Sequences; 1 to ARCHIVE_BATCH_MAX. */
    size_t count_max;
    /* See archive_entry_read(). */
    uint64_t version_base;
    /* See archive_claim_renew(). */
    uint64_t claim;
    /* The cluster has all mail, and all web requests, from these times on. */
    uint64_t complete_from_ms;
    uint64_t web_from_ms;

    /* The result, even after a failure: the archive has every record up to this one. */
    uint64_t through;
    /* It had messages that reads take from the archive at once. */
    bool has_old;
};

/* Fails as archive_link_call() does, or as the store does. */
MUST_USE struct status archive_batch_send(struct archive_batch *batch);

#endif
