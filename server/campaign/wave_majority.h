/*
 * What is ticked when a search is contained, and no mail was reported.
 *
 * The model is the message that shares its sender or subject with most others, if these are more than half of
 * the wave. A message needs one of the two, or a sender that the search names. Indirect members do not count.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_MAJORITY_H
#define SERVER_WAVE_MAJORITY_H

#include "wave_reading.h"

/* Set `is_ticked` of each member. `observables` are those of the search. Returns the model, or NULL. */
const struct wave_member *wave_majority_tick(struct report *report, struct wave_reading *reading,
                                             struct codec_list observables);

#endif
