/*
 * Running another program. These calls block, and any thread may make them. The process must not
 * ignore SIGCHLD, which it can inherit, or no exit code is kept for it.
 *
 * An `exit_code` of -N means that signal N ended the program. A program that cannot be started fails as fail_errno()
 * says, with `*exit_code` untouched.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_PROGRAM_H
#define BASE_PROGRAM_H

#include <limits.h>
#include <sys/types.h>

#include "base/slice.h"
#include "base/status.h"

struct program {
    /* The list ends with NULL. A first word without a slash is looked for in $PATH. */
    const char *const *argv;
    struct slice input;
    /* Optional, for program_ask(): gives the input that follows, part by part, and an empty part at its end. */
    struct slice (*next_input)(void *context);
    void *context;
    /* The descriptor that gets the standard output and error; 0 leaves the program ours. */
    int output;
    /* The program is killed after this time; 0 is no limit. */
    uint64_t timeout_ms;
    /* The program gets no environment, no standard error and none of our other descriptors. */
    bool is_isolated;
};

/* The path of another of muster's programs, installed or built with this one. STATUS_NOT_FOUND. */
MUST_USE struct status program_find(const char *name, char out[PATH_MAX]);

/* The input is a file in memory, so it needs no disk and need not be read. SIGPIPE has its default action. With a
 * time limit the program has its own process group, so that a pipeline is killed as a whole: STATUS_TIMEOUT. */
MUST_USE struct status program_run(const struct program *program, int *exit_code);

/* Run without input. `said` gets as much of the output and errors as fits, as a C string. Returns the exit code,
 * which is -1 also if the program cannot be started. */
int program_capture(const char *const argv[], char *said, size_t size);

/* For a program that reads all before it writes. A socket carries the input and the answer, so a secret is in no
 * file. A program that takes too long, or makes `answer` larger than `size_max`, ends with -SIGKILL. */
MUST_USE struct status program_ask(const struct program *program, size_t size_max,
                                   struct buffer *answer, int *exit_code);

/* For a dialogue: start the program with the socket `*fd` as its standard input and output. */
MUST_USE struct status program_open(const char *const argv[], int *fd, pid_t *pid);

/* Close the socket, and kill the program unless it ends within `timeout_ms`. */
void program_close(int fd, pid_t pid, uint64_t timeout_ms);

#endif
