/*
 * Walking through the requests to the hosts of a plan's links.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "link_requests.h"

#include <sys/param.h>

#include "affected_links.h"
#include "base/clock.h"
#include "search_select.h"

/* The hosts of one list keep so many requests of the cluster in all, at 16 bytes each. */
#define KEPT_REQUESTS_MAX 4000000U

/* ---- Sifting ---- */

struct kept_request {
    uint64_t sequence;
    uint64_t visit;
};

/* A host's requests for pages. */
struct kept_requests {
    /* NULL if there were more than `count_max`. */
    struct kept_request *items;
    size_t count;
    size_t count_max;
};

struct sifting {
    const struct search_plan *plan;
    const struct visit_sieve *sieve;
    /* Without a sieve, the connections and the requests that may open this link are read. */
    struct page_print link;
    /* Optional: gets all requests for pages. */
    struct kept_requests *all;
    struct message_finder *finder;
    /* If this is set, it counts the connections, and they are not visited. */
    uint64_t *connections;
    struct selection *selection;
    uint64_t *kept;
    /* By word of a set: the sequence of its lowest bit. */
    uint64_t *sequences;
    size_t read_count;
};

static bool passes(const struct sifting *sifting, uint64_t visit)
{
    if (sifting->sieve != NULL) {
        return (sifting->sieve->words[visit % REQUEST_VISIT_END / 64] >> visit % 64 & 1U) != 0;
    }
    return visit == LINK_VISIT_CONNECTION || request_numbers_may_open(sifting->link, visit);
}

static bool note_sequence(void *context, size_t word, uint64_t bit, uint64_t sequence)
{
    ((uint64_t *)context)[word] = sequence - (uint64_t)__builtin_ctzll(bit);
    return true;
}

static void begin_keeping(struct sifting *sifting, const uint64_t *set, struct arena *arena)
{
    const uint64_t count = selection_count(sifting->selection, set);
    uint64_t *sequences = selection_new_set(sifting->selection);
    if (count <= sifting->all->count_max &&
        selection_each(sifting->selection, set, sequences, note_sequence)) {
        sifting->all->items = arena_alloc(arena, count + 1, sizeof *sifting->all->items);
        sifting->sequences = sequences;
    }
}

static void sift_member(void *context, size_t word, uint64_t bit, uint64_t visit)
{
    const struct sifting *sifting = context;
    if (visit == LINK_VISIT_CONNECTION && sifting->connections != NULL) {
        (*sifting->connections)++;
    } else if (passes(sifting, visit)) {
        sifting->kept[word] |= bit;
    }
    if (sifting->sequences != NULL && visit >= LINK_VISIT_PAGE) {
        sifting->all->items[sifting->all->count++] =
            (struct kept_request){sifting->sequences[word] + (uint64_t)__builtin_ctzll(bit), visit};
    }
}

static bool read_member(void *context, size_t word, uint64_t bit, uint64_t sequence)
{
    struct sifting *sifting = context;
    struct message_finder *finder = sifting->finder;
    struct arena arena = {0};
    (void)word;
    (void)bit;
    if (clock_monotonic_ms() >= finder->end_at_ms ||
        (finder->revision_max > 0 && sifting->read_count++ == finder->revision_max)) {
        return false;
    }
    const struct message_story *story =
        search_select_read(sifting->selection, sifting->plan, sequence, &arena);
    if (story != NULL) {
        sifting->selection->status = finder->visit(finder->context, story);
    }
    arena_release(&arena);
    return !finder->is_full;
}

static uint64_t cut_of(const struct report *report)
{
    return archive_reach_cut_ms(report->reach, ARCHIVE_WEB);
}

/* The plan's requests from the cut on. False if some were left. Lack of time is no failure. */
static bool walk_cluster(struct report *report, struct sifting sifting, uint64_t cut_ms)
{
    struct search_plan plan = *sifting.plan;
    struct search_set set;
    plan.period = period_from(plan.period, cut_ms);
    plan.counted = (struct slice){0};
    plan.tallied = NULL;
    if (sifting.finder->end_at_ms == 0) {
        sifting.finder->end_at_ms = report->end_at_ms;
    }
    if (failed(report->status) || clock_monotonic_ms() >= sifting.finder->end_at_ms) {
        return false;
    }
    archive_reach_cover(report->reach, ARCHIVE_WEB, sifting.plan->period.from_ms,
                        period_last_ms(plan.period));
    if (period_is_empty(plan.period) || !search_select_may_find(report->store, &plan)) {
        return true;
    }
    search_select_until(report, &plan, sifting.finder->end_at_ms, &set);
    sifting.selection = &set.selection;
    sifting.kept = selection_new_set(&set.selection);
    if (sifting.all != NULL) {
        begin_keeping(&sifting, set.messages, &report->arena);
    }
    const bool is_sifted = selection_numbers(&set.selection, set.messages, REQUEST_NUMBER_VISIT,
                                             &sifting, sift_member);
    const bool is_read = selection_each(&set.selection, sifting.kept, &sifting, read_member);
    report_selection_end(report, &set.selection);
    if (report->status.code == STATUS_BUSY) {
        report->status = archive_reach_check(report->reach);
    }
    return set.is_exact && is_sifted && is_read;
}

