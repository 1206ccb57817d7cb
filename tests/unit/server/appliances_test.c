/*
 * The list of appliances, from arrivals to problems, with a real store and a clock of our own.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>

#include "base/text.h"
#include "base/units.h"
#include "health/appliance_list.h"
#include "health/arrivals.h"
#include "health/problems_intake.h"
#include "registration/registration_doubts.h"
#include "store/appliance.h"
#include "store/command.h"
#include "store_fixture.h"

#define HOUR UINT64_C(60)
#define START_MS UINT64_C(1767571200000)

struct world {
    struct fixture fixture;
    struct arena arena;
    union list_of_rpc_appliance appliances;
    struct rpc_problem problems[RPC_PROBLEMS_MAX];
    struct rpc_cluster_status view;
};

static void open_world(struct world *world, uint64_t level)
{
    struct command init = cluster_init_command();
    init.body.cluster_init.member.level = level;
    init.body.cluster_init.member.serial = slice_of("NODE");
    init.body.cluster_init.member.name = slice_of("mx1");
    *world = (struct world){0};
    fixture_open(&world->fixture);
    CHECK_U64(fixture_apply(&world->fixture, init), REFUSAL_NONE);
}

static void close_world(struct world *world)
{
    arena_release(&world->arena);
    fixture_close(&world->fixture);
}

static uint64_t note(struct world *world, uint64_t minute, struct appliance_arrival arrival)
{
    return fixture_apply(
        &world->fixture,
        (struct command){
            .type = COMMAND_APPLIANCES_NOTE,
            .stamp = {.at_ms = START_MS + minute * MINUTE_MS, .actor = slice_of("muster")},
            .body.appliances_note.arrivals = {.items = &arrival, .count = 1},
        });
}

/* 100 records every ten minutes, for an hour. */
static void push(struct world *world, const char *serial, uint64_t from, bool current)
{
    const struct appliance_arrival arrival = {.serial = slice_of(serial),
                                              .records = 100,
                                              .lines = 1000,
                                              .lines_not_understood = 10,
                                              .current = current};
    for (uint64_t minute = from; minute <= from + 60; minute += 10) {
        CHECK_U64(note(world, minute, arrival), REFUSAL_NONE);
    }
}

static void forget(struct world *world, const char *serial)
{
    const struct command command = {.type = COMMAND_APPLIANCE_FORGET,
                                    .stamp = {.at_ms = START_MS, .actor = slice_of("ann")},
                                    .body.appliance_forget.serial = slice_of(serial)};
    CHECK_U64(fixture_apply(&world->fixture, command), REFUSAL_NONE);
}

/* Fills the world's list and problems, and says why mail is not stored. */
static const char *look(struct world *world, uint64_t minute)
{
    uint64_t now_ms = START_MS + minute * MINUTE_MS;
    struct problem_list list = {.arena = &world->arena, .items = world->problems, .about = ""};
    CHECK_OK(appliance_list(world->fixture.store, &world->arena, now_ms, &world->appliances));
    problems_appliances(&list, world->appliances, now_ms);
    world->view.problems = (union list_of_rpc_problem){.items = list.items, .count = list.count};
    return problems_not_storing(&world->view, world->appliances, now_ms);
}

static void test_names_and_counts(void **state)
{
    struct world world;
    (void)state;
    open_world(&world, STORE_LEVEL);
    note(&world, 0, (struct appliance_arrival){slice_of("A"), slice_of("esa1"), .logs = 2});
    note(&world, 0, (struct appliance_arrival){slice_of("A"), .logs = 16});
    note(&world, 0, (struct appliance_arrival){slice_of("NODE"), slice_of("esa2"), .logs = 1});
    push(&world, "B", 0, true);
    look(&world, 65);
    const struct rpc_appliance *items = world.appliances.items;
    CHECK_U64(world.appliances.count, 3);
    CHECK_SLICE(items[0].name, slice_of("esa1"));
    CHECK_U64(items[0].logs.count, 2);
    CHECK_SLICE(items[0].logs.items[1], slice_of("scanner"));
    CHECK_SLICE(items[1].name, slice_of("B"));
    CHECK_U64(items[1].records_last_hour, 600);
    CHECK_U64(items[1].lines, 7000);
    CHECK_U64(items[1].lines_not_understood, 70);
    CHECK_SLICE(items[2].name, slice_of("mx1"));
    assert_true(items[2].member && !items[1].member);

    note(&world, 25 * HOUR, (struct appliance_arrival){slice_of("B"), .lines = 5});
    look(&world, 25 * HOUR);
    items = world.appliances.items;
    CHECK_U64(items[1].records_last_hour, 0);
    CHECK_U64(items[1].lines, 5);
    CHECK_U64(items[1].lines_not_understood, 0);
    close_world(&world);
}

