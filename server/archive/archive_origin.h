/*
 * Whose documents a place has, before it is enabled. On a worker thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_ORIGIN_H
#define SERVER_ARCHIVE_ORIGIN_H

#include "archive_query.h"

struct archive_origin {
    /* All 0 if the place is empty. */
    uint64_t count;
    uint64_t oldest_ms;
    uint64_t newest_ms;
    /* The newest message is one that this cluster has stored: the place is its archive, or a copy. */
    bool is_own;
    /* With this, the cluster's versions are above those that are there, and so is its claim. */
    uint64_t version_base;
};

/* `claim` is the place's (archive_claim.h). Fails as archive_query_send() does, or as the store does. */
MUST_USE struct status archive_origin_find(struct archive_link *link, struct store *store,
                                           uint64_t claim, struct archive_origin *out);

#endif
