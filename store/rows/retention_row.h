/*
 * Retention's row in the meta table: the settings, and what was deleted.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_RETENTION_ROW_H
#define STORE_RETENTION_ROW_H

#include "base/units.h"
#include "record_retention.h"
#include "store/retention_view.h"

struct retention_row {
    /* As in struct retention_class_view. */
    uint64_t days_set[RETENTION_CLASS_COUNT];
    uint64_t complete_from_ms[RETENTION_CLASS_COUNT];
    /* `complete_from_ms` has followed every deletion. Otherwise it is worked out on reading. */
    bool is_noted;
    /* For the commands of level 3. */
    uint64_t clock_ms;
    uint64_t waits_until_ms;
};

/* Zero settings if there is no row yet. */
void retention_row_get(struct txn *txn, uint64_t now_ms, struct retention_row *out);
void retention_row_put(struct txn *txn, const struct retention_row *row);

/* RETENTION_FOREVER, or days. */
uint64_t retention_row_days(const struct retention_row *row, enum retention_class retention_class);

/* A message of this time is deleted. */
void retention_row_note_time(struct retention_row *row, enum retention_class retention_class,
                             uint64_t time_ms);

/* ---- For the commands of level 3 (apply/expiry.h) ---- */

/* If the leader's clock has advanced by more than RETENTION_JUMP_MS since it was noted, records_expire deletes
 * nothing for its age for RETENTION_WAIT_MS. */
#define RETENTION_JUMP_MS (7 * DAY_MS)
#define RETENTION_WAIT_MS DAY_MS

/* Records before this time are too old: a full hour. 0 if none is, or while deleting waits. */
uint64_t retention_row_cutoff(const struct retention_row *row, enum retention_class retention_class,
                              uint64_t now_ms);

/* Bring `clock_ms` and `waits_until_ms` up to this time. */
void retention_row_note_clock(struct retention_row *row, uint64_t now_ms);

/* Before a record is deleted. */
void retention_row_note_deletion(struct retention_row *row, const struct record_row *record);

#endif
