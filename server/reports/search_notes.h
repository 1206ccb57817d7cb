/*
 * All gaps and notes of the answer to a search or a report, in one call.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_NOTES_H
#define SERVER_SEARCH_NOTES_H

#include "search/reads.h"
#include "search/search_plan.h"

struct search_answer {
    const struct search_plan *plan;
    /* The key of a top list, or NULL. */
    const struct key_row *ranked;
    /* The plan is known to find nothing. */
    bool is_empty;
    struct rpc_freshness *freshness;
};

/* After the job has read its answer. */
MUST_USE struct status search_notes_add(struct read_job *job, struct search_answer answer);

#endif
