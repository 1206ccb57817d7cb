/*
 * Comparing the results of single recipients with a search.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/search_results.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "protocol/delivery.h"
#include "protocol/record_making.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"

/* ---- Terms ---- */

bool search_key_is_recipient(enum record_key_kind kind)
{
    return kind == RECORD_KEY_RECIPIENT || kind == RECORD_KEY_RECIPIENT_DOMAIN ||
           kind == RECORD_KEY_MAILBOX || kind == RECORD_KEY_PARENT_DOMAIN;
}

bool search_key_is_tls(enum record_key_kind kind)
{
    return kind == RECORD_KEY_TLS_OUT || kind == RECORD_KEY_TLS_FAILURE;
}

bool search_key_is_result(enum record_key_kind kind)
{
    return kind == RECORD_KEY_DISPOSITION || kind == RECORD_KEY_REASON || search_key_is_tls(kind);
}

size_t search_results_values(enum record_key_kind kind, struct slice out[SEARCH_RESULT_VALUES_MAX])
{
    size_t count = 0;
    if (kind == RECORD_KEY_DISPOSITION) {
        for (; count < MESSAGE_DISPOSITION_COUNT; count++) {
            out[count] = slice_of(message_disposition_name((enum message_disposition)count));
        }
        return count;
    }
    const char *rest = key_row_get(kind)->example;
    while (*rest != '\0' && count < SEARCH_RESULT_VALUES_MAX) {
        const struct slice word = {rest, strcspn(rest, ", ")};
        if (!slice_equal(word, slice_of("or"))) {
            out[count++] = word;
        }
        rest += word.size + strspn(rest + word.size, ", ");
    }
    return count;
}

bool search_term_is_result(const struct search_term *term)
{
    return search_term_asks_for(term, search_key_is_result) &&
           !search_term_asks_for(term, search_key_is_recipient);
}

static bool is_recipient_term(const struct search_term *term)
{
    return !term->excludes && search_term_asks_for(term, search_key_is_recipient) &&
           !search_term_asks_for(term, search_key_is_result);
}

static bool is_person_term(const struct search_term *term)
{
    bool is_person = is_recipient_term(term);
    for (size_t i = 0; is_person && i < term->count; i++) {
        const struct search_choice *choice = &term->choices[i];
        is_person =
            key_row_get(choice->kind)->form != FORM_DOMAIN && !slice_begins(choice->text, "@");
    }
    return is_person;
}

bool search_term_excludes_result(const struct search_term *term)
{
    return term->excludes && search_term_is_result(term);
}

static bool is_choice(const struct search_choice *choice, enum record_key_kind kind,
                      const char *text)
{
    return choice->kind == kind && slice_equal(choice->text, slice_of(text));
}

static bool asks_for(const struct search_choice *choice, enum message_disposition wanted)
{
    enum message_disposition disposition;
    return choice->kind == RECORD_KEY_DISPOSITION &&
           message_disposition_asked(choice->text, &disposition) && disposition == wanted;
}

/* The classes `mail` and `web` tell kinds of records apart, and say nothing of what became of one. */
static bool is_outcome(const struct search_choice *choice)
{
    return key_row_get(choice->kind)->is_outcome &&
           !is_choice(choice, RECORD_KEY_CLASS, RECORD_CLASS_MAIL) &&
           !is_choice(choice, RECORD_KEY_CLASS, RECORD_DIRECTION_WEB);
}

bool search_choice_names_generated(const struct search_choice *choice)
{
    return is_choice(choice, RECORD_KEY_SENDER, RECORD_EMPTY_SENDER) ||
           (key_row_get(choice->kind)->is_outcome &&
            (slice_is(choice->text, DELIVERY_TERM_GENERATED) ||
             slice_is(choice->text, DELIVERY_TERM_NO_SENDER)));
}

/* A domain names nobody, and `address:` also stands for the sender to whom a bounce goes. */
static bool asks_for_generated(const struct search_term *term)
{
    bool names_recipient = true;
    bool names_mail = false;
    for (size_t i = 0; i < term->count; i++) {
        const struct search_choice *choice = &term->choices[i];
        names_recipient &= choice->kind == RECORD_KEY_RECIPIENT && !slice_begins(choice->text, "@");
        names_mail |= choice->kind == RECORD_KEY_MID || search_choice_names_generated(choice);
    }
    return !term->excludes && (names_recipient || names_mail);
}

