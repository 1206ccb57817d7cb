/*
 * The plan: the one form that every question about messages has inside the server.
 *
 *     plan -+- search_match.h -+- message_finder_step()   the set in order: list, CSV, affected, held, relay
 *           |                  +- search_select()         the whole set: count, case, flow, top list, tile
 *           +- search_archive_query()                     either of these, for the part before the archive's cut
 *
 * search_terms_match() defines what a search means. The others find the same messages without reading each.
 *
 * One search, from text to page:
 *   1. The text, such as `from:ann invoice`, becomes terms (protocol/extract/search_text.c, search_terms.c). Names of
 *      appliances are serial numbers by then (rpc/appliance_names.h).
 *   2. The terms, the period and the appliance are the plan. It waits for a worker thread (reads.h).
 *   3. The evaluator (search_match.h) makes the plan's set. A count or a report takes the whole set, and reads only the
 *      messages that are still doubtful. A list takes the set a period at a time, the newest first, and visits each
 *      message once.
 *   4. Messages that the cluster has deleted come from OpenSearch (archive/archive_reach.h). If that fails, the answer
 *      names the period that it lacks.
 *   5. The messages fill a page that fits one answer (record_page.c).
 *   6. What the answer may lack (notes/search_notes.c) becomes its list of notes (protocol/answer_notes.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_PLAN_H
#define SERVER_SEARCH_PLAN_H

#include "merge/message_story.h"
#include "protocol/period.h"
#include "protocol/search_results.h"

/* The class key of the requests that `hides_logins` leaves out. */
#define SEARCH_CLASS_LOGINS RECORD_DIRECTION_WEB " refused"

struct search_plan {
    struct search_terms terms;
    struct period period;
    /* Of an appliance that the mail has passed; empty: any. */
    struct slice serial;
    /* Of a report: the key of kind class that its messages have, such as "mail" or "incoming". A
     * message whose copies count instead has none. Empty in a search; a walk ignores it. */
    struct slice counted;
    /* Of a report: it also counts mail that a gateway has generated, or leaves out the web requests that the proxy
     * denied, which are nearly all demands for a login. See search_plan_count(). */
    bool counts_generated;
    bool hides_logins;
    /* For `hide_browsing` of the request, a last term was added that excludes web requests. */
    bool hides_requests;
    /* The answer has a number for each value of a term, as a case has for each observable. */
    bool counts_each_value;
    /* The key of a top list whose rows depend on each recipient's result, or NULL. Messages that keys do
     * not decide are then not compared, but left to reports/row_tally.h. */
    const struct key_row *tallied;
};

/* A plan without terms. It borrows `counted`. */
struct search_plan search_plan_all(struct period period, const char *counted);

/* The plan of a request. Everything lies in `arena`. STATUS_INVALID. */
MUST_USE struct status search_plan_of(const struct rpc_search *search, struct arena *arena,
                                      struct search_plan *out);

/* Make it the plan of a report on all mail, a direction, or web requests. It borrows `counted`. What reports usually
 * leave out counts if the terms ask for it, as `class:generated`, `result:pending` and `result:denied` do. */
void search_plan_count(struct search_plan *plan, struct slice counted);

/* Take the term of `hides_requests` off again. */
void search_plan_show_requests(struct search_plan *plan);

/* Add a term, whose choices are borrowed. A full plan stays as it is, and so finds more. */
void search_plan_add(struct search_plan *plan, struct search_term term);

/* The store's query for the plan's period and appliance, with the keys of `keys` unless that is NULL. */
struct record_query search_plan_query(const struct search_plan *plan,
                                      const struct record_query *keys);

/* The query for the records that may answer a choice, at any time. Its keys lie in `arena`. */
struct record_query search_choice_query(const struct search_choice *choice, struct arena *arena);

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

/* Whether the message matches the terms, and began within the period. */
bool search_plan_has(const struct search_plan *plan, const struct message_record *message);

/* Whether the message is of the plan's appliance, by rule 6 of protocol/search_results.h. */
bool search_plan_admits_appliance(const struct search_plan *plan,
                                  const struct message_record *message);

/* The level from which records have all the keys that the plan looks up. */
uint64_t search_plan_key_level(const struct search_plan *plan);

/* The level of keys below which the answer may lack messages: see a key's `complete_level`, and
 * record_question_needs_letters(). `ranked` is the key of a top list, or NULL. */
uint64_t search_plan_complete_level(const struct search_plan *plan, const struct key_row *ranked);

/* Whether recipients that are not stored could change the answer. `ranked` is as above. */
bool search_plan_needs_recipients(const struct search_plan *plan, const struct key_row *ranked);

/* The plan without the terms whose keys such recipients could give. */
struct search_plan search_plan_any_recipient(const struct search_plan *plan);

/* Whether one key says all that the choice asks for. */
bool search_choice_is_key(const struct search_choice *choice);

/* Whether its keys together do. */
bool search_choice_is_decided(const struct search_choice *choice);

#endif