static void test_silence_and_recovery(void **state)
{
    struct world world;
    (void)state;
    open_world(&world, STORE_LEVEL);
    push(&world, "A", 0, true);
    push(&world, "B", 60, true);
    push(&world, "IMPORT", 0, false);
    assert_string_equal(look(&world, 99), "");
    CHECK_U64(world.view.problems.count, 0);

    assert_string_equal(look(&world, 125), "");
    CHECK_U64(world.view.problems.count, 1);
    CHECK_SLICE(world.problems[0].topic, slice_of("appliance:A"));
    assert_true(world.problems[0].severe);

    assert_string_equal(look(&world, 165), "silence");
    CHECK_U64(world.view.problems.count, 2);

    note(&world, 170, (struct appliance_arrival){slice_of("B"), .current = true});
    assert_string_equal(look(&world, 170), "");
    CHECK_U64(world.view.problems.count, 1);
    forget(&world, "A");
    look(&world, 170);
    CHECK_U64(world.view.problems.count, 0);
    CHECK_U64(world.appliances.count, 2);
    close_world(&world);
}

/* Every minute, each of the sources of the appliance A. */
static void flow(struct world *world, uint64_t from, uint64_t to, struct appliance_source *sources,
                 size_t count)
{
    struct appliance_arrival arrival = {.serial = slice_of("A"), .current = true};
    for (uint64_t minute = from; minute <= to; minute++) {
        const struct command command = {
            .type = COMMAND_APPLIANCES_NOTE,
            .stamp = {.at_ms = START_MS + minute * MINUTE_MS, .actor = slice_of("muster")},
            .body.appliances_note = {{.items = &arrival, .count = 1},
                                     {.items = sources, .count = count}},
        };
        CHECK_U64(fixture_apply(&world->fixture, command), REFUSAL_NONE);
    }
}

static void test_one_log_or_feed_stops(void **state)
{
    struct world world;
    const struct slice serial = slice_of("A");
    struct appliance_source sources[] = {{serial, 4, {0}},
                                         {serial, 2, {0}},
                                         {serial, 2, slice_of("mx1:/spool")},
                                         {serial, 2, slice_of("mx2:/spool")}};
    (void)state;
    open_world(&world, STORE_LEVEL);
    flow(&world, 0, 60, sources, 4);
    assert_string_equal(look(&world, 70), "silence");
    CHECK_U64(world.view.problems.count, 1);

    flow(&world, 61, 70, sources, 3);
    assert_string_equal(look(&world, 70), "");
    CHECK_U64(world.view.problems.count, 1);
    CHECK_SLICE(world.problems[0].topic, slice_of("feed-silent:mx2:/spool"));
    assert_false(world.problems[0].severe);

    flow(&world, 71, 80, sources, 1);
    assert_string_equal(look(&world, 80), "");
    CHECK_U64(world.view.problems.count, 2);
    CHECK_SLICE(world.problems[0].what,
                slice_of("the appliance A is silent in one log: no record of its mail_logs has "
                         "arrived since 2026-01-05T01:10:00.000Z, which is unusual for it"));
    assert_true(world.problems[0].severe && appliance_is_silent(world.appliances.items));

    flow(&world, 81, 81, sources, 4);
    look(&world, 81);
    CHECK_U64(world.view.problems.count, 0);
    forget(&world, "A");
    flow(&world, 82, 100, sources, 1);
    look(&world, 100);
    CHECK_U64(world.view.problems.count, 0);
    close_world(&world);
}