static bool wants_generated(const struct search_terms *terms)
{
    for (size_t i = 0; i < terms->count; i++) {
        if (asks_for_generated(&terms->items[i])) {
            return true;
        }
    }
    return false;
}

bool search_terms_hide(const struct search_terms *terms, const struct message_record *message)
{
    return record_is_generated(message) && !wants_generated(terms);
}

struct result_rules search_results_rules(const struct search_terms *terms,
                                         const struct key_row *ranked)
{
    struct result_rules rules = {0};
    bool wants_originals = false;
    for (size_t i = 0; i < terms->count; i++) {
        const struct search_term *term = &terms->items[i];
        const bool is_result = search_term_is_result(term);
        rules.names_recipient |= is_recipient_term(term);
        rules.follows_person |= is_person_term(term);
        rules.names_result |= is_result;
        rules.excludes_result |= is_result && term->excludes;
        for (size_t k = 0; k < term->count; k++) {
            const struct search_choice *choice = &term->choices[k];
            rules.names_reason |= choice->kind == RECORD_KEY_REASON;
            rules.names_tls |= search_key_is_tls(choice->kind);
            rules.names_mid |= !term->excludes && choice->kind == RECORD_KEY_MID;
            rules.names_appliance |= !term->excludes && choice->kind == RECORD_KEY_SERIAL;
            rules.names_class |= !term->excludes && choice->kind == RECORD_KEY_CLASS;
            rules.may_repeat_rejection |= asks_for(choice, MESSAGE_REJECTED);
            rules.excludes_finding |= term->excludes && !is_result && is_outcome(choice);
            wants_originals |= !term->excludes && asks_for(choice, MESSAGE_SPLIT);
            rules.hides_generated |= !term->excludes && asks_for(choice, MESSAGE_DELIVERED);
        }
    }
    rules.hides_generated = rules.hides_generated && !wants_generated(terms);
    rules.may_repeat_rejection |= rules.names_reason || rules.excludes_result;
    if (wants_originals) {
        rules.may_repeat_rejection = rules.excludes_result = rules.excludes_finding = false;
    }
    if (ranked != NULL) {
        rules.names_recipient = rules.names_result = true;
        rules.names_tls |= search_key_is_tls(ranked->kind);
        rules.names_reason |= ranked->kind == RECORD_KEY_REASON;
    }
    rules.follows_person &= !rules.names_result;
    return rules;
}

/* ---- A term and the parts of a message ---- */

/* Some results share their key with others, as `deleted` does with `dropped`. The message tells them apart. */
static bool mark_choice(const struct search_choice *choice, const struct message_record *message,
                        union part_list parts, struct arena *arena, bool *marks)
{
    enum message_disposition stored;
    if (choice->kind == RECORD_KEY_DISPOSITION &&
        !message_disposition_parse(choice->text, &stored) &&
        !record_answers(message, choice->kind, choice->text)) {
        return false;
    }
    const struct part_question question = part_question_of(choice->kind, choice->text, arena);
    bool found = false;
    for (size_t i = 0; i < parts.count; i++) {
        if (record_part_answers(&parts.items[i], &question)) {
            marks[i] = found = true;
        }
    }
    return found;
}

/* A sender or a link may have the same name or domain as a recipient. */
static bool is_answered_by_others(const struct search_choice *choice, struct message_record message)
{
    message.recipients = (union codec_texts){0};
    message.outcomes = (union list_of_message_outcome){0};
    message.roster = (struct slice){0};
    return record_answers(&message, choice->kind, choice->text);
}

const bool *search_term_mark(const struct search_term *term, const struct message_record *message,
                             enum key_part kind, union part_list parts, struct arena *arena)
{
    bool *marks = arena_alloc(arena, parts.count, sizeof *marks);
    bool *is_marked = arena_alloc(arena, term->count, sizeof *is_marked);
    bool is_about_parts = false;
    for (size_t i = 0; i < term->count; i++) {
        is_marked[i] = (key_row_get(term->choices[i].kind)->parts & kind) != 0 &&
                       mark_choice(&term->choices[i], message, parts, arena, marks);
        is_about_parts |= is_marked[i];
    }
    for (size_t i = 0; is_about_parts && i < term->count; i++) {
        const struct search_choice *choice = &term->choices[i];
        const unsigned owners = key_row_get(choice->kind)->parts;
        if (!is_marked[i]) {
            is_about_parts = owners == kind || !record_answers(message, choice->kind, choice->text);
        } else if (kind == KEY_PART_RECIPIENT && owners != kind &&
                   search_key_is_recipient(choice->kind)) {
            is_about_parts = !is_answered_by_others(choice, *message);
        }
    }
    return is_about_parts ? marks : NULL;
}

