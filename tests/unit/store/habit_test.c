/*
 * Habits: when the pause of a busy, a nightly quiet or a pushing appliance becomes a silence.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/units.h"
#include "store/habit.h"

#include "store_fixture.h"

#define HOUR UINT64_C(60)
#define DAY (24 * HOUR)
#define WEEK (7 * DAY)
/* Times are minutes from this Monday, 2026-01-05 00:00 UTC. */
#define MONDAY_MS UINT64_C(1767571200000)
#define NEVER UINT64_MAX

typedef bool (*rhythm)(uint64_t minute);

static bool busy(uint64_t minute)
{
    (void)minute;
    return true;
}

static bool every_ten_minutes(uint64_t minute)
{
    return minute % 10 == 0;
}

static bool daily(uint64_t minute)
{
    return minute % DAY == 0;
}

static bool by_day(uint64_t minute)
{
    return minute % DAY >= 8 * HOUR && minute % DAY <= 18 * HOUR;
}

static bool office(uint64_t minute)
{
    return by_day(minute) && minute % WEEK < 5 * DAY;
}

static bool office_with_summer_time(uint64_t minute)
{
    return office(minute < 3 * WEEK - DAY ? minute : minute + HOUR);
}

static bool office_with_winter_time(uint64_t minute)
{
    return office(minute < 3 * WEEK - DAY ? minute : minute - HOUR);
}

/* By chance, once in 20 minutes on average. */
static bool sparse(uint64_t minute)
{
    uint64_t hash = (minute + 1) * UINT64_C(0x9e3779b97f4a7c15);
    hash = (hash ^ hash >> 31U) * UINT64_C(0xbf58476d1ce4e5b9);
    return (hash >> 33U) % 20 == 0;
}

static bool backlog(uint64_t minute)
{
    return minute < 25;
}

static bool busy_with_a_long_pause(uint64_t minute)
{
    return minute < DAY || minute >= DAY + 3 * WEEK;
}

static bool busy_with_an_outage(uint64_t minute)
{
    return minute < 2 * WEEK + 9 * HOUR || minute >= 2 * WEEK + 3 * DAY;
}

static bool office_with_an_outage(uint64_t minute)
{
    return office(minute) && busy_with_an_outage(minute);
}

static bool quiet_nights_begin(uint64_t minute)
{
    return minute < 2 * WEEK || by_day(minute);
}

static uint64_t ms_of(uint64_t minute)
{
    return MONDAY_MS + minute * MINUTE_MS;
}

static const struct {
    const char *name;
    rhythm arrives;
    /* Nothing arrives after this. */
    uint64_t stop;
    /* It is silent from a time between these two on. */
    uint64_t earliest;
    uint64_t latest;
} stops[] = {
    {"one arrival", busy, 0, NEVER, NEVER},
    {"a backlog that takes 25 minutes", backlog, DAY, NEVER, NEVER},
    {"busy for an hour", busy, HOUR, HOUR + 5, HOUR + 5},
    {"busy for weeks", busy, 5 * WEEK, 5 * WEEK + 5, 5 * WEEK + 5},
    {"pushed for an hour", every_ten_minutes, HOUR, HOUR + 40, HOUR + 41},
    {"pushed for weeks", every_ten_minutes, 3 * WEEK, 3 * WEEK + 40, 3 * WEEK + 41},
    {"pushed on five days", daily, 4 * DAY, NEVER, NEVER},
    {"pushed daily", daily, 9 * DAY, 13 * DAY - HOUR, 13 * DAY + HOUR},
    {"office, Tuesday noon", office, 3 * WEEK + DAY + 12 * HOUR, 3 * WEEK + DAY + 12 * HOUR + 5,
     3 * WEEK + DAY + 12 * HOUR + 5},
    {"office, in the night to Wednesday", office, 3 * WEEK + 2 * DAY, 3 * WEEK + 2 * DAY + 8 * HOUR,
     3 * WEEK + 2 * DAY + 10 * HOUR + 5},
    {"office, on Saturday", office, 3 * WEEK + 5 * DAY, 4 * WEEK + 8 * HOUR,
     4 * WEEK + 10 * HOUR + 5},
    {"office, in its second night", office, 2 * DAY, 2 * DAY + 8 * HOUR, 2 * DAY + 10 * HOUR + 5},
    {"back after three weeks", busy_with_a_long_pause, DAY + 3 * WEEK + 5, NEVER, NEVER},
    {"a week after an outage", busy_with_an_outage, 3 * WEEK + DAY, 3 * WEEK + DAY + 5,
     3 * WEEK + DAY + 5},
    {"two weeks after an outage", busy_with_an_outage, 4 * WEEK + 2 * DAY, 4 * WEEK + 2 * DAY + 5,
     4 * WEEK + 2 * DAY + 5},
    {"office, a week after an outage", office_with_an_outage, 3 * WEEK + DAY + 12 * HOUR,
     3 * WEEK + DAY + 12 * HOUR + 5, 3 * WEEK + DAY + 12 * HOUR + 5},
    {"sparse", sparse, 3 * WEEK, 3 * WEEK + HOUR, 3 * WEEK + 8 * HOUR},
};

