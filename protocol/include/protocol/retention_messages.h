/*
 * A helper for the messages of retention.schema.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RETENTION_MESSAGES_H
#define PROTOCOL_RETENTION_MESSAGES_H

#include "protocol/protocol.h"
#include "protocol/schema/retention.h"

/* From when on the kind's records are all there. A few may be older, such as dead letters. */
static inline uint64_t rpc_retention_reach_ms(const struct rpc_retention_kind *kind)
{
    return kind->oldest_ms > kind->complete_from_ms ? kind->oldest_ms : kind->complete_from_ms;
}

#endif
