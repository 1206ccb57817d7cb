/*
 * The write gate, with a real loop. The test answers its rounds of confirmation.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "write_gate.h"

#include <uv.h>

#include "catalogue/refusals.h"
#include "consensus/consensus.h"
#include "scratch.h"

static struct scene {
    uv_loop_t loop;
    struct write_gate *gate;
    struct read_barrier *round;
    bool is_follower;
    bool is_paused;
} scene;

struct writer {
    struct write_request request;
    unsigned answers;
    struct status status;
};

/* NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming): the linker's names. */
struct status __wrap_consensus_read(struct consensus *consensus, struct read_barrier *barrier,
                                    read_barrier_done done);
struct status __wrap_consensus_read(struct consensus *consensus, struct read_barrier *barrier,
                                    read_barrier_done done)
{
    (void)consensus;
    assert_null(scene.round);
    if (scene.is_follower) {
        return fail(STATUS_NOT_LEADER, "a follower");
    }
    barrier->done = done;
    scene.round = barrier;
    return OK;
}

bool __wrap_store_is_paused(struct store *store);
bool __wrap_store_is_paused(struct store *store)
{
    (void)store;
    return scene.is_paused;
}
/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

static void on_answer(void *context, struct status status)
{
    struct writer *writer = context;
    writer->answers++;
    writer->status = status;
}

static void ask(struct writer *writer)
{
    *writer = (struct writer){.request = {.done = on_answer, .context = writer}};
    CHECK_OK(write_gate_ask(scene.gate, &writer->request));
    (void)uv_run(&scene.loop, UV_RUN_NOWAIT);
}

static void end_round(struct status status)
{
    struct read_barrier *round = scene.round;
    scene.round = NULL;
    round->done(round, status);
    (void)uv_run(&scene.loop, UV_RUN_NOWAIT);
}

static void expect_answer(const struct writer *writer, enum status_code code)
{
    assert_int_equal(writer->answers, 1);
    assert_int_equal(writer->status.code, code);
}

static int set_up(void **state)
{
    (void)state;
    scene = (struct scene){.gate = write_gate_create()};
    assert_int_equal(uv_loop_init(&scene.loop), 0);
    write_gate_open(scene.gate, &scene.loop, NULL, NULL);
    return 0;
}

static int tear_down(void **state)
{
    (void)state;
    write_gate_close(scene.gate);
    (void)uv_run(&scene.loop, UV_RUN_DEFAULT);
    write_gate_destroy(scene.gate);
    return uv_loop_close(&scene.loop);
}

static void test_a_round_confirms_only_earlier_requests(void **state)
{
    struct writer early;
    struct writer cancelled;
    struct writer late;
    (void)state;
    ask(&early);
    ask(&cancelled);
    ask(&late);
    write_gate_cancel(scene.gate, &cancelled.request);
    end_round(OK);
    expect_answer(&early, STATUS_OK);
    assert_int_equal(late.answers, 0);
    end_round(fail(STATUS_UNKNOWN, "no majority answered"));
    assert_int_equal(late.answers, 0);
    scene.is_follower = true;
    end_round(fail(STATUS_UNKNOWN, "it has stepped down"));
    expect_answer(&late, STATUS_UNREACHABLE);
    assert_int_equal(cancelled.answers, 0);
    assert_null(scene.round);
}

static void test_a_paused_leader_and_a_follower_are_refused(void **state)
{
    struct writer writer;
    (void)state;
    ask(&writer);
    scene.is_paused = true;
    end_round(OK);
    assert_true(failed_as(writer.status, CODE_REFUSAL_PAUSED));
    scene.is_paused = false;
    scene.is_follower = true;
    ask(&writer);
    expect_answer(&writer, STATUS_UNREACHABLE);
}

static void wait_on_thread(void *writer)
{
    on_answer(writer, write_gate_wait(scene.gate));
}

static void test_closing_wakes_a_thread(void **state)
{
    struct writer writer = {0};
    uv_thread_t thread;
    (void)state;
    assert_int_equal(uv_thread_create(&thread, wait_on_thread, &writer), 0);
    while (scene.round == NULL) {
        (void)uv_run(&scene.loop, UV_RUN_ONCE);
    }
    write_gate_close(scene.gate);
    end_round(OK);
    assert_int_equal(uv_thread_join(&thread), 0);
    expect_answer(&writer, STATUS_UNREACHABLE);
    assert_int_equal(write_gate_wait(scene.gate).code, STATUS_UNREACHABLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_round_confirms_only_earlier_requests, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_a_paused_leader_and_a_follower_are_refused, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_closing_wakes_a_thread, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
