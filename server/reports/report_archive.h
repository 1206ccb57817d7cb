/*
 * Counts and reports whose period begins before the cut (archive/archive_reach.h). The archive has
 * the cluster's records, too, so it counts the whole period, and no two results have to be added.
 *
 * Each function returns false if the cluster must count: the period does not reach the archive, or
 * the archive does not answer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORT_ARCHIVE_H
#define SERVER_REPORT_ARCHIVE_H

#include "protocol/cases.h"
#include "search_count.h"

/* See search_count(). */
bool report_archive_count(struct report *report, const struct search_plan *plan,
                          uint64_t reading_ms, struct search_count *out);

/* `out` has its steps, with their times, and the members in `appliances`. */
bool report_archive_flow(struct report *report, const struct rpc_flow_query *asked,
                         uint64_t step_ms, struct rpc_flow *out);

/* `out` has space for `limit` values. */
bool report_archive_top(struct report *report, const struct rpc_top_query *asked, size_t limit,
                        struct rpc_top *out);

struct archive_total {
    struct record_key key;
    /* It gets the counts of all times. Its days are of 24 hours each, and the last ends at `now_ms`. */
    struct rpc_case_observable *observable;
};

/* Count the messages that have each key. Without an answer, the observables stay as they are. */
bool report_archive_totals(struct report *report, uint64_t now_ms, struct archive_total *totals,
                           size_t count);

#endif
