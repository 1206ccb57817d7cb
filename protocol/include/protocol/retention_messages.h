/*
 * Messages of the admin RPC about how long records are kept.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RETENTION_MESSAGES_H
#define PROTOCOL_RETENTION_MESSAGES_H

#include "protocol/protocol.h"
#include "protocol/schema/retention.h"

#define RPC_RETENTION_KINDS_MAX 8
#define RPC_RETENTION_DAYS_MAX 36500
#define RPC_DELETION_PLANS_MAX 32
#define RPC_DELETION_LINES_MAX 1000

/* From when on the kind's records are all there. A few may be older, such as dead letters. */
static inline uint64_t rpc_retention_reach_ms(const struct rpc_retention_kind *kind)
{
    return kind->oldest_ms > kind->complete_from_ms ? kind->oldest_ms : kind->complete_from_ms;
}

#endif
