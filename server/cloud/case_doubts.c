/*
 * The table of writes in doubt.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "case_doubts.h"

void case_doubts_set(struct case_doubts *doubts, uint64_t id, uint64_t until_ms)
{
    struct case_doubt *place = &doubts->places[id % CASE_DOUBTS_MAX];
    if (place->id != id && place->until_ms > doubts->others_until_ms) {
        doubts->others_until_ms = place->until_ms;
    }
    *place = (struct case_doubt){id, until_ms};
}

uint64_t case_doubts_until_ms(const struct case_doubts *doubts, uint64_t id)
{
    const struct case_doubt *place = &doubts->places[id % CASE_DOUBTS_MAX];
    return place->id == id ? place->until_ms : doubts->others_until_ms;
}
