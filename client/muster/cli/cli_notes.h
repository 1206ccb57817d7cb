/*
 * Saying the notes of a command's answers on standard error, each once. cli_call() does it for every command.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_NOTES_H
#define CLI_NOTES_H

#include "base/coded.h"
#include "cli.h"

/* With times in the terminal's zone. */
extern const struct coded_style cli_notes_style;

/* Say the new notes of an answer. It then has all of the command's, so that the last of several pages speaks for all. */
void cli_notes_take(struct cli *cli, struct rpc_freshness *freshness);

/* Say on standard error that there are more rows than the command can get. A CSV file then ends as incomplete. */
void cli_notes_more(struct cli *cli, const char *advice);

/* After the command: say what makes its output incomplete, also as the last rows of a CSV file. Returns the exit code,
 * which is no success if the archive's records are missing, or if a CSV file is incomplete. */
int cli_notes_end(struct cli *cli, int exit_code);

#endif
