/*
 * Sets of links, and whether the site knew one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "affected_links.h"

#include <strings.h>

#include "archive/archive_reach.h"
#include "base/array.h"
#include "base/clock.h"
#include "merge/public_suffix.h"
#include "protocol/link.h"
#include "protocol/sender_tag.h"
#include "search/search_archive.h"
#include "search_select.h"

/* Records of each further step of a probe. Nearly always the first record answers. */
#define PROBE_STEP_COUNT 8

struct affected_link *affected_links_add(struct affected_links *links, struct report *report,
                                         enum record_key_kind kind, struct slice value,
                                         uint64_t at_ms)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    if (!record_key_normalise(kind, value, buffer, &value)) {
        return NULL;
    }
    /* A browser does not send the fragment. */
    const char *fragment = kind == RECORD_KEY_URL ? memchr(value.data, '#', value.size) : NULL;
    if (fragment != NULL) {
        value.size = (size_t)(fragment - (const char *)value.data);
    }
    for (size_t i = 0; i < links->count; i++) {
        struct affected_link *known = &links->items[i];
        if (slice_equal(known->value, value)) {
            known->first_ms = at_ms < known->first_ms ? at_ms : known->first_ms;
            return known;
        }
    }
    if (links->items == NULL) {
        links->items = arena_alloc(&report->arena, AFFECTED_LINKS_MAX, sizeof *links->items);
    }
    if (links->count == AFFECTED_LINKS_MAX) {
        links->is_full = true;
        return NULL;
    }
    struct affected_link *link = &links->items[links->count++];
    *link = (struct affected_link){.value = arena_copy(&report->arena, value), .first_ms = at_ms};
    if (kind == RECORD_KEY_URL) {
        link->parts = link_parts_of(value, &report->arena);
        /* Footers link to front pages, so a link in mail stands for its site only if that is new. */
        link->parts.is_site = false;
    }
    return link;
}

struct affected_link *affected_links_find_page(const struct affected_links *urls,
                                               const struct link_request *request,
                                               uint64_t until_ms)
{
    struct affected_link *found = NULL;
    for (size_t i = 0; request->seen == LINK_VISIT_PAGE && i < urls->count; i++) {
        struct affected_link *url = &urls->items[i];
        if (url->first_ms <= until_ms && link_visit_of(&url->parts, request) == LINK_VISIT_PAGE &&
            (found == NULL || url->value.size > found->value.size)) {
            found = url;
        }
    }
    return found;
}

struct affected_link *affected_links_find_host(const struct affected_links *hosts, size_t count,
                                               struct slice host)
{
    const char *bytes = host.data;
    for (size_t i = 0; i < count; i++) {
        const struct slice domain = hosts->items[i].value;
        const size_t below = host.size - domain.size;
        if (host.size >= domain.size && memcmp(bytes + below, domain.data, domain.size) == 0 &&
            (below == 0 || bytes[below - 1] == '.')) {
            return &hosts->items[i];
        }
    }
    return NULL;
}

bool affected_link_find_foreign(struct slice url, char buffer[RECORD_KEY_SIZE_MAX + 1],
                                struct slice *out)
{
    return link_find_carried(url, buffer, out) &&
           !slice_equal(public_suffix_site(record_url_host(url)),
                        public_suffix_site(record_url_host(*out)));
}

bool affected_link_is_carrier(struct slice url)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice carried;
    return link_is_wrapper(url) || affected_link_find_foreign(url, buffer, &carried);
}

bool affected_is_own_domain(struct slice domain, const union codec_texts *recipients)
{
    bool found = false;
    for (size_t i = 0; i < recipients->count && !found; i++) {
        const struct slice own = record_address_domain(recipients->items[i]);
        const struct slice upper = own.size < domain.size ? own : domain;
        const struct slice lower = own.size < domain.size ? domain : own;
        /* Nobody owns all that lies below a top-level domain. */
        found = record_is_in_domain(lower, upper) &&
                (lower.size == upper.size || memchr(upper.data, '.', upper.size) != NULL);
    }
    return found;
}

struct search_choice affected_host_choice(struct slice host)
{
    const bool is_address = link_host_key(host) == RECORD_KEY_IP;
    return (struct search_choice){is_address ? RECORD_KEY_IP : RECORD_KEY_PARENT_DOMAIN, host};
}

struct period affected_memory_before(uint64_t at_ms)
{
    /* An end of 0 would be none. */
    return (struct period){at_ms > AFFECTED_MEMORY_MS ? at_ms - AFFECTED_MEMORY_MS : 0,
                           at_ms > 0 ? at_ms : 1};
}

