/*
 * Collecting the notes of a search, and finding out why it may have missed what was meant.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_notes.h"

#include <string.h>

#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "catalogue/search_notes.h"
#include "coverage_check.h"
#include "protocol/note_list.h"
#include "protocol/observable_table.h"
#include "protocol/report_keys.h"
#include "reports/affected_links.h"
#include "reports/link_requests.h"
#include "reports/message_sample.h"
#include "search_earlier.h"
#include "search_failures.h"
#include "search_gaps.h"
#include "search_hand_over.h"
#include "search_headers.h"
#include "search_names.h"
#include "search_parts.h"
#include "search_refused.h"
#include "search_tls.h"
#include "search_unkeyed.h"
#include "search_vague.h"

/* The answer waits so long for all looks together. */
#define LOOKING_MS_MAX 2000U

bool search_answer_asks_for(const struct search_answer *answer,
                            bool (*is_meant)(enum record_key_kind kind))
{
    bool found = answer->ranked != NULL && is_meant(answer->ranked->kind);
    for (size_t i = 0; i < answer->plan->terms.count; i++) {
        found |= search_term_asks_for(&answer->plan->terms.items[i], is_meant);
    }
    return found;
}

void search_notes_print_other_terms(const struct search_terms *terms, size_t index,
                                    struct buffer *search)
{
    const size_t size = search->size;
    for (size_t i = 0; i < terms->count; i++) {
        if (i != index && terms->items[i].typed.size > 0) {
            buffer_print(search, " %.*s", SLICE_ARG(terms->items[i].typed));
        }
    }
    if (terms->since.size > 0) {
        search_value_print(search, slice_of(" since"), terms->since);
    }
    if (terms->until.size > 0) {
        search_value_print(search, slice_of(" until"), terms->until);
    }
    if (search->size > CODED_VALUE_SIZE_MAX) {
        search->size = size;
    }
}

/* ---- Connections that were rejected before they named a sender ---- */

static bool is_connection_from(const struct message_record *message, struct slice domain)
{
    return message->mid == 0 && message->sender.size == 0 &&
           record_is_in_domain(message->sender_host, domain);
}

static bool has_accepted_mail(struct report *report, struct slice domain, struct period period)
{
    struct search_choice sender = {RECORD_KEY_SENDER_DOMAIN, domain};
    struct search_choice failures[] = {{RECORD_KEY_DISPOSITION, slice_of("rejected")},
                                       {RECORD_KEY_DISPOSITION, slice_of("aborted")}};
    struct search_plan plan = search_plan_all(period, "");
    search_plan_add(&plan, (struct search_term){.choices = &sender, .count = 1});
    search_plan_add(&plan, (struct search_term){
                               .excludes = true, .choices = failures, .count = COUNT(failures)});
    return message_sample_take(report, plan, (struct message_test){0}).is_found;
}

static void note_connection(struct report *report, const struct search_answer *answer,
                            struct search_choice asked)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct search_choice domain = {.kind = RECORD_KEY_PARENT_DOMAIN};
    struct search_choice reasons[] = {{RECORD_KEY_REASON, slice_of("sender_group")},
                                      {RECORD_KEY_REASON, slice_of("tls")},
                                      {RECORD_KEY_REASON, slice_of("login")},
                                      {RECORD_KEY_REASON, slice_of("limit")}};
    if (asked.kind != RECORD_KEY_SENDER ||
        !record_key_normalise(RECORD_KEY_DOMAIN, record_address_domain(asked.text), buffer,
                              &domain.text)) {
        return;
    }
    const struct period since = {.from_ms = answer->connections_from_ms};
    struct search_plan plan = search_plan_all(period_both(answer->plan->period, since), "");
    search_plan_add(&plan, (struct search_term){.choices = &domain, .count = 1});
    search_plan_add(&plan, (struct search_term){.choices = reasons, .count = COUNT(reasons)});
    const struct message_sample sample =
        message_sample_take(report, plan, (struct message_test){is_connection_from, domain.text});
    const struct period later = {.from_ms = sample.start_ms};
    if (sample.is_found &&
        !has_accepted_mail(report, domain.text, period_both(plan.period, later))) {
        note_list_add(&answer->freshness->notes, answer->arena,
                      CODED_CONNECTIONS_REJECTED(domain.text, sample.start_ms));
    }
}

