/*
 * Which notes an answer has. This is the only place that decides it; clients word the list.
 *
 * A handler reports facts in its result: the gaps of struct rpc_freshness, `exact`, `complete`. call_reply() turns those
 * that can change this answer into `freshness.notes`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_ANSWER_NOTES_H
#define PROTOCOL_ANSWER_NOTES_H

#include "protocol/answer_gaps.h"
#include "protocol/methods.h"

/* Of a method's result; NULL if it has none. */
struct rpc_freshness *answer_freshness_find(enum rpc_method method, void *result);

/* Complete the notes of a result. They lie in `arena`, and only the result's own struct is written to. */
void answer_notes_add(enum rpc_method method, const void *params, void *result,
                      struct arena *arena);

#endif
