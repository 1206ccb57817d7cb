/*
 * Receiving syslog: UDP, TCP and TLS, from many appliances at once, into a spool (syslog_spool.h).
 *
 *     status = syslog_server_start(&options, &server);     it runs in a thread of its own
 *     syslog_server_stop(server, &counts);
 *
 * When the spool is full, senders over TCP wait, and messages over UDP are dropped and counted.
 * Both are reported on standard error, as are broken and refused connections. A message is on disk
 * within a second.
 *
 * Senders regard what our system has acknowledged as received. So the server reads on when it is
 * stopped, until all senders are idle or SYSLOG_DRAIN_MAX_MS have passed. What the disk cannot take
 * then is read all the same, and counted. A sender that does not pause is asked to close its connection,
 * so that it knows which messages have arrived.
 *
 * Each loss, and the end of each connection, is marked in the spool (syslog_losses.h).
 *
 * The spool is synced four times a second, so a power failure loses what arrived since. A killed process loses what it
 * had not read from its sockets, which with a full spool can be megabytes for each connection. A failed sync counts as
 * a loss, too, but reception continues. A connection that breaks or ends within a message loses that message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SYSLOG_SERVER_H
#define SYSLOG_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/status.h"
#include "syslog_losses.h"
#include "syslog_spool.h"

#define SYSLOG_DOORS_MAX 8
#define SYSLOG_CONNECTIONS_MAX 512
#define SYSLOG_CONNECTIONS_OF_ONE_MAX 64 /* From one address. */
#define SYSLOG_DRAIN_MAX_MS 5000

struct syslog_options {
    const char *doors[SYSLOG_DOORS_MAX]; /* "udp:514", "tcp:192.0.2.1:514", "tls:[::]:6514". */
    size_t door_count;
    const char *certificate_path; /* For "tls:"; with its chain. */
    const char *key_path;
    const char *ca_path;     /* TLS senders need a certificate of this CA. NULL: they need none. */
    uint64_t spool_size_max; /* Bytes. */
    uint64_t disk_reserve;   /* Bytes, or SYSLOG_RESERVE_OF_NODE. */
};

struct syslog_counts {
    uint64_t messages;
    uint64_t drops; /* Over UDP; some of them by the system, whose buffer was full. */
    uint64_t cuts;  /* Messages longer than SYSLOG_MESSAGE_SIZE_MAX. */
    /* Connections that broke, ended within a message, or were closed by us before they were idle. */
    uint64_t broken;
    uint64_t refused;   /* Connections: too many, or their TLS handshake failed. */
    uint64_t unwritten; /* Messages for which the disk had no space when the server stopped. */
    uint64_t failed_syncs;
};

struct syslog_server;

/* `folder` must outlive the server. Fails with STATUS_INVALID for an option that is not sound, STATUS_BUSY if
 * a port is in use, STATUS_IO or STATUS_NO_MEMORY. */
MUST_USE struct status syslog_server_start(const struct syslog_options *options, const char *folder,
                                           struct syslog_server **out);

/* `*out` gets the final counts. Takes NULL as the server. */
void syslog_server_stop(struct syslog_server *server, struct syslog_counts *out);

/* Whether one of the ports is a TLS port, or one is not. */
bool syslog_options_have_port(const struct syslog_options *options, bool is_tls);

/* Take no more messages, as if the spool were full, or take them again. What the spool has stays. Any thread. */
void syslog_server_suspend(struct syslog_server *server, bool is_suspended);

/* Whether senders wait for space. Any thread. */
bool syslog_server_is_full(const struct syslog_server *server);

#endif