static void note_connections(struct report *report, const struct search_answer *answer)
{
    const struct search_terms *terms = &answer->plan->terms;
    for (size_t i = 0; answer->connections_from_ms != 0 && i < terms->count; i++) {
        for (size_t k = 0; k < terms->items[i].count; k++) {
            note_connection(report, answer, terms->items[i].choices[k]);
        }
    }
}

/* ---- Other spellings of a recipient ---- */

/* "ann+shop@example.com" reaches the mailbox of "ann@example.com". */
static bool has_plus_address(const struct message_record *message, struct slice address)
{
    const struct slice name = slice_before_any(address, "@");
    bool found = false;
    for (size_t i = 0; !found && i < message->recipients.count; i++) {
        const struct slice other = message->recipients.items[i];
        found = slice_equal_caseless(slice_before_any(other, "+"), name) &&
                slice_equal_caseless(record_address_domain(other), record_address_domain(address));
    }
    return found;
}

/* Without this look at one key, each search for a recipient would read all mail to names that begin alike. */
static bool may_have_other_spelling(struct report *report, const struct search_plan *plan,
                                    struct slice address)
{
    const struct record_query keys = {
        .keys = {{REPORT_KEY_KIND, report_key_of_spelling(address, &report->arena)}},
        .key_count = 1};
    const struct record_query query = search_plan_query(plan, &keys);
    struct codec_list found = {0};
    struct record_position next = {0};
    report->status = store_find_newest(report->store, &report->arena, &query, 1, &found, &next);
    return !failed(report->status) && (found.count > 0 || next.sequence != 0);
}

static void note_recipient(struct report *report, const struct search_answer *answer, size_t index,
                           struct search_choice asked)
{
    const struct slice name = slice_before_any(asked.text, "@+\"");
    const struct slice rest = slice_after(asked.text, name.size);
    if (asked.kind != RECORD_KEY_RECIPIENT || !slice_begins(rest, "@") || name.size == 0 ||
        rest.size == 1 || failed(report->status) ||
        !may_have_other_spelling(report, answer->plan, asked.text)) {
        return;
    }
    struct search_plan others = *answer->plan;
    struct buffer text = {0};
    others.terms.items[index].excludes = true;
    buffer_print(&text, "%.*s+", SLICE_ARG(name));
    struct search_choice tagged = {RECORD_KEY_RECIPIENT, report_keep_text(report, &text)};
    search_plan_add(&others, (struct search_term){.choices = &tagged, .count = 1});
    if (message_sample_take(report, others, (struct message_test){has_plus_address, asked.text})
            .is_found) {
        struct buffer search = {0};
        search_value_print(&search, slice_of("to"), tagged.text);
        search_notes_print_other_terms(&answer->plan->terms, index, &search);
        note_list_add(&answer->freshness->notes, answer->arena,
                      CODED_RECIPIENT_SPELLED_OTHERWISE(report_keep_text(report, &search)));
    }
}

/* The search itself is not widened, because such an address may be another mailbox. */
static void note_recipients(struct report *report, const struct search_answer *answer)
{
    const struct search_terms *terms = &answer->plan->terms;
    if (!search_answer_is_typed(answer) || terms->count == SEARCH_TERMS_MAX) {
        return;
    }
    for (size_t i = 0; i < terms->count; i++) {
        for (size_t k = 0; !terms->items[i].excludes && k < terms->items[i].count; k++) {
            note_recipient(report, answer, i, terms->items[i].choices[k]);
        }
    }
}

/* ---- Quoted words ---- */

static bool lacks_phrase(const struct message_record *message, struct slice phrase)
{
    return !search_phrase_matches(message, phrase) &&
           record_answers(message, RECORD_KEY_WORD, phrase);
}

static void note_phrase(struct report *report, const struct search_answer *answer,
                        const struct search_term *term, size_t index)
{
    const struct slice words = term->values[index].value;
    const struct message_test test = {lacks_phrase, words};
    const bool is_quoted = term->spans[index].size > words.size;
    if (is_quoted && slice_is(term->values[index].key, "subject") &&
        (slice_has(words, " ") || slice_has(words, "\u3000")) &&
        message_sample_take(report, *answer->plan, test).is_found) {
        note_list_add(&answer->freshness->notes, answer->arena, CODED_WORDS_IN_ANY_ORDER());
    }
}

