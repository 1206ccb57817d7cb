/*
 * Standard input. A plain log is read as it comes. An export must be sorted and an archive looked through, so what
 * is not plain is copied into a temporary file first, and then read like any file.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_STDIN_H
#define FEED_STDIN_H

#include <signal.h>

#include "tail/log_scratch.h"

/* Zero-initialised before it is opened. */
struct feed_stdin {
    const volatile sig_atomic_t *stop;
    struct buffer bytes;
    bool is_held; /* They were looked at, and are not handed out yet. */
    bool is_over;
    struct log_scratch copy;
    char path[32];
};

/* Read until the kind of the input shows. `*path` is that of the copy, or NULL if feed_stdin_read() has the log. */
MUST_USE struct status feed_stdin_open(struct feed_stdin *input, const volatile sig_atomic_t *stop,
                                       const char **path);
void feed_stdin_close(struct feed_stdin *input);

/* The next bytes, valid until the next call; empty at the end, or when `stop` is set. */
MUST_USE struct status feed_stdin_read(struct feed_stdin *input, struct slice *out);

#endif
