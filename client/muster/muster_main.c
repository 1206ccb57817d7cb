/*
 * muster: the tool with which a cluster is built, registered and looked at.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <errno.h>
#include <locale.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/cli_completion.h"
#include "cli/cli_notes.h"
#include "cli/cli_parse.h"

static bool wants_colours(bool terminal)
{
    const char *no_colour = getenv("NO_COLOR");
    const char *kind = getenv("TERM");
    return terminal && (no_colour == NULL || no_colour[0] == '\0') &&
           (kind == NULL || strcmp(kind, "dumb") != 0);
}

int main(int argc, char **argv)
{
    struct cli cli = {0};
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL); /* See base/program.h. */
    (void)setlocale(LC_CTYPE,
                    "C.UTF-8"); /* Records are in UTF-8, whatever the terminal was told. */
    cli.connect.socket_path = getenv("MUSTER_SOCKET");
    cli.terminal = isatty(STDOUT_FILENO) != 0;
    cli.colours = wants_colours(cli.terminal);

    int exit_code = 0;
    if (argc > 2 && strcmp(argv[1], CLI_COMPLETION_WORD) == 0) {
        cli_completion_offer(&cli, cli_parse_global_options, argc - 2, argv + 2);
    } else {
        cli_parse(&cli, argc, argv);
        exit_code = cli.command->run(&cli);
        exit_code = cli_notes_end(&cli, exit_code);
    }
    connection_close(cli.connection);
    arena_release(&cli.arena);
    arena_release(&cli.values_arena);
    if (fflush(stdout) != 0 && errno != EPIPE && exit_code == 0) {
        (void)fprintf(stderr, "muster: write to standard output: %s\n", strerror(errno));
        exit_code = CLI_EXIT_ERROR;
    } else if (ferror(stdout) != 0 && lseek(STDOUT_FILENO, 0, SEEK_CUR) >= 0) {
        /* Of a file only: a pipe's reader, such as head, may leave when it likes. */
        (void)fputs("muster: the output is incomplete: it could not be written\n", stderr);
        exit_code = exit_code != 0 ? exit_code : CLI_EXIT_ERROR;
    }
    return exit_code;
}