static void test_oldest_source_makes_room(void **state)
{
    struct world world;
    char feed[] = "a:/spool";
    struct appliance_source source = {slice_of("A"), 2, slice_of(feed)};
    struct codec_list views;
    (void)state;
    open_world(&world, STORE_LEVEL);
    for (uint64_t i = 0; i <= STORE_APPLIANCE_SOURCES_MAX; i++) {
        feed[0] = (char)('a' + i);
        flow(&world, i, i, &source, 1);
    }
    CHECK_OK(store_appliances(world.fixture.store, &world.arena, START_MS, &views));
    struct codec_list sources = ((const struct appliance_view *)views.items)->sources;
    CHECK_U64(sources.count, STORE_APPLIANCE_SOURCES_MAX);
    CHECK_SLICE(((const struct source_view *)sources.items)->feed, slice_of(feed));
    close_world(&world);
}

static void test_scanner_lines_are_no_mail_log(void **state)
{
    static struct arrivals arrivals;
    struct message_record record = {
        .serial = slice_of("A"), .last_ms = START_MS, .supplement = true};
    struct rpc_appliance_lines lines = {.serial = slice_of("A"), .lines = 1, .newest_ms = START_MS};
    const struct rpc_appliance_report report = {
        slice_of("mail_logs"), {.items = &lines, .count = 1}, {.source = slice_of("mx1:/spool")}};
    (void)state;
    arrivals_add_records(&arrivals, report.feed, (struct codec_list){&record, 1}, 1, START_MS);
    arrivals_add_report(&arrivals, &report, START_MS);
    arrivals_add_report(&arrivals, &report, START_MS);
    CHECK_U64(arrivals.source_count, 1);
    assert_string_equal(arrivals.sources[0].feed, "mx1:/spool");
    record.supplement = false;
    arrivals_add_records(&arrivals, report.feed, (struct codec_list){&record, 1}, 0, START_MS);
    CHECK_U64(arrivals.source_count, 2);
    assert_string_equal(arrivals.sources[1].feed, "");
}

static void test_limits(void **state)
{
    struct world world;
    char serial[16];
    (void)state;
    open_world(&world, STORE_LEVEL);
    for (unsigned i = 0; i <= STORE_APPLIANCES_MAX; i++) {
        (void)snprintf(serial, sizeof serial, "S%03u", i);
        note(&world, 0, (struct appliance_arrival){.serial = slice_of(serial)});
        if (i < PROBLEMS_SILENT_MAX + 5) {
            push(&world, serial, 0, true);
        }
    }
    look(&world, 200);
    CHECK_U64(world.appliances.count, STORE_APPLIANCES_MAX);
    CHECK_U64(world.view.problems.count, PROBLEMS_SILENT_MAX + 2);
    CHECK_SLICE(world.problems[PROBLEMS_SILENT_MAX].what,
                slice_of("25 appliances are silent in all"));
    CHECK_SLICE(world.problems[PROBLEMS_SILENT_MAX + 1].topic, slice_of("appliances-full"));
    forget(&world, "S000");
    look(&world, 200);
    CHECK_U64(world.appliances.count, STORE_APPLIANCES_MAX - 1);
    close_world(&world);

    open_world(&world, 2);
    CHECK_U64(note(&world, 0, (struct appliance_arrival){.serial = slice_of("A")}), REFUSAL_LEVEL);
    close_world(&world);
}

static void test_only_current_lines_make_a_habit(void **state)
{
    static struct arrivals arrivals;
    struct message_record records[] = {
        {.serial = slice_of("OLD"), .last_ms = START_MS - 25 * HOUR * MINUTE_MS},
        {.serial = slice_of("NEW"), .last_ms = START_MS - 14 * HOUR * MINUTE_MS},
    };
    const struct codec_list list = {.items = records, .count = 2};
    (void)state;
    arrivals_add_records(&arrivals, slice_of("cef"), list, 2, START_MS);
    arrivals_add_records(&arrivals, slice_of("cef"), list, 0, START_MS);
    CHECK_U64(arrivals.count, 2);
    assert_true(!arrivals.items[0].counts.current && arrivals.items[1].counts.current);
    CHECK_U64(arrivals.items[1].counts.records, 1);
    arrivals_remove(&arrivals, slice_of("OLD"));
    CHECK_U64(arrivals.count, 1);
    assert_string_equal(arrivals.items[0].serial, "NEW");
}

