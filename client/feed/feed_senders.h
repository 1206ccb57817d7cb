/*
 * Which addresses may log as which appliance, and which serial number a host had when a line arrived.
 *
 * Syslog has no password, and any sender can write any host or serial number into a line. So a receiver binds each
 * appliance to the addresses that its options state, or else to the first address from which the appliance is heard. One
 * address may have many appliances, as a relay has.
 *
 * A restart reads the last lines of the spool again, perhaps with other options. So a binding that the options end is
 * kept, and holds for the lines that arrived before:
 *
 *     1. With --serial esa1=OLD, a line of esa1 arrives from 192.0.2.1 at 10:00, and is stored under OLD.
 *     2. The new gateway logs from 192.0.2.2 at 10:05. Its line waits.
 *     3. The receiver is restarted with --serial esa1=NEW@192.0.2.2. The first line is OLD's again, and the second NEW's.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_SENDERS_H
#define FEED_SENDERS_H

#include <netinet/in.h>

#include "assemble/mail_logs.h"
#include "parse/syslog.h"

#define FEED_SENDER_ADDRESSES_MAX 8
#define FEED_BINDINGS_MAX 512

/* The host of the binding of a plain --serial NUMBER. */
#define FEED_ANY_HOST "*"

struct feed_binding {
    /* As in the options; empty if only the log states the serial number. */
    char host[MAIL_HOST_SIZE_MAX + 1];
    char serial[RECORD_SERIAL_SIZE_MAX + 1];
    /* "@192.0.2.1@192.0.2.2"; empty until the first line. */
    char addresses[FEED_SENDER_ADDRESSES_MAX * INET6_ADDRSTRLEN + 1];
    uint64_t until_ms; /* 0: it still holds. */
};

/* Zero-initialised is empty. The oldest come first. */
struct feed_senders {
    struct feed_binding items[FEED_BINDINGS_MAX];
    size_t count;
    bool is_changed; /* For the caller to clear. */
};

/* Append a stated list, "@ADDRESS@ADDRESS", in the form in which a receiver writes addresses. False if it is no such list. */
bool feed_senders_parse_addresses(struct slice list, struct buffer *out);

/* Apply the options of a run that began at `start_ms`. `addresses` has a valid list for each of `options->serials`. */
void feed_senders_configure(struct feed_senders *senders, const struct mail_logs_options *options,
                            const struct slice *addresses, uint64_t start_ms);

/* The binding that the options give to a host; NULL if they do not name it. */
struct feed_binding *feed_senders_named(struct feed_senders *senders, struct slice host);

/* The binding of the appliance that a line claims to be from. NULL if the options do not name the appliance, and too
 * many others are bound. */
struct feed_binding *feed_senders_find(struct feed_senders *senders,
                                       const struct mail_claim *claim);

/* The binding under which the line is read: `binding`, or an earlier one of its host. NULL if the line must wait. A line
 * without a stamp is from a release that took every line. */
const struct feed_binding *feed_senders_admit(struct feed_senders *senders,
                                              struct feed_binding *binding,
                                              const struct syslog_stamp *stamp);

/* One line for each binding. Reading skips a line that it does not understand. */
void feed_senders_write(const struct feed_senders *senders, struct buffer *out);
void feed_senders_read(struct feed_senders *senders, struct slice line);

#endif
