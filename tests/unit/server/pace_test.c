/*
 * The pace of routine questions, on a simulated host whose loop is delayed by the handshakes that it allows.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/units.h"
#include "pace.h"

#include "node/daemon.h"
#include "scratch.h"

struct host {
    struct pace pace;
    uint64_t now_ms;
};

/* Ticks that are `delay_ms` late, and `round_ms` more after a round of questions. Returns the number of rounds. */
static uint64_t run(struct host *host, uint64_t time_ms, uint64_t delay_ms, uint64_t round_ms)
{
    uint64_t round_count = 0;
    for (const uint64_t end_ms = host->now_ms + time_ms; host->now_ms < end_ms;) {
        if (pace_on_tick(&host->pace, host->now_ms)) {
            round_count++;
            host->now_ms += round_ms;
        }
        host->now_ms += DAEMON_TICK_MS + delay_ms;
    }
    return round_count;
}

static void test_healthy_host_asks_in_every_tick(void **state)
{
    struct host host = {.now_ms = 1000 * MINUTE_MS};
    (void)state;
    CHECK_U64(run(&host, UINT64_C(1000) * (DAEMON_TICK_MS + 10), 10, 0), 1000);
}

static void test_one_stall_is_forgotten(void **state)
{
    struct host host = {.now_ms = 1};
    (void)state;
    (void)run(&host, MINUTE_MS, 0, 0);
    host.now_ms += 10 * MINUTE_MS;
    CHECK(run(&host, 5000, 0, 0) >= 10);
    CHECK_U64(run(&host, UINT64_C(100) * DAEMON_TICK_MS, 0, 0), 100);
}

/* At a fixed pace, rounds of a second would take nine tenths of the time. */
static void test_questions_leave_time_for_raft(void **state)
{
    struct host host = {.now_ms = 1};
    const uint64_t round_ms = 1000;
    (void)state;
    CHECK(run(&host, 10 * MINUTE_MS, 0, round_ms) * round_ms < 10 * MINUTE_MS / 2);
}

static void test_overload_slows_and_never_stops(void **state)
{
    struct host host = {.now_ms = 1};
    (void)state;
    (void)run(&host, MINUTE_MS, 900, 0);
    CHECK_U64(run(&host, UINT64_C(10) * PACE_PAUSE_MS_MAX, 900, 0), 10);
    (void)run(&host, MINUTE_MS / 2, 0, 0);
    CHECK_U64(run(&host, UINT64_C(100) * DAEMON_TICK_MS, 0, 0), 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_healthy_host_asks_in_every_tick),
        cmocka_unit_test(test_one_stall_is_forgotten),
        cmocka_unit_test(test_questions_leave_time_for_raft),
        cmocka_unit_test(test_overload_slows_and_never_stops),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
