/*
 * The chain of a message: what its email has met under earlier MIDs, at this gateway and at those before it.
 *
 * Reports count only the last MID of an email, so that one must know the whole way:
 *
 *     OUT MID 1   policy Partners; the filter Review holds it in Policy; released; rewritten by the filter External
 *     OUT MID 2   handed to IN      earlier: the filter Review, the quarantine Policy
 *     IN  MID 7   delivered         earlier: the policy Partners, the filters Review and External, the quarantine Policy
 *
 * What befalls the recipients who stay with an earlier MID is not in the chain. The gateways are in the relations
 * (protocol/record_route.h).
 *
 * The leader does this, so it works with the feeds of every release. A copy usually comes
 * after its original, and gets its chain before it is stored (record_lookup.c). Otherwise, and at the next gateway, the
 * chain follows as one more part (hand_over.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MESSAGE_CHAIN_H
#define SERVER_MESSAGE_CHAIN_H

#include "protocol/record.h"

/* False if the copies of this message can learn nothing from it, as is so for a plain rewrite or split. */
bool message_chain_may_pass(const struct message_record *original);

/* `later` is a copy of `earlier`, or has taken it over by `link`, which is the relation of either to the other. Give
 * `out` the whole chain of `later`, in `arena`. False, with `out` untouched, if `later` has it all already. */
bool message_chain_inherit(const struct message_record *earlier, const struct message_record *later,
                           const struct message_relation *link, struct arena *arena,
                           struct message_record *out);

/* The same if `copy` was split or rewritten from `original`; otherwise false. */
bool message_chain_inherit_as_copy(const struct message_record *original,
                                   const struct message_record *copy, struct arena *arena,
                                   struct message_record *out);

#endif
