/*
 * Walking through the requests to the hosts of a plan's links.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "link_requests.h"

#include <sys/param.h>

#include "affected_links.h"

struct host_walk {
    struct link_requests *requests;
    const struct search_term *term;
    struct link_parts link;
    struct search_choice host;
};

static struct status visit_request(void *context, const struct message_story *story)
{
    const struct host_walk *walk = context;
    struct link_requests *requests = walk->requests;
    struct arena arena = {0};
    const struct link_request request = link_request_of(&story->whole, &arena);
    const enum link_visit visit = link_visit_of(&walk->link, &request);
    arena_release(&arena);
    if (visit == LINK_VISIT_NONE || search_term_matches(walk->term, &story->whole)) {
        return OK;
    }
    requests->host = walk->host;
    if (visit == LINK_VISIT_PAGE) {
        requests->pages++;
        requests->last_page_ms = MAX(requests->last_page_ms, story->whole.start_ms);
    } else {
        requests->connections++;
    }
    return requests->visit != NULL ? requests->visit(requests->context, story) : OK;
}

static void walk_host(struct report *report, const struct search_plan *plan, size_t index,
                      struct search_choice link, struct link_requests *requests)
{
    if (link.kind != RECORD_KEY_URL) {
        return;
    }
    struct host_walk walk = {.requests = requests,
                             .term = &plan->terms.items[index],
                             .link = link_parts_of(link.text, &report->arena)};
    walk.host = (struct search_choice){link_host_key(walk.link.host), walk.link.host};
    if (!search_choice_is_key(&walk.host)) {
        return;
    }
    struct search_choice web = {RECORD_KEY_CLASS, slice_of(RECORD_DIRECTION_WEB)};
    struct search_plan wider = *plan;
    struct message_finder finder = {
        .revision_max = requests->read_max, .context = &walk, .visit = visit_request};
    wider.terms.items[index] = (struct search_term){.choices = &walk.host, .count = 1};
    search_plan_add(&wider, (struct search_term){.choices = &web, .count = 1});
    requests->is_partial |= !affected_walk(report, &wider, &finder);
}

void link_requests_find(struct report *report, const struct search_plan *plan,
                        struct link_requests *requests)
{
    for (size_t i = 0; i < plan->terms.count; i++) {
        const struct search_term *term = &plan->terms.items[i];
        for (size_t k = 0; !term->excludes && k < term->count; k++) {
            walk_host(report, plan, i, term->choices[k], requests);
        }
    }
}
