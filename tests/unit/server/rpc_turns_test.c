/*
 * Work for later turns: its order, and how much of it one turn takes. The test sets how late a turn is.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rpc_turns.h"

#include "scratch.h"

enum { COUNT = TURN_RUNS_MAX + 6 };

static uv_loop_t loop;
static uint64_t late_ms;
static struct turn_work works[COUNT];
static size_t ran[COUNT];
static size_t ran_count;

/* The linker's names. NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming) */
uint64_t __wrap_uv_hrtime(void);
uint64_t __wrap_uv_hrtime(void)
{
    return (uv_now(&loop) + late_ms) * 1000000;
}
/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

static void note(void *context)
{
    ran[ran_count++] = (size_t)((struct turn_work *)context - works);
}

static void test_turns(void **state)
{
    struct rpc_turns turns;
    (void)state;
    CHECK(uv_loop_init(&loop) == 0);
    rpc_turns_init(&turns, &loop);
    for (size_t i = 0; i < COUNT; i++) {
        works[i] = (struct turn_work){.run = note, .context = &works[i]};
        rpc_turns_queue(&turns, &works[i], i == COUNT - 1);
    }
    rpc_turns_queue(&turns, &works[0], false);
    rpc_turns_cancel(&turns, &works[1]);

    late_ms = TURN_MS + 1;
    CHECK(rpc_turns_late(&turns) && !rpc_turns_overdue(&turns));
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    CHECK(ran_count == 2 && ran[0] == 0 && ran[1] == COUNT - 1);

    late_ms = 0;
    (void)uv_run(&loop, UV_RUN_NOWAIT);
    CHECK(ran_count == 2 + TURN_RUNS_MAX && ran[2] == 2);

    late_ms = TURN_OVERDUE_MS + 1;
    CHECK(rpc_turns_overdue(&turns));
    rpc_turns_close(&turns, NULL, NULL);
    CHECK(ran_count == COUNT - 1 && !rpc_turns_late(&turns));
    CHECK(uv_run(&loop, UV_RUN_DEFAULT) == 0 && uv_loop_close(&loop) == 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_turns)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
