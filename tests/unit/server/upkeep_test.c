/*
 * The leader's chores over a real store: they reach their goal, and then propose nothing more.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "upkeep.h"

#include "node/daemon.h"
#include "store_fixture.h"

#define RECORDS 3000U /* More than one command drops. */
#define STEPS_MAX 10U

static struct fixture fixture;
static unsigned proposed;

/* NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming): the linker's name. */
__typeof__(daemon_propose) __wrap_daemon_propose;

struct status __wrap_daemon_propose(struct daemon *daemon, const struct command *command,
                                    cloud_proposed done, void *argument)
{
    (void)daemon;
    (void)done;
    (void)argument;
    CHECK_U64(fixture_apply(&fixture, *command), REFUSAL_NONE);
    proposed++;
    return OK;
}
/* NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming) */

/* Each step is that of a new leader, which does not rest first. */
static void keep_up(uint64_t records_max)
{
    struct daemon daemon = {
        .store = fixture.store,
        .event = {.role = CONSENSUS_LEADER, .ready = true},
        .config = {.records_max = records_max, .audit_max = UINT64_MAX},
    };
    unsigned steps = 0;
    do {
        CHECK(steps++ < STEPS_MAX);
        proposed = 0;
        upkeep_step(&(struct upkeep){0}, &daemon);
    } while (proposed > 0);
}

static void test_trim(void **state)
{
    static const struct {
        const char *name;
        uint64_t delivered;
        uint64_t dead_letter;
        uint64_t records_max;
        uint64_t retained;
    } rows[] = {
        {"no more than may be kept", RECORDS, 0, RECORDS, RECORDS},
        {"the surplus goes", RECORDS, 0, 100, 100},
        {"an old dead letter holds nothing up", RECORDS, 5, 100, 100},
        {"what waits for the export stays", 50, 0, 100, RECORDS - 50},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct export_reject reject = {.sequence = rows[i].dead_letter, .reason = slice_of("bad")};
        struct command advance = advance_command(0, rows[i].delivered);
        struct export_view view;
        check_row(rows[i].name);
        fixture_open(&fixture);
        CHECK_U64(fixture_apply(&fixture, cluster_init_command()), REFUSAL_NONE);
        for (uint64_t number = 1; number <= RECORDS; number++) {
            CHECK_U64(fixture_apply(&fixture, record_command(number)), REFUSAL_NONE);
        }
        advance.body.export_advance.rejects =
            (struct codec_list){.items = &reject, .count = reject.sequence != 0};
        CHECK_U64(fixture_apply(&fixture, advance), REFUSAL_NONE);
        keep_up(rows[i].records_max);
        CHECK_OK(store_export(fixture.store, &fixture.arena, &view));
        CHECK_U64(view.retained, rows[i].retained);
        fixture_close(&fixture);
    }
}

/* More records arrive between two steps than a step converts on an idle node. */
static void test_conversion_catches_up(void **state)
{
    struct command init = cluster_init_command();
    struct upkeep upkeep = {0};
    uint64_t number = 0;
    (void)state;
    fixture_open(&fixture);
    fixture.options.outbox_max = UINT64_MAX;
    fixture_reopen(&fixture);
    init.body.cluster_init.member.level = STORE_LEVEL;
    CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
    struct daemon daemon = {
        .store = fixture.store,
        .event = {.role = CONSENSUS_LEADER, .ready = true},
        .config = {.records_max = UINT64_MAX, .audit_max = UINT64_MAX},
    };
    for (uint64_t step = 1; step <= 2; step++) {
        while (number < step * 5000) {
            CHECK_U64(fixture_apply(&fixture, record_command(++number)), REFUSAL_NONE);
        }
        upkeep.convert = (struct chore){0};
        upkeep_step(&upkeep, &daemon);
        CHECK(store_convert_due(fixture.store) == (step == 1));
    }
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_trim),
                                       cmocka_unit_test(test_conversion_catches_up)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
