/*
 * An appliance's habit: how long it usually pauses at each time of the week, and from that, when a
 * pause has become a silence. Pure functions; the caller says what time it is.
 *
 * For each half hour of the last 15 days, a habit keeps the longest gap between two arrivals that
 * touched it. How much arrived does not matter, so a backlog that is read at once is one arrival.
 *
 * The usual gap at a time is the longest one within 90 minutes (summer time, a late start) of
 *   - the same time one and two weeks ago; or, in the first week,
 *   - the same time on the latest day that is known; or, on the first day,
 *   - the last arrival.
 * It is at least the median of the latest gaps, so that a new rhythm counts at once.
 *
 * Each minute of a pause misses 1 / (usual gap) arrivals, and the pause is a silence once
 * HABIT_MISSED of them are missed. A quiet night or weekend thus misses about one, and the busy
 * morning after it misses the rest within minutes.
 *
 * A pause that became a silence is taken for an outage: its half hours keep the gaps of the week
 * before, and are marked. It is learnt only if most of them were marked a day or a week earlier, too.
 * In the first week nothing tells an outage from a night or a weekend, and every pause is learnt.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_HABIT_H
#define STORE_HABIT_H

#include <stdint.h>

#include "base/units.h"

#define HABIT_SLOTS (15 * UINT64_C(48))
#define HABIT_LATEST 9
#define HABIT_MISSED 4
#define HABIT_SILENCE_MIN_MS (5 * MINUTE_MS)
/* Arrivals in so many different periods of ten minutes make a habit. */
#define HABIT_PERIODS 6

/* Zero-initialised: nothing has arrived. Gaps are minutes, big-endian as they are stored; 0 is
 * "not known", and the highest bit marks a silence. */
struct habit {
    /* Of the last arrival, since 1970 UTC. */
    uint64_t minute;
    /* Up to HABIT_PERIODS. */
    uint64_t periods;
    /* By the number of the half hour since 1970, modulo HABIT_SLOTS. */
    uint8_t longest[HABIT_SLOTS][2];
    /* The newest first. */
    uint8_t latest[HABIT_LATEST][2];
};

/* Something has arrived. After a pause of more than two weeks, or if the clock was set back by more
 * than an hour, the habit is learnt anew. */
void habit_note(struct habit *habit, uint64_t at_ms);

/* When a pause that began at `since_ms` becomes a silence: after 5 minutes at the earliest, and two
 * weeks at the latest. 0 if there is no habit yet. */
uint64_t habit_silent_at_ms(const struct habit *habit, uint64_t since_ms);

#endif