/* As walk_cluster(), for the pages that an earlier walk has kept. */
static bool walk_kept(struct report *report, struct sifting sifting, struct kept_requests all)
{
    struct selection reading = {.store = report->store, .status = report->status};
    bool is_whole = true;
    sifting.selection = &reading;
    sifting.finder->end_at_ms = report->end_at_ms;
    for (size_t i = 0; is_whole && !failed(reading.status) && i < all.count; i++) {
        is_whole = !passes(&sifting, all.items[i].visit) ||
                   read_member(&sifting, 0, 0, all.items[i].sequence);
    }
    report->status = reading.status;
    return is_whole;
}

static bool walk_archive(struct report *report, struct search_plan plan, uint64_t cut_ms,
                         struct message_finder *finder)
{
    if (plan.period.from_ms >= cut_ms) {
        return true;
    }
    plan.period = period_before(plan.period, cut_ms);
    return affected_walk(report, &plan, finder);
}

bool link_requests_walk(struct report *report, const struct search_plan *plan,
                        const struct visit_sieve *sieve, struct message_finder *finder)
{
    const uint64_t cut_ms = cut_of(report);
    const struct sifting sifting = {.plan = plan, .sieve = sieve, .finder = finder};
    return walk_cluster(report, sifting, cut_ms) && walk_archive(report, *plan, cut_ms, finder);
}

/* ---- The requests of one link ---- */

struct walked_page {
    struct walked_page *next;
    struct link_parts parts;
};

struct walked_host {
    struct walked_host *next;
    struct slice name;
    /* Of the cluster. */
    struct kept_requests requests;
    uint64_t cluster_connections;
    /* Of the archive. */
    struct walked_page *pages;
    uint64_t connections;
    bool is_partial;
};

struct host_walk {
    struct report *report;
    /* What the list's other links have found out, or NULL. */
    struct walked_host *known;
    bool is_first;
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

/* NULL without a list of hosts. */
static struct walked_host *find_walked(const struct host_walk *walk, bool *is_new)
{
    struct walked_host **first = walk->requests->walked;
    size_t count_max = KEPT_REQUESTS_MAX;
    if (first == NULL) {
        return NULL;
    }
    for (struct walked_host *host = *first; host != NULL; host = host->next) {
        if (slice_equal(host->name, walk->link.host)) {
            return host;
        }
        count_max -= host->requests.count;
    }
    struct walked_host *host = arena_alloc(&walk->report->arena, 1, sizeof *host);
    *host = (struct walked_host){
        .next = *first, .name = walk->link.host, .requests.count_max = count_max};
    *first = host;
    *is_new = true;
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

static void count_archived(struct host_walk *walk, const struct search_plan *plan, uint64_t cut_ms)
{
    struct link_requests *requests = walk->requests;
    const struct walked_host *known = walk->known;
    if (known != NULL && !walk->is_first && !was_opened(known, &walk->link)) {
        requests->connections += known->connections;
        requests->is_partial |= known->is_partial;
        return;
    }
    walk->kept = walk->is_first ? walk->known : NULL;
    const uint64_t connections_before = requests->connections;
    struct message_finder finder = {
        .revision_max = requests->archived_max, .context = walk, .visit = visit_request};
    const bool is_partial = !walk_archive(walk->report, *plan, cut_ms, &finder);
    requests->is_partial |= is_partial;
    if (walk->kept != NULL) {
        walk->kept->connections = requests->connections - connections_before;
        walk->kept->is_partial = is_partial;
    }
}

/* With `LINK or exact_domain:HOST`, the search finds the connections itself. */
static bool has_only_links(const struct search_term *term)
{
    bool only = true;
    for (size_t i = 0; i < term->count; i++) {
        only &= term->choices[i].kind == RECORD_KEY_URL;
    }
    return only;
}

static void count_in_cluster(struct host_walk *walk, const struct search_plan *plan,
                             uint64_t cut_ms)
{
    struct link_requests *requests = walk->requests;
    struct message_finder finder = {
        .revision_max = requests->read_max, .context = walk, .visit = visit_request};
    struct walked_host *known = walk->known;
    struct sifting sifting = {.plan = plan,
                              .link = request_numbers_print(&walk->link),
                              .all = walk->is_first ? &known->requests : NULL,
                              .finder = &finder};
    const uint64_t connections_before = requests->connections;
    /* The key of an address may be the client's own, which only the record tells. */
    if (requests->visit == NULL && walk->host.kind == RECORD_KEY_DOMAIN &&
        has_only_links(walk->term)) {
        sifting.connections = &requests->connections;
    }
    if (known != NULL && known->requests.items != NULL) {
        requests->is_partial |= !walk_kept(walk->report, sifting, known->requests);
        requests->connections += known->cluster_connections;
    } else if (!walk_cluster(walk->report, sifting, cut_ms)) {
        requests->is_partial = true;
        if (known != NULL) {
            known->requests.items = NULL;
        }
    } else if (known != NULL) {
        known->cluster_connections = requests->connections - connections_before;
    }
    if (requests->connections > connections_before) {
        requests->host = walk->host;
    }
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
    walk.known = find_walked(&walk, &walk.is_first);
    const uint64_t cut_ms = cut_of(report);
    struct search_choice web = {RECORD_KEY_CLASS, slice_of(RECORD_DIRECTION_WEB)};
    struct search_plan wider = *plan;
    wider.terms.items[index] = (struct search_term){.choices = &walk.host, .count = 1};
    search_plan_add(&wider, (struct search_term){.choices = &web, .count = 1});
    count_in_cluster(&walk, &wider, cut_ms);
    if (plan->period.from_ms < cut_ms) {
        count_archived(&walk, &wider, cut_ms);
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