static void note_phrases(struct report *report, const struct search_answer *answer)
{
    for (size_t i = 0; !answer->is_empty && i < answer->plan->terms.count; i++) {
        const struct search_term *term = &answer->plan->terms.items[i];
        for (size_t k = 0; !term->excludes && k < term->value_count; k++) {
            note_phrase(report, answer, term, k);
        }
    }
}

/* A leading tag is mostly a gateway's, but may be the brand that the reader wants. */
static void note_tags(struct report *report, const struct search_answer *answer)
{
    const struct search_terms *terms = &answer->plan->terms;
    (void)report;
    for (size_t i = 0; (!answer->is_empty || answer->is_watched) && i < terms->count; i++) {
        if (terms->items[i].left_out_tag.size > 0) {
            note_list_add(&answer->freshness->notes, answer->arena,
                          CODED_SUBJECT_TAG_LEFT_OUT(terms->items[i].left_out_tag));
        }
    }
}

/* ---- Links ---- */

static bool links_to(const struct message_record *message, struct slice text)
{
    struct arena arena = {0};
    const struct link_parts link = link_parts_of(text, &arena);
    const bool found = link_has_any_page(&link, link_list_of(message, &arena));
    arena_release(&arena);
    return found;
}

/* The links of a host's newest mail. */
struct sampled_host {
    struct sampled_host *next;
    struct slice name;
    struct link_list *mails;
    size_t count;
};

struct host_sampling {
    struct message_finder finder;
    struct sampled_host *host;
    struct arena *arena;
};

static struct status keep_links(void *context, const struct message_story *story)
{
    struct host_sampling *sampling = context;
    struct sampled_host *host = sampling->host;
    host->mails[host->count++] = link_list_of(&story->whole, sampling->arena);
    sampling->finder.is_full = host->count == MESSAGE_SAMPLE_COUNT_MAX;
    return OK;
}

/* Whether the newest mail of a plan for the link's host has the link in any form. */
static bool is_in_sample(struct report *report, const struct search_answer *answer,
                         const struct search_plan *plan, const struct link_parts *link)
{
    struct sampled_host *host = *answer->sampled;
    bool found = false;
    while (host != NULL && !slice_equal(host->name, link->host)) {
        host = host->next;
    }
    if (host == NULL) {
        host = arena_alloc(answer->arena, 1, sizeof *host);
        *host = (struct sampled_host){
            .next = *answer->sampled,
            .name = arena_copy(answer->arena, link->host),
            .mails = arena_alloc(answer->arena, MESSAGE_SAMPLE_COUNT_MAX, sizeof *host->mails)};
        *answer->sampled = host;
        struct host_sampling sampling = {
            {.context = &sampling, .visit = keep_links}, host, answer->arena};
        (void)affected_walk(report, plan, &sampling.finder);
    }
    for (size_t i = 0; !found && i < host->count; i++) {
        found = link_has_any_page(link, host->mails[i]);
    }
    return found;
}

static void note_other_mail(struct report *report, const struct search_answer *answer, size_t index,
                            struct search_choice link)
{
    if (link.kind != RECORD_KEY_URL) {
        return;
    }
    const struct link_parts parts = link_parts_of(link.text, &report->arena);
    struct search_choice host = {link_host_key(parts.host), parts.host};
    struct search_choice mail = {RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL)};
    struct search_plan others = *answer->plan;
    struct search_term asked = others.terms.items[index];
    others.terms.items[index] = (struct search_term){.choices = &host, .count = 1};
    search_plan_add(&others, (struct search_term){.choices = &mail, .count = 1});
    if (!search_choice_is_key(&host) || others.terms.count == SEARCH_TERMS_MAX ||
        (answer->sampled != NULL && !is_in_sample(report, answer, &others, &parts))) {
        return;
    }
    asked.excludes = true;
    search_plan_add(&others, asked);
    if (message_sample_take(report, others, (struct message_test){links_to, link.text}).is_found) {
        struct buffer search = {0};
        observable_search_print(&host, 1, &search);
        search_notes_print_other_terms(&answer->plan->terms, index, &search);
        note_list_add(&answer->freshness->notes, answer->arena,
                      CODED_LINK_IN_OTHER_MAIL(buffer_slice(&search)));
        buffer_release(&search);
    }
}

static void note_mail_links(struct report *report, const struct search_answer *answer)
{
    const struct search_plan *plan = answer->plan;
    if (!search_answer_is_typed(answer) || search_plan_is_web(plan)) {
        return;
    }
    for (size_t i = 0; i < plan->terms.count; i++) {
        const struct search_term *term = &plan->terms.items[i];
        for (size_t k = 0; !term->excludes && k < term->count; k++) {
            note_other_mail(report, answer, i, term->choices[k]);
        }
    }
}

