/*
 * The archive, as the state knows it: where it is, and which records it has. From level 3 on.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_ARCHIVE_H
#define STORE_ARCHIVE_H

#include "base/units.h"
#include "store/retention_class.h"
#include "store/store.h"

struct archive_expire;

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

    /* The rest is of level 4. It outlives archive_disable and a change of place. */

    /* Added to the lineage in the versions of documents, so that they are above those of an earlier cluster. */
    uint64_t version_base;
    /* The archive has messages from before this time that this cluster never had. */
    uint64_t adopted_before_ms;
    /* The ledger: of struct archive_month, the oldest first. */
    union list_of_archive_month months;
    uint64_t ledger_version;
    /* The ledger counts the records up to this sequence. 0 and false after archive_enable to another place. */
    uint64_t counted_mark;
    bool is_counted;
    /* What was sent again, with no more than ARCHIVE_REPAIR_LIFE_MS between two repairs; and when last. */
    struct archive_difference repaired;
    uint64_t repaired_at_ms;
    /* 0: for ever. */
    uint64_t retention_days;
    /* The months before these have expired; 0: none has. */
    uint64_t mail_from_month;
    uint64_t web_from_month;
    struct coded error_coded;
    /* Of level 5. */
    struct archive_gap gap;
};

#define ARCHIVE_REPAIR_LIFE_MS DAY_MS

void archive_difference_add(struct archive_difference *sum, struct archive_difference more);

/* Some documents of the ledger, and the first and the last month that has any of them. */
struct archive_sum {
    uint64_t count;
    uint64_t first_month;
    uint64_t last_month;
};

/* Those that the last census did not find. */
struct archive_sum archive_sum_absent(const union list_of_archive_month *months);

/* Those that the command would let go; its `count` is not read. */
struct archive_sum archive_sum_due(const union list_of_archive_month *months,
                                   const struct archive_expire *expire);

#define ARCHIVE_SUM_TEXT_SIZE 96

/* "12 documents of 2025-01 to 2025-03" */
const char *archive_sum_format(struct archive_sum sum, char out[ARCHIVE_SUM_TEXT_SIZE]);

/* STATUS_NOT_FOUND while no archive is enabled; `*out` then has what outlives archive_disable. */
MUST_USE struct status store_archive(struct store *store, struct arena *arena,
                                     struct archive_view *out);

/* For each class, `complete_from_ms` of store_retention(), without its cost. After a failure, now. */
void store_complete_from(struct store *store, uint64_t now_ms, uint64_t out[RETENTION_CLASS_COUNT]);

/* Of archive_place.sealed_password. */
struct seal_purpose archive_seal_purpose(void);

#endif
