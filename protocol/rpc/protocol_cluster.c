/*
 * The statement that a joining node signs.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/protocol.h"

/* A signature by a node key over anything else can never be taken for one over a statement. */
static const char statement_context[] = "muster admit statement 1";

struct status rpc_admit_statement(const struct rpc_admit *admit, struct buffer *out)
{
    size_t size_before = out->size;
    buffer_append(out, statement_context, sizeof(statement_context));
    struct status status = codec_encode(&rpc_admit_statement_codec, CODEC_TAGS, admit, out);
    if (failed(status)) {
        out->size = size_before;
        return wrap(status, "state who joins");
    }
    return OK;
}