/* ---- One message ---- */

static bool has_result(const struct record_part *recipient, enum message_disposition disposition)
{
    return record_part_has(
        recipient, (struct record_key){.kind = RECORD_KEY_DISPOSITION,
                                       .value = slice_of(message_disposition_name(disposition))});
}

/* An alias of unknown members may have other results too. */
static bool has_only_gone_on(const struct record_part *recipient)
{
    size_t count = 0;
    for (size_t i = 0; i < recipient->keys.count; i++) {
        count += recipient->keys.items[i].kind == RECORD_KEY_DISPOSITION;
    }
    return count == 1 && has_result(recipient, MESSAGE_SPLIT);
}

static struct result_match begin_match(const struct message_record *message, bool skips_split,
                                       struct arena *arena)
{
    struct result_match match = {
        .recipients = record_parts(message, KEY_PART_RECIPIENT, arena),
        .matches = !skips_split || !message_disposition_is(message->disposition, MESSAGE_SPLIT)};
    match.passes = arena_alloc(arena, match.recipients.count, sizeof *match.passes);
    for (size_t i = 0; i < match.recipients.count; i++) {
        match.passes[i] = !skips_split || !has_only_gone_on(&match.recipients.items[i]);
    }
    return match;
}

static void apply_result_term(struct result_match *match, const struct search_term *term,
                              const struct message_record *message, struct arena *arena)
{
    const bool *marks =
        search_term_mark(term, message, KEY_PART_RECIPIENT, match->recipients, arena);
    const bool holds = marks != NULL ? !term->excludes : search_term_matches(term, message);
    match->matches &= holds;
    for (size_t i = 0; i < match->recipients.count; i++) {
        match->passes[i] &= marks != NULL ? marks[i] != term->excludes : holds;
    }
}

/* Rule 1. False if the terms name nobody, and the match stays as it is. */
static bool apply_recipient_terms(struct result_match *match, const struct search_terms *terms,
                                  const struct message_record *message, struct arena *arena)
{
    bool names_any = false;
    bool all_pass = true;
    bool all_got_it = true;
    for (const struct search_term *term = terms->items; term < terms->items + terms->count;
         term++) {
        const bool *named =
            is_recipient_term(term)
                ? search_term_mark(term, message, KEY_PART_RECIPIENT, match->recipients, arena)
                : NULL;
        bool passes = named == NULL;
        bool got_it = named == NULL;
        for (size_t i = 0; named != NULL && i < match->recipients.count; i++) {
            passes |= named[i] && match->passes[i];
            got_it |= named[i] && match->passes[i] &&
                      has_result(&match->recipients.items[i], MESSAGE_DELIVERED);
        }
        names_any |= named != NULL;
        all_pass &= passes;
        all_got_it &= got_it;
    }
    if (names_any) {
        match->matches = all_pass;
        match->is_delivered = all_got_it;
    }
    return names_any;
}

struct result_match search_results_compare(const struct search_terms *terms,
                                           const struct message_record *message,
                                           struct arena *arena)
{
    struct result_match match =
        begin_match(message, search_results_rules(terms, NULL).excludes_result, arena);
    for (size_t i = 0; i < terms->count; i++) {
        if (search_term_is_result(&terms->items[i])) {
            apply_result_term(&match, &terms->items[i], message, arena);
        }
    }
    match.is_delivered = match.matches && message_has_disposition(message, MESSAGE_DELIVERED);
    if (message->outcomes.count > 1 && apply_recipient_terms(&match, terms, message, arena) &&
        !match.matches) {
        memset(match.passes, 0, match.recipients.count * sizeof *match.passes);
    }
    return match;
}

/* Whether only the copy would count, had the message no other recipient. A verdict that no copy inherited prevents that. */
static bool leaves_count_to_copies(struct message_record message)
{
    struct message_outcome copied = {.disposition =
                                         slice_of(message_disposition_name(MESSAGE_SPLIT))};
    message.outcomes = (union list_of_message_outcome){{&copied, 1}};
    message.recipient_count = 1;
    return record_is_replaced(&message);
}

