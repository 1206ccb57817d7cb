/*
 * Other words for commands and options. They work, and no help lists them.
 *
 * `snapshot` stands for `backup`. The synonyms are --check and --dry-run, add and create, remove
 * and delete. Each stands for the other, unless that is a command of its own, or the command has
 * `has_exact_verb`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_ALIASES_H
#define CLI_ALIASES_H

#include <stddef.h>

/* If `words` are "snapshot", or a command with the synonym of its verb, replace them by the name
 * that the help lists. */
void cli_alias_resolve(char *words, size_t size);

/* Of a verb or an option; NULL if it has none. */
const char *cli_alias_synonym(const char *word);

#endif
