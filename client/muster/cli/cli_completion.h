/*
 * Completions of shells, made from the tables of commands and options.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_COMPLETION_H
#define CLI_COMPLETION_H

#include <argp.h>

#include "cli.h"

/* The scripts call `muster __complete WORD...` with the words up to the cursor. */
#define CLI_COMPLETION_WORD "__complete"

/* Print what the last of the words may become, one a line; nothing where the shell should offer files.
 * `common` are the options that every command takes. */
void cli_completion_offer(struct cli *cli, const struct argp_option *common, int count,
                          char **words);

#endif
