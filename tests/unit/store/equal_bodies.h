/*
 * For selections in tests: revisions are of one message if their bodies are equal.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef TESTS_EQUAL_BODIES_H
#define TESTS_EQUAL_BODIES_H

#include "store/store.h"

static inline struct status begin_at_other_body(const struct codec_list *revisions,
                                                struct arena *arena, bool *begins)
{
    const struct record_view *views = revisions->items;
    (void)arena;
    for (size_t i = 1; i < revisions->count; i++) {
        begins[i] = !slice_equal(views[i - 1].body, views[i].body);
    }
    return OK;
}

#endif
