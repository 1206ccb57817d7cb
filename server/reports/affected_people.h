/*
 * Who is affected by what a search finds (docs/reference/affected.md). On a worker thread, in these walks:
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
 * For the wave of a reported mail, familiar links are not looked up, and a fourth walk finds the replies.
 *
 * In the total of messages, a split or rewritten original counts as one more if the search finds it but none of its
 * copies, and does not exclude those copies.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_AFFECTED_PEOPLE_H
#define SERVER_AFFECTED_PEOPLE_H

#include "affected_links.h"

/* Only `list`, `after`, `familiar` and `pictures` of `asked` count. Lack of time is no failure, but an
 * incomplete answer. */
void affected_people(struct report *report, const struct search_plan *plan,
                     const struct rpc_affected_query *asked, struct rpc_affected *out);

struct affected_wave {
    /* Those of the reported mail, which are judged already. The members' are added. */
    struct affected_links hosts;
    struct affected_links urls;
    /* One of them tells only by its fragment, which no proxy sees. */
    bool has_hidden_link;
    /* To which people may have replied, beside those that the log has; added at UINT64_MAX. */
    struct affected_links addresses;
    /* What was seen in this time is familiar. Zero: as for a search. */
    struct period link_memory;

    void *context;
    /* For each message that the plan finds; false if that may only quote the bait. It may be NULL. */
    bool (*on_member)(void *context, const struct message_record *member);
};

void affected_people_of_wave(struct report *report, const struct search_plan *plan,
                             const struct rpc_affected_query *asked,
                             const struct affected_wave *wave, struct rpc_affected *out);

#endif
