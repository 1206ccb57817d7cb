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
};

/* FAMILIARITY_UNKNOWN if the time ran out, or the archive may lack the link. If the archive fails, the time
 * that it took is added to the report's, so that the cluster's clicks are still found. */
enum familiarity link_history_find(const struct link_history *history, struct affected_link *link);

/* When the URL first came, if that was within AFFECTED_ONSET_MS before its `first_ms`, in a message that the plan
 * would find but for its period. Otherwise 0; or `first_ms` if the archive failed before it could tell, so that
 * the link is judged again without it. */
uint64_t link_history_onset(const struct link_history *history, const struct search_plan *plan,
                            struct affected_link *url);

#endif
