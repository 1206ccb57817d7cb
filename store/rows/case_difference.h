/*
 * What a case has and the cloud has not, and the other way round.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_CASE_DIFFERENCE_H
#define STORE_CASE_DIFFERENCE_H

#include "store/store.h"

/* What the cloud lacks of a case, or has too much. Observables: struct observable; texts: struct
 * case_text. */
struct case_difference {
    union list_of_observable added;
    union list_of_observable dropped;
    union list_of_case_text texts_added;
    union list_of_case_text texts_dropped;
    bool title;
    bool description;
    bool tlp;
};

bool observable_equal(const struct observable *left, const struct observable *right);
bool case_text_equal(const struct case_text *left, const struct case_text *right);

/* Position in the list, or its count. */
size_t case_observable_find(const union list_of_case_observable *list,
                            const struct observable *wanted);
size_t observable_find(const union list_of_observable *list, const struct observable *wanted);
size_t case_note_find(const union list_of_case_note_view *list, const struct case_text *wanted);
size_t case_text_find(const union list_of_case_text *list, const struct case_text *wanted);

/* From the cloud's content to the case. The cloud does not lack the `withheld` observables. False when
 * memory runs out. */
bool case_differ(const struct case_view *wanted, const struct case_content *cloud,
                 const union list_of_observable *withheld, struct arena *arena,
                 struct case_difference *out);

bool case_is_same(const struct case_difference *difference);

#endif
