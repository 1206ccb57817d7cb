/*
 * The cluster's part of a top list by bandwidth: the bytes of web requests, for each value of a key.
 *
 * Where the summaries have no whole column of the key, as for URLs, the requests are read. Large ones are read first, so
 * that a list for which the time did not suffice still has most bytes. It then has the note `bytes_incomplete`.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REPORT_BYTES_H
#define SERVER_REPORT_BYTES_H

#include "report.h"

/* The sums of so many values are kept. */
#define REPORT_BYTES_VALUES_MAX 50000U

/* The values of `question.set` by their bytes. They lie in the selection's arena. The note goes to `freshness`. */
struct top_values report_bytes_rank(struct report *report, struct selection *selection,
                                    struct top_question question, struct rpc_freshness *freshness);

/* The bytes of one value in that list. If it may have been cut off, the list becomes inexact. */
uint64_t report_bytes_find(struct top_values *sums, struct slice value);

#endif
