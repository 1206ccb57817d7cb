/*
 * What was done about a campaign already, for the answers of report.triage and case.plan.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_CONTAINED_H
#define SERVER_CONTAINED_H

#include "protocol/wave.h"
#include "store/schema/actions.h"

struct call;

/* `*out` stays empty if `id` is 0, or the case is gone. It lies in the call's arena. */
MUST_USE struct status contained_view(struct call *call, uint64_t id, struct rpc_contained *out);

/* The number of a case that was made of the plan's search after the plan was read; empty if there is none. So a plan
 * that is confirmed twice, or by two people, makes one case. */
struct slice contained_find_of_plan(struct call *call, const struct rpc_wave_plan *plan);

/* Untick the block if the newest of `actions` about its value has listed it at all `gateways`, or is a removal
 * by hand. The actions are those of store_actions(), so a block that is older than those is offered again. */
void contained_mark_block(struct arena *arena, union list_of_action_view actions,
                          union codec_texts gateways, const struct record_observable *term,
                          struct rpc_wave_block *block);

#endif
