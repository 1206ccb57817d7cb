/*
 * Collecting the notes of a search, and finding out why it may have missed what was meant.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_notes.h"

#include <string.h>

#include "archive/archive_reach.h"
#include "base/clock.h"
#include "catalogue/notes.h"
#include "catalogue/search_notes.h"
#include "message_sample.h"
#include "protocol/header_address.h"
#include "protocol/note_list.h"
#include "search_gaps.h"
#include "search_hand_over.h"
#include "search_names.h"
#include "search_refused.h"
#include "search_reply_to.h"
#include "search_select.h"
#include "search_tls.h"
#include "search_unkeyed.h"

/* The answer waits so long for each look. If the time runs out, it gets no note. */
#define LOOKING_MS_MAX 500U

/* ---- Headers of which only the domain is stored ---- */

static bool is_sender(enum record_key_kind kind)
{
    return kind == RECORD_KEY_SENDER;
}

/* Mail whose envelope sender is at `envelope_domain` does not count. That may be empty. */
static bool lacks_from_address(const struct message_record *message, struct slice envelope_domain)
{
    return record_address_domain(header_address(message->from)).size == 0 &&
           !record_answers(message, RECORD_KEY_SENDER_DOMAIN, envelope_domain);
}

/* Whether mail that has only this domain of a header fits all terms but the one at `index`. */
static bool has_domain_only(struct report *report, struct search_plan plan, size_t index,
                            struct search_choice domain)
{
    struct search_choice lacking = {RECORD_KEY_NOT_STORED, slice_of(NOT_STORED_REPLY_ADDRESS)};
    struct message_test test = {0};
    if (domain.kind == RECORD_KEY_FROM_DOMAIN) {
        test.fits = lacks_from_address;
        /* For `from:bob@a.example`, mail that ann@a.example has sent is Ann's. */
        if (search_term_asks_for(&plan.terms.items[index], is_sender)) {
            test.value = domain.text;
        }
    } else {
        search_plan_add(&plan, (struct search_term){.choices = &lacking, .count = 1});
    }
    plan.terms.items[index] = (struct search_term){.choices = &domain, .count = 1};
    return message_sample_take(report, plan, test).is_found;
}

/* Empty unless the choice asks for a whole address under this key. */
static struct slice domain_of(struct search_choice choice, enum record_key_kind kind)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal;
    const struct slice address = header_in_brackets(choice.text);
    const struct slice domain = record_address_domain(address);
    return choice.kind == kind && domain.size + 1 < address.size &&
                   record_key_normalise(RECORD_KEY_DOMAIN, domain, buffer, &normal)
               ? domain
               : (struct slice){0};
}

static bool is_recipient(enum record_key_kind kind)
{
    return kind == RECORD_KEY_RECIPIENT;
}

/* A look for mail that has, under the key `stored`, only the domain of an address that the plan has under `asked`. */
struct domain_look {
    const struct search_plan *plan;
    enum record_key_kind asked;
    enum record_key_kind stored;
    struct slice tried[SEARCH_VALUES_MAX];
    size_t tried_count;
    struct buffer search;
};

static void try_choice(struct report *report, struct domain_look *look, size_t index,
                       struct search_choice choice)
{
    const struct search_choice domain = {look->stored, domain_of(choice, look->asked)};
    bool is_new = domain.text.size > 0 && look->tried_count < SEARCH_VALUES_MAX;
    for (size_t i = 0; is_new && i < look->tried_count; i++) {
        is_new = !slice_equal(look->tried[i], domain.text);
    }
    if (!is_new) {
        return;
    }
    look->tried[look->tried_count++] = domain.text;
    if (has_domain_only(report, *look->plan, index, domain)) {
        buffer_print(&look->search, "%s", look->search.size > 0 ? " or " : "");
        search_value_print(&look->search, slice_of(key_row_get(domain.kind)->text_name),
                           domain.text);
    }
}

/* The search for such mail; empty if there is none. */
static struct slice search_for_domains(struct report *report, const struct search_plan *plan,
                                       enum record_key_kind asked, enum record_key_kind stored)
{
    /* `address` asks for any party, and may mean Reply-To. `from` does not. */
    const bool needs_any_party = asked == RECORD_KEY_FROM && stored == RECORD_KEY_REPLY_TO;
    struct domain_look look = {.plan = plan, .asked = asked, .stored = stored};
    for (size_t i = 0; i < plan->terms.count; i++) {
        const struct search_term *term = &plan->terms.items[i];
        if (term->excludes || (needs_any_party && !search_term_asks_for(term, is_recipient))) {
            continue;
        }
        for (size_t k = 0; k < term->count; k++) {
            try_choice(report, &look, i, term->choices[k]);
        }
    }
    return report_keep_text(report, &look.search);
}

/* One note stands for both gaps of Reply-To. */
static void note_reply_address(struct report *report, const struct search_answer *answer)
{
    const struct slice domains =
        search_for_domains(report, answer->plan, RECORD_KEY_REPLY_TO, RECORD_KEY_REPLY_TO);
    struct buffer search = {0};
    if (domains.size > 0) {
        buffer_print(&search, "%.*s%s", SLICE_ARG(domains),
                     answer->freshness->lacks_reply_to ? " or not_stored:reply_to" : "");
        note_list_add(&answer->freshness->notes, answer->arena,
                      CODED_LACKS_REPLY_ADDRESS(buffer_slice(&search)));
    }
    buffer_release(&search);
}

