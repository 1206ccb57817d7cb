/*
 * One value of a search text: its key, and the choices that it stands for.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SEARCH_VALUE_H
#define SEARCH_VALUE_H

#include "protocol/search_terms.h"

#define SEARCH_VALUE_CHOICES_MAX 6

/* The key's own name for any of its names, in any letter case. NULL if there is no such key. */
const char *search_key_find(struct slice name);

/* The row that describes the values of such a key. */
const struct key_row *search_key_row(const char *key);

/* Whether the key can have this value. */
bool search_is_question(enum record_key_kind kind, struct slice text);

/* Whether a file's name may be an extension alone, as "docm" is. */
bool search_may_be_extension(struct slice name);

/* Whether a person is asked for by one label of a domain, as in from:@ru. The index has no key for that, and the words
 * of a From header would answer instead. `key` is from search_key_find(), and may be NULL. */
bool search_is_part_of_domain(const char *key, struct slice value);

/* Add the choices of a value to a term that has space for SEARCH_VALUE_CHOICES_MAX more. `key` is
 * from search_key_find(). STATUS_INVALID gives an example. */
MUST_USE struct status search_value_add(struct search_term *term, const char *key,
                                        struct slice value, struct arena *arena);

/* STATUS_INVALID, with an example, unless the choice is a question. `name` is the key as typed. */
MUST_USE struct status search_choice_check(struct search_choice choice, struct slice name);

/* The day or the moment that a value of since: or until: names. False if it is no time. */
bool search_time_parse(struct slice text, uint64_t now_ms, struct period *out);

#endif
