/*
 * The table of synonyms.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_aliases.h"

#include <stdio.h>
#include <string.h>

#include "base/array.h"
#include "cli.h"

#define WORDS_SIZE 64

static const char *const synonyms[][2] = {
    {"--check", "--dry-run"},
    {"add", "create"},
    {"remove", "delete"},
};

const char *cli_alias_synonym(const char *word)
{
    for (size_t i = 0; i < COUNT(synonyms); i++) {
        if (strcmp(word, synonyms[i][0]) == 0) {
            return synonyms[i][1];
        }
        if (strcmp(word, synonyms[i][1]) == 0) {
            return synonyms[i][0];
        }
    }
    return NULL;
}

/* A command's own name comes first, so `case add` and `case create` stay two commands. */
static const struct cli_command *find_by_synonym(const char *words)
{
    const char *space = strrchr(words, ' ');
    const char *verb = space != NULL ? cli_alias_synonym(space + 1) : NULL;
    if (verb == NULL || cli_command_find(words) != NULL) {
        return NULL;
    }
    char other[WORDS_SIZE];
    (void)snprintf(other, sizeof other, "%.*s %s", (int)(space - words), words, verb);
    const struct cli_command *command = cli_command_find(other);
    return command != NULL && !command->has_exact_verb ? command : NULL;
}

void cli_alias_resolve(char *words, size_t size)
{
    if (strcmp(words, "snapshot") == 0) {
        (void)snprintf(words, size, "backup");
    }
    const struct cli_command *command = find_by_synonym(words);
    if (command != NULL) {
        (void)snprintf(words, size, "%s", command->words);
    }
}