static bool is_link(enum record_key_kind kind)
{
    return kind == RECORD_KEY_URL;
}

static bool asks_for_link(const struct search_term *term)
{
    return !term->excludes && search_term_asks_for(term, is_link);
}

static void note_visits(struct report *report, const struct search_answer *answer)
{
    const struct search_plan *plan = answer->plan;
    struct link_requests others = {.read_max = MESSAGE_SAMPLE_COUNT_MAX};
    if (answer->follows_links || !search_answer_is_typed(answer) ||
        (plan->counted.size > 0 && !search_plan_is_web(plan))) {
        return;
    }
    link_requests_find(report, plan, &others);
    if (others.pages + others.connections > 0) {
        struct buffer search = {0};
        size_t index = 0;
        while (index < plan->terms.count && !asks_for_link(&plan->terms.items[index])) {
            index++;
        }
        observable_search_print(&others.host, 1, &search);
        search_notes_print_other_terms(&plan->terms, index, &search);
        note_list_add(&answer->freshness->notes, answer->arena,
                      CODED_LINK_HAS_OTHER_REQUESTS(buffer_slice(&search)));
        buffer_release(&search);
    }
}

/* ---- Classes ---- */

/* Older keys give stopped mail the class clean. */
static void note_classes(struct report *report, const struct search_answer *answer)
{
    const uint64_t level = store_key_level(report->store);
    answer->freshness->reindexing |= answer->counts_by_class && level != 0 &&
                                     level < RECORD_STOPPED_LEVEL &&
                                     !search_plan_is_web(answer->plan);
}

/* ---- All notes ---- */

/* Each gets a report on the cluster alone, and returns at once unless the question concerns it. */
typedef void (*search_look)(struct report *report, const struct search_answer *answer);

static const search_look coverage_looks[] = {search_headers_note_reply_to, coverage_check};

static const search_look all_looks[] = {
    search_vague_note,
    search_tls_note_unused,
    search_headers_note_reply_to,
    search_headers_note_from,
    note_recipients,
    note_phrases,
    note_tags,
    note_mail_links,
    note_visits,
    note_connections,
    search_unkeyed_note,
    search_failures_note,
    search_refused_note,
    search_refused_note_gaps,
    search_refused_note_misread,
    coverage_check,
    search_names_note,
    search_parts_note,
    search_hand_over_note,
    search_earlier_note,
    note_classes,
};

static struct status run_looks(const struct search_answer *answer, const search_look *looks,
                               size_t count, uint64_t budget_ms)
{
    struct status status = search_note_gaps(answer->reach, answer->plan, answer->ranked,
                                            answer->store, answer->freshness);
    const uint64_t end_at_ms = clock_monotonic_ms() + budget_ms;
    bool is_cut = false;
    /* Some looks read nothing, so each is still called when the time is up. */
    for (size_t i = 0; !failed(status) && i < count; i++) {
        struct report report = {.store = answer->store, .end_at_ms = end_at_ms};
        looks[i](&report, answer);
        arena_release(&report.arena);
        if (report.status.code == STATUS_BUSY) {
            is_cut = true;
        } else {
            status = report.status;
        }
    }
    /* A walk that runs out of time ends without a failure. */
    if (is_cut || clock_monotonic_ms() >= end_at_ms) {
        note_list_add(&answer->freshness->notes, answer->arena, CODED_CHECKS_SKIPPED());
    }
    return status;
}

struct status search_notes_add_coverage(const struct search_answer *answer)
{
    return run_looks(answer, coverage_looks, COUNT(coverage_looks), LOOKING_MS_MAX);
}

struct status search_notes_add_within(const struct search_answer *answer, uint64_t budget_ms)
{
    return run_looks(answer, all_looks, COUNT(all_looks), budget_ms);
}

struct status search_notes_add(const struct search_answer *answer)
{
    return search_notes_add_within(answer, LOOKING_MS_MAX);
}

void search_notes_add_to_report(struct report *report, struct search_answer answer)
{
    answer.store = report->store;
    answer.reach = report->reach;
    answer.arena = &report->arena;
    if (!failed(report->status)) {
        report->status = search_notes_add(&answer);
    }
}
