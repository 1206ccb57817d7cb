/*
 * Running programs: their input, output, signals, environment, descriptors and time limits.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/program.h"

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "scratch.h"

#define SHELL(command) ((const char *[]){"sh", "-c", (command), NULL})

static void test_capturing(void **state)
{
    static const struct {
        const char *command;
        int exit_code;
        const char *said;
    } rows[] = {
        {"echo a; echo b >&2; exit 3", 3, "a\nb\n"},
        {"cat", 0, ""},
        {"seq 100000", 0, "1\n2\n3\n4"},
        {"kill -PIPE $$", -SIGPIPE, ""},
    };
    char said[8];
    (void)signal(SIGPIPE, SIG_IGN);
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        check_row(rows[i].command);
        CHECK(program_capture(SHELL(rows[i].command), said, sizeof said) == rows[i].exit_code);
        CHECK_SLICE(slice_of(said), slice_of(rows[i].said));
    }
    check_row("missing");
    CHECK(program_capture((const char *[]){"/no/such/program", NULL}, said, sizeof said) == -1);
}

static void test_input_can_be_reopened(void **state)
{
    const struct program program = {
        .argv = SHELL("exit $(cat /dev/stdin)"), .input = slice_of("7"), .timeout_ms = PATIENCE_MS};
    int exit_code = 0;
    (void)state;
    CHECK_OK(program_run(&program, &exit_code));
    CHECK(exit_code == 7);
}

/* The pipe ends only when no process of the pipeline is left. */
static void test_pipeline_is_killed(void **state)
{
    int ends[2];
    int exit_code = 0;
    (void)state;
    CHECK(pipe(ends) == 0);
    const struct program program = {.argv = SHELL("sleep 600 | cat"), .timeout_ms = 100};
    CHECK_CODE(program_run(&program, &exit_code), STATUS_TIMEOUT);
    (void)close(ends[1]);
    CHECK(poll(&(struct pollfd){.fd = ends[0], .events = POLLIN}, 1, PATIENCE_MS) == 1);
    (void)close(ends[0]);
}

static void test_asking(void **state)
{
    static const char input[1000000] = "";
    static const struct {
        const char *command;
        const char *answer;
        uint64_t timeout_ms;
        int exit_code;
        bool is_isolated;
    } rows[] = {
        {"wc -c", "1000000\n", 0, 0, false},
        {"echo unread; exit 4", "unread\n", 0, 4, false},
        {"echo $PLANTED; test -e /dev/fd/99", "yes\n", 0, 0, false},
        {"echo $PLANTED; test -e /dev/fd/99", "\n", 0, 1, true},
        {"exec sleep 600", "", 50, -SIGKILL, false},
        {"wc -c; exec yes", NULL, 0, -SIGKILL, false},
    };
    CHECK(setenv("PLANTED", "yes", 1) == 0 && dup2(STDERR_FILENO, 99) == 99);
    (void)state;
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++) {
        const struct program program = {.argv = SHELL(rows[i].command),
                                        .input = {input, sizeof input},
                                        .timeout_ms = rows[i].timeout_ms,
                                        .is_isolated = rows[i].is_isolated};
        struct buffer answer = {0};
        int exit_code = -1;
        check_row(rows[i].command);
        CHECK_OK(program_ask(&program, 8, &answer, &exit_code));
        CHECK(exit_code == rows[i].exit_code);
        if (rows[i].answer != NULL) {
            CHECK_SLICE(buffer_slice(&answer), slice_of(rows[i].answer));
        }
        buffer_release(&answer);
    }
}

static void test_finding(void **state)
{
    char path[PATH_MAX];
    (void)state;
    CHECK_OK(program_find("program_test", path));
    CHECK(access(path, X_OK) == 0);
    CHECK_CODE(program_find("no-such-program", path), STATUS_NOT_FOUND);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_capturing), cmocka_unit_test(test_input_can_be_reopened),
        cmocka_unit_test(test_pipeline_is_killed), cmocka_unit_test(test_asking),
        cmocka_unit_test(test_finding)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
