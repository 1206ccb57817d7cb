/*
 * Noticing that a syslog receiver cannot read what a host sends, whether or not the host has a serial number.
 *
 * A host's unreadable lines are counted from the last line that could be read. Once a host has sent a readable line, the
 * lines of its other logs do not count. A host that has sent no unreadable line for a day is no longer reported.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_UNREAD_H
#define FEED_UNREAD_H

#include "protocol/appliances.h"

#define FEED_UNREAD_HOSTS_MAX 16

struct feed_unread_host {
    char name[RPC_NAME_SIZE_MAX + 1];
    uint64_t lines;
    uint64_t last_ms; /* When the last of them was counted. */
    bool was_read;
    bool is_told; /* On standard error. */
};

/* Zero-initialised is empty. A further host replaces the one with the fewest lines. */
struct feed_unread {
    struct feed_unread_host hosts[FEED_UNREAD_HOSTS_MAX];
    size_t count;
};

/* A line of the spool, without its end, was given to the reader. */
void feed_unread_note(struct feed_unread *unread, struct slice line, bool is_readable);

/* Put the host with the most lines into `health`, which borrows its name. */
void feed_unread_report(const struct feed_unread *unread, uint64_t now_ms,
                        struct rpc_feed_health *health);

#endif
