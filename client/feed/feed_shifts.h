/*
 * Noticing that a syslog receiver reads an appliance's times in the wrong zone.
 *
 * Whenever the receiver has read all that has arrived, it compares each appliance's newest line with its own clock. In a
 * wrong zone, the distance is whole quarters of an hour and stays the same. In a backlog or a replay, the log's time runs
 * faster or slower than the clock, so the distance changes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_SHIFTS_H
#define FEED_SHIFTS_H

#include "protocol/appliances.h"
#include "protocol/record.h"

struct feed_shift {
    char serial[RECORD_SERIAL_SIZE_MAX + 1];
    uint64_t newest_ms;
    uint64_t seen_ms;
    /* The lines have led the clock by `lead_ms` in `count` comparisons since `since_ms`. */
    int64_t lead_ms;
    uint64_t since_ms;
    uint64_t count;
    /* The lead that is reported; 0 for none. */
    int64_t quarters;
};

/* Zero-initialised is empty. Further appliances are not watched. */
struct feed_shifts {
    struct feed_shift items[RPC_APPLIANCES_MAX];
    size_t count;
};

void feed_shifts_note(struct feed_shifts *shifts, const char *serial, uint64_t newest_ms,
                      uint64_t now_ms);

/* Put the first appliance that is off into `health`, which borrows its serial number. */
void feed_shifts_report(const struct feed_shifts *shifts, uint64_t now_ms,
                        struct rpc_feed_health *health);

#endif
