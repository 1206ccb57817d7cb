/*
 * The web requests that belong to a link (protocol/link_visit.h), and that a search for that link does not find. The
 * index has only whole URLs, so the requests to the link's host are sifted by hashes of their paths and parameters
 * (search/request_numbers.h), and the few that remain are read.
 * The archive has no such hashes, so there all requests to the host are read.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_LINK_REQUESTS_H
#define SERVER_LINK_REQUESTS_H

#include "protocol/link_visit.h"
#include "report.h"
#include "search/message_finder.h"
#include "search/request_numbers.h"

struct walked_host;

struct link_requests {
    /* So many requests are read for each link, in the cluster and in the archive; 0 for no limit. */
    size_t read_max;
    size_t archived_max;
    /* Optional, for many plans that differ only in their link, and without `visit`. The list begins as NULL, and lies in
     * the report's arena. The cluster's requests to a host are then sifted once. The archive is asked again about
     * a host only for a link that somebody has opened. */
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

/* A bit for each value of REQUEST_NUMBER_VISIT that a walk needs. Begins as zero. */
struct visit_sieve {
    uint64_t words[REQUEST_VISIT_END / 64];
};

static inline void visit_sieve_add(struct visit_sieve *sieve, uint64_t visit)
{
    sieve->words[visit / 64] |= UINT64_C(1) << visit % 64;
}

/* As affected_walk() for a plan of web requests, but in no order, and it may leave out what the sieve lacks. */
bool link_requests_walk(struct report *report, const struct search_plan *plan,
                        const struct visit_sieve *sieve, struct message_finder *finder);

/* Count them for each link that the plan asks for. They must match the plan's other terms. */
void link_requests_find(struct report *report, const struct search_plan *plan,
                        struct link_requests *requests);

#endif
