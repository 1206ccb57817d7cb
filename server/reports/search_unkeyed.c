/*
 * Each look turns one term into an exclusion, and asks for the mail that lacks its key instead.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_unkeyed.h"

#include <string.h>

#include "base/array.h"
#include "catalogue/search_notes.h"
#include "protocol/header_address.h"
#include "protocol/note_list.h"
#include "search/search_archive.h"
#include "search_count.h"

/* For reading messages whose keys do not decide. */
#define READING_MS_MAX 100U

/* A list of indicators has one answer for a thousand plans, and needs each note once. */
static bool has_note(const struct search_answer *answer, const char *code)
{
    bool found = false;
    for (size_t i = 0; i < answer->freshness->notes.count; i++) {
        found |= slice_equal(answer->freshness->notes.items[i].code, slice_of(code));
    }
    return found;
}

static void add_note(const struct search_answer *answer, const struct coded_draft *note)
{
    note_list_add(&answer->freshness->notes, answer->arena, note);
}

/* ---- Directions ---- */

/* "spam" for "incoming spam", and "mail" for "incoming". Empty if the choice has no direction. */
static struct slice without_direction(struct search_choice choice)
{
    const size_t size = strlen("incoming");
    const struct slice first = slice_cut(choice.text, size);
    if (choice.kind != RECORD_KEY_CLASS ||
        (!slice_equal(first, slice_of("incoming")) && !slice_equal(first, slice_of("outgoing")))) {
        return (struct slice){0};
    }
    return choice.text.size == size ? slice_of(RECORD_CLASS_MAIL)
                                    : (struct slice){(const char *)choice.text.data + size + 1,
                                                     choice.text.size - size - 1};
}

/* Any `tls_in`: the gateway's own mail has none, and no direction either. Nor has a scan without its message. */
static struct search_term any_arrival(struct arena *arena)
{
    static const char *const terms[] = {"none", "ssl", "1.0",   "1.1",
                                        "1.2",  "1.3", "other", "not_logged"};
    struct search_term term = {.count = COUNT(terms)};
    term.choices = arena_alloc(arena, term.count, sizeof *term.choices);
    for (size_t i = 0; i < term.count; i++) {
        term.choices[i] = (struct search_choice){RECORD_KEY_TLS_IN, slice_of(terms[i])};
    }
    return term;
}

static void note_direction(struct report *report, const struct search_answer *answer, size_t index)
{
    const struct search_term *term = &answer->plan->terms.items[index];
    struct search_term classes = {
        .choices = arena_alloc(&report->arena, term->count, sizeof *term->choices)};
    for (size_t i = 0; !term->excludes && i < term->count; i++) {
        const struct slice class = without_direction(term->choices[i]);
        if (class.size > 0) {
            classes.choices[classes.count++] = (struct search_choice){RECORD_KEY_CLASS, class};
        }
    }
    if (classes.count == 0 || answer->plan->terms.count + 3 > SEARCH_TERMS_MAX) {
        return;
    }
    /* An aborted reception ends before the gateway chooses a direction. */
    struct search_choice known[] = {{RECORD_KEY_CLASS, slice_of("incoming")},
                                    {RECORD_KEY_CLASS, slice_of("outgoing")},
                                    {RECORD_KEY_DISPOSITION, slice_of("aborted")}};
    struct search_plan missed = *answer->plan;
    missed.terms.items[index].excludes = true;
    search_plan_add(&missed, classes);
    search_plan_add(&missed, any_arrival(&report->arena));
    search_plan_add(
        &missed, (struct search_term){.excludes = true, .choices = known, .count = COUNT(known)});
    if (search_count(report, &missed, READING_MS_MAX).count > 0 ||
        search_archive_may_have(answer->reach, &missed)) {
        add_note(answer, CODED_DIRECTION_NOT_LOGGED());
    }
}

/* ---- Limits of a record ---- */

static bool is_link(enum record_key_kind kind)
{
    return kind == RECORD_KEY_URL || kind == RECORD_KEY_DOMAIN || kind == RECORD_KEY_PARENT_DOMAIN;
}

static bool is_file(enum record_key_kind kind)
{
    return kind == RECORD_KEY_FILE || kind == RECORD_KEY_EXTENSION || kind == RECORD_KEY_SHA256;
}

