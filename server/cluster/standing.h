/*
 * "Is this node a member?", asked of a member: cluster.standing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_STANDING_H
#define SERVER_STANDING_H

#include "base/arena.h"
#include "node/ask.h"
#include "protocol/protocol.h"

struct daemon;

enum standing_answer {
    STANDING_UNSURE, /* Nobody answered, or the node is leaving. */
    STANDING_PRESENT,
    STANDING_GONE, /* Removed, or never known. */
};

/* As ask_method(). */
MUST_USE struct status standing_ask(struct daemon *daemon, uint64_t node_id,
                                    const struct ask_question *question, struct ask **out);

/* What `done` was told: `status` and `result`. A failure goes to `status`; `answer` lives in `arena`. */
enum standing_answer standing_read(struct status *status, struct slice result, struct arena *arena,
                                   struct rpc_standing *answer);

#endif
