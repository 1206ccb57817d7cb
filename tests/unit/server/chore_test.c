/*
 * The runner of chores, with a real loop and thread. Each thing that happens leaves a letter:
 *
 *     r refresh    b begin      f flush       w work          o on_worked    x release
 *     p proposal   a on_answer  L a log line  D daemon_fail()
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "chore.h"

#include <pthread.h>
#include <string.h>

#include "base/clock.h"
#include "base/log.h"
#include "node/daemon.h"
#include "node/level_gate.h"
#include "scratch.h"
#include "store/command.h"

#define START_MS 5000U
#define INTERVAL_MS 1000U
#define RETRY_MS 10000U

static struct scene {
    uv_loop_t loop;
    struct daemon daemon;
    struct chore_runner runner;
    struct chore_row row;
    struct chore chore;
    pthread_t loop_thread;
    uint64_t now_ms;
    char letters[32];

    bool is_paused;
    bool lacks_level;
    enum status_code begin_code;
    enum status_code flush_code;
    enum status_code work_code;
    enum status_code propose_code;

    /* `work` waits for this. */
    uv_sem_t may_work;
    bool has_worked_on_loop;
    cloud_proposed done;
    void *argument;
} scene;

static struct status note(char letter, enum status_code code)
{
    scene.letters[strlen(scene.letters)] = letter;
    return (struct status){.code = code};
}

static void check_letters(const char *expected)
{
    assert_string_equal(scene.letters, expected);
    memset(scene.letters, 0, sizeof scene.letters);
}

/* NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming): the linker's names. */
__typeof__(daemon_propose) __wrap_daemon_propose;
__typeof__(store_flush) __wrap_store_flush;
__typeof__(level_gate_is_closed) __wrap_level_gate_is_closed;
__typeof__(store_is_paused) __wrap_store_is_paused;
__typeof__(clock_monotonic_ms) __wrap_clock_monotonic_ms;
__typeof__(log_write) __wrap_log_write;

struct status __wrap_daemon_propose(struct daemon *daemon, const struct command *command,
                                    cloud_proposed done, void *argument)
{
    (void)daemon;
    (void)command;
    scene.done = done;
    scene.argument = argument;
    return note('p', scene.propose_code);
}

struct status __wrap_store_flush(struct store *store)
{
    (void)store;
    return note('f', scene.flush_code);
}

bool __wrap_level_gate_is_closed(const struct daemon *daemon)
{
    (void)daemon;
    return scene.lacks_level;
}

bool __wrap_store_is_paused(struct store *store)
{
    (void)store;
    return scene.is_paused;
}

uint64_t __wrap_clock_monotonic_ms(void)
{
    return scene.now_ms;
}

void __wrap_log_write(enum log_level level, const char *event, const struct log_field *fields,
                      size_t count)
{
    (void)level;
    (void)event;
    (void)fields;
    (void)count;
    (void)note('L', STATUS_OK);
}
/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

static void on_fail(struct daemon *daemon, struct status reason)
{
    CHECK_U64(reason.code, STATUS_CORRUPT);
    daemon->phase = DAEMON_HANDED_OVER;
    (void)note('D', STATUS_OK);
}

/* ---- A chore with every step ---- */

static void refresh(struct chore *chore, uint64_t now_ms)
{
    (void)chore;
    (void)now_ms;
    (void)note('r', STATUS_OK);
}

static struct status begin(struct chore *chore, uint64_t now_ms)
{
    const struct status status = note('b', scene.begin_code);
    (void)now_ms;
    (void)arena_alloc(&chore->arena, 1, 1);
    return failed(status) ? status : chore_work(chore);
}

static struct status work(struct chore *chore)
{
    (void)chore;
    scene.has_worked_on_loop = pthread_equal(pthread_self(), scene.loop_thread) != 0;
    uv_sem_wait(&scene.may_work);
    return note('w', scene.work_code);
}

static struct status on_worked(struct chore *chore, struct status status)
{
    CHECK(chore->arena.newest != NULL);
    (void)note('o', STATUS_OK);
    return failed(status) ? status
                          : chore_propose(chore, &(struct command){.type = COMMAND_ALERTS_RAISE});
}

static void release(struct chore *chore)
{
    (void)chore;
    (void)note('x', STATUS_OK);
}

static struct status on_answer(struct chore *chore, struct status status,
                               struct apply_outcome outcome)
{
    (void)chore;
    CHECK((status.code == STATUS_REFUSED) == (outcome.refusal != REFUSAL_NONE));
    return note('a', status.code);
}

static int set_up(void **state)
{
    static const struct daemon_ops ops = {.fail = on_fail};
    (void)state;
    scene = (struct scene){
        .daemon = {.loop = &scene.loop,
                   .ops = &ops,
                   .phase = DAEMON_RUNNING,
                   .event = {.role = CONSENSUS_LEADER, .ready = true}},
        .runner.daemon = &scene.daemon,
        .row = {.name = "test",
                .needs_leader = true,
                .needs_resume = true,
                .needs_flush = true,
                .interval_ms = INTERVAL_MS,
                .retry_ms = RETRY_MS,
                .refresh = refresh,
                .begin = begin,
                .work = work,
                .on_worked = on_worked,
                .release = release,
                .on_answer = on_answer},
        .loop_thread = pthread_self(),
        .now_ms = START_MS,
    };
    chore_init(&scene.chore, &scene.row, NULL, &scene.runner);
    return uv_loop_init(&scene.loop) != 0 || uv_sem_init(&scene.may_work, 0) != 0;
}