/* Reports look up thousands of links, and nobody has asked for most of them. */
static bool is_plainly_empty(struct report *report, const struct search_plan *plan)
{
    const enum archive_scope scope = search_archive_scope(plan);
    if (failed(report->status) ||
        plan->period.from_ms < archive_reach_cut_ms(report->reach, scope) ||
        search_select_may_find(report->store, plan)) {
        return false;
    }
    archive_reach_cover(report->reach, scope, plan->period.from_ms, period_last_ms(plan->period));
    return true;
}

static bool walk(struct report *report, const struct search_plan *plan,
                 struct message_finder *finder, bool is_brief)
{
    bool is_complete = false;
    size_t found_count = 0;
    finder->store = report->store;
    finder->reach = report->reach;
    finder->plan = plan;
    if (finder->end_at_ms == 0) {
        finder->end_at_ms = report->end_at_ms;
    }
    if (failed(report->status) || clock_monotonic_ms() >= finder->end_at_ms) {
        return false;
    }
    if (finder->position.sequence == 0 && is_plainly_empty(report, plan)) {
        return true;
    }
    if (is_brief) {
        report->status = message_finder_step(finder, 1, &found_count);
        if (failed(report->status) || finder->is_full || finder->position.sequence == 0) {
            return !failed(report->status) && !finder->is_full;
        }
    }
    report->status = message_finder_run(finder, &is_complete);
    return is_complete;
}

bool affected_walk(struct report *report, const struct search_plan *plan,
                   struct message_finder *finder)
{
    return walk(report, plan, finder, false);
}

bool affected_walk_briefly(struct report *report, const struct search_plan *plan,
                           struct message_finder *finder)
{
    return walk(report, plan, finder, true);
}

struct probing {
    struct message_finder *finder;
    const struct search_terms *filter;
};

static struct status visit_any(void *context, const struct message_story *story)
{
    const struct probing *probing = context;
    probing->finder->is_full |=
        probing->filter == NULL || search_terms_match(probing->filter, &story->whole);
    return OK;
}

/* Only messages that also match `filter` count, unless that is NULL. */
static enum familiarity find_any(struct report *report, const struct search_plan *plan,
                                 const struct search_terms *filter)
{
    struct probing probing = {.filter = filter};
    struct message_finder finder = {.store = report->store,
                                    .reach = report->reach,
                                    .plan = plan,
                                    .end_at_ms = report->end_at_ms,
                                    .context = &probing,
                                    .visit = visit_any};
    probing.finder = &finder;
    if (!message_finder_is_spent(&finder) && is_plainly_empty(report, plan)) {
        return FAMILIARITY_NEW;
    }
    for (size_t count = 1; !failed(report->status) && !message_finder_is_spent(&finder);
         count = PROBE_STEP_COUNT) {
        size_t found_count = 0;
        report->status = message_finder_step(&finder, count, &found_count);
        if (finder.is_full) {
            return FAMILIARITY_KNOWN;
        }
        if (finder.position.sequence == 0 && !failed(report->status)) {
            return FAMILIARITY_NEW;
        }
    }
    return FAMILIARITY_UNKNOWN;
}

/* The domain of a sender's address that the terms ask for; empty if there is none. */
static struct slice find_sender_domain(const struct search_terms *terms)
{
    struct slice address = {0};
    for (size_t i = 0; i < terms->count; i++) {
        const struct search_term *term = &terms->items[i];
        for (size_t j = 0; !term->excludes && j < term->count; j++) {
            const struct search_choice *choice = &term->choices[j];
            const bool is_sender =
                choice->kind == RECORD_KEY_SENDER && search_choice_is_key(choice);
            address = is_sender ? choice->text : address;
        }
    }
    return record_address_domain(address);
}

/* Until an upgrade has ended, the index lacks the address behind a BATV tag. So read its domain's
 * tagged mail. */
static enum familiarity find_under_tags(struct report *report, const struct search_plan *plan)
{
    const struct slice domain = find_sender_domain(&plan->terms);
    if (domain.size == 0 || store_key_level(report->store) >= RECORD_LINKS_LEVEL) {
        return FAMILIARITY_NEW;
    }
    /* With the "@" before it. */
    struct search_choice senders = {RECORD_KEY_SENDER,
                                    {(const char *)domain.data - 1, domain.size + 1}};
    struct search_choice tags[SENDER_BATV_FORM_COUNT];
    for (size_t i = 0; i < SENDER_BATV_FORM_COUNT; i++) {
        tags[i] = (struct search_choice){RECORD_KEY_SENDER, sender_batv_prefix(i)};
    }
    struct search_plan tagged = {
        .terms = {.items = {{.choices = &senders, .count = 1},
                            {.choices = tags, .count = SENDER_BATV_FORM_COUNT}},
                  .count = 2},
        .period = plan->period};
    return find_any(report, &tagged, &plan->terms);
}

static enum familiarity probe(struct report *report, const struct search_plan *plan)
{
    const enum familiarity found = find_any(report, plan, NULL);
    return found == FAMILIARITY_NEW ? find_under_tags(report, plan) : found;
}

