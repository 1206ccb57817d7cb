/*
 * What muster-feed says while it works and when it is done.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef FEED_SUMMARY_H
#define FEED_SUMMARY_H

#include <stdio.h>

#include "assemble/mail_logs.h"
#include "feed_link.h"
#include "syslog_server.h"
#include "tail/log_follow.h"

struct feed_summary {
    const struct mail_logs_counts *log;
    const struct log_follow_counts *files; /* NULL: standard input. */
    uint64_t blank_lines; /* The lines in `log` that stood for marks of the spool. */
    struct syslog_counts syslog;
    const struct feed_link *link; /* NULL: nothing was to be submitted. */
    bool ignores_others;          /* Files of other formats are not counted. */
    struct status outcome;
    uint64_t took_ms;
    const char *zone; /* Of times that did not say theirs; NULL: there were none. */
};

void feed_summary_table(const struct feed_summary *summary, FILE *out);
void feed_summary_json(const struct feed_summary *summary, FILE *out);

/* One line on standard error, over the last one; only for a terminal. */
void feed_progress(const struct feed_summary *summary, uint64_t remaining_bytes);
void feed_progress_end(void);

#endif
