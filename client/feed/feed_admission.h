/*
 * Deciding for each line of a syslog spool whether it is read now, under which serial number, and with which offset.
 *
 * The stamp of a line says from where and when it arrived (parse/syslog.h). A line from an address that is not its
 * appliance's (feed_senders.h), or whose time is in doubt (feed_clocks.h), waits with the lines that have no serial number
 * (feed_unnamed.h). What the receiver has learnt is kept in the spool's file ".appliances".
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_ADMISSION_H
#define FEED_ADMISSION_H

#include "feed_options.h"
#include "feed_unnamed.h"
#include "protocol/appliances.h"

struct feed_admission;

/* Make the readers ask. The checkpoint's lock must be held, and no line of this run may have arrived before `start_ms`.
 * Fails as file_read(). */
MUST_USE struct status feed_admission_open(struct feed_options *options,
                                           struct feed_unnamed *unnamed, uint64_t start_ms,
                                           struct feed_admission **out);
void feed_admission_close(struct feed_admission *admission); /* Takes NULL. */

/* Call when all that has arrived is read. Submits the waiting lines if some have got their offset, as
 * feed_unnamed_submit() does. */
MUST_USE struct status feed_admission_catch_up(struct feed_admission *admission, struct slice saved,
                                               struct feed_link *link);

/* Put what waits into `health`, which borrows its texts. */
void feed_admission_report(const struct feed_admission *admission, struct rpc_feed_health *health);

#endif