/* The answer is not about the probe's period, so what was deleted of that is no gap in it. */
enum familiarity affected_probe(struct report *report, const struct search_plan *plan)
{
    if (report->reach == NULL) {
        return probe(report, plan);
    }
    const struct rpc_deleted deleted = report->reach->deleted;
    const enum familiarity found = probe(report, plan);
    report->reach->deleted = deleted;
    const bool is_partial =
        archive_reach_lacks(report->reach, search_archive_scope(plan), plan->period);
    return found == FAMILIARITY_NEW && is_partial ? FAMILIARITY_UNKNOWN : found;
}

enum familiarity affected_probe_incoming(struct report *report, struct slice domain)
{
    struct search_choice choices[] = {{RECORD_KEY_RECIPIENT_DOMAIN, domain},
                                      {RECORD_KEY_CLASS, slice_of("incoming")},
                                      {RECORD_KEY_DISPOSITION, slice_of("rejected")}};
    struct search_plan plan = search_plan_all((struct period){0}, "");
    for (size_t i = 0; i < COUNT(choices); i++) {
        search_plan_add(
            &plan, (struct search_term){.excludes = i == 2, .choices = &choices[i], .count = 1});
    }
    return search_choice_is_key(&choices[0]) ? affected_probe(report, &plan) : FAMILIARITY_NEW;
}

struct search_count affected_count_earlier(struct report *report, const struct search_plan *plan,
                                           uint64_t reading_ms)
{
    struct search_count count = search_count(report, plan, reading_ms);
    const enum familiarity tagged =
        failed(report->status) ? FAMILIARITY_UNKNOWN : find_under_tags(report, plan);
    if (count.count == 0 && tagged == FAMILIARITY_KNOWN) {
        count.count = 1;
    }
    count.is_exact = count.is_exact && tagged == FAMILIARITY_NEW &&
                     !archive_reach_lacks(report->reach, search_archive_scope(plan), plan->period);
    return count;
}

enum familiarity affected_probe_choices(struct report *report, struct search_choice *choices,
                                        size_t count, struct period period)
{
    struct search_plan plan = {
        .terms = {.items = {{.choices = choices, .count = count}}, .count = 1}, .period = period};
    return affected_probe(report, &plan);
}

enum familiarity affected_probe_requests(struct report *report, struct slice host,
                                         struct period period)
{
    struct search_choice choices[] = {affected_host_choice(host),
                                      {RECORD_KEY_CLASS, slice_of(RECORD_DIRECTION_WEB)}};
    struct search_plan plan = search_plan_all(period, "");
    search_plan_add(&plan, (struct search_term){.choices = &choices[0], .count = 1});
    search_plan_add(&plan, (struct search_term){.choices = &choices[1], .count = 1});
    return affected_probe(report, &plan);
}

enum familiarity affected_familiarity_of_telling(struct report *report, struct slice value,
                                                 uint64_t since_ms)
{
    const char *fragment = memchr(value.data, '#', value.size);
    if (fragment == NULL || since_ms <= AFFECTED_ONSET_MS) {
        return FAMILIARITY_NEW;
    }
    struct search_choice page = {RECORD_KEY_URL,
                                 {value.data, (size_t)(fragment - (const char *)value.data)}};
    const struct period memory = affected_memory_before(since_ms - AFFECTED_ONSET_MS);
    const enum familiarity found = affected_probe_choices(report, &page, 1, memory);
    return found == FAMILIARITY_KNOWN ? found : FAMILIARITY_NEW;
}

struct search_choice affected_sender_of_site(struct slice host)
{
    static const char front[] = "www.";
    struct search_choice domain = {RECORD_KEY_SENDER_DOMAIN, host};
    if (domain.text.size > strlen(front) && memcmp(domain.text.data, front, strlen(front)) == 0) {
        domain.text = (struct slice){(const char *)domain.text.data + strlen(front),
                                     domain.text.size - strlen(front)};
    }
    return domain;
}

bool affected_is_senders_page(struct report *report, struct slice url, struct period memory)
{
    struct search_choice domain = affected_sender_of_site(record_url_host(url));
    return search_choice_is_key(&domain) &&
           affected_probe_choices(report, &domain, 1, memory) == FAMILIARITY_KNOWN;
}

bool affected_is_banner(struct slice url)
{
    static const char *const pages[] = {"aka.ms/LearnAboutSenderIdentification",
                                        "aka.ms/LearnAboutSpoofing", "aka.ms/SafetyTipsFeedback"};
    const char *host = url.size > 0 ? record_url_host(url).data : NULL;
    bool found = false;
    for (size_t i = 0; host != NULL && i < COUNT(pages) && !found; i++) {
        const size_t size = url.size - (size_t)(host - (const char *)url.data);
        found = size == strlen(pages[i]) && strncasecmp(host, pages[i], size) == 0;
    }
    return found;
}
