/*
 * Refusing a text whose "or" was meant to join two searches.
 *
 * "or" joins only its neighbours. So `from:ann to:bob or from:bob to:ann` would ask for mail from Ann to Ann, and find
 * nothing. Such a text shows by a field that begins again after the "or".
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SEARCH_ALTERNATIVES_H
#define SEARCH_ALTERNATIVES_H

#include "protocol/search_terms.h"

/* `terms` are those of one text. STATUS_INVALID has a wording that works. */
MUST_USE struct status search_alternatives_check(const struct search_term *terms, size_t count);

#endif
