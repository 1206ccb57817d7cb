/*
 * The plan: the one form that every question about messages has inside the server.
 *
 *     plan -+- message_finder_step()    walks through them: list, CSV, affected, held, relay
 *           +- search_select()          makes a set of them: count, case, flow, top list, tile
 *           +- search_archive_query()   either of these, for the part before the archive's cut
 *
 * All three take candidates from the keys of the terms. Wherever keys do not decide, they read the
 * message and ask search_terms_match(), so they agree. Keys do not decide a part of an address,
 * several words, a record that had more values than fit (RECORD_KEY_OVERFLOW), or which recipient
 * had which of several results (protocol/search_results.h).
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
#include "protocol/period.h"
#include "protocol/search_results.h"

/* One term alone may make more. */
#define SEARCH_BRANCHES_MAX 36

struct search_branch {
    /* Only its keys are set: see search_plan_query(). */
    struct record_query keys;
    /* For each term, the choice that this branch looks up; NULL if the term is only compared. */
    const struct search_choice *chosen[SEARCH_TERMS_MAX];
    /* For each term: a record that has the query's keys matches it. */
    bool is_sure[SEARCH_TERMS_MAX];
};

struct search_plan {
    struct search_terms terms;
    /* These three may be changed in a copy, without new branches. */
    struct period period;
    /* Of the appliance; empty: any. */
    struct slice serial;
    /* Of a report: the key of kind class that its messages have, such as "mail" or "incoming". A
     * message whose copies count instead has none. Empty in a search; a walk ignores it. */
    struct slice counted;
    /* For `hide_browsing` of the request, a last term was added that excludes web requests. */
    bool hides_requests;
    /* The answer has a number for each value of a term, as a case has for each observable. */
    bool counts_each_value;
    /* The key of a top list whose rows depend on each recipient's result, or NULL. Messages that keys do
     * not decide are then not compared, but left to reports/row_tally.h. */
    const struct key_row *tallied;

    const struct search_branch *branches;
    /* At least 1. */
    size_t branch_count;
};

/* A plan without terms. It borrows `counted`. */
struct search_plan search_plan_all(struct period period, const char *counted);

/* The plan of a request. Everything lies in `arena`. STATUS_INVALID. */
MUST_USE struct status search_plan_of(const struct rpc_search *search, struct arena *arena,
                                      struct search_plan *out);

/* Take the term of `hides_requests` off again. The branches stay as they are. */
void search_plan_show_requests(struct search_plan *plan);

/* Add a term, whose choices are borrowed. A full plan stays as it is, and so finds more. */
void search_plan_add(struct search_plan *plan, struct search_term term);

/* Make the branches after `terms` were set or changed. */
void search_plan_branch(struct search_plan *plan, struct arena *arena);

/* The store's query for a branch; with NULL, for the plan's period and appliance alone. */
struct record_query search_plan_query(const struct search_plan *plan,
                                      const struct search_branch *branch);

/* Add a key of record_question() to a query, if it has space. The query then also finds the records
 * that may lack this key: bare ones, those with an overflow, and those with keys of an earlier level. */
void search_query_add_key(struct record_query *query, const struct record_key *key);

static inline bool search_plan_is_web(const struct search_plan *plan)
{
    return slice_equal(plan->counted, slice_of(RECORD_DIRECTION_WEB));
}

/* Web requests have neither recipients nor copies, and need no rules. */
static inline struct result_rules search_plan_rules(const struct search_plan *plan)
{
    return search_plan_is_web(plan) ? (struct result_rules){0}
                                    : search_results_rules(&plan->terms, plan->tallied);
}

/* Whether a message belongs to a branch. `has_keys`: the branch found it by a record with all keys. */
bool search_plan_answers(const struct search_plan *plan, const struct search_branch *branch,
                         const struct message_story *story, bool has_keys);

/* The level from which records have all the keys that the plan looks up. */
uint64_t search_plan_key_level(const struct search_plan *plan);

/*
 * Add to `freshness` what the stored keys cannot find for this plan: values below a key's
 * `complete_level`, short Japanese parts below RECORD_LINKS_LEVEL, and recipients that a message
 * had no room for. `ranked` is the key of a top list, or NULL. From any thread.
 */
MUST_USE struct status search_plan_note_gaps(const struct search_plan *plan,
                                             const struct key_row *ranked, struct store *store,
                                             struct rpc_freshness *freshness);

/* Whether recipients that are not stored could change the answer. `ranked` is as above. */
bool search_plan_needs_recipients(const struct search_plan *plan, const struct key_row *ranked);

/* The plan without the terms whose keys such recipients could give. Its branch has no keys. */
struct search_plan search_plan_any_recipient(const struct search_plan *plan);

/* Whether one key says all that the choice asks for. */
bool search_choice_is_key(const struct search_choice *choice);

#endif
