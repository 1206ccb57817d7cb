/*
 * What feeds have reported to go wrong on their side: files and lines that they leave unread, hosts without a
 * serial number, syslog that has to wait. Lost syslog is here only if it is no gap in the state (store/gaps.h): the feed
 * is older than 0.7.0.
 *
 * Only the leader has this, in memory. A feed repeats its report every few seconds while the trouble
 * lasts, so a new leader learns it long before a notice would say that it is resolved.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_FEED_TROUBLES_H
#define SERVER_FEED_TROUBLES_H

#include "protocol/appliances.h"

/* Each is up to three problems. Further feeds get a place when one of these is well again. */
#define FEED_TROUBLES_MAX 6
/* A feed that no longer reports may have been removed. */
#define FEED_TROUBLES_LAST_MS 60000

struct feed_trouble {
    char source[RPC_FEED_SOURCE_SIZE_MAX + 1];
    char unnamed_host[RPC_NAME_SIZE_MAX + 1];
    char unread_host[RPC_NAME_SIZE_MAX + 1];
    char shifted_serial[RECORD_SERIAL_SIZE_MAX + 1];
    char stranger[RPC_NAME_SIZE_MAX + 1];
    char acceptance[RPC_ACCEPTANCE_SIZE_MAX + 1];
    char zoneless_serial[RECORD_SERIAL_SIZE_MAX + 1];
    /* Without its texts. */
    struct rpc_feed_health health;
    /* Monotonic; the place is free from then on. */
    uint64_t until_ms;
};

/* Zero-initialised is empty. */
struct feed_troubles {
    struct feed_trouble items[FEED_TROUBLES_MAX];
};

/* Replaces what the same source has reported before. */
void feed_troubles_note(struct feed_troubles *troubles, const struct rpc_feed_health *health,
                        uint64_t monotonic_ms);

/* Whether lines wait at a feed for their serial number, their address or their time zone. */
bool feed_troubles_hold_lines(const struct feed_troubles *troubles, uint64_t monotonic_ms);

struct problem_list;

/* `appliances`, of struct appliance_view, tell which logs have a second receiver. */
void feed_troubles_list(const struct feed_troubles *troubles, struct codec_list appliances,
                        uint64_t monotonic_ms, struct problem_list *list);

#endif
