/*
 * Moves in the state: a result that an undo has overtaken is skipped, and a deleted row leaves nothing behind.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "store/command.h"
#include "store/moves.h"
#include "store_fixture.h"

static void apply(struct fixture *fixture, struct command command)
{
    command.stamp =
        (struct stamp){.at_ms = 5, .actor = slice_of("ann"), .origin = slice_of("here")};
    CHECK_U64(fixture_apply(fixture, command), REFUSAL_NONE);
}

static union list_of_move_view list(struct fixture *fixture, struct arena *arena,
                                    enum move_order order, uint64_t number)
{
    union list_of_move_view rows;
    CHECK_OK(store_moves(fixture->store, arena, (struct move_query){order, number, .count_max = 10},
                         &rows));
    return rows;
}

static void settle(struct fixture *fixture, const struct move_view *row,
                   struct move_progress progress)
{
    struct move_settle item = {row->key, row->revision, .progress = progress};
    apply(fixture, (struct command){COMMAND_MOVES_SETTLE, .body.moves_settle = {{{&item, 1}}}});
}

static void test_life(void **state)
{
    struct fixture fixture;
    struct arena arena = {0};
    struct move_counts counts;
    struct move_copy copy = {slice_of("ann@example.com"), slice_of("S"), .mid = 1};
    struct command init = cluster_init_command();
    const struct command ask = {
        COMMAND_MOVES_ASK,
        .body.moves_ask = {7, slice_of("request 00000001"), slice_of("t"), {{&copy, 1}}}};
    (void)state;
    init.body.cluster_init.member.level = STORE_LEVEL;
    fixture_open(&fixture);
    CHECK_U64(fixture_apply(&fixture, init), REFUSAL_NONE);
    apply(&fixture, ask);
    settle(&fixture, list(&fixture, &arena, MOVES_DUE, 5).items,
           (struct move_progress){MOVE_MOVING, .id = slice_of("i"), .folder_id = slice_of("f")});

    const struct move_view *moving = list(&fixture, &arena, MOVES_OF_CASE, 7).items;
    apply(&fixture, (struct command){COMMAND_MOVES_UNDO, .body.moves_undo = {7}});
    settle(&fixture, moving, (struct move_progress){.state = MOVE_REMOVED});
    const struct move_view *restoring = list(&fixture, &arena, MOVES_DUE, 5).items;
    CHECK_U64(restoring->progress.state, MOVE_RESTORING);
    CHECK_SLICE(restoring->progress.folder_id, slice_of("f"));

    settle(&fixture, restoring, (struct move_progress){MOVE_RESTORED, .due_ms = 100});
    apply(&fixture, ask);
    CHECK_U64(list(&fixture, &arena, MOVES_DUE, 99).count, 0);
    CHECK_U64(list(&fixture, &arena, MOVES_UNRECORDED, 0).count, 1);

    settle(&fixture, list(&fixture, &arena, MOVES_DUE, 100).items, (struct move_progress){0});
    CHECK_OK(store_move_counts(fixture.store, 0, &counts));
    CHECK_U64(counts.total + counts.unrecorded, 0);
    CHECK_U64(list(&fixture, &arena, MOVES_OF_CASE, 7).count, 0);
    arena_release(&arena);
    fixture_close(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_life)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
