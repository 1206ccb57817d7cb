/*
 * The leader's chores over a real store: they reach their goal, and then propose nothing more.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "upkeep.h"

#include "node/daemon.h"
#include "store/command.h"
#include "store_fixture.h"

static struct fixture fixture;

/* NOLINTBEGIN(*-reserved-identifier,readability-identifier-naming): the linker's name. */
__typeof__(daemon_propose) __wrap_daemon_propose;

struct status __wrap_daemon_propose(struct daemon *daemon, const struct command *command,
                                    cloud_proposed done, void *argument)
{
    (void)daemon;
    (void)done;
    (void)argument;
    CHECK_U64(fixture_apply(&fixture, *command), REFUSAL_NONE);
    return OK;
}
/* NOLINTEND(*-reserved-identifier,readability-identifier-naming) */

/* More records arrive between two steps than a step converts on an idle node. */
static void test_conversion_catches_up(void **state)
{
    struct command init = cluster_init_command();
    struct upkeep upkeep;
    uint64_t number = 0;
    (void)state;
    fixture_open(&fixture);
    fixture.options.outbox_max = UINT64_MAX;
    fixture_reopen(&fixture);
    init.body.cluster_init.member.level = STORE_LEVEL;
    CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
    struct daemon daemon = {
        .store = fixture.store,
        .phase = DAEMON_RUNNING,
        .event = {.role = CONSENSUS_LEADER, .ready = true},
        .config = {.records_max = UINT64_MAX, .audit_max = UINT64_MAX},
    };
    upkeep_init(&upkeep, &(struct chore_runner){.daemon = &daemon});
    for (uint64_t step = 1; step <= 2; step++) {
        while (number < step * 5000) {
            CHECK_U64(fixture_apply(&fixture, record_command(++number)), REFUSAL_NONE);
        }
        chore_step(&upkeep.chores[UPKEEP_CONVERT], 1);
        chore_on_answer(&upkeep.chores[UPKEEP_CONVERT], OK);
        CHECK(store_convert_due(fixture.store) == (step == 1));
    }
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_conversion_catches_up)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
