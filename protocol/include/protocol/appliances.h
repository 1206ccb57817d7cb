/*
 * Helpers for the messages of appliances.schema.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_APPLIANCES_H
#define PROTOCOL_APPLIANCES_H

#include "protocol/protocol.h"
#include "protocol/schema/appliances.h"

/* The name to show: that of its entry, as in actions, or else `name`. */
struct slice rpc_appliance_name(const struct rpc_appliance *appliance);

static inline bool rpc_feed_is_well(const struct rpc_feed_health *health)
{
    return health->files_unread == 0 && !health->is_full && health->messages_lost == 0 &&
           health->connections_cut == 0 && !health->lacks_serial && health->failed_syncs == 0 &&
           health->kept_mib == 0 && health->shift_minutes == 0 && health->lines_unread == 0 &&
           health->stranger.size == 0 && health->zoneless_serial.size == 0;
}

#endif
