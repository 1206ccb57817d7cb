/*
 * The archive's part of counts and reports: what the cluster does not hold (archive/archive_reach.h).
 *
 * Each function returns the cut. The caller adds what the cluster counts, and calls report_overlap_check().
 * It is 0 if the period does not reach the archive, or the archive does not answer.
 *
 * An answer from OpenSearch may have 300,000 values. The candidates for a top list are the 5,000 highest values of each
 * side, or 40 more than the list's rows if ranking is slow.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORT_ARCHIVE_H
#define SERVER_REPORT_ARCHIVE_H

#include <jansson.h>

#include "protocol/cases.h"
#include "row_tally.h"
#include "search_count.h"

/* See search_count(). */
uint64_t report_archive_count(struct report *report, const struct search_plan *whole,
                              uint64_t reading_ms, struct search_count *out);

/* In one request, set `may_have[i]` if the archive may have a document of the period for the term at this index. It is
 * true for all if the archive fails. */
void report_archive_sift(struct report *report, struct period period,
                         const struct search_term *terms, size_t count, bool *may_have);

/* `plan` is of all directions, and `direction` the key of kind class that the steps count. `out` has
 * its steps, with their times, and the members in `appliances`. */
uint64_t report_archive_flow(struct report *report, const struct search_plan *plan,
                             struct slice direction, uint64_t step_ms, struct rpc_flow *out);

struct archive_ranking {
    /* The caller sets these, and zeroes the rest. */
    struct report *report;
    const struct search_plan *plan;
    struct report_ranking asked;
    /* Whose plan that is. NULL: keys alone give the rows of a message. */
    struct row_tally *tally;
    struct ranked_people *people;

    /* The functions below set the cut here, instead of returning it. */
    uint64_t cut_ms;

    /* Private: for exactly the plan's messages that are not tallied, and for the delivered threats among them. */
    json_t *query;
    json_t *delivered;
};

/* The values that one side ranks highest, in their order. */
struct ranked_values {
    struct top_value *items;
    size_t count;
    /* Each count may be so much too low. */
    uint64_t error;
    /* No other value has more. */
    uint64_t bound;
};

void report_archive_rank_begin(struct archive_ranking *ranking);

/* They lie in the report's arena. */
struct ranked_values report_archive_rank(struct archive_ranking *ranking, size_t count_max);

/* Give each value the archive's numbers. */
void report_archive_rows(struct archive_ranking *ranking, struct rpc_top *out);

void report_archive_rank_release(struct archive_ranking *ranking);

/* Count the messages of each choice of a plan's one term, whose choices are keys, for the observable with the same
 * index: those of all times, and RPC_CASE_DAYS steps from `days_from_ms` on. Without a whole answer,
 * the observables stay as they are. Consecutive choices of one observable are alternatives. */
uint64_t report_archive_totals(struct report *report, const struct search_plan *whole,
                               uint64_t days_from_ms,
                               struct rpc_case_observable *const *observables);

#endif
