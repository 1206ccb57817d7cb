/*
 * Looking for mail whose log lacks a header that was asked for.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_headers.h"

#include <ctype.h>

#include "base/text.h"
#include "catalogue/notes.h"
#include "catalogue/search_notes.h"
#include "message_sample.h"
#include "protocol/header_address.h"
#include "protocol/note_list.h"
#include "protocol/record_outcome.h"

/* ---- Headers of which only the domain is stored ---- */

static bool is_sender(enum record_key_kind kind)
{
    return kind == RECORD_KEY_SENDER;
}

/* An original leaves its headers to its copies. */
static bool lacks_from_address(const struct message_record *message, struct slice unused)
{
    (void)unused;
    return record_address_domain(header_address(message->from)).size == 0 &&
           !record_is_replaced(message);
}

/* Whether mail that has only this domain of a header fits all terms but the one at `index`. */
static bool has_domain_only(struct report *report, struct search_plan plan, size_t index,
                            struct search_choice domain)
{
    struct search_choice lacking = {RECORD_KEY_NOT_STORED, slice_of(NOT_STORED_REPLY_ADDRESS)};
    struct search_choice envelope = {RECORD_KEY_SENDER_DOMAIN, domain.text};
    struct search_term found = plan.terms.items[index];
    struct message_test test = {0};
    if (domain.kind == RECORD_KEY_FROM_DOMAIN) {
        test.fits = lacks_from_address;
        /* For `from:bob@a.example`, mail that ann@a.example has sent is Ann's. */
        if (search_term_asks_for(&found, is_sender)) {
            search_plan_add(
                &plan, (struct search_term){.excludes = true, .choices = &envelope, .count = 1});
        }
    } else {
        search_plan_add(&plan, (struct search_term){.choices = &lacking, .count = 1});
    }
    /* In a case, mail that one value finds is still missing from the number of another. */
    if (!plan.counts_each_value) {
        found.excludes = true;
        search_plan_add(&plan, found);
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

void search_headers_note_domains(struct report *report, const struct search_answer *answer)
{
    union list_of_rpc_note *notes = &answer->freshness->notes;
    if (store_key_level(report->store) < MESSAGE_ROUTE_LEVEL) {
        return;
    }
    const bool is_asked = answer->is_empty || search_answer_is_typed(answer);
    if (answer->freshness->lacks_reply_address) {
        note_reply_address(report, answer);
    } else if (is_asked) {
        const struct slice search =
            search_for_domains(report, answer->plan, RECORD_KEY_FROM, RECORD_KEY_REPLY_TO);
        if (search.size > 0) {
            note_list_add(notes, answer->arena, CODED_REPLY_DOMAIN_ONLY(search));
        }
    }
    if (is_asked) {
        const struct slice search =
            search_for_domains(report, answer->plan, RECORD_KEY_FROM, RECORD_KEY_FROM_DOMAIN);
        if (search.size > 0) {
            note_list_add(notes, answer->arena, CODED_FROM_DOMAIN_ONLY(search));
        }
    }
}

/* ---- Headers that are not logged ---- */

/* "Eva Klein" or "Klein". Beside the envelope sender, "eva" is the beginning of an address. */
static bool is_name(const struct search_term *term, struct slice text)
{
    const unsigned char first = *(const unsigned char *)text.data;
    if (slice_has(text, "@") || (slice_has(text, ".") && !slice_has(text, " "))) {
        return false;
    }
    return slice_has(text, " ") || !isascii(first) || isupper(first) ||
           !search_term_asks_for(term, is_sender);
}

/* The name of the header that the choice needs whole, or NULL. */
static const char *header_needed(const struct search_answer *answer, const struct search_term *term,
                                 struct search_choice choice)
{
    if (answer->is_watched && domain_of(choice, RECORD_KEY_REPLY_TO).size > 0) {
        return "Reply-To";
    }
    const bool needs_from = choice.kind == RECORD_KEY_FROM && choice.text.size > 0 &&
                            (is_name(term, choice.text) ||
                             (answer->is_watched && domain_of(choice, RECORD_KEY_FROM).size > 0));
    return needs_from ? "From" : NULL;
}

/* Most mail has no Reply-To. Its From then shows whether headers are logged. */
static bool has_header(const struct message_record *message, struct slice header)
{
    return slice_is(header, "Reply-To") && message->reply_to.size > 0
               ? slice_has(message->reply_to, "@")
               : message->from.size > 0;
}

/* A mail log names headers only in the line of a delivery. */
static bool is_delivered_without(const struct message_record *message, struct slice header)
{
    return message_disposition_is(message->disposition, MESSAGE_DELIVERED) &&
           !has_header(message, header);
}

static bool is_serial(enum record_key_kind kind)
{
    return kind == RECORD_KEY_SERIAL;
}

/* A watch waits for mail that may not have come yet, so all mail of its gateways is sampled. */
static bool is_unlogged(struct report *report, const struct search_answer *answer,
                        const struct search_term *asked, struct slice header)
{
    struct search_choice mail = {RECORD_KEY_CLASS, slice_of(RECORD_CLASS_MAIL)};
    struct search_plan plan = search_plan_all(answer->plan->period, "");
    plan.serial = answer->plan->serial;
    search_plan_add(&plan, (struct search_term){.choices = &mail, .count = 1});
    for (size_t i = 0; i < answer->plan->terms.count; i++) {
        const struct search_term *term = &answer->plan->terms.items[i];
        if (term != asked && (!answer->is_watched || search_term_asks_for(term, is_serial))) {
            search_plan_add(&plan, *term);
        }
    }
    const struct message_sample logged =
        message_sample_take(report, plan, (struct message_test){has_header, header});
    if (!logged.is_found) {
        return logged.count > 0 && report_goes_on(report);
    }
    return message_sample_take(report, plan, (struct message_test){is_delivered_without, header})
        .is_found;
}

void search_headers_note_unlogged(struct report *report, const struct search_answer *answer)
{
    if (search_plan_is_web(answer->plan) || !search_answer_is_typed(answer)) {
        return;
    }
    for (size_t i = 0; i < answer->plan->terms.count; i++) {
        const struct search_term *term = &answer->plan->terms.items[i];
        const char *header = NULL;
        for (size_t k = 0; header == NULL && !term->excludes && k < term->count; k++) {
            header = header_needed(answer, term, term->choices[k]);
        }
        if (header != NULL && is_unlogged(report, answer, term, slice_of(header))) {
            note_list_add(&answer->freshness->notes, answer->arena,
                          CODED_HEADER_NOT_LOGGED(header));
        }
    }
}