static void test_why_mail_is_not_stored(void **state)
{
    static const struct {
        size_t member_count;
        const char *leader;
        const char *topics[2];
        bool severe;
        const char *reason;
    } rows[] = {
        {3, "", {"quorum"}, true, "quorum"},
        {3, "a", {"outbox"}, true, "outbox"},
        {3, "a", {"outbox"}, false, ""},
        {3, "a", {"disk:a"}, true, "disk"},
        {3, "a", {"disk:a"}, false, ""},
        {3, "a", {"disk:b"}, true, ""},
        {3, "a", {"disk:b", "suspended:c"}, true, "disk"},
        {3, "", {"suspended:a"}, true, ""},
        {1, "", {"suspended:a"}, true, "disk"},
        {3, "a", {"member:b", "export"}, true, ""},
    };
    struct rpc_member members[] = {{.name = slice_of("a"), .role = slice_of("voter")},
                                   {.name = slice_of("b"), .role = slice_of("voter")},
                                   {.name = slice_of("c"), .role = slice_of("voter")}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct rpc_problem problems[] = {
            {.topic = slice_of(rows[i].topics[0]), .severe = rows[i].severe},
            {.topic = slice_of(rows[i].topics[1]), .severe = rows[i].severe},
        };
        const struct rpc_cluster_status view = {
            .node_name = slice_of("a"),
            .leader = slice_of(rows[i].leader),
            .members = {.items = members, .count = rows[i].member_count},
            .problems = {.items = problems, .count = 2},
        };
        const char *reason =
            problems_not_storing(&view, (union list_of_rpc_appliance){0}, START_MS);
        if (!slice_is(slice_of(reason), rows[i].reason)) {
            print_error("row %zu: \"%s\", not \"%s\"\n", i, reason, rows[i].reason);
            _fail(__FILE__, __LINE__);
        }
    }
}

static void test_lines_not_understood(void **state)
{
    static const struct {
        uint64_t lines;
        uint64_t not_understood;
        size_t problem_count;
    } rows[] = {{99, 99, 0}, {100, 100, 1}, {1000, 199, 0}, {1000, 200, 1}};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct world world;
        open_world(&world, STORE_LEVEL);
        note(&world, 0,
             (struct appliance_arrival){slice_of("A"), .lines = rows[i].lines,
                                        .lines_not_understood = rows[i].not_understood});
        look(&world, 1);
        CHECK_U64(world.view.problems.count, rows[i].problem_count);
        note(&world, 25 * HOUR, (struct appliance_arrival){slice_of("A"), .lines = 1});
        look(&world, 25 * HOUR);
        CHECK_U64(world.view.problems.count, 0);
        close_world(&world);
    }
}

static void test_misread_ends_after_a_day(void **state)
{
    struct world world;
    (void)state;
    open_world(&world, STORE_LEVEL);
    note(&world, 0, (struct appliance_arrival){slice_of("A"), .lines = 9000, .misread = 1});
    for (uint64_t hour = 23; hour <= 24; hour++) {
        note(&world, hour * HOUR, (struct appliance_arrival){slice_of("A"), .lines = 9000});
        look(&world, hour * HOUR);
        CHECK_U64(world.view.problems.count, hour < 24);
    }
    close_world(&world);
}

static size_t count_troubles(const struct feed_troubles *troubles, uint64_t at_ms)
{
    struct arena arena = {0};
    struct rpc_problem problems[RPC_PROBLEMS_MAX];
    struct problem_list list = {.arena = &arena, .items = problems, .about = ""};
    feed_troubles_list(troubles, (struct codec_list){0}, at_ms, &list);
    arena_release(&arena);
    return list.count;
}

