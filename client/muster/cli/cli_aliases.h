/*
 * Former names of commands. They keep working, and no help lists them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef CLI_ALIASES_H
#define CLI_ALIASES_H

#include <stddef.h>

/* If `words` are a former name of a command or a group, replace them by the present one. */
void cli_alias_resolve(char *words, size_t size);

#endif
