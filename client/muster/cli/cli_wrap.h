/*
 * Breaking lines of the standard output between words, so that they fit a terminal.
 *
 * The width is that of $COLUMNS, or else of the terminal. Output to a pipe or a file has none, so that a line stays one line for
 * grep; nor has `-o wide`. A command in backquotes is broken only if it is longer than a line.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_WRAP_H
#define CLI_WRAP_H

#include <stdio.h>

#include "cli.h"

struct cli_wrap {
    size_t width;
    /* NULL if nothing is wrapped. */
    FILE *real;
    char *text;
    size_t size;
};

/* Hold back what is printed to stdout from now on. `wrap` must stay in its place. */
void cli_wrap_begin(const struct cli *cli, struct cli_wrap *wrap);

/* Print it. The rest of a broken line is indented by `indent` columns. */
void cli_wrap_end(struct cli_wrap *wrap, size_t indent);

#endif
