/*
 * Which member sends the cluster's notices by a channel. All notifiers read the same status, and so agree.
 *
 * It is the leader, if its notifier reports that the channel works, or else the first member whose notifier does. If
 * the channel fails everywhere, the same order holds among those that have it.
 *
 * Every host reports when its own musterd is down. A missing leader is reported by the voters and one other member.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef NOTICE_SENDER_H
#define NOTICE_SENDER_H

#include "protocol/protocol.h"

struct notice_sender {
    struct slice name;
    /* Of its last look; 0 if that left a notice waiting. UINT64_MAX: it does not tell. */
    uint64_t settled_at_ms;
};

/* `own` is the channel on the member `self`, of which `status` has only an older report. */
struct notice_sender notice_sender_choose(const struct rpc_cluster_status *status,
                                          struct slice self, const struct rpc_channel *own);

#endif
