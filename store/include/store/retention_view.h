/*
 * Retention: how long each class of records is kept, and how much of it there is
 * (docs/developers/adr/0014-retention.md). For the thread that applies.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_RETENTION_VIEW_H
#define STORE_RETENTION_VIEW_H

#include "store/retention_class.h"
#include "store/store.h"

struct records_put;
struct retention_set;

struct retention_class_view {
    /* As it was set: 0 if never, RETENTION_FOREVER, or days. */
    uint64_t days_set;
    /* What follows from the settings of all classes: RETENTION_FOREVER, or days. */
    uint64_t days;
    /* No record of this time or later was deleted, for any reason. 0: none was ever deleted. */
    uint64_t complete_from_ms;

    /* The rest is 0 unless the view `is_counted`. Dead letters may be left out. */
    uint64_t count;
    uint64_t oldest_ms;
    /* Some were stored under a clock that was ahead of the present one, and may be older than `oldest_ms`. */
    bool has_misdated;
    /* Its share of the store, index included: an estimate, in bytes. */
    uint64_t size;
    /* Records and bytes a day, over the last week. 0 until they have come for a day. */
    uint64_t daily_count;
    uint64_t daily_size;
    /* The most records that are dated on one day (UTC) of the last week, or today. */
    uint64_t busiest_day_count;
};

struct retention_view {
    struct retention_class_view classes[RETENTION_CLASS_COUNT];
    /* False while the records of an earlier release are being converted. Nothing is deleted by class or age
     * meanwhile. */
    bool is_counted;
};

/* It reads up to some hundred records. */
MUST_USE struct status store_retention(struct store *store, uint64_t now_ms,
                                       struct retention_view *out);

/* The shortest `days` of that view, without counting any records. */
MUST_USE struct status store_retention_days_min(struct store *store, uint64_t now_ms,
                                                uint64_t *out);

/* Make the view as it would be after this command, which must be valid. */
void retention_view_set(struct retention_view *view, const struct retention_set *set);

/* Messages before this time are too old to be kept for so many days: a full hour, or 0. */
uint64_t retention_cutoff(uint64_t days, uint64_t now_ms);

struct expired_tally {
    uint64_t count;
    /* The shortest retention that one of them is beyond. */
    uint64_t days;
};

/* Add those records of a command that are older than their retention already. It reads one row. */
MUST_USE struct status store_count_expired(struct store *store, const struct records_put *put,
                                           uint64_t now_ms, struct expired_tally *tally);

/* Would index_purge change anything at this time? */
bool store_purge_due(struct store *store, uint64_t now_ms);

/* "mail", "blocked" or "web". */
const char *retention_class_name(enum retention_class retention_class);

#endif
