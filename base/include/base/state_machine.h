/*
 * The allowed moves of a state machine: a table with one row for each state.
 *
 *     static const unsigned moves[CALL_STATE_COUNT] = {
 *         [CALL_IDLE] = TO(CALL_SENDING),
 *         [CALL_SENDING] = TO(CALL_IDLE) | TO(CALL_SENDING),
 *     };
 *     ...
 *     assert(state_may_move(moves[call->state], next));
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_STATE_MACHINE_H
#define BASE_STATE_MACHINE_H

#include <stdbool.h>

/* A state, below 32, as a member of a row. */
#define TO(state) (1U << (state))

static inline bool state_may_move(unsigned row, unsigned next)
{
    return (row & TO(next)) != 0;
}

#endif
