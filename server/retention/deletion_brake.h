/*
 * The brake: how much muster deletes for age without a confirmation. deleter.h has the overview.
 *
 * A week switched off looks exactly like a clock that is a week ahead. So each day (UTC) deletes two days' worth of a
 * class, the oldest first: a backlog shrinks by a day each day, and a wrong clock costs no more. Two days' worth is
 * measured in the records' own time, which a newsletter or a holiday does not disturb, or else by their number, so
 * that a few scattered old records do not use up a day.
 *
 * The brake has no state of its own. The deletion log says what went today, also to a new leader.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DELETION_BRAKE_H
#define SERVER_DELETION_BRAKE_H

#include "base/units.h"
#include "store/deletion_view.h"
#include "store/retention_view.h"

#define BRAKE_DAYS 2U

/* The longest pause of the logs that casts no doubt on a clock: a week with both its weekends. */
#define BRAKE_PAUSE_MS (10 * DAY_MS)

/* A backlog of more than this is reported: no ordinary downtime explains it. */
#define BRAKE_BEHIND_MS (40 * DAY_MS)

/* Of one class. */
struct brake {
    /* BRAKE_DAYS times the records of the last week's busiest day. */
    uint64_t allowance;
    struct due_tally today;
};

/* On the loop. */
MUST_USE struct status brake_read(struct store *store, const struct retention_view *view,
                                  uint64_t now_ms, struct brake out[RETENTION_CLASS_COUNT]);

/* Count a message of so many records as deleted today. False, and nothing is counted, if it must wait for tomorrow. */
bool brake_take(struct brake *brake, uint64_t time_ms, uint64_t record_count);

/* From any thread: the latest time that both the clock and the logs have reached, or 0. Neither a clock that is ahead
 * nor a few records with a wrong date move it. */
MUST_USE struct status brake_find_agreed_time(struct store *store, uint64_t now_ms,
                                              uint64_t *out_ms);

#endif
