/*
 * Whose long read is next: so many at a time, nobody has all places while others wait, and what nobody waits for is
 * not read. A read also ends when its time is up.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "reads.h"

#include <string.h>

#include "node/call.h"
#include "node/daemon.h"
#include "reports/wave_likeness.h"
#include "store_fixture.h"

#define JOBS 8

/* A read that goes on until it is let go. */
struct one {
    struct read_job job; /* First. */
    struct call call;
    uv_sem_t go;
    bool began;
    bool done;
    bool failed;
};

static struct fixture fixture;
static uv_loop_t loop;
static struct reads reads;
static struct daemon node;
static struct one all[JOBS];

static void run(struct read_job *job)
{
    struct one *one = (struct one *)job;
    one->began = true;
    uv_sem_wait(&one->go);
}

static void done(struct read_job *job)
{
    struct one *one = (struct one *)job;
    one->done = true;
    one->failed = failed(job->status);
}

static void begin(struct one *one, const char *actor)
{
    *one = (struct one){.job = {.call = &one->call, .run = run, .done = done},
                        .call = {.daemon = &node, .connection = &node, .pending = 1}};
    (void)snprintf(one->call.caller.actor, sizeof one->call.caller.actor, "%s", actor);
    CHECK(uv_sem_init(&one->go, 0) == 0);
    reads_begin(&one->job);
}

static bool is_running(const struct one *one)
{
    for (size_t i = 0; i < READS_AT_ONCE; i++) {
        if (reads.running[i] == &one->job) {
            return true;
        }
    }
    return false;
}

static void let_go(struct one *one)
{
    uv_sem_post(&one->go);
    while (!one->done) {
        CHECK(uv_run(&loop, UV_RUN_ONCE) >= 0);
    }
}

static void test_order(void **state)
{
    (void)state;
    for (size_t i = 0; i < JOBS - 2; i++) { /* Mallory's: three run, three wait. */
        begin(&all[i], "operator mallory");
        CHECK(is_running(&all[i]) == (i < READS_AT_ONCE));
    }
    CHECK(reads_are_busy(&reads));
    begin(&all[6], "operator vera");
    begin(&all[7], "operator vera");
    let_go(&all[0]);
    CHECK(is_running(&all[6]) && !is_running(&all[3])); /* She has none, and goes first. */
    let_go(&all[1]);
    CHECK(is_running(&all[3]) && !is_running(&all[7])); /* Both have one: who came first. */
    all[4].call.answered = true;                        /* By its deadline. */
    all[5].call.connection = NULL;                      /* The caller has gone. */
    let_go(&all[2]);
    CHECK(all[4].done && all[4].failed && !all[4].began);
    CHECK(all[5].done && all[5].failed && !all[5].began);
    CHECK(is_running(&all[7]));
    let_go(&all[3]);
    let_go(&all[6]);
    let_go(&all[7]);
    CHECK(!reads_are_busy(&reads) && reads.first == NULL);
    for (size_t i = 0; i < JOBS; i++) {
        CHECK_U64(all[i].call.pending, 1);
        CHECK(all[i].failed == (i == 4 || i == 5));
        uv_sem_destroy(&all[i].go);
    }
}

/* Without the failure, a plan would offer to delete mail that was never compared. */
static void test_likeness_fails_when_time_is_up(void **state)
{
    (void)state;
    const struct slice sender = slice_of("bob@partner.example");
    struct slice bait = slice_of("https://bait.example/");
    struct search_choice choice = {RECORD_KEY_DOMAIN, slice_of("bait.example")};
    const struct search_terms search = {.items = {{.choices = &choice, .count = 1}}, .count = 1};
    struct wave_member members[] = {{.message.sender = sender, .links = {&bait, 1}},
                                    {.message.sender = sender}};
    struct wave_reading wave = {.members = members, .member_count = 2};
    struct report report = {.end_at_ms = UINT64_MAX};

    wave_likeness_mark(&report, &wave, &search, &(struct rpc_triage_member){.sender = sender},
                       (struct codec_list){0});
    CHECK_OK(report.status);
    CHECK(!members[0].is_unlike && members[1].is_unlike);

    report.end_at_ms = 0;
    wave_likeness_mark(&report, &wave, &search, &(struct rpc_triage_member){.sender = sender},
                       (struct codec_list){0});
    CHECK_CODE(report.status, STATUS_BUSY);
    arena_release(&report.arena);
}

static int set_up(void **state)
{
    (void)state;
    fixture_open(&fixture);
    node = (struct daemon){
        .loop = &loop, .store = fixture.store, .reads = &reads, .phase = DAEMON_RUNNING};
    return uv_loop_init(&loop);
}

static int tear_down(void **state)
{
    (void)state;
    fixture_close(&fixture);
    return uv_loop_close(&loop);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_order),
                                       cmocka_unit_test(test_likeness_fails_when_time_is_up)};
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
