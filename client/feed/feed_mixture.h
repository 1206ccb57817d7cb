/*
 * Noticing that the lines of several gateways go by one host, or by none, as when a collector has put its own name
 * in their place. Their messages would be stored under one serial number, and those with equal MIDs merged.
 *
 * A gateway counts its MIDs and ICIDs up. So the sign is a number that does not rise although the time does, again and
 * again. A reset does that once, and a header line between two numbers explains it. Wazuh's archives.log
 * names the file that a line came from: there it is enough that another file does not continue the MIDs.
 *
 * One MID with two connections or two senders within a minute is a sign by itself: no reset is so quick.
 *
 * Each line that begins a message is looked at. Of the other lines of a large input only samples are, so
 * that reading is not slowed.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_MIXTURE_H
#define FEED_MIXTURE_H

#include "feed_offsets.h"

/* The MIDs or the ICIDs of one host. */
struct feed_series {
    uint64_t number; /* The last; 0: none. */
    uint64_t at_ms;
    unsigned fall_count; /* Since `fall_ms`. */
    uint64_t fall_ms;
};

#define FEED_MIXTURE_RECENT 4096

/* A recent line that a message has only once. */
struct feed_fact {
    uint64_t key; /* A hash of the host, its header, the MID and the kind of line. */
    uint64_t value;
    uint64_t at_ms;
};

struct feed_mixture_host {
    struct feed_offset *appliance;
    uint64_t header_count;
    uint64_t name_hash;
    uint64_t path_hash; /* Of the file that the last MID came from; 0: unknown. */
    struct feed_series mids;
    struct feed_series icids;
    bool is_reported;
};

/* Zero-initialised is the beginning of the input. */
struct feed_mixture {
    struct feed_mixture_host hosts[MAIL_APPLIANCES_MAX];
    size_t host_count;
    struct feed_offsets offsets; /* It needs the same lines. */
    struct feed_fact facts[FEED_MIXTURE_RECENT];
    uint64_t size;
    uint64_t sampled_size;
    bool is_suspect; /* A number fell in the last chunk. */
};

/* Look at the next chunk of a mail log, and warn once for each host. True if the chunk shows the sign. */
bool feed_mixture_read(struct feed_mixture *mixture, struct slice chunk);

#endif
