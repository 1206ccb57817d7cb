/*
 * Arrivals: what the leader has received from each appliance and not yet written to the state.
 *
 * A batch of records or a feed's report only adds to counters in memory. The first arrival after a
 * pause, and the first of an appliance, are proposed with the next tick, and those that follow together every few
 * seconds. A leader that fails loses the counts of these seconds; no record depends on them. An appliance
 * that is not listed yet is proposed before its records, so that it is not lost with these counts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARRIVALS_H
#define SERVER_ARRIVALS_H

#include "feed_troubles.h"
#include "protocol/appliances.h"
#include "store/values.h"

struct daemon;

struct arrival {
    char serial[STORE_SERIAL_SIZE_MAX + 1];
    char host[STORE_NAME_SIZE_MAX + 1];
    /* Without its two texts. */
    struct appliance_arrival counts;
};

/* See struct appliance_source. */
struct arrival_source {
    char serial[STORE_SERIAL_SIZE_MAX + 1];
    char feed[STORE_FEED_SIZE_MAX + 1];
    uint64_t log;
};

/* Zero-initialised is empty. */
struct arrivals {
    struct arrival items[STORE_APPLIANCES_MAX];
    size_t count;
    struct arrival_source sources[STORE_NOTED_SOURCES_MAX];
    size_t source_count;
    /* Checksums of the serial numbers that this node has proposed. */
    uint32_t known[STORE_APPLIANCES_MAX];
    size_t known_count;
    bool proposing;
    /* Monotonic. */
    uint64_t next_at_ms;
    /* Never written to the state. */
    struct feed_troubles troubles;
};

/* Call it before these records (struct message_record) are proposed. */
void arrivals_announce(struct daemon *daemon, struct slice feed, struct codec_list records);

/* Records (struct message_record) were submitted, and `new_count` of them were no duplicates. The
 * store does not say which: appliances that share the batch get that number in proportion. */
void arrivals_add_records(struct arrivals *arrivals, struct slice feed, struct codec_list records,
                          size_t new_count, uint64_t now_ms);

void arrivals_add_report(struct arrivals *arrivals, const struct rpc_appliance_report *report,
                         uint64_t now_ms);

/* So that an appliance that is being forgotten does not come back. */
void arrivals_remove(struct arrivals *arrivals, struct slice serial);

/* With every tick. */
void arrivals_step(struct arrivals *arrivals, struct daemon *daemon, uint64_t monotonic_ms);

/* The name of the kind of log with this bit. */
const char *arrivals_log_name(uint64_t log);

/* The names of the kinds of log whose bits are set, as texts. */
union codec_texts arrivals_log_names(struct arena *arena, uint64_t logs);

#endif
