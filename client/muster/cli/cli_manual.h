/*
 * Where the manual explains a problem or a refusal.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_MANUAL_H
#define CLI_MANUAL_H

#include <stdio.h>

#include "base/slice.h"

/* Prints one line, or nothing for a code that this release does not know. `family` is "problem" or "refusal".
 * Call it only for a terminal: scripts rely on the lines that they get. */
void cli_manual_print_entry(FILE *out, int indent, const char *family, struct slice code);

#endif
