/*
 * Who is affected by what a search finds (docs/guides/investigate-phishing.md). On a worker thread, in these walks:
 *
 * 1. The search itself. A message adds its recipients, those of its split or rewritten copies, and
 *    its links. A web request adds its user.
 * 2. For each link, the web requests for it since the first message that had it. Those for a
 *    familiar link go to a list of their own.
 * 3. For each host of a link, the other requests that belong to its links (protocol/link_visit.h). Every
 *    request to a new host counts.
 *
 * In every walk, a request for a picture is no click, and goes to a list of its own.
 *
 * For the campaign of a reported mail, familiar links are not looked up, and a fourth walk finds the replies.
 *
 * In the total of messages, a split or rewritten original counts as one more if the search finds it but none of its
 * copies, and does not exclude those copies.
 *
 * For a search, a host is new if the logs lack it between 1 and 90 days before the first message, and nobody went there
 * on the day before. The first message is looked for up to a week before the period, but not in the first day of the
 * logs. If the archive fails or takes more than four seconds to tell a link's past, visits to a harmless link may count
 * as clicks, and the answer is incomplete.
 *
 * A request that the search itself finds is a click, unless the search is for words of a subject. The proxy's login
 * prompts and the links in Microsoft 365's warning banners are no clicks. A request for a wrapper counts for its
 * target; if the user requested the target's host within five minutes, that request is shown instead.
 *
 * A reply is a later outgoing message to an envelope sender, From or Reply-To address of the campaign. If that address
 * is familiar, the message counts only if it comes from a recipient of the campaign and repeats the subject.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_AFFECTED_PEOPLE_H
#define SERVER_AFFECTED_PEOPLE_H

#include "affected_links.h"
#include "affected_tally.h"

/* Only `list`, `after`, `familiar` and `pictures` of `asked` count. Lack of time is no failure, but an
 * incomplete answer. Returns true if the answer lists no clicks because the received mail has no link. That is right only
 * if its gateways log links, which the caller must check (notes/coverage_check.h). `kept` is NULL, or an empty tally
 * that gets all people. */
bool affected_people(struct report *report, const struct search_plan *plan,
                     const struct rpc_affected_query *asked, struct affected_tally *kept,
                     struct rpc_affected *out);

/* The lists of a page of such a tally. */
union list_of_rpc_affected_list affected_people_list(struct report *report,
                                                     struct affected_tally *tally,
                                                     const struct rpc_affected_query *asked);

struct affected_campaign {
    /* Those of the reported mail, which are judged already. The members' are added. */
    struct affected_links hosts;
    struct affected_links urls;
    /* One of them tells only by its fragment, which no proxy sees. */
    bool has_hidden_link;
    /* To which people may have replied, beside those that the log has; added at UINT64_MAX. */
    struct affected_links addresses;
    /* What was seen in this time is familiar. Zero: as for a search. */
    struct period link_memory;
    /* Further plans that find mail of the campaign. */
    const struct search_plan *more_plans;
    size_t more_plan_count;
    /* The people are those of affected_people(), and of this struct only `skips` counts. */
    bool is_search;
    /* Each list has all its rows, however many. */
    bool lists_all;
    /* As for affected_people(). */
    struct affected_tally *kept;

    void *context;
    /* For each message that the plan finds; false if that may only quote the bait. It may be NULL. */
    bool (*on_member)(void *context, const struct message_record *member);
    /* Optional: whether a message that a plan finds is no member. */
    bool (*skips)(void *context, const struct message_record *found);
    /* Optional: what the caller knows of a host that is not in `hosts`. If it is unknown, its history decides. */
    enum familiarity (*judge_host)(void *context, struct slice host);
};

void affected_people_of_campaign(struct report *report, const struct search_plan *plan,
                                 const struct rpc_affected_query *asked,
                                 const struct affected_campaign *campaign,
                                 struct rpc_affected *out);

#endif
