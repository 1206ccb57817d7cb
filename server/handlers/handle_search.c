/*
 * Handler of records.search: one page of the messages that search/message_finder.h finds.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/number.h"
#include "catalogue/notes.h"
#include "catalogue/search_text.h"
#include "handlers.h"
#include "notes/search_gaps.h"
#include "notes/search_notes.h"
#include "protocol/note_list.h"
#include "search/mail_rows.h"
#include "search/message_finder.h"
#include "search/record_page.h"

#define SEARCH_LIMIT_DEFAULT 100

/* Steps of one search, if the messages that it reads do not match; then the page is short. */
#define SEARCH_ROUNDS_MAX 50

/* Revisions that one search puts together, some hundred milliseconds; then the page is short. */
#define SEARCH_REVISIONS_MAX 20000

/* What handle_delivery.c adds to the params. */
struct paging {
    bool ends_at_match;
};
static const struct codec_field paging_fields[] = {
    CODEC_OPTIONAL(struct paging, 1, ends_at_match, CODEC_BOOL, 1),
};
static const struct codec paging_codec = CODEC(struct paging, "paging", paging_fields);

struct search {
    struct record_page page; /* First. */
    struct search_plan plan;
    /* Every answer fits it: see find_query(). */
    struct record_query query;
    struct message_finder finder;
    /* The finder as it begins. */
    struct message_finder start;
    struct paging paging;
    /* Only for the help desk. */
    struct mail_rows mails;
};

static struct status add_message(void *context, const struct message_story *story)
{
    struct search *search = context;
    struct status status = search->mails.page != NULL ? mail_rows_add(&search->mails, story)
                                                      : record_page_add(&search->page, story);
    search->finder.is_full = search->page.view.more;
    return status;
}

/* One look at the index. True if the search goes on. */
static bool find_some(struct search *search, struct status *status)
{
    struct message_finder *finder = &search->finder;
    size_t found_count = 0;
    /* One more than the page holds tells whether there are more. */
    *status = message_finder_step(finder, search->page.limit + 1, &found_count);
    /* A look that ended early was a long one: a caller for whom something was found is answered. */
    return !failed(*status) && !finder->is_full && !message_finder_is_spent(finder) &&
           finder->position.sequence != 0 &&
           (search->page.view.records.count == 0 || found_count > search->page.limit ||
            finder->is_at_cut);
}

/* In records of 0.3.0, addresses share the key of their domain with links and web requests. A page that
 * ended at a record which does not match would tell the help desk of that record. */
static struct status fill_page(struct search *search)
{
    struct message_finder *finder = &search->finder;
    struct status status = OK;
    finder->revision_max = 0;
    while (!failed(status) && !finder->is_full && finder->position.sequence != 0) {
        if (message_finder_is_spent(finder)) {
            finder->position = finder->last_visited;
            return search->page.view.records.count > 0
                       ? OK
                       : fail_as(STATUS_REFUSED, CODED_DELIVERY_SLOW());
        }
        (void)find_some(search, &status);
    }
    return status;
}

/* The last stored record below a sequence, or of all with 0. Zero if there is none. */
static struct status find_below(struct store *store, uint64_t sequence, struct record_position *out)
{
    const struct record_query query = {.before_sequence = sequence};
    struct arena arena = {0};
    struct codec_list found = {0};
    uint64_t next = 0;
    struct status status = store_find(store, &arena, &query, 1, &found, &next);
    const struct record_view *view = found.items;
    *out = failed(status) || found.count == 0
               ? (struct record_position){0}
               : (struct record_position){view->observed_at_ms, view->sequence};
    arena_release(&arena);
    return status;
}

/* False, too, if the archive cannot be asked. */
static bool find_archived(struct archive_reach *reach, uint64_t sequence,
                          struct record_position *out)
{
    struct arena arena = {0};
    struct codec_list hits = {0};
    struct archive_link *link =
        archive_reach_cut_ms(reach, ARCHIVE_ALL) > 0 ? archive_reach_link(reach) : NULL;
    if (link != NULL && sequence <= INT64_MAX) {
        json_t *query =
            archive_query_all(json_pack("[{s:{s:I}},o]", "term", "muster.sequence",
                                        (json_int_t)sequence, archive_query_period(0, 0)));
        (void)archive_reach_note(
            reach, archive_query_find(link, query, (struct record_position){0}, 1, &arena, &hits));
    }
    *out = hits.count > 0 ? ((const struct archive_hit *)hits.items)->position : *out;
    arena_release(&arena);
    return hits.count > 0;
}

/* For a caller who pages by the sequence alone. One above all records stands for the start. */
static struct status complete_position(struct record_page *page, struct record_position *position)
{
    struct store *store = page->job.store;
    const uint64_t sequence = position->sequence;
    struct status status = find_below(store, sequence + 1, position);
    if (failed(status) || position->sequence == sequence ||
        find_archived(&page->job.reach, sequence, position)) {
        return status;
    }
    status = find_below(store, 0, position);
    if (!failed(status) && position->sequence > sequence) {
        return fail_as(STATUS_NOT_FOUND, CODED_SEARCH_PAGE_DELETED(sequence));
    }
    *position = (struct record_position){0};
    return status;
}

