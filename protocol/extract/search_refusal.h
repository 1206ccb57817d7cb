/*
 * Refusing a field or a value, with the nearest right form. search_key_refuse() is in search_terms.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SEARCH_REFUSAL_H
#define SEARCH_REFUSAL_H

#include "protocol/search_terms.h"

/* Whether a name that is no key of a text, in any letter case, is a slip or the first word of one. */
bool search_key_is_near(struct slice name);

/* STATUS_INVALID for a value that the key cannot have. `name` is the key as it was given. */
MUST_USE struct status search_value_refuse(const struct key_row *row, struct slice name,
                                           struct slice value);

/* STATUS_INVALID for a wildcard. `key` is from search_key_find(). */
MUST_USE struct status search_pattern_refuse(const char *key, struct slice value,
                                             struct arena *arena);

#endif
