/*
 * From the terms of a search to queries of the store.
 *
 * A query finds the records that have all its keys. So each way to take one choice of every term is
 * a query of its own, a branch, and the search is their union. Terms that exclude, and terms that
 * would make too many branches, are compared in the messages that the branches find.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_PLAN_H
#define SERVER_SEARCH_PLAN_H

#include "merge/message_story.h"
#include "protocol/search_terms.h"

/* One term alone may make more. */
#define SEARCH_BRANCHES_MAX 36

struct search_branch {
    struct record_query query;
    /* For each term, the choice that this branch looks up; NULL if the term is only compared. */
    const struct search_choice *chosen[SEARCH_TERMS_MAX];
    /* For each term: a record that has the query's keys matches it. */
    bool is_sure[SEARCH_TERMS_MAX];
};

struct search_plan {
    struct search_terms terms;
    /* Times and appliance of all branches; no keys. */
    struct record_query window;
    struct search_branch *branches;
    /* At least 1. */
    size_t branch_count;
};

/* Set `terms` and `window` from a request, and make the branches. Everything lies in `arena`.
 * STATUS_INVALID, STATUS_NO_MEMORY. */
MUST_USE struct status search_plan_of(const struct rpc_search *search, struct arena *arena,
                                      struct search_plan *out);

/* Make the branches after `terms` or `window` were set or changed. STATUS_NO_MEMORY. */
MUST_USE struct status search_plan_branch(struct search_plan *plan, struct arena *arena);

/* Whether a message belongs to a branch. `has_keys`: the branch found it by a record with all keys. */
bool search_plan_answers(const struct search_plan *plan, const struct search_branch *branch,
                         const struct message_story *story, bool has_keys);

/* Whether one key says all that the choice asks for. */
bool search_choice_is_key(const struct search_choice *choice);

#endif
