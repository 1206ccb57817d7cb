/*
 * The steps by which a case is written to the cloud: one request each.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_CASE_STEP_H
#define STORE_CASE_STEP_H

#include "store/store.h"

/* The next one from the base (NULL: the cloud has nothing yet) towards the case; CASE_STEP_NONE if they are the
 * same. False when memory runs out. */
bool case_step_next(const struct case_view *wanted, const struct case_content *base,
                    const union list_of_observable *withheld, struct arena *arena,
                    struct case_step *out);

/* Does the cloud's content show that the step was carried out? */
bool case_step_is_done(const struct case_step *step, const struct case_content *cloud);

#endif
