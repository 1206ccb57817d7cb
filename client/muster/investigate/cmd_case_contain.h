/*
 * Containing a wave in one step, for `muster case contain` and `muster triage --contain`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CMD_CASE_CONTAIN_H
#define CMD_CASE_CONTAIN_H

#include <stdio.h>

#include "cli/cli.h"
#include "protocol/wave.h"

/* The options that cmd_contain() reads. */
#define CMD_CONTAIN_OPTIONS                                                                        \
    (CLI_TAKES(CLI_YES) | CLI_TAKES(CLI_CHECK) | CLI_TAKES(CLI_REASON) | CLI_TAKES(CLI_TITLE) |    \
     CLI_TAKES(CLI_HELD) | CLI_TAKES(CLI_GUESSED) | CLI_TAKES(CLI_BLOCK))

/* The exit code for wrong options, or 0. */
int cmd_contain_check_options(struct cli *cli);

/*
 * Show the plan, ask once, create the case, act, and print an outcome for each item. With -o json it prints
 * one object. The exit code: 0 only if every item was done, and no held copy may be left.
 */
int cmd_contain(struct cli *cli, struct rpc_wave_query query);

/* One line for the `malware` of a wave, unless that is empty. */
void cmd_contain_print_malware(struct cli *cli, FILE *stream, struct codec_list names);

#endif
