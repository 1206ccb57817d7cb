/*
 * An answer as the struct of its method.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "client/connection.h"

#include "protocol/methods.h"
#include "protocol/rpc_failure.h"

struct status connection_decode(const struct connection_reply *reply, struct arena *arena,
                                void *result)
{
    if (reply->error != RPC_OK) {
        return rpc_failure_status(rpc_status_of_error(reply->error), &reply->failure,
                                  reply->message);
    }
    struct slice bytes = arena_try_copy(arena, reply->result);
    if (bytes.data == NULL) {
        return fail(STATUS_NO_MEMORY, "read the answer");
    }
    const struct rpc_method_row *row = &rpc_methods[reply->method];
    struct status status = codec_decode(row->result, CODEC_NAMES, bytes, arena, result);
    if (status.code == STATUS_INVALID) {
        return fail(STATUS_CORRUPT, "%s: the node's answer: %s", row->name, status.message);
    }
    return status;
}
