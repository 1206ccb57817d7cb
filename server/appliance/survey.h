/*
 * Surveys: looks at one appliance or at all, before a decision and every `appliance_look_s`. When a
 * survey is done, the state has what it saw.
 *
 * With a full disk, a refused login cannot be stored, and repeating it could lock the account. So a new leader waits
 * for space before its regular looks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SURVEY_H
#define SERVER_SURVEY_H

#include "visit.h"

struct call;

/* The leader's regular looks. Begins as zero. */
struct survey_rounds {
    uint64_t term;
    /* Monotonic. */
    uint64_t next_at_ms;
    /* Of the round under way, in which no visit waits for another: the last entry that it came to. */
    char name[STORE_NAME_SIZE_MAX + 1];
    bool is_under_way;
    unsigned visit_count;
};

/* `check_rest` checks the REST API of an appliance, on the visit's thread. */
void survey_step(struct survey_rounds *rounds, struct daemon *daemon,
                 void (*check_rest)(struct visit *visit));

/* A visit's deadline that leaves time to store its result and to answer the call. */
uint64_t survey_deadline_ms(const struct call *call);

/*
 * Look at the appliance with this serial number, or at all if it is empty, and then continue with
 * `next`: at once, if there is none. If a look could not be made or stored, the call fails instead.
 */
void survey_before(struct call *call, struct slice serial, void (*next)(struct call *call));

#endif
