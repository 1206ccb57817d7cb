/*
 * What only a feed knows of each appliance: its host name, how many of its lines were read and
 * not understood, and what that cost. It is sent as appliance.report, also when no line gave a record.
 *
 * A service also reports its own troubles for as long as they last, and their end.
 *
 * A report is tried once and never holds up the records. If it fails, its counts go with the next.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_REPORT_H
#define FEED_REPORT_H

#include "assemble/mail_logs.h"
#include "feed_link.h"
#include "protocol/appliances.h"

struct feed_tally {
    char serial[RECORD_SERIAL_SIZE_MAX + 1];
    char host[RPC_NAME_SIZE_MAX + 1];
    /* Without its two texts. */
    struct rpc_appliance_lines counts;
};

/* Zero-initialised is empty. */
struct feed_report {
    struct feed_tally items[RPC_APPLIANCES_MAX];
    size_t count;
    /* The item of the last line. */
    size_t last;
    /* Monotonic. */
    uint64_t next_at_ms;
    /* Empty unless the feed is a service. */
    char source[RPC_FEED_SOURCE_SIZE_MAX + 1];
    /* For the caller to keep up to date; without its text. */
    struct rpc_feed_health health;
    /* The last report that was sent had a trouble. */
    bool has_told_trouble;
};

/* The feed is a service that reads `path`. */
void feed_report_name(struct feed_report *report, const char *path);

/* For mail_logs_options.on_line. */
void feed_report_on_line(struct feed_report *report, const struct mail_line *line);

/* For mail_logs_options.on_misread. */
void feed_report_on_misread(struct feed_report *report, struct slice serial);

/* Send what was counted, if the last report is a few seconds old or this is the final one. */
void feed_report_send(struct feed_report *report, struct feed_link *link, bool is_final);

#endif