static uint64_t silent_from(rhythm arrives, uint64_t stop)
{
    struct habit habit = {0};
    uint64_t last = 0;
    for (uint64_t minute = 0; minute <= stop; minute++) {
        if (arrives(minute)) {
            habit_note(&habit, ms_of(minute));
            last = minute;
        }
    }
    uint64_t at_ms = habit_silent_at_ms(&habit, ms_of(last));
    return at_ms == 0 ? NEVER : (at_ms - MONDAY_MS) / MINUTE_MS;
}

static void test_when_a_stop_is_noticed(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof stops / sizeof stops[0]; i++) {
        uint64_t at = silent_from(stops[i].arrives, stops[i].stop);
        if (at < stops[i].earliest || at > stops[i].latest) {
            print_error("%s: silent from minute %llu on\n", stops[i].name, (unsigned long long)at);
            _fail(__FILE__, __LINE__);
        }
    }
}

static const struct {
    const char *name;
    rhythm arrives;
    /* Before this, it has not shown its longest pause yet. */
    uint64_t known_from;
} healthy[] = {
    {"busy", busy, 0},
    {"pushed", every_ten_minutes, 0},
    {"daily", daily, 0},
    {"quiet at night", by_day, DAY + 8 * HOUR},
    {"office", office, WEEK + 8 * HOUR},
    {"summer time begins", office_with_summer_time, WEEK + 8 * HOUR},
    {"summer time ends", office_with_winter_time, WEEK + 8 * HOUR},
    {"sparse", sparse, DAY},
    {"office after an outage", office_with_an_outage, 2 * WEEK + 3 * DAY + 8 * HOUR},
    {"quiet nights begin", quiet_nights_begin, 3 * WEEK + DAY + 8 * HOUR},
};

/* The first arrival after `known_from` that ends a silence. */
static uint64_t first_alarm(rhythm arrives, uint64_t known_from)
{
    struct habit habit = {0};
    uint64_t silent_at_ms = 0;
    for (uint64_t minute = 0; minute < 6 * WEEK; minute++) {
        if (!arrives(minute)) {
            continue;
        }
        if (minute > known_from && silent_at_ms != 0 && silent_at_ms <= ms_of(minute)) {
            return minute;
        }
        habit_note(&habit, ms_of(minute));
        silent_at_ms = habit_silent_at_ms(&habit, ms_of(minute));
    }
    CHECK(silent_at_ms != 0);
    return NEVER;
}

static void test_no_false_alarm(void **state)
{
    (void)state;
    for (size_t i = 0; i < sizeof healthy / sizeof healthy[0]; i++) {
        uint64_t at = first_alarm(healthy[i].arrives, healthy[i].known_from);
        if (at != NEVER) {
            print_error("%s: silent before minute %llu\n", healthy[i].name, (unsigned long long)at);
            _fail(__FILE__, __LINE__);
        }
    }
    /* Nothing predicts the first quiet night. */
    CHECK_U64(first_alarm(by_day, 0), DAY + 8 * HOUR);
}

static void test_clocks_that_go_back(void **state)
{
    struct habit habit = {0};
    (void)state;
    for (uint64_t minute = 0; minute <= DAY; minute++) {
        habit_note(&habit, ms_of(minute));
    }
    habit_note(&habit, ms_of(DAY - 2));
    CHECK_U64(habit_silent_at_ms(&habit, ms_of(DAY - 2)), ms_of(DAY + 3));
    habit_note(&habit, ms_of(DAY - 2 * HOUR));
    CHECK_U64(habit_silent_at_ms(&habit, ms_of(DAY - 2 * HOUR)), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_when_a_stop_is_noticed),
        cmocka_unit_test(test_no_false_alarm),
        cmocka_unit_test(test_clocks_that_go_back),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
