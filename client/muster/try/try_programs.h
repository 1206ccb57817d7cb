/*
 * The programs that `muster try` starts. They never outlive it, and a signal ends all waiting.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef TRY_PROGRAMS_H
#define TRY_PROGRAMS_H

#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/types.h>

#include "base/status.h"

/* Zero-initialised is not running. */
struct try_program {
    FILE *output; /* If it is set before the start, it gets the standard output. */
    pid_t pid;
    int exit_code; /* Once it has ended; 128 + N after signal N. */
};

/* From now on SIGINT, SIGTERM and SIGHUP only make try_is_interrupted() true. */
void try_catch_signals(void);
bool try_is_interrupted(void);

/* Wait for a signal, for the end of a program, or for so long. True if `fd` (-1: none) can be read. */
bool try_pause(int timeout_ms, int fd);

/* `argv[0]` is a name, looked for beside this program. It writes to the file `log`, or else to our
 * standard error, and sees none of the MUSTER_ variables. */
MUST_USE struct status try_start(struct try_program *program, const char *const argv[],
                                 const char *log);

/* A process that calls `clean` once this one and all programs that it starts from now on have ended,
 * however they end. try_stop() ends it without that call. */
MUST_USE struct status try_start_cleaner(struct try_program *program, void *context,
                                         void (*clean)(void *context));

bool try_is_running(struct try_program *program);

/* End it in good order, and wait for that. */
void try_stop(struct try_program *program);

/* A TCP port of 127.0.0.1 that is free now; 0 if there is none. */
unsigned try_free_port(void);

#endif
