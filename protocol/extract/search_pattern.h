/*
 * Wildcards in a search. The index has whole values, so a pattern is either another way to write a
 * question that it can answer, or is refused:
 *
 *     file:*.docm, file:.docm     extension:docm
 *     from:*@example.com          from:@example.com
 *     to:ann*                     to:ann
 *     domain:*.example.com        domain:example.com
 *     ip:192.0.2.*                ip:192.0.2.0/24
 *
 * Keys are those of search_key_find().
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SEARCH_PATTERN_H
#define SEARCH_PATTERN_H

#include "protocol/search_terms.h"

/* "docm" for "*.docm" or ".docm"; empty for any other value. Borrows. */
struct slice search_pattern_extension(struct slice value);

/* Whether a star in the value is meant as a wildcard. Subjects and links have stars of their own. */
bool search_pattern_is_meant(const char *key, struct slice value);

/* The same question without a wildcard; empty if there is none. */
struct slice search_pattern_rewrite(const char *key, struct slice value, struct arena *arena);

#endif
