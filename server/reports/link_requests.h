/*
 * The web requests that belong to a link (protocol/link_visit.h), and that a search for that link does not find. The
 * index has only whole URLs, so the requests to the link's host are read.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_LINK_REQUESTS_H
#define SERVER_LINK_REQUESTS_H

#include "protocol/link_visit.h"
#include "report.h"

struct walked_host;

struct link_requests {
    /* So many requests are read for each link; 0 for no limit. */
    size_t read_max;
    /* Optional, for many plans that differ only in their link, and without `visit`. The list begins as NULL, and lies in
     * the report's arena. A host is then read again only for a link that somebody has opened. */
    struct walked_host **walked;
    void *context;
    /* Optional: gets each request that is counted. */
    struct status (*visit)(void *context, const struct message_story *story);

    /* The results, which begin as zero. */
    uint64_t pages;
    uint64_t connections;
    uint64_t last_page_ms;
    /* The host of one of the requests, in the report's arena. */
    struct search_choice host;
    bool is_partial;
};

/* Count them for each link that the plan asks for. They must match the plan's other terms. */
void link_requests_find(struct report *report, const struct search_plan *plan,
                        struct link_requests *requests);

#endif
