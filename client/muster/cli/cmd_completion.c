/*
 * `muster completion`: the script that makes a shell ask the tool for completions (cli_completion.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "cli_completion.h"
#include "cmd.h"

#define GENERATED "# Made by `muster completion`; do not edit.\n"
#define ASK "command muster " CLI_COMPLETION_WORD

/* COMP_WORDS is split at ":" and "=", too, so the line is read anew; "." keeps an empty last word. */
static const char bash[] =
    GENERATED "_muster() {\n"
              "    local words\n"
              "    IFS=$' \\t' read -ra words <<<\"${COMP_LINE:0:COMP_POINT}.\"\n"
              "    words[-1]=${words[-1]%.}\n"
              "    mapfile -t COMPREPLY < <(" ASK " \"${words[@]:1}\" | sort -u)\n"
              "    COMPREPLY=(\"${COMPREPLY[@]#*=}\")\n"
              "}\n"
              "complete -o default -F _muster muster\n";

static const char zsh[] =
    "#compdef muster\n" GENERATED "_muster() {\n"
    "    compadd -- ${(f)\"$(" ASK " \"${(@Q)words[2,CURRENT]}\")\"} || _files\n"
    "}\n"
    "compdef _muster muster\n"
    "[[ $funcstack[1] != _muster ]] || _muster\n";

static const char fish[] =
    GENERATED "function __muster\n"
              "    set -l last (commandline -ct)\n"
              "    " ASK " (commandline -opc)[2..] \"$last\" | string match -r '.+'\n"
              "    or __fish_complete_path \"$last\"\n"
              "end\n"
              "complete -c muster -f -a '(__muster)'\n";

static bool print_script(FILE *out, const char *shell)
{
    static const struct {
        const char *shell;
        const char *script;
    } rows[] = {{"bash", bash}, {"zsh", zsh}, {"fish", fish}};
    for (size_t i = 0; i < COUNT(rows); i++) {
        if (strcmp(rows[i].shell, shell) == 0) {
            (void)fputs(rows[i].script, out);
            return true;
        }
    }
    return false;
}

static int run_completion(struct cli *cli)
{
    return print_script(stdout, cli->arguments[0])
               ? 0
               : cli_usage(cli, "completions exist for bash, zsh and fish");
}

const struct cli_command completion_commands[] = {
    {
        .words = "completion",
        .arguments = {"bash|zsh|fish", 1, 1},
        .summary = "Print the completions for a shell",
        .example = "muster completion bash",
        .run = run_completion,
    },
    {0},
};
