/*
 * The open connections of a server, and which of them must go: those that are late, and, when the server is nearly
 * full, one without a complete request for each that arrives. The caller holds a lock and owns the sockets, which
 * are only shut down here.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef WEB_GUESTS_H
#define WEB_GUESTS_H

#include "web_hosts.h"
#include "web_server.h"

/* Below the limit, because a connection that was shut down keeps its place until its thread has ended. */
#define WEB_GUESTS_CROWDED (WEB_CONNECTIONS_MAX - 32)

/* Zero is a free place. */
struct web_guest {
    bool used;
    bool cut;
    bool served; /* Its request is complete, and not yet answered in full. */
    int fd;
    uint8_t source[WEB_SOURCE_SIZE];
    size_t rank;         /* Connections that its source had when it came. */
    uint64_t late_at_ms; /* 0: its answer is being made, or has no end. */
};

struct web_guests {
    struct web_guest places[WEB_CONNECTIONS_MAX];
};

size_t web_guests_count(const struct web_guests *guests, const uint8_t source[WEB_SOURCE_SIZE]);

/* NULL if no place is free. Times are monotonic. */
struct web_guest *web_guests_add(struct web_guests *guests, int fd,
                                 const uint8_t source[WEB_SOURCE_SIZE], uint64_t now_ms);

void web_guests_cut_late(struct web_guests *guests, uint64_t now_ms);

#endif