static int tear_down(void **state)
{
    (void)state;
    CHECK(chore_runner_is_idle(&scene.runner) && scene.chore.arena.newest == NULL);
    CHECK(!scene.has_worked_on_loop);
    uv_sem_destroy(&scene.may_work);
    return uv_loop_close(&scene.loop);
}

static void tick(uint64_t after_ms, const char *expected)
{
    scene.now_ms += after_ms;
    chore_runner_step(&scene.runner);
    check_letters(expected);
}

static void finish_work(const char *expected)
{
    uv_sem_post(&scene.may_work);
    CHECK(uv_run(&scene.loop, UV_RUN_DEFAULT) == 0);
    check_letters(expected);
}

static void answer(enum status_code code, enum refusal refusal, const char *expected)
{
    scene.done(scene.argument, (struct status){.code = code},
               (struct apply_outcome){.refusal = refusal});
    check_letters(expected);
}

/* ---- Tests ---- */

static void test_one_turn_at_a_time(void **state)
{
    (void)state;
    tick(0, "rbf");
    tick(INTERVAL_MS, "");
    finish_work("wopx");
    tick(INTERVAL_MS, "");
    CHECK(!chore_runner_is_idle(&scene.runner));
    answer(STATUS_OK, REFUSAL_NONE, "a");

    check_row("the interval counts from the beginning of a turn");
    tick(0, "rbf");
    finish_work("wopx");
    answer(STATUS_OK, REFUSAL_NONE, "a");
    tick(INTERVAL_MS - 1, "r");
}

static void test_no_turn_begins(void **state)
{
    (void)state;
    scene.lacks_level = true;
    tick(0, "");
    scene.row.passes_gate = true;
    scene.is_paused = true;
    tick(0, "");
    scene.is_paused = false;
    scene.daemon.event.role = CONSENSUS_FOLLOWER;
    tick(0, "r");

    check_row("a node's own chore runs on a follower");
    scene.row.needs_leader = false;
    scene.row.on_worked = NULL;
    scene.work_code = STATUS_NO_MEMORY;
    tick(0, "rbf");
    finish_work("wx");
}

static void test_leadership_is_lost(void **state)
{
    (void)state;
    tick(0, "rbf");
    scene.daemon.event.role = CONSENSUS_FOLLOWER;
    finish_work("wx");

    check_row("while it proposes: no failure, so the next term does not begin with a rest");
    scene.daemon.event.role = CONSENSUS_LEADER;
    tick(INTERVAL_MS, "rbf");
    finish_work("wopx");
    scene.daemon.event.role = CONSENSUS_FOLLOWER;
    answer(STATUS_UNKNOWN, REFUSAL_NONE, "a");
    CHECK_U64(scene.chore.next_at_ms, scene.now_ms + INTERVAL_MS);
}

static void test_failure_and_rest(void **state)
{
    (void)state;
    check_row("begin");
    scene.begin_code = STATUS_IO;
    tick(0, "rbL");
    scene.begin_code = STATUS_OK;
    tick(RETRY_MS - 1, "r");

    check_row("flush");
    scene.flush_code = STATUS_IO;
    tick(1, "rbfxL");
    scene.flush_code = STATUS_OK;

    check_row("work");
    scene.work_code = STATUS_IO;
    tick(RETRY_MS, "rbf");
    finish_work("woxL");
    scene.work_code = STATUS_OK;

    check_row("proposing");
    scene.propose_code = STATUS_FULL;
    tick(RETRY_MS, "rbf");
    finish_work("wopxL");
    scene.propose_code = STATUS_OK;

    check_row("a refusal");
    tick(RETRY_MS, "rbf");
    finish_work("wopx");
    answer(STATUS_OK, REFUSAL_MARK_MOVED, "aL");
    tick(RETRY_MS - 1, "r");

    check_row("an overtaken command is no failure, and ends the rest");
    tick(1, "rbf");
    finish_work("wopx");
    answer(STATUS_OK, REFUSAL_OVERTAKEN, "a");
    tick(0, "rbf");
    finish_work("wopx");
    answer(STATUS_OK, REFUSAL_NONE, "a");
}

static void test_damage_on_the_loop(void **state)
{
    (void)state;
    scene.begin_code = STATUS_CORRUPT;
    tick(0, "rbD");
}

/* The row is damaged whether or not the node still leads. */
static void test_damage_on_the_thread(void **state)
{
    (void)state;
    scene.work_code = STATUS_CORRUPT;
    tick(0, "rbf");
    scene.daemon.event.role = CONSENSUS_FOLLOWER;
    finish_work("wxD");
}

static void test_stop_while_working(void **state)
{
    static const struct {
        const char *name;
        enum daemon_phase phase;
        bool finishes;
        enum status_code code;
        const char *letters;
    } rows[] = {
        {"draining", DAEMON_DRAINING, false, STATUS_OK, "wx"},
        {"draining, damaged", DAEMON_DRAINING, false, STATUS_CORRUPT, "wx"},
        {"draining, and it finishes", DAEMON_DRAINING, true, STATUS_IO, "woxL"},
        {"closing", DAEMON_CLOSING, true, STATUS_OK, "wx"},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].name);
        scene.daemon.phase = DAEMON_RUNNING;
        scene.row.finishes_while_stopping = rows[i].finishes;
        scene.work_code = rows[i].code;
        tick(RETRY_MS, "rbf");
        scene.daemon.phase = rows[i].phase;
        CHECK(uv_run(&scene.loop, UV_RUN_NOWAIT) != 0);
        finish_work(rows[i].letters);
        tick(RETRY_MS, "");
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_one_turn_at_a_time, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_no_turn_begins, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_leadership_is_lost, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_failure_and_rest, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_damage_on_the_loop, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_damage_on_the_thread, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_stop_while_working, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
