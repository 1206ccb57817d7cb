/*
 * The archive, as the state knows it: where it is, and which records it has. From level 3 on.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_ARCHIVE_H
#define STORE_ARCHIVE_H

#include "store/retention_class.h"
#include "store/store.h"

struct archive_view {
    struct archive_place place;
    /* Rises with each archive_enable. */
    uint64_t generation;
    /* When this instance and prefix were enabled. */
    uint64_t enabled_at_ms;
    /* The archive has every record up to this sequence. None above it may be deleted. */
    uint64_t mark;
    uint64_t advanced_at_ms;
    /* Why the mark does not move, and since when; empty and 0 while it does. */
    struct slice error;
    uint64_t failing_since_ms;
};

/* STATUS_NOT_FOUND while no archive is enabled. */
MUST_USE struct status store_archive(struct store *store, struct arena *arena,
                                     struct archive_view *out);

/* For each class, `complete_from_ms` of store_retention(), without its cost. After a failure, now. */
void store_complete_from(struct store *store, uint64_t now_ms, uint64_t out[RETENTION_CLASS_COUNT]);

/* Of archive_place.sealed_password. */
struct seal_purpose archive_seal_purpose(void);

#endif
