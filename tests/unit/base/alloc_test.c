/*
 * The two families of allocation: one ends the process when memory runs out, the other reports it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/alloc.h"

#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/arena.h"
#include "base/fault.h"
#include "scratch.h"

/* More than any address space holds. */
#define TOO_MUCH (SIZE_MAX / 4)

/* Without this, the sanitizer would end the process before the code under test can. */
const char *__asan_default_options(void); /* NOLINT: the sanitizer's name */
const char *__asan_default_options(void)  /* NOLINT */
{
    return "allocator_may_return_null=1";
}

static void exhaust_bytes(void)
{
    free(alloc_bytes(TOO_MUCH));
}

static void exhaust_zeroed(void)
{
    free(alloc_zeroed(TOO_MUCH, 1));
}

static void exhaust_arena(void)
{
    struct arena arena = {0};
    (void)arena_alloc(&arena, TOO_MUCH, 1);
}

static void overflow_arena(void)
{
    struct arena arena = {0};
    (void)arena_alloc(&arena, TOO_MUCH, TOO_MUCH);
}

static void exhaust_buffer(void)
{
    struct buffer buffer = {0};
    buffer_reserve(&buffer, TOO_MUCH);
}

static void check_ends_process(void (*allocate)(void))
{
    int ends[2];
    CHECK(pipe(ends) == 0);
    const pid_t child = fork();
    CHECK(child >= 0);
    if (child == 0) {
        (void)dup2(ends[1], STDERR_FILENO);
        allocate();
        _exit(0);
    }
    (void)close(ends[1]);
    int result = 0;
    CHECK(waitpid(child, &result, 0) == child);
    CHECK(WIFEXITED(result) && WEXITSTATUS(result) == 1);
    char said[512] = "";
    CHECK(read(ends[0], said, sizeof said - 1) > 0);
    CHECK(strstr(said, "alloc_test: out of memory: cannot allocate ") != NULL);
    (void)close(ends[0]);
}

static void test_shortage_ends_the_process(void **state)
{
    (void)state;
    check_ends_process(exhaust_bytes);
    check_ends_process(exhaust_zeroed);
    check_ends_process(exhaust_arena);
    check_ends_process(overflow_arena);
    check_ends_process(exhaust_buffer);
}

static void test_try_reports_a_shortage(void **state)
{
    struct arena arena = {0};
    struct buffer buffer = {0};
    (void)state;
    CHECK(alloc_try_bytes(TOO_MUCH) == NULL);
    CHECK(arena_try_alloc(&arena, TOO_MUCH, 1) == NULL);
    CHECK(arena_try_alloc(&arena, TOO_MUCH, TOO_MUCH) == NULL);
    buffer_print(&buffer, "%d", 42);
    CHECK(!buffer_try_reserve(&buffer, TOO_MUCH));
    CHECK(buffer.size == 2 && memcmp(buffer.data, "42", 2) == 0);
    buffer_release(&buffer);
}

/* Torture tests fail each allocation in turn, and must meet only those that have an answer to it. */
static void test_only_try_has_a_fault_point(void **state)
{
    struct arena arena = {0};
    struct buffer buffer = {0};
    (void)state;
    fault_arm(FAULT_ALLOC, 0, 1);
    free(alloc_text("text"));
    CHECK(arena_copy(&arena, slice_of("text")).size == 4);
    buffer_append(&buffer, "text", 4);
    CHECK(alloc_try_bytes(1) == NULL);
    arena_release(&arena);
    buffer_release(&buffer);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_shortage_ends_the_process),
        cmocka_unit_test(test_try_reports_a_shortage),
        cmocka_unit_test(test_only_try_has_a_fault_point),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
