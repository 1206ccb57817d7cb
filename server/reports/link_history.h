/*
 * Whether the logs had a link before its messages, for all links of a set.
 *
 * The cluster is asked first, so a search of recent mail needs the archive only for a link that the cluster
 * does not know. One request then also asks for the next such links of the set, as there may be thousands.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_LINK_HISTORY_H
#define SERVER_LINK_HISTORY_H

#include "affected_links.h"

struct link_history {
    struct report *report;
    struct affected_links *links;
    /* The criterion that finds a link's records. */
    struct search_choice (*choice_of)(struct slice value);
    /* Zero: each link has its own, which ends a day before its first message. */
    struct period memory;
    /* For link_history_trace(). */
    const struct search_plan *search;
};

/* FAMILIARITY_UNKNOWN if the time ran out, or the archive may lack the link. If the archive fails, the time
 * that it took is added to the report's, so that the cluster's clicks are still found. */
enum familiarity link_history_find(const struct link_history *history, struct affected_link *link);

/* The same, but mail that the search would find in the week before its period can be the link's first message.
 * So a campaign does not make its own links familiar. A link that first came in the archived part of that week
 * takes a request of its own. */
enum familiarity link_history_trace(const struct link_history *history, struct affected_link *link);

#endif
