/*
 * Reading the command line:
 *
 *     muster [OPTION...] NOUN VERB [ARGUMENT...] [OPTION...]
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_PARSE_H
#define CLI_PARSE_H

#include <argp.h>

#include "cli.h"

/* The options that every command takes. */
extern const struct argp_option cli_parse_global_options[];

/* Put the command, its arguments and its options into `cli`, which then borrows `argv`. After help or a
 * mistake it ends the program. */
void cli_parse(struct cli *cli, int argc, char **argv);

#endif
