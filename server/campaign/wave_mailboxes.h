/*
 * The delivered copies of a wave that a removal would take out of their mailboxes. On a worker thread.
 *
 * A copy is an incoming message and one recipient to whom the logs say that it was delivered. One that is out of its
 * mailbox already, or on its way, is not listed. The logs alone put a copy in doubt if its Message-ID is missing or cut,
 * or if mail outside the chosen groups brought the same ID to the same mailbox. The other checks need the mailbox
 * (m365/move_match.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_MAILBOXES_H
#define SERVER_WAVE_MAILBOXES_H

#include "protocol/schema/removal.h"
#include "store/move_commands.h"
#include "wave_reading.h"

/* What the leader has found for case.confirm. */
struct wave_removal {
    /* In the report's arena: as many as one command takes, of `found_count`. */
    union list_of_move_copy copies;
    uint64_t found_count;
};

/* For a plan. `groups` has struct rpc_wave_group. Each group is judged as if it were chosen beside the ticked one. */
struct rpc_plan_mailboxes wave_mailboxes_offer(struct report *report,
                                               const struct wave_reading *reading,
                                               union list_of_rpc_wave_group groups);

/* The copies of the groups that the query names, without the messages that it has left. */
void wave_mailboxes_choose(struct report *report, const struct wave_reading *reading,
                           const struct rpc_wave_query *query, struct wave_removal *out);

struct rpc_mailbox_copy wave_mailboxes_show(const struct move_copy *copy, const char *state,
                                            struct coded detail);

#endif
