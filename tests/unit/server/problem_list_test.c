/*
 * A problem's sentences, code and values.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "health/problem_list.h"

#include <string.h>

#include "health/problems.h"
#include "scratch.h"

#define AT_MS UINT64_C(1767571200000)

struct world {
    struct arena arena;
    struct rpc_problem items[RPC_PROBLEMS_MAX];
    struct problem_list list;
};

static const struct rpc_problem *add_to(struct world *world, const char *code,
                                        const struct problem_values *values)
{
    world->list = (struct problem_list){.arena = &world->arena, .items = world->items, .about = ""};
    topic_of(&world->list, "disk", slice_of("mx1"));
    add(&world->list, code, values);
    return world->list.last;
}

static void test_sentences(void **state)
{
    const struct slice mx1 = slice_of("mx1");
    const struct {
        const char *code;
        struct problem_values values;
        const char *what;
    } rows[] = {
        {CODE_PROBLEM_DISK_FULL,
         {.node = mx1, .inodes = 12345},
         "the disk of mx1 has 0 MiB and 12345 inodes free: it accepts no new entries"},
        {CODE_PROBLEM_EXPORT_PAUSED, {.more = NULL}, "the export is paused"},
        {CODE_PROBLEM_EXPORT_PAUSED,
         {.more = CODE_PHRASE_WITH_NOTE, .note = slice_of("{node} 100 %s"), .node = mx1},
         "the export is paused: {node} 100 %s"},
        {CODE_PROBLEM_NODE_CERTIFICATE,
         {.name = mx1, .part = CODE_PHRASE_ENDS_IN_DAYS, .days = 7, .until = AT_MS},
         "the certificate of node mx1 ends within 7 days: 2026-01-05T00:00:00.000Z"},
        {CODE_PROBLEM_MORE_WARNINGS, {.count = 1}, "there are warnings about 1 more appliance"},
        {CODE_PROBLEM_MORE_WARNINGS, {.count = 2}, "there are warnings about 2 more appliances"},
        {CODE_PROBLEM_ARCHIVE_REPAIRED,
         {.count = 1, .first_day = AT_MS, .last_day = AT_MS + 86400000},
         "the archive lacked 1 message of 2026-01-05 to 2026-01-06, or their latest state; they "
         "were sent again"},
    };
    struct world world = {0};
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        CHECK_SLICE(add_to(&world, rows[i].code, &rows[i].values)->what, slice_of(rows[i].what));
    }
    arena_release(&world.arena);
}

static void test_values_are_sent_but_not_to_the_gateway(void **state)
{
    struct world world = {0};
    (void)state;
    const struct rpc_problem *problem =
        add_to(&world, CODE_PROBLEM_DISK_FULL, VALUES(.node = slice_of("mx1"), .inodes = 9));
    const struct coded_value *values = problem->values.items;
    CHECK_SLICE(problem->code, slice_of("disk_full"));
    CHECK_U64(problem->values.count, 2);
    CHECK_SLICE(values[0].name, slice_of("node"));
    CHECK_SLICE(values[0].text, slice_of("mx1"));
    CHECK_SLICE(values[1].name, slice_of("inodes"));
    CHECK_U64(values[1].count, 9);

    problems_withhold_words(
        &(struct rpc_cluster_status){.problems = {.items = world.items, .count = 1}}, &world.arena);
    CHECK_U64(problem->values.count + problem->code.size + problem->what.size, 0);
    CHECK_SLICE(problem->topic, slice_of("disk"));
    arena_release(&world.arena);
}

static void test_long_text_is_cut_between_characters(void **state)
{
    struct world world = {0};
    char note[900];
    (void)state;
    for (size_t i = 0; i < sizeof note; i++) {
        note[i] = "点"[i % 3];
    }
    const struct rpc_problem *problem =
        add_to(&world, CODE_PROBLEM_EXPORT_FAILS, VALUES(.reason = {note, sizeof note}));
    const struct coded_value *reason = problem->values.items;
    CHECK_U64(problem->what.size, strlen("export: ") + 501);
    CHECK_U64(reason->text.size, 510);
    CHECK(slice_is_text(problem->what) && slice_is_text(reason->text));
    arena_release(&world.arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sentences),
        cmocka_unit_test(test_values_are_sent_but_not_to_the_gateway),
        cmocka_unit_test(test_long_text_is_cut_between_characters),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
