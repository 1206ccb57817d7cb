/*
 * Reading the packs of a destination in turns, and sending packs there.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef COPY_PACKS_H
#define COPY_PACKS_H

#include "copy_plan.h"

/*
 * Learn which pieces each pack at the destination has. These packs are read completely, and the others are trusted:
 *
 * - a pack that was never read back, or is known to be damaged;
 * - a pack that was last read a week ago, by the clock or by the number of copies since, or in the clock's future;
 * - those that have been unread longest, until this copy has read a seventh of all bytes;
 * - all packs, once new damage is found.
 *
 * Damage is no failure here. The ledger is saved after each pack, so an interrupted run loses little.
 */
MUST_USE struct status copy_packs_read(struct copy_survey *survey);

/* Make the plan of a copy, with the local packs that it would send checked. */
struct copy_plan copy_packs_plan(struct copy_survey *survey, const struct copy_file *copy);

/* Send what such a plan lacks, and mend the damaged packs that it has chosen. No piece that is intact at the destination
 * is replaced by a damaged one. */
MUST_USE struct status copy_packs_send(struct copy_survey *survey, const struct copy_plan *plan);

#endif