static void test_troubles_of_feeds(void **state)
{
    struct feed_troubles troubles = {0};
    char source[] = "a:/spool";
    struct rpc_feed_health health = {.source = slice_of(source), .is_full = true};
    (void)state;
    for (size_t i = 0; i < (size_t)2 * (FEED_TROUBLES_MAX + 1); i++) {
        source[0] = (char)('a' + i / 2);
        feed_troubles_note(&troubles, &health, 1);
        CHECK_U64(count_troubles(&troubles, 1),
                  i / 2 < FEED_TROUBLES_MAX ? i / 2 + 1 : FEED_TROUBLES_MAX);
    }
    feed_troubles_note(&troubles, &(struct rpc_feed_health){.source = slice_of("b:/spool")}, 2);
    CHECK_U64(count_troubles(&troubles, 2), FEED_TROUBLES_MAX - 1);
    feed_troubles_note(&troubles, &health, 2);
    CHECK_U64(count_troubles(&troubles, 2), FEED_TROUBLES_MAX);
    CHECK_U64(count_troubles(&troubles, 1 + FEED_TROUBLES_LAST_MS), 1);
}

static void test_cut_connection_with_a_second_receiver(void **state)
{
    const struct {
        const char *name;
        struct source_view other;
        bool is_other_cut;
        size_t problem_count;
    } rows[] = {
        {"covered", {1, slice_of("b:/spool"), 3600000, 0}, false, 0},
        {"alone", {1, slice_of(""), 3600000, 0}, false, 1},
        {"another log", {2, slice_of("b:/spool"), 3600000, 0}, false, 1},
        {"the other is silent", {1, slice_of("b:/spool"), 60000, 0}, false, 1},
        {"both were cut", {1, slice_of("b:/spool"), 3600000, 0}, true, 2},
    };
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        struct source_view sources[] = {{1, slice_of("a:/spool"), 3600000, 0}, rows[i].other};
        struct appliance_view appliance = {.serial = slice_of("S"), .sources = {sources, 2}};
        struct feed_troubles troubles = {0};
        struct arena arena = {0};
        struct rpc_problem problems[RPC_PROBLEMS_MAX];
        struct problem_list list = {.arena = &arena, .items = problems, .about = ""};
        check_row(rows[i].name);
        for (size_t k = 0; k < 1U + rows[i].is_other_cut; k++) {
            feed_troubles_note(
                &troubles,
                &(struct rpc_feed_health){.source = sources[k].feed, .connections_cut = 1}, 1);
        }
        feed_troubles_list(&troubles, (struct codec_list){&appliance, 1}, 1, &list);
        CHECK_U64(list.count, rows[i].problem_count);
        arena_release(&arena);
    }
}

static void test_registration_is_doubted_after_recovery_at_level_3(void **state)
{
    const struct command recover = {
        .type = COMMAND_CLUSTER_RECOVER,
        .body.cluster_recover = {.lineage = 2,
                                 .member = cluster_init_command().body.cluster_init.member,
                                 .source = slice_of("its own log")},
    };
    const struct registration_view registration = {0};
    struct rpc_registration view = {0};
    struct world world;
    (void)state;
    open_world(&world, 3);
    CHECK_U64(fixture_apply(&world.fixture, recover), REFUSAL_NONE);
    CHECK_OK(registration_doubts_view(world.fixture.store, &world.arena, &registration, &view));
    CHECK(view.outdated);
    close_world(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_names_and_counts),
        cmocka_unit_test(test_silence_and_recovery),
        cmocka_unit_test(test_one_log_or_feed_stops),
        cmocka_unit_test(test_oldest_source_makes_room),
        cmocka_unit_test(test_scanner_lines_are_no_mail_log),
        cmocka_unit_test(test_limits),
        cmocka_unit_test(test_lines_not_understood),
        cmocka_unit_test(test_misread_ends_after_a_day),
        cmocka_unit_test(test_troubles_of_feeds),
        cmocka_unit_test(test_cut_connection_with_a_second_receiver),
        cmocka_unit_test(test_only_current_lines_make_a_habit),
        cmocka_unit_test(test_why_mail_is_not_stored),
        cmocka_unit_test(test_registration_is_doubted_after_recovery_at_level_3),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
