/*
 * Whether a gateway's message filters give one of muster's dictionaries an effect.
 *
 * A filter is found by its condition, whatever its name. It is known to work only if one listed term
 * is enough for it to quarantine, drop or bounce a message. No published route shows the conditions of
 * content filters.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_FILTERS_H
#define SERVER_FILTERS_H

#include "gateway.h"
#include "term.h"

/* From the worst to the best. */
enum filter_state {
    FILTER_MISSING,
    /* It is inactive or invalid, negates the condition, or needs more than one term. */
    FILTER_OFF,
    /* Its logic is not evaluated, or it has no action that stops a message. */
    FILTER_UNCLEAR,
    /* It runs, unless an earlier one ends the filtering. */
    FILTER_PRECEDED,
    FILTER_WORKS,
};

struct filter_verdict {
    enum filter_state state;
    /* Printable. They speak of the gateway as "it". */
    struct status words;
    /* The first that the filter sends mail to; empty if it names none. */
    char quarantine[STORE_NAME_SIZE_MAX + 1];
};

/* Of the best filter that uses the dictionary. */
struct filter_verdict filters_judge(const struct filters *filters,
                                    const struct term_dictionary *dictionary);

#endif
