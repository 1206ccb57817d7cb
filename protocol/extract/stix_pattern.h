/*
 * The comparisons in a STIX 2 pattern, such as [domain-name:value = 'evil.example' OR url:value LIKE '%/a'].
 *
 * Each comparison stands for itself, whatever joins it to the others. So a list finds all that the pattern would
 * match by these values, and perhaps more.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STIX_PATTERN_H
#define STIX_PATTERN_H

#include "base/arena.h"
#include "indicator_type.h"

/* Whether the text begins as a pattern does. */
bool stix_pattern_begins(struct slice text);

/* `stated` has a searchable type. Otherwise its type is empty, and its value is the part of the pattern that cannot
 * be looked up. */
typedef void (*stix_pattern_visit)(void *context, struct typed_value stated);

/* Any text is safe, and is visited at least once. Values lie in `arena` or in the pattern. */
void stix_pattern_read(struct slice pattern, struct arena *arena, void *context,
                       stix_pattern_visit visit);

#endif