bool search_results_count(const struct search_terms *terms, const struct message_record *message)
{
    if (!message_has_disposition(message, MESSAGE_SPLIT) ||
        !search_results_rules(terms, NULL).follows_person || !leaves_count_to_copies(*message)) {
        return true;
    }
    struct arena arena = {0};
    struct result_match match = begin_match(message, true, &arena);
    const bool counts = !apply_recipient_terms(&match, terms, message, &arena) || match.matches;
    arena_release(&arena);
    return counts;
}

static int compare_texts(const void *left, const void *right)
{
    return slice_compare(*(const struct slice *)left, *(const struct slice *)right);
}

/* The sorted addresses of the recipients who pass, or of the others. */
static union codec_texts list_addresses(struct result_match match, bool passes, struct arena *arena)
{
    union codec_texts list = {.items =
                                  arena_alloc(arena, match.recipients.count, sizeof *list.items)};
    for (size_t i = 0; i < match.recipients.count; i++) {
        const struct record_key_list keys = match.recipients.items[i].keys;
        size_t k = 0;
        while (k < keys.count && keys.items[k].kind != RECORD_KEY_RECIPIENT) {
            k++;
        }
        if (k < keys.count && match.passes[i] == passes) {
            list.items[list.count++] = keys.items[k].value;
        }
    }
    qsort(list.items, list.count, sizeof *list.items, compare_texts);
    return list;
}

union codec_texts search_results_gone_on(const struct message_record *message, struct arena *arena)
{
    if (!message_has_disposition(message, MESSAGE_SPLIT) || !leaves_count_to_copies(*message)) {
        return (union codec_texts){0};
    }
    const struct result_match match = begin_match(message, true, arena);
    const union codec_texts staying = list_addresses(match, true, arena);
    union codec_texts gone = list_addresses(match, false, arena);
    size_t count = 0;
    for (size_t i = 0; i < gone.count; i++) {
        gone.items[count] = gone.items[i];
        count += bsearch(&gone.items[i], staying.items, staying.count, sizeof *staying.items,
                         compare_texts) == NULL;
    }
    gone.count = count;
    return gone;
}

static bool is_appliance(enum record_key_kind kind)
{
    return kind == RECORD_KEY_SERIAL;
}

/* Whether the terms that name an appliance also hold without the message's earlier gateways. */
static bool is_at_named_appliance(const struct search_terms *terms,
                                  const struct message_record *message)
{
    struct message_record alone = *message;
    alone.relations.count = 0;
    for (size_t i = 0; message_count_relations(message, MESSAGE_HANDED_BY) > 0 && i < terms->count;
         i++) {
        const struct search_term *term = &terms->items[i];
        if (!term->excludes && search_term_asks_for(term, is_appliance) &&
            !search_term_matches(term, &alone)) {
            return false;
        }
    }
    return true;
}

bool search_results_match(const struct search_terms *terms, const struct message_record *message)
{
    const struct result_rules rules = search_results_rules(terms, NULL);
    if ((rules.hides_generated && record_is_generated(message)) ||
        (rules.names_mid && rules.names_appliance && !is_at_named_appliance(terms, message))) {
        return false;
    }
    if (rules.excludes_finding && message_is_uncounted_original(message)) {
        return false;
    }
    if (rules.excludes_result && message_is_uncounted_original(message) &&
        !message_has_disposition(message, MESSAGE_REJECTED)) {
        return false;
    }
    if (!rules.names_result) {
        return !rules.names_class || message_is_uncounted_original(message) ||
               search_results_count(terms, message);
    }
    struct arena arena = {0};
    const bool found = search_results_compare(terms, message, &arena).matches;
    arena_release(&arena);
    return found;
}

bool search_terms_match_others(const struct search_terms *terms,
                               const struct message_record *message)
{
    for (size_t i = 0; i < terms->count; i++) {
        if (!search_term_is_result(&terms->items[i]) &&
            !search_term_matches(&terms->items[i], message)) {
            return false;
        }
    }
    return true;
}

bool search_terms_match(const struct search_terms *terms, const struct message_record *message)
{
    return search_terms_match_others(terms, message) && search_results_match(terms, message);
}

bool search_results_is_delivered(const struct search_terms *terms,
                                 const struct message_record *message)
{
    struct arena arena = {0};
    const bool found = search_results_compare(terms, message, &arena).is_delivered;
    arena_release(&arena);
    return found;
}
