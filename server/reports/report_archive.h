/*
 * The archive's part of counts and reports: the messages before the cut (archive/archive_reach.h).
 *
 * Each function returns the cut, from which on the caller adds what the cluster counts. It is 0 if
 * the period does not reach the archive, or the archive does not answer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORT_ARCHIVE_H
#define SERVER_REPORT_ARCHIVE_H

#include "protocol/cases.h"
#include "search_count.h"

/* See search_count(). */
uint64_t report_archive_count(struct report *report, const struct search_plan *whole,
                              uint64_t reading_ms, struct search_count *out);

/* `out` has its steps, with their times, and the members in `appliances`. */
uint64_t report_archive_flow(struct report *report, const struct rpc_flow_query *asked,
                             uint64_t step_ms, struct rpc_flow *out);

/* Rows beyond the limit. They prove a list for which OpenSearch admits an error. */
#define REPORT_SPARE_ROWS 40U

/* Two top lists do not give the top list of their sum, so the archive names the values for the whole
 * period, without numbers. `out` has space for `limit` and the spare rows. No other value has more
 * than `*bound`; with 0, none belongs in the list. */
uint64_t report_archive_rank(struct report *report, const struct rpc_top_query *asked, size_t limit,
                             struct rpc_top *out, uint64_t *bound);

/* Give each value its numbers before the cut. */
uint64_t report_archive_rows(struct report *report, const struct rpc_top_query *asked,
                             uint64_t cut_ms, struct rpc_top *out);

struct archive_total {
    struct record_key key;
    /* It gets the counts of all times. Its days are of 24 hours each, and the last ends at `now_ms`. */
    struct rpc_case_observable *observable;
};

/* Count the messages that have each key. Without a whole answer, the observables stay as they are. */
uint64_t report_archive_totals(struct report *report, uint64_t now_ms, struct archive_total *totals,
                               size_t count);

#endif
