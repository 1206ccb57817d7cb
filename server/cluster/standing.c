/*
 * Asking for a standing.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "standing.h"

#include "node/ask_method.h"
#include "protocol/methods.h"

struct status standing_ask(struct daemon *daemon, uint64_t node_id,
                           const struct ask_question *question, struct ask **out)
{
    const struct rpc_node_id about = {.node_id = node_id};
    return ask_method(daemon, RPC_CLUSTER_STANDING, &about, question, out);
}

enum standing_answer standing_read(struct status *status, struct slice result, struct arena *arena,
                                   struct rpc_standing *answer)
{
    *answer = (struct rpc_standing){0};
    if (!failed(*status)) {
        *status = codec_decode(&rpc_standing_codec, CODEC_NAMES, result, arena, answer);
    }
    if (failed(*status)) {
        return STANDING_UNSURE;
    }
    if (slice_equal(answer->standing, slice_of(KNOWN_STANDING_NONE)) ||
        slice_equal(answer->standing, slice_of(KNOWN_STANDING_REMOVED))) {
        return STANDING_GONE;
    }
    return slice_equal(answer->standing, slice_of(KNOWN_STANDING_MEMBER)) ||
                   slice_equal(answer->standing, slice_of(KNOWN_STANDING_JOINING))
               ? STANDING_PRESENT
               : STANDING_UNSURE;
}
