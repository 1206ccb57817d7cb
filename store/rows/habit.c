/*
 * Learning an appliance's habit, and judging a pause by it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "store/habit.h"

#include <stdbool.h>
#include <stddef.h>
#include <string.h>

#include "base/number.h"
#include "base/units.h"

#define PERIOD_MINUTES 10
#define SLOT_MINUTES 30
#define DAY_SLOTS UINT64_C(48)
#define WEEK_SLOTS (7 * DAY_SLOTS)
#define SLACK_SLOTS 3
#define PAUSE_MAX_MINUTES (2 * WEEK_SLOTS * SLOT_MINUTES)
/* The clocks of two leaders may differ by so much. */
#define SKEW_MAX_MINUTES 60
/* Missed arrivals are counted in millionths. */
#define ONE_ARRIVAL UINT64_C(1000000)
#define SILENCE_MARK UINT64_C(0x8000)

_Static_assert(PAUSE_MAX_MINUTES < SILENCE_MARK, "a gap leaves the bit free");

static uint64_t gap_get(const uint8_t gap[2])
{
    return ((uint64_t)gap[0] << 8U | gap[1]) & ~SILENCE_MARK;
}

static bool is_marked(const struct habit *habit, uint64_t slot)
{
    return ((uint64_t)habit->longest[slot % HABIT_SLOTS][0] << 8U & SILENCE_MARK) != 0;
}

static void gap_set(uint8_t gap[2], uint64_t minutes)
{
    gap[0] = (uint8_t)(minutes >> 8U);
    gap[1] = (uint8_t)minutes;
}

/* The longest gap in a half hour; 0 if that is not known. */
static uint64_t gap_in(const struct habit *habit, uint64_t slot)
{
    uint64_t last = habit->minute / SLOT_MINUTES;
    return slot <= last && last - slot < HABIT_SLOTS ? gap_get(habit->longest[slot % HABIT_SLOTS])
                                                     : 0;
}

/* The same with the half hours around it. */
static uint64_t gap_around(const struct habit *habit, uint64_t slot)
{
    uint64_t longest = 0;
    if (gap_in(habit, slot) == 0) {
        return 0;
    }
    for (uint64_t i = 0; i <= SLACK_SLOTS; i++) {
        longest = number_max(longest, number_max(gap_in(habit, slot - i), gap_in(habit, slot + i)));
    }
    return longest;
}

static uint64_t usual_gap(const struct habit *habit, uint64_t slot)
{
    uint64_t gap =
        number_max(gap_around(habit, slot - WEEK_SLOTS), gap_around(habit, slot - 2 * WEEK_SLOTS));
    for (uint64_t back = DAY_SLOTS; gap == 0 && back < HABIT_SLOTS; back += DAY_SLOTS) {
        gap = gap_around(habit, slot - back);
    }
    return gap != 0 ? gap : gap_around(habit, habit->minute / SLOT_MINUTES);
}

/* At least 1. */
static uint64_t median_of_latest(const struct habit *habit)
{
    uint64_t median = 1;
    for (size_t i = 0; i < HABIT_LATEST; i++) {
        uint64_t gap = gap_get(habit->latest[i]);
        size_t not_shorter = 0;
        for (size_t j = 0; j < HABIT_LATEST; j++) {
            not_shorter += gap_get(habit->latest[j]) >= gap;
        }
        median = not_shorter > HABIT_LATEST / 2 ? number_max(median, gap) : median;
    }
    return median;
}

uint64_t habit_silent_at_ms(const struct habit *habit, uint64_t since_ms)
{
    if (habit->periods < HABIT_PERIODS) {
        return 0;
    }
    uint64_t least = median_of_latest(habit);
    uint64_t left = HABIT_MISSED * ONE_ARRIVAL;
    uint64_t paused = 0;
    while (left > 0 && paused < PAUSE_MAX_MINUTES) {
        uint64_t minute = since_ms / MINUTE_MS + paused;
        uint64_t gap = number_max(least, usual_gap(habit, minute / SLOT_MINUTES));
        uint64_t rest_of_slot = SLOT_MINUTES - minute % SLOT_MINUTES;
        uint64_t missed = (rest_of_slot * ONE_ARRIVAL + gap - 1) / gap;
        paused += missed < left ? rest_of_slot : (left * gap + ONE_ARRIVAL - 1) / ONE_ARRIVAL;
        left -= missed < left ? missed : left;
    }
    paused = paused < PAUSE_MAX_MINUTES ? paused : PAUSE_MAX_MINUTES;
    return since_ms + number_max(paused * MINUTE_MS, HABIT_SILENCE_MIN_MS);
}

/* Whether most half hours from `first` to `last` were in another silence a day or a week earlier. */
static bool is_repeated(const struct habit *habit, uint64_t first, uint64_t last)
{
    uint64_t count = 0;
    for (uint64_t slot = first; slot <= last; slot++) {
        count += (slot - DAY_SLOTS < first && is_marked(habit, slot - DAY_SLOTS)) ||
                 (slot - WEEK_SLOTS < first && is_marked(habit, slot - WEEK_SLOTS));
    }
    return 2 * count > last - first + 1;
}

/* The pause from the last arrival to `minute`. */
static void note_pause(struct habit *habit, uint64_t minute)
{
    uint64_t first = habit->minute / SLOT_MINUTES;
    uint64_t last = minute / SLOT_MINUTES;
    uint64_t silent_at_ms = habit_silent_at_ms(habit, habit->minute * MINUTE_MS);
    bool is_silence = silent_at_ms != 0 && silent_at_ms <= minute * MINUTE_MS;
    bool is_outage = is_silence && !is_repeated(habit, first, last);
    for (uint64_t slot = first; slot <= last; slot++) {
        uint8_t *longest = habit->longest[slot % HABIT_SLOTS];
        uint64_t before = gap_get(habit->longest[(slot - WEEK_SLOTS) % HABIT_SLOTS]);
        uint64_t gap = is_outage && before != 0 ? before : minute - habit->minute;
        bool marks = (is_silence && before != 0) || (slot == first && is_marked(habit, slot));
        gap = slot == first ? number_max(gap_get(longest), gap) : gap;
        gap_set(longest, marks ? gap | SILENCE_MARK : gap);
    }
}

void habit_note(struct habit *habit, uint64_t at_ms)
{
    uint64_t minute = at_ms / MINUTE_MS;
    if (habit->periods == 0 || minute > habit->minute + PAUSE_MAX_MINUTES ||
        minute + SKEW_MAX_MINUTES < habit->minute) {
        *habit = (struct habit){.minute = minute, .periods = 1};
    }
    if (minute <= habit->minute) {
        return;
    }
    note_pause(habit, minute);
    memmove(&habit->latest[1], &habit->latest[0], sizeof habit->latest - sizeof habit->latest[0]);
    gap_set(habit->latest[0], minute - habit->minute);
    if (habit->periods < HABIT_PERIODS &&
        minute / PERIOD_MINUTES != habit->minute / PERIOD_MINUTES) {
        habit->periods++;
    }
    habit->minute = minute;
}
