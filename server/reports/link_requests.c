/*
 * Walking through the requests to the hosts of a plan's links.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "link_requests.h"

#include <sys/param.h>

#include "affected_links.h"

struct walked_page {
    struct walked_page *next;
    struct link_parts parts;
};

struct walked_host {
    struct walked_host *next;
    struct slice name;
    struct walked_page *pages;
    uint64_t connections;
    bool is_partial;
};

struct host_walk {
    struct report *report;
    /* Gets the pages of the walk, unless it is NULL. */
    struct walked_host *kept;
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
    const struct link_request request =
        link_request_of(&story->whole, walk->kept != NULL ? &walk->report->arena : &arena);
    if (walk->kept != NULL && request.seen == LINK_VISIT_PAGE) {
        struct walked_page *page = arena_alloc(&walk->report->arena, 1, sizeof *page);
        *page = (struct walked_page){walk->kept->pages, request.page};
        walk->kept->pages = page;
    }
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

static const struct walked_host *find_walked(const struct link_requests *requests,
                                             struct slice name)
{
    const struct walked_host *host = requests->walked != NULL ? *requests->walked : NULL;
    while (host != NULL && !slice_equal(host->name, name)) {
        host = host->next;
    }
    return host;
}

static bool was_opened(const struct walked_host *host, const struct link_parts *link)
{
    const struct walked_page *page = host->pages;
    while (page != NULL && !link_has_page(link, &page->parts)) {
        page = page->next;
    }
    return page != NULL;
}

static void walk_host(struct report *report, const struct search_plan *plan, size_t index,
                      struct search_choice link, struct link_requests *requests)
{
    if (link.kind != RECORD_KEY_URL) {
        return;
    }
    struct host_walk walk = {.report = report,
                             .requests = requests,
                             .term = &plan->terms.items[index],
                             .link = link_parts_of(link.text, &report->arena)};
    walk.host = (struct search_choice){link_host_key(walk.link.host), walk.link.host};
    if (!search_choice_is_key(&walk.host)) {
        return;
    }
    const struct walked_host *known = find_walked(requests, walk.link.host);
    if (known != NULL && !was_opened(known, &walk.link)) {
        requests->connections += known->connections;
        requests->is_partial |= known->is_partial;
        return;
    }
    if (known == NULL && requests->walked != NULL) {
        walk.kept = arena_alloc(&report->arena, 1, sizeof *walk.kept);
        *walk.kept = (struct walked_host){.next = *requests->walked, .name = walk.link.host};
        *requests->walked = walk.kept;
    }
    const uint64_t connections_before = requests->connections;
    struct search_choice web = {RECORD_KEY_CLASS, slice_of(RECORD_DIRECTION_WEB)};
    struct search_plan wider = *plan;
    struct message_finder finder = {
        .revision_max = requests->read_max, .context = &walk, .visit = visit_request};
    wider.terms.items[index] = (struct search_term){.choices = &walk.host, .count = 1};
    search_plan_add(&wider, (struct search_term){.choices = &web, .count = 1});
    const bool is_partial = !affected_walk(report, &wider, &finder);
    requests->is_partial |= is_partial;
    if (walk.kept != NULL) {
        walk.kept->connections = requests->connections - connections_before;
        walk.kept->is_partial = is_partial;
    }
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
