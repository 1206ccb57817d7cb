/*
 * Collecting the notes of a search, and finding out why it may have missed what was meant.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_notes.h"

#include <string.h>

#include "archive/archive_reach.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/text.h"
#include "catalogue/notes.h"
#include "catalogue/search_notes.h"
#include "link_requests.h"
#include "message_sample.h"
#include "protocol/note_list.h"
#include "protocol/observable_table.h"
#include "search_earlier.h"
#include "search_gaps.h"
#include "search_hand_over.h"
#include "search_headers.h"
#include "search_names.h"
#include "search_parts.h"
#include "search_refused.h"
#include "search_reply_to.h"
#include "search_select.h"
#include "search_stopped.h"
#include "search_tls.h"
#include "search_unfilled.h"
#include "search_unkeyed.h"

/* The answer waits so long for all looks together. */
#define LOOKING_MS_MAX 2000U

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

/* ---- Attachments ---- */

static bool asks_for(const struct search_terms *terms,
                     bool (*is_meant)(struct search_choice choice))
{
    bool found = false;
    for (size_t i = 0; i < terms->count; i++) {
        for (size_t k = 0; !terms->items[i].excludes && k < terms->items[i].count; k++) {
            found = found || is_meant(terms->items[i].choices[k]);
        }
    }
    return found;
}

static bool is_digest(struct search_choice choice)
{
    return choice.kind == RECORD_KEY_SHA256;
}

static bool has_observable(const struct message_record *message, struct slice type)
{
    bool found = false;
    for (size_t i = 0; !found && i < message->observables.count; i++) {
        found = slice_equal(message->observables.items[i].type, type);
    }
    return found;
}

/* Whether the period has mail, and none of it has a digest. The sample spares most sites the top list. */
static bool lacks_digests(struct report *report, const struct search_plan *plan)
{
    struct search_choice class = {RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL)};
    struct search_plan mail = {.terms = {.items = {{.choices = &class, .count = 1}}, .count = 1},
                               .period = plan->period,
                               .serial = plan->serial};
    const struct message_test has_digest = {has_observable, slice_of("sha256")};
    if (message_sample_take(report, mail, has_digest).is_found || !report_goes_on(report)) {
        return false;
    }
    struct search_set set;
    search_select(report, &mail, &set);
    const bool has_mail = selection_count(&set.selection, set.messages) > 0;
    const struct top_values top = selection_top(
        &set.selection,
        (struct top_question){.set = set.messages, .kind = RECORD_KEY_SHA256, .limit = 1});
    report_selection_end(report, &set.selection);
    return !failed(report->status) && has_mail && top.is_exact && top.count == 0;
}

static void note_digests(struct report *report, const struct search_answer *answer)
{
    const struct search_plan *plan = answer->plan;
    if (answer->is_empty && asks_for(&plan->terms, is_digest) &&
        archive_reach_cut_ms(answer->reach, ARCHIVE_MAIL) <= plan->period.from_ms &&
        lacks_digests(report, plan)) {
        note_list_add(&answer->freshness->notes, answer->arena, CODED_DIGESTS_NOT_LOGGED());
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

static void note_other_mail(struct report *report, const struct search_answer *answer, size_t index,
                            struct search_choice link)
{
    if (link.kind != RECORD_KEY_URL) {
        return;
    }
    const struct slice name = link_parts_of(link.text, &report->arena).host;
    struct search_choice host = {link_host_key(name), name};
    struct search_choice mail = {RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL)};
    struct search_plan others = *answer->plan;
    others.terms.items[index].excludes = true;
    search_plan_add(&others, (struct search_term){.choices = &host, .count = 1});
    search_plan_add(&others, (struct search_term){.choices = &mail, .count = 1});
    if (search_choice_is_key(&host) &&
        message_sample_take(report, others, (struct message_test){links_to, link.text}).is_found) {
        struct buffer search = {0};
        observable_search_print(&host, 1, &search);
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
        observable_search_print(&others.host, 1, &search);
        note_list_add(&answer->freshness->notes, answer->arena,
                      CODED_LINK_HAS_OTHER_REQUESTS(buffer_slice(&search)));
        buffer_release(&search);
    }
}

/* ---- All notes ---- */

/* Each gets a report on the cluster alone, and returns at once unless the question concerns it. */
static void (*const looks[])(struct report *report, const struct search_answer *answer) = {
    search_names_note,
    search_reply_to_note,
    search_tls_note,
    search_tls_note_unused,
    search_headers_note_domains,
    search_headers_note_unlogged,
    note_phrases,
    note_tags,
    note_mail_links,
    note_visits,
    note_connections,
    note_digests,
    search_parts_note,
    search_unkeyed_note,
    search_unfilled_note,
    search_refused_note,
    search_refused_note_gaps,
    search_refused_note_misread,
    search_hand_over_note,
    search_hand_over_note_unlinked,
    search_hand_over_note_released,
    search_earlier_note,
    search_stopped_note,
};

struct status search_notes_add_within(const struct search_answer *answer, uint64_t budget_ms)
{
    struct status status = search_note_gaps(answer->reach, answer->plan, answer->ranked,
                                            answer->store, answer->freshness);
    const uint64_t end_at_ms = clock_monotonic_ms() + budget_ms;
    bool is_cut = false;
    /* Some looks read nothing, so each is still called when the time is up. */
    for (size_t i = 0; !failed(status) && i < COUNT(looks); i++) {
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
