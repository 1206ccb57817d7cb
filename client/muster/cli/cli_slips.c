/*
 * Finding an unknown option, and the form that was probably meant.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_slips.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/number.h"
#include "base/text.h"
#include "cli_help.h"
#include "cli_output.h"
#include "protocol/key_table.h"

#define NAME_SIZE_MAX 40
/* Two wrong letters are a typing error, and three are another word. */
#define TYPING_ERRORS_MAX 2U

/* argp adds these to every command. */
static const struct argp_option argp_options[] = {
    {.name = "help"}, {.name = "usage"}, {.name = "version"}, {0}};

struct options {
    const struct argp_option *tables[3];
};

static bool is_end(const struct argp_option *option)
{
    return option->name == NULL && option->key == 0 && option->doc == NULL;
}

/* The option with this name, or else one that the name abbreviates; NULL if there is none. */
static const struct argp_option *find_option(const struct options *options, struct slice name)
{
    const struct argp_option *found = NULL;
    for (size_t i = 0; i < 3; i++) {
        for (const struct argp_option *one = options->tables[i]; !is_end(one); one++) {
            const bool begins = one->name != NULL && strncmp(one->name, name.data, name.size) == 0;
            found = begins && (found == NULL || one->name[name.size] == '\0') ? one : found;
        }
    }
    return found;
}

/* SIZE_MAX for an option that is never suggested. */
static size_t distance_to(const struct argp_option *option, const char *name)
{
    const bool is_shown = option->name != NULL && (option->flags & OPTION_HIDDEN) == 0;
    return is_shown ? cli_help_distance(name, slice_of(option->name)) : SIZE_MAX;
}

static const char *find_nearest(const struct options *options, const char *name)
{
    const char *nearest = NULL;
    size_t errors_max = TYPING_ERRORS_MAX;
    for (size_t i = 0; i < 3; i++) {
        for (const struct argp_option *one = options->tables[i]; !is_end(one); one++) {
            const size_t errors = distance_to(one, name);
            nearest = errors <= errors_max ? one->name : nearest;
            errors_max = number_min(errors, errors_max);
        }
    }
    return nearest;
}

/* Such a command's usage is "[TEXT]...", "TEXT..." or "[SEARCH]...". */
static const struct key_row *find_field(const struct cli_command *command, struct slice name)
{
    const struct slice usage = slice_of(command == NULL ? "" : command->arguments.usage);
    const bool takes_search =
        slice_ends(usage, "...") && (slice_has(usage, "TEXT") || slice_has(usage, "SEARCH"));
    return takes_search ? key_row_find_in_text(name) : NULL;
}

static void print_advice(const struct cli_command *command, const struct options *options,
                         const char *name, char follows)
{
    const struct key_row *field = find_field(command, slice_of(name));
    const char *nearest = find_nearest(options, name);
    if (strcmp(name, "json") == 0 || strcmp(name, "csv") == 0 || strcmp(name, "wide") == 0) {
        (void)fprintf(stderr, "use -o %s\n", name);
    } else if (field != NULL && follows == ':') {
        (void)fprintf(stderr, "to leave something out, write: not %s:VALUE\n", name);
    } else if (field != NULL) {
        (void)fprintf(stderr, "write it into the search, as %s:VALUE\n", name);
    } else if (nearest != NULL && follows == ' ') {
        (void)fprintf(stderr, "in one argument, write --%s=VALUE\n", nearest);
    } else if (nearest != NULL) {
        (void)fprintf(stderr, "did you mean --%s?\n", nearest);
    } else if (command == NULL) {
        (void)fputs("put a command's options behind its name; see muster help\n", stderr);
    } else {
        (void)fprintf(stderr, "muster %s --help\n", command->words);
    }
}

/* The message leaves out the option's value, which may be a secret. */
static _Noreturn void refuse(const struct cli_command *command, const struct options *options,
                             const char *word)
{
    struct arena arena = {0};
    const size_t dashes = word[1] == '-' ? 2 : 1;
    const size_t size = strcspn(word + dashes, "=: ");
    const char *name =
        output_safe(&arena, slice_cut((struct slice){word + dashes, size}, NAME_SIZE_MAX));
    (void)fprintf(stderr, "muster%s%s: unrecognized option '%.*s%s%s'\n  how to fix: ",
                  command == NULL ? "" : " ", command == NULL ? "" : command->words, (int)dashes,
                  word, name, word[dashes + size] == ' ' ? " ..." : "");
    print_advice(command, options, name, word[dashes + size]);
    arena_release(&arena);
    exit(CLI_EXIT_USAGE);
}

/* The letters are -h, -?, -V and -o FORMAT. "-outbreak:x" is no format. */
static bool is_short_option(const char *word)
{
    return word[1] == 'o' ? strchr(word, ':') == NULL
                          : strchr("h?V", word[1]) != NULL && word[2] == '\0';
}

static bool ends_options(const struct cli_command *command, const char *word)
{
    return strcmp(word, "--") == 0 || (command == NULL && word[0] != '-');
}

void cli_slips_refuse(const struct cli_command *command, const struct argp_option *const tables[2],
                      char *const *words, int count)
{
    const struct options options = {{tables[0], tables[1], argp_options}};
    for (int i = 0; i < count && !ends_options(command, words[i]); i++) {
        const char *word = words[i];
        if (word[0] != '-' || word[1] == '\0') {
            continue;
        }
        if (word[1] != '-' && is_short_option(word)) {
            i += strcmp(word, "-o") == 0;
            continue;
        }
        const struct slice name = {word + 2, strcspn(word + 2, "=")};
        const struct argp_option *option = word[1] == '-' ? find_option(&options, name) : NULL;
        /* argp would take --to for the hidden --token. */
        if (option == NULL ||
            ((option->flags & OPTION_HIDDEN) != 0 && option->name[name.size] != '\0' &&
             find_field(command, name) != NULL)) {
            refuse(command, &options, word);
        }
        i += option->arg != NULL && word[2 + name.size] == '\0';
    }
}