static void note_domains(struct report *report, const struct search_answer *answer)
{
    struct codec_list *notes = &answer->freshness->notes;
    if (store_key_level(report->store) < MESSAGE_ROUTE_LEVEL) {
        return;
    }
    if (answer->freshness->lacks_reply_address) {
        note_reply_address(report, answer);
    } else if (answer->is_empty) {
        const struct slice search =
            search_for_domains(report, answer->plan, RECORD_KEY_FROM, RECORD_KEY_REPLY_TO);
        if (search.size > 0) {
            note_list_add(notes, answer->arena, CODED_REPLY_DOMAIN_ONLY(search));
        }
    }
    if (answer->is_empty) {
        const struct slice search =
            search_for_domains(report, answer->plan, RECORD_KEY_FROM, RECORD_KEY_FROM_DOMAIN);
        if (search.size > 0) {
            note_list_add(notes, answer->arena, CODED_FROM_DOMAIN_ONLY(search));
        }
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
    search_plan_add(&plan, (struct search_term){.excludes = true,
                                                .choices = failures,
                                                .count = sizeof failures / sizeof failures[0]});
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
    if (!is_sender(asked.kind) ||
        !record_key_normalise(RECORD_KEY_DOMAIN, record_address_domain(asked.text), buffer,
                              &domain.text)) {
        return;
    }
    const struct period since = {.from_ms = answer->connections_from_ms};
    struct search_plan plan = search_plan_all(period_both(answer->plan->period, since), "");
    search_plan_add(&plan, (struct search_term){.choices = &domain, .count = 1});
    search_plan_add(&plan, (struct search_term){.choices = reasons,
                                                .count = sizeof reasons / sizeof reasons[0]});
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

/* "invoice", but neither "invoice.pdf" nor "docm". */
static bool is_part_of_name(struct search_choice choice)
{
    if (choice.kind != RECORD_KEY_FILE || memchr(choice.text.data, '.', choice.text.size) != NULL) {
        return false;
    }
    const char *keys[SEARCH_READINGS_MAX];
    const size_t count = search_readings(choice.text, keys);
    bool is_extension = false;
    for (size_t i = 0; i < count; i++) {
        is_extension = is_extension || strcmp(keys[i], "extension") == 0;
    }
    return !is_extension;
}

static bool is_digest(struct search_choice choice)
{
    return choice.kind == RECORD_KEY_SHA256;
}

static bool has_observable(const struct message_record *message, struct slice type)
{
    const struct record_observable *observables = message->observables.items;
    bool found = false;
    for (size_t i = 0; !found && i < message->observables.count; i++) {
        found = slice_equal(observables[i].type, type);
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
    search_plan_branch(&mail, &report->arena);
    search_select(report, &mail, &set);
    const bool has_mail = selection_count(&set.selection, set.messages) > 0;
    const struct top_values top = selection_top(
        &set.selection,
        (struct top_question){.set = set.messages, .kind = RECORD_KEY_SHA256, .limit = 1});
    report_selection_end(report, &set.selection);
    return !failed(report->status) && has_mail && top.is_exact && top.count == 0;
}

static void note_files(struct report *report, const struct search_answer *answer)
{
    const struct search_plan *plan = answer->plan;
    if (answer->is_empty && asks_for(&plan->terms, is_part_of_name)) {
        note_list_add(&answer->freshness->notes, answer->arena, CODED_FILE_NAME_PARTIAL());
    }
    if (answer->is_empty && asks_for(&plan->terms, is_digest) &&
        archive_reach_cut_ms(answer->reach, ARCHIVE_MAIL) <= plan->period.from_ms &&
        lacks_digests(report, plan)) {
        note_list_add(&answer->freshness->notes, answer->arena, CODED_DIGESTS_NOT_LOGGED());
    }
}

/* ---- All notes ---- */

/* Each gets a report on the cluster alone, and returns at once unless the question concerns it. */
static void (*const looks[])(struct report *report, const struct search_answer *answer) = {
    search_names_note,   search_reply_to_note,  search_tls_note, search_tls_note_unused,
    note_domains,        note_connections,      note_files,      search_unkeyed_note,
    search_refused_note, search_hand_over_note,
};

struct status search_notes_add(const struct search_answer *answer)
{
    struct status status = search_note_gaps(answer->reach, answer->plan, answer->ranked,
                                            answer->store, answer->freshness);
    for (size_t i = 0; !failed(status) && i < sizeof looks / sizeof looks[0]; i++) {
        struct report report = {.store = answer->store,
                                .end_at_ms = clock_monotonic_ms() + LOOKING_MS_MAX};
        looks[i](&report, answer);
        arena_release(&report.arena);
        if (report.status.code != STATUS_BUSY) {
            status = report.status;
        }
    }
    return status;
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
