/*
 * The gaps that a read has met, which are the fields of struct rpc_freshness, and the note for each.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ANSWER_GAPS_H
#define PROTOCOL_ANSWER_GAPS_H

#include "protocol/note_list.h"
#include "protocol/protocol.h"

/* Add what a later answer says: the age is then its own, and what any has lacked stays lacking.
 * `missing.reason` borrows from one of them. So do the notes, which are the later answer's if it has any. */
void rpc_freshness_merge(struct rpc_freshness *all, struct rpc_freshness one);

/* The notes that `gaps` has already, and one for each gap, in `arena`. */
union list_of_rpc_note answer_gaps_notes(const struct rpc_freshness *gaps, struct arena *arena);

#endif