/* At least so many messages lack `fact`, and fit all terms but the one at `index`. */
static uint64_t count_cut(struct report *report, const struct search_answer *answer, size_t index,
                          const char *fact)
{
    struct search_choice cut = {RECORD_KEY_NOT_STORED, slice_of(fact)};
    struct search_plan missed = *answer->plan;
    missed.terms.items[index] = (struct search_term){.choices = &cut, .count = 1};
    const struct search_count found = search_count(report, &missed, READING_MS_MAX);
    if (found.count > 0) {
        return found.count;
    }
    return search_archive_may_have(answer->reach, &missed) ? 1 : 0;
}

/* Mail with too many links or pictures arrives every day, so only "not seen" is put in doubt. */
static void note_cut(struct report *report, const struct search_answer *answer, size_t index)
{
    const struct search_term *term = &answer->plan->terms.items[index];
    if (!answer->is_empty || term->excludes ||
        store_key_level(report->store) < RECORD_ANSWERS_LEVEL) {
        return;
    }
    if (search_term_asks_for(term, is_link) && !has_note(answer, CODE_LINKS_CUT)) {
        const uint64_t count = count_cut(report, answer, index, NOT_STORED_LINKS);
        if (count > 0) {
            add_note(answer, CODED_LINKS_CUT(count));
        }
    }
    if (search_term_asks_for(term, is_file) && !has_note(answer, CODE_FILES_CUT)) {
        const uint64_t count = count_cut(report, answer, index, NOT_STORED_FILES);
        if (count > 0) {
            add_note(answer, CODED_FILES_CUT(count));
        }
    }
}

/* ---- Documents of earlier releases ---- */

static void note_targets(const struct search_answer *answer, const struct search_plan *missed)
{
    if (!has_note(answer, CODE_ARCHIVE_LACKS_TARGETS) &&
        search_archive_may_lack_targets(answer->reach, missed)) {
        add_note(answer, CODED_ARCHIVE_LACKS_TARGETS());
    }
}

static void note_senders(const struct search_answer *answer, const struct search_plan *missed)
{
    if (!has_note(answer, CODE_ARCHIVE_LACKS_SENDERS) &&
        search_archive_may_lack_senders(answer->reach, missed)) {
        add_note(answer, CODED_ARCHIVE_LACKS_SENDERS());
    }
}

static void note_archived(struct report *report, const struct search_answer *answer, size_t index)
{
    const struct search_term *term = &answer->plan->terms.items[index];
    struct search_plan missed = *answer->plan;
    missed.terms.items[index].excludes = true;
    if (search_term_asks_for(term, is_link)) {
        note_targets(answer, &missed);
    }
    /* A tag leaves the sender's domain as it is. */
    struct search_term domains = {
        .choices = arena_alloc(&report->arena, term->count, sizeof *term->choices)};
    for (size_t i = 0; i < term->count; i++) {
        const struct search_choice *choice = &term->choices[i];
        if (choice->kind == RECORD_KEY_SENDER && search_choice_is_key(choice)) {
            domains.choices[domains.count++] = (struct search_choice){
                RECORD_KEY_SENDER_DOMAIN, record_address_domain(header_in_brackets(choice->text))};
        }
    }
    if (domains.count > 0) {
        search_plan_add(&missed, domains);
        note_senders(answer, &missed);
    }
}

/* ---- All of them ---- */

void search_unkeyed_note(struct report *report, const struct search_answer *answer)
{
    const struct search_plan *plan = answer->plan;
    if (search_archive_scope(plan) == ARCHIVE_WEB) {
        return;
    }
    for (size_t i = 0; i < plan->terms.count; i++) {
        note_cut(report, answer, i);
        note_direction(report, answer, i);
    }
    for (size_t i = 0; i < plan->terms.count; i++) {
        note_archived(report, answer, i);
    }
    if (answer->ranked != NULL && is_link(answer->ranked->kind)) {
        note_targets(answer, plan);
    }
    if (answer->ranked != NULL && answer->ranked->kind == RECORD_KEY_SENDER) {
        note_senders(answer, plan);
    }
}
