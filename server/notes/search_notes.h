/*
 * All gaps and notes of the answer to a search or a report, in one call.
 *
 * Every cluster deletes old records, so the notes about deleted records appear only where they matter: if the period
 * reaches into the deleted time; if a search, an indicator or a case has no period and finds nothing; if a case dates
 * from within a day of the deleted time; and in `report held`, if mail of the last 45 days was deleted.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_NOTES_H
#define SERVER_SEARCH_NOTES_H

#include "reports/report.h"

struct sampled_host;

struct search_answer {
    const struct search_plan *plan;
    /* The key of a top list, or NULL. */
    const struct key_row *ranked;
    /* The ranked list is in the order of its threats. */
    bool ranks_threats;
    /* The plan is known to find nothing. */
    bool is_empty;
    /* The answer has a count for each class. */
    bool counts_by_class;
    /* The answer has all requests that belong to the plan's links (link_requests.h). */
    bool follows_links;
    /* The kinds of fact that the answer needs beside those of its fields: a set of LOGGED(). */
    uint64_t needs;
    /* The plan becomes a watch, so the notes are also about mail that is still to come. */
    bool is_watched;
    /* muster has chosen the period, as that of a campaign, and the logs need not reach over all of it. */
    bool has_own_period;
    /* An earlier plan of the same answer has had the same needs (coverage_check.h). */
    bool is_covered;
    /* Optional, for many plans that differ only in their link: the mail of a host is then looked at once. The list
     * begins as NULL, and lies in `arena`. */
    struct sampled_host **sampled;
    /* If not 0, the reader cannot search for rejected connections, and is told of those from this time on. */
    uint64_t connections_from_ms;

    /* What it was read from. */
    struct store *store;
    struct archive_reach *reach;
    /* It gets the gaps and the notes, which lie in `arena`. */
    struct rpc_freshness *freshness;
    struct arena *arena;
};

/* Whether the plan was read from a text, and not made for a case or a campaign. */
static inline bool search_answer_is_typed(const struct search_answer *answer)
{
    return answer->plan->terms.plain.size > 0;
}

/* Whether it is a top list by such a field, or has a criterion on one. */
bool search_answer_asks_for(const struct search_answer *answer,
                            bool (*is_meant)(enum record_key_kind kind));

/* After the answer was read. The checks share one budget of time; if it runs out, the answer gets the note
 * `checks_skipped`. */
MUST_USE struct status search_notes_add(const struct search_answer *answer);
MUST_USE struct status search_notes_add_within(const struct search_answer *answer,
                                               uint64_t budget_ms);

/* Only the gaps and what the logs do not cover, for an answer whose reader has typed no search that a note could
 * improve: that of a case, or of the relay. */
MUST_USE struct status search_notes_add_coverage(const struct search_answer *answer);

/* search_notes_add() for the answer of a report, unless that has failed. The store, the reach, the arena and a failure are the report's. */
void search_notes_add_to_report(struct report *report, struct search_answer answer);

/* Complete the search that a note offers in place of the term at `index`: append the other terms and the period, as
 * they were typed. They are left out if the note could not hold them. */
void search_notes_print_other_terms(const struct search_terms *terms, size_t index,
                                    struct buffer *search);

#endif
