/*
 * A wrong time zone is reported; a backlog, a replay and a wrong clock are not.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed/feed_shifts.h"

#include "scratch.h"

#define NOW_S INT64_C(1583143200)

static int64_t reported_minutes(const struct feed_shifts *shifts, int64_t now_s)
{
    struct rpc_feed_health health = {0};
    feed_shifts_report(shifts, (uint64_t)now_s * 1000, &health);
    return (int64_t)health.shift_minutes * (health.is_ahead ? 1 : -1);
}

static void test_only_a_steady_offset_is_reported(void **state)
{
    static const struct {
        const char *name;
        int64_t lead_s;
        int64_t clock_step_s;
        int64_t log_step_s;
        int64_t minutes;
    } rows[] = {
        {"on time", -1, 10, 10, 0},
        {"Berlin, read as UTC", 3599, 10, 10, 60},
        {"Berlin, read as Tokyo", -28830, 10, 10, -480},
        {"a quiet gateway in Kathmandu", 20700, 3000, 3000, 345},
        {"a wrong clock", 2200, 10, 10, 0},
        {"a backlog that drains", -7200, 1, 20, 0},
        {"a backlog that drains slowly", -3700, 10, 11, 0},
        {"a backlog that grows", -3500, 10, 9, 0},
        {"a replay at once", -3600, 0, 1, 0},
        {"a replay of last week at its own pace", -604800, 10, 10, 0},
        {"no further line", -3600, 10, 0, 0},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct feed_shifts shifts = {0};
        int64_t now_s = NOW_S;
        print_message("%s\n", rows[i].name);
        for (int64_t step = 0; step < 360; step++, now_s += rows[i].clock_step_s) {
            const int64_t logged_s = NOW_S + rows[i].lead_s + step * rows[i].log_step_s;
            feed_shifts_note(&shifts, "RIGHT", (uint64_t)now_s * 1000, (uint64_t)now_s * 1000);
            feed_shifts_note(&shifts, "A", (uint64_t)logged_s * 1000, (uint64_t)now_s * 1000);
            const bool is_due = step >= 3 && now_s >= NOW_S + 300;
            assert_int_equal(reported_minutes(&shifts, now_s), is_due ? rows[i].minutes : 0);
        }
        assert_int_equal(reported_minutes(&shifts, now_s + 86400), 0);
        feed_shifts_note(&shifts, "A", (uint64_t)now_s * 1000, (uint64_t)now_s * 1000);
        assert_int_equal(reported_minutes(&shifts, now_s), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_only_a_steady_offset_is_reported)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
