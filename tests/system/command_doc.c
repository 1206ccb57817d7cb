/*
 * command_doc: prints the commands of docs/reference/commands.md, from the rows that also make the
 * tool's help.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdio.h>
#include <string.h>

#include "cli/cli.h"
#include "cli/cli_help.h"
#include "cli/cli_parse.h"

static void print_option(const char *name, const char *argument, const char *help)
{
    (void)printf("- `--%s", name);
    if (argument != NULL) {
        (void)printf(" %s", argument);
    }
    (void)printf("`: %s\n", help);
}

static void print_global_options(void)
{
    (void)printf("\n## Options of every command\n");
    for (const struct argp_option *option = cli_parse_global_options;
         option->name != NULL || option->doc != NULL; option++) {
        if (option->name == NULL) {
            (void)printf("\n%s\n\n", option->doc);
        } else if (option->doc != NULL) {
            print_option(option->name, option->arg, option->doc);
        }
    }
}

static void print_command(const struct cli_command *command)
{
    (void)printf("\n%s.\n", command->summary);
    if (command->arguments.usage != NULL) {
        (void)printf("\nArguments: `%s`\n", command->arguments.usage);
    }
    if (cli_option_at(command, 0) != NULL) {
        (void)printf("\n");
    }
    for (size_t i = 0; cli_option_at(command, i) != NULL; i++) {
        const struct cli_option *option = cli_option_at(command, i);
        print_option(option->name + strlen("--"), option->argument, option->help);
    }
    (void)printf("\n```sh\n%s\n```\n", command->example);
}

static void print_group(const struct cli_help_group *group)
{
    (void)printf("\n### muster %s\n", group->word);
    const struct cli_command *only = cli_command_find(group->word);
    if (only != NULL) {
        print_command(only);
        return;
    }
    if (group->summary != NULL) {
        (void)printf("\n%s.\n", group->summary);
    }
    const size_t size = strlen(group->word);
    for (size_t i = 0; cli_command_at(i) != NULL; i++) {
        const struct cli_command *command = cli_command_at(i);
        if (strncmp(command->words, group->word, size) == 0 && command->words[size] == ' ') {
            (void)printf("\n#### muster %s\n", command->words);
            print_command(command);
        }
    }
}

int main(void)
{
    print_global_options();
    const char *task = "";
    struct cli_help_group group;
    for (size_t i = 0; cli_help_group_at(i, &group); i++) {
        if (strcmp(group.task, task) != 0) {
            task = group.task;
            (void)printf("\n## %s\n", task);
        }
        print_group(&group);
    }
    return 0;
}