/* What was deleted of the period is said on every page, and not only on the last. */
static void note_deleted(struct archive_reach *reach, const struct search_plan *plan)
{
    struct archive_reach whole = *reach;
    if (plan->period.from_ms != 0) {
        archive_reach_cover(&whole, search_archive_scope(plan), plan->period.from_ms,
                            period_last_ms(plan->period));
        reach->deleted = whole.deleted;
    }
}

static struct status add_notes(struct search *search)
{
    struct record_page *page = &search->page;
    const struct rpc_record *rows = page->view.records.items;
    const bool is_first = search->start.position.sequence == 0;
    struct search_answer answer = {.plan = &search->plan,
                                   .is_empty = is_first && page->view.records.count == 0 &&
                                               !page->view.more,
                                   .store = page->job.store,
                                   .reach = &page->job.reach,
                                   .freshness = &page->view.freshness,
                                   .arena = page->job.arena};
    /* The help desk gets no offers. A rejection is of interest to it until mail arrives again. */
    if (is_first && search->paging.ends_at_match) {
        answer.connections_from_ms = page->view.records.count > 0 ? rows[0].record.start_ms : 1;
    }
    if (search->mails.is_cut) {
        note_list_add_incomplete(&page->view.freshness.notes, page->job.arena,
                                 CODED_DELIVERIES_MISSING());
    }
    return search_notes_add(&answer);
}

static struct status find_messages(struct record_page *page)
{
    struct search *search = (struct search *)page;
    struct record_position *position = &search->finder.position;
    struct status status = OK;
    search->finder = search->start;
    if (search->paging.ends_at_match && page->limit <= RPC_DELIVERIES_MAX) {
        search->mails = (struct mail_rows){.page = page,
                                           .plan = &search->plan,
                                           .start = *position,
                                           .end_at_ms = search->start.end_at_ms};
    }
    if (!search->finder.each_revision && position->sequence != 0 && position->time_ms == 0) {
        status = complete_position(page, position);
    }
    for (int i = 0; i < SEARCH_ROUNDS_MAX && !failed(status) && find_some(search, &status); i++) {
    }
    if (!failed(status) && search->paging.ends_at_match) {
        status = fill_page(search);
    }
    note_deleted(&page->job.reach, &search->plan);
    page->view.next = position->sequence;
    page->view.next_time_ms = position->time_ms;
    page->view.more = page->view.next != 0;
    return failed(status) ? status : add_notes(search);
}

/* The keys of the first term that is one rare choice. Records without them need no flush before the search. */
static struct record_query find_query(const struct search_plan *plan, struct arena *arena)
{
    /* Mail that has passed the plan's appliance may be another one's record. */
    const struct search_plan anywhere = {.period = plan->period};
    for (size_t i = 0; i < plan->terms.count; i++) {
        const struct search_term *term = &plan->terms.items[i];
        if (!term->excludes && term->count == 1 && !key_row_get(term->choices->kind)->is_broad) {
            const struct record_query keys = search_choice_query(term->choices, arena);
            return search_plan_query(&anywhere, &keys);
        }
    }
    return search_plan_query(&anywhere, NULL);
}

struct status handle_records_search(struct call *call, const struct rpc_search *in)
{
    size_t limit = in->limit == 0 ? SEARCH_LIMIT_DEFAULT : (size_t)in->limit;
    struct search *search = record_page_create(call, sizeof *search, limit, find_messages);
    search->page.terms = &search->plan.terms;
    search->page.is_brief = in->brief;
    search->start = (struct message_finder){
        .store = search->page.job.store,
        .reach = &search->page.job.reach,
        .plan = &search->plan,
        .each_revision = in->each_revision,
        .after_sequence = number_min(in->after_sequence, RECORD_NUMBER_MAX),
        .last_revision = in->last_revision,
        .position = {.time_ms = in->before_time_ms, .sequence = in->before_sequence},
        .end_at_ms = reads_end_at_ms(call),
        .revision_max = SEARCH_REVISIONS_MAX,
        .context = search,
        .visit = add_message,
    };
    struct status status = search_plan_of(in, search->page.job.arena, &search->plan);
    if (!failed(status) && call->params.size > 0) {
        status = codec_decode(&paging_codec, CODEC_NAMES, buffer_slice(&call->params), &call->arena,
                              &search->paging);
    }
    if (!failed(status) && !search_may_lack_facts(&search->plan)) {
        search->query = find_query(&search->plan, search->page.job.arena);
        search->page.job.query = &search->query;
    }
    return reads_begin(&search->page.job, status);
}
