/*
 * The case that a campaign has already, and adding a later reading to the wave that it keeps.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_CASE_H
#define SERVER_WAVE_CASE_H

#include "wave_reading.h"

/* So long after the last message of a case's wave, mail can still belong to it. */
#define WAVE_CASE_AGE_MS (30 * REPORT_DAY_MS)

/* The newest case whose search finds the reported mail; 0 if there is none. On a worker thread. */
uint64_t wave_case_find(struct report *report, const struct rpc_triage_member *reported);

/* Set `seen_in` and `is_left` of each member, by the cases that have it and have asked for an action. A message is
 * left if the newest case that chose among the copies at its gateway did not ask to delete it. On a worker thread. */
void wave_case_mark(struct report *report, struct wave_reading *reading);

/* Add the messages and people of `later` that `kept` lacks. Nothing is taken out, since retention may have
 * deleted the records meanwhile. The result borrows from both. */
void wave_case_merge(struct arena *arena, struct rpc_wave *kept, const struct rpc_wave *later);

#endif
