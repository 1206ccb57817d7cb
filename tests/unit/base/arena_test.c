/*
 * An arena that is used again and again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/arena.h"

#include <string.h>

#include "scratch.h"

#define PIECE_SIZE ((size_t)3008)

/* Returns the first of three pieces, which a new arena takes from several chunks. */
static const char *use(struct arena *arena)
{
    char *pieces[3];
    for (size_t i = 0; i < 3; i++) {
        pieces[i] = arena_try_alloc(arena, PIECE_SIZE, 1);
        CHECK(pieces[i] != NULL && pieces[i][0] == 0 && pieces[i][PIECE_SIZE - 1] == 0);
        memset(pieces[i], 'x', PIECE_SIZE);
    }
    return pieces[0];
}

static void test_reset_keeps_one_chunk(void **state)
{
    struct arena arena = {0};
    (void)state;
    arena_reset(&arena);
    (void)use(&arena);
    arena_reset(&arena);
    const char *first = use(&arena);
    CHECK_U64(arena.used, 3 * PIECE_SIZE);
    arena_reset(&arena);
    CHECK(use(&arena) == first);
    arena_release(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_reset_keeps_one_chunk)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
