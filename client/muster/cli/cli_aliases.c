/*
 * The table of former names.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "cli_aliases.h"

#include <stdio.h>
#include <string.h>

/* tests/tidy/documents.py reads these rows. */
static const struct {
    const char *former;
    const char *present;
} aliases[] = {
    {"operator", "user"},
    {"case new", "case create"},
    {"case remove", "case delete"},
    {"node saved discard", "node saved delete"},
    {"appliance add", "appliance login add"},
    {"appliance access", "appliance login list"},
    {"appliance check", "appliance login check"},
    {"appliance accept", "appliance login accept"},
    {"appliance remove", "appliance login remove"},
};

void cli_alias_resolve(char *words, size_t size)
{
    for (size_t i = 0; i < sizeof aliases / sizeof aliases[0]; i++) {
        if (strcmp(words, aliases[i].former) == 0) {
            (void)snprintf(words, size, "%s", aliases[i].present);
        }
    }
}
