/*
 * Comparing the results of single recipients with a search.
 *
 * A result is a word of bits: for a delivery's disposition, its reason and its delivery_terms(). Each result term
 * becomes the bits that satisfy it, so a mailing costs one comparison of words for each recipient and term.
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

#define ANY_RESULT UINT64_MAX
#define DISPOSITION_BIT(disposition) (UINT64_C(1) << (unsigned)(disposition))
#define ANY_DISPOSITION (DISPOSITION_BIT(MESSAGE_DISPOSITION_COUNT) - 1)

/* ---- Terms ---- */

bool search_key_is_recipient(enum record_key_kind kind)
{
    return kind == RECORD_KEY_RECIPIENT || kind == RECORD_KEY_RECIPIENT_DOMAIN ||
           kind == RECORD_KEY_MAILBOX || kind == RECORD_KEY_PARENT_DOMAIN;
}

bool search_key_is_result(enum record_key_kind kind)
{
    return kind == RECORD_KEY_DISPOSITION || kind == RECORD_KEY_REASON ||
           kind == RECORD_KEY_TLS_OUT;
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

static bool is_result_term(const struct search_term *term)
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
    return term->excludes && is_result_term(term);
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
        const bool is_result = is_result_term(term);
        rules.names_recipient |= is_recipient_term(term);
        rules.follows_person |= is_person_term(term);
        rules.names_result |= is_result;
        rules.excludes_result |= is_result && term->excludes;
        for (size_t k = 0; k < term->count; k++) {
            const struct search_choice *choice = &term->choices[k];
            rules.names_reason |= choice->kind == RECORD_KEY_REASON;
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
        rules.names_recipient |= search_key_is_recipient(ranked->kind);
        rules.names_result |= search_key_is_result(ranked->kind);
        rules.names_reason |= ranked->kind == RECORD_KEY_REASON;
    }
    rules.follows_person &= !rules.names_result;
    return rules;
}

/* ---- Results as bits ---- */

static uint64_t disposition_bit(struct slice name)
{
    enum message_disposition disposition = MESSAGE_PENDING;
    (void)message_disposition_parse(name, &disposition);
    return DISPOSITION_BIT(disposition);
}

/* The bit of a value of the key `reason` or `delivery`; 0 for any other text. */
static uint64_t term_bit(enum record_key_kind kind, struct slice value)
{
    struct slice all[SEARCH_RESULT_VALUES_MAX];
    const size_t count = value.size > 0 ? search_results_values(kind, all) : 0;
    const size_t first =
        MESSAGE_DISPOSITION_COUNT + (kind == RECORD_KEY_REASON ? 0 : SEARCH_RESULT_VALUES_MAX);
    for (size_t i = 0; i < count; i++) {
        if (slice_equal(all[i], value)) {
            return UINT64_C(1) << (first + i);
        }
    }
    return 0;
}

static uint64_t bits_of_delivery(const struct delivery *delivery)
{
    const char *reason = message_outcome_reason(delivery->record, &delivery->outcome);
    const char *terms[DELIVERY_TERMS_MAX];
    const size_t count = delivery_terms(delivery, terms);
    uint64_t bits = disposition_bit(delivery->outcome.disposition) |
                    term_bit(RECORD_KEY_REASON, slice_of(reason));
    for (size_t i = 0; i < count; i++) {
        bits |= term_bit(RECORD_KEY_DELIVERY, slice_of(terms[i]));
    }
    return bits;
}

/* The results with which a recipient of this message answers the choice. */
static uint64_t bits_of_choice(const struct message_record *message,
                               const struct search_choice *choice)
{
    enum message_disposition disposition;
    if (!record_answers(message, choice->kind, choice->text)) {
        return 0;
    }
    if (message->outcomes.count <= 1) {
        return ANY_RESULT;
    }
    if (choice->kind == RECORD_KEY_REASON) {
        return term_bit(RECORD_KEY_REASON, choice->text);
    }
    if (choice->kind == RECORD_KEY_TLS_OUT &&
        message_disposition_is(message->disposition, MESSAGE_PARTIAL)) {
        return DISPOSITION_BIT(MESSAGE_DELIVERED);
    }
    /* These are true of a whole message. */
    if (choice->kind != RECORD_KEY_DISPOSITION || asks_for(choice, MESSAGE_PARTIAL) ||
        is_choice(choice, RECORD_KEY_DISPOSITION, DELIVERY_TERM_DISARMED)) {
        return ANY_RESULT;
    }
    return message_disposition_asked(choice->text, &disposition)
               ? DISPOSITION_BIT(disposition)
               : term_bit(RECORD_KEY_DELIVERY, choice->text);
}

/* ---- One message ---- */

struct recipient {
    struct slice address;
    uint64_t result;
};

/* A copy may get further requirements. */
struct comparison {
    const struct search_terms *terms;
    const struct message_record *message;
    struct recipient *recipients;
    size_t count;
    /* A result needs a bit of each. Beside the terms, there is space for a row's value and for its delivery. */
    uint64_t required[SEARCH_TERMS_MAX + 2];
    size_t required_count;
    uint64_t excluded;
    bool skips_split;
};

/* Each delivery stands under each of its addresses. An alias of unknown members has all their possible results. */
static void list_recipients(struct comparison *comparison, struct arena *arena)
{
    const union delivery_list list = record_deliveries(comparison->message, 0, arena);
    size_t count_max = list.count + comparison->message->recipients.count;
    for (size_t i = 0; i < list.count; i++) {
        count_max += list.items[i].aliases.count;
    }
    struct recipient *all = arena_alloc(arena, count_max, sizeof *all);
    union codec_texts possible = {0};
    uint64_t shared = 0;
    for (size_t i = 0; i < list.count; i++) {
        const struct delivery *delivery = &list.items[i];
        const uint64_t result = bits_of_delivery(delivery);
        all[comparison->count++] = (struct recipient){delivery->outcome.recipient, result};
        for (size_t k = 0; k < delivery->aliases.count; k++) {
            all[comparison->count++] = (struct recipient){delivery->aliases.items[k], result};
        }
        if (delivery->possible_aliases.count > 0) {
            possible = delivery->possible_aliases;
            shared |= result;
        }
    }
    for (size_t i = 0; i < possible.count; i++) {
        all[comparison->count++] = (struct recipient){possible.items[i], shared};
    }
    comparison->recipients = all;
}

static struct comparison compare(const struct search_terms *terms,
                                 const struct message_record *message, struct arena *arena)
{
    const struct result_rules rules = search_results_rules(terms, NULL);
    struct comparison comparison = {
        .terms = terms, .message = message, .skips_split = rules.excludes_result};
    for (size_t i = 0; i < terms->count; i++) {
        const struct search_term *term = &terms->items[i];
        uint64_t bits = 0;
        if (!is_result_term(term)) {
            continue;
        }
        for (size_t k = 0; k < term->count; k++) {
            bits |= bits_of_choice(message, &term->choices[k]);
        }
        if (term->excludes) {
            comparison.excluded |= bits;
        } else {
            comparison.required[comparison.required_count++] = bits;
        }
    }
    list_recipients(&comparison, arena);
    return comparison;
}

static struct comparison require(struct comparison comparison, enum record_key_kind kind,
                                 struct slice value)
{
    const struct search_choice choice = {.kind = kind, .text = value};
    comparison.required[comparison.required_count++] = bits_of_choice(comparison.message, &choice);
    return comparison;
}

static bool passes(const struct comparison *comparison, uint64_t result)
{
    for (size_t i = 0; i < comparison->required_count; i++) {
        if ((result & comparison->required[i]) == 0) {
            return false;
        }
    }
    return (result & comparison->excluded) == 0 &&
           !(comparison->skips_split &&
             (result & ANY_DISPOSITION) == DISPOSITION_BIT(MESSAGE_SPLIT));
}

static struct message_record without_recipients(struct message_record message)
{
    message.recipients = (union codec_texts){0};
    message.outcomes = (union list_of_message_outcome){0};
    message.roster = (struct slice){0};
    return message;
}

/* Whether only a recipient of the message can answer the term. */
static bool needs_recipient(const struct search_term *term, const struct message_record *message)
{
    const struct message_record rest = without_recipients(*message);
    bool needs = is_recipient_term(term);
    for (size_t i = 0; needs && i < term->count; i++) {
        const struct search_choice *choice = &term->choices[i];
        needs = !record_answers(search_key_is_recipient(choice->kind) ? &rest : message,
                                choice->kind, choice->text);
    }
    return needs;
}

static bool names_any(const struct search_term *term, union codec_texts addresses)
{
    const struct message_record alone = {.recipients = addresses};
    bool found = false;
    for (size_t i = 0; addresses.count > 0 && !found && i < term->count; i++) {
        const struct search_choice *choice = &term->choices[i];
        found = search_key_is_recipient(choice->kind) &&
                record_answers(&alone, choice->kind, choice->text);
    }
    return found;
}

/* The addresses are compared as many at a time as a record lists. */
static bool has_passing_recipient(const struct comparison *comparison,
                                  const struct search_term *term)
{
    struct slice addresses[MESSAGE_RECIPIENTS_MAX];
    union codec_texts passing = {.items = addresses};
    bool found = false;
    for (size_t i = 0; !found && i < comparison->count; i++) {
        if (passes(comparison, comparison->recipients[i].result)) {
            addresses[passing.count++] = comparison->recipients[i].address;
        }
        if (passing.count == MESSAGE_RECIPIENTS_MAX) {
            found = names_any(term, passing);
            passing.count = 0;
        }
    }
    return found || names_any(term, passing);
}

enum named { NAMED_NOBODY, NAMED_PASS, NAMED_FAIL };

static enum named judge_named(const struct comparison *comparison)
{
    enum named named = NAMED_NOBODY;
    for (size_t i = 0; named != NAMED_FAIL && i < comparison->terms->count; i++) {
        const struct search_term *term = &comparison->terms->items[i];
        if (needs_recipient(term, comparison->message)) {
            named = has_passing_recipient(comparison, term) ? NAMED_PASS : NAMED_FAIL;
        }
    }
    return named;
}

static bool matches(const struct comparison *comparison)
{
    const struct message_record *message = comparison->message;
    const enum named named = message->outcomes.count > 1 ? judge_named(comparison) : NAMED_NOBODY;
    if (named != NAMED_NOBODY) {
        return named == NAMED_PASS;
    }
    /* A choice has bits only if the message answers it. */
    return passes(comparison, ANY_RESULT) &&
           !(comparison->skips_split &&
             message_disposition_is(message->disposition, MESSAGE_SPLIT));
}

static bool is_delivered(const struct comparison *comparison)
{
    const struct comparison delivered = require(
        *comparison, RECORD_KEY_DISPOSITION, slice_of(message_disposition_name(MESSAGE_DELIVERED)));
    return matches(&delivered);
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
    struct comparison comparison = {.terms = terms, .message = message, .skips_split = true};
    list_recipients(&comparison, &arena);
    const bool counts = judge_named(&comparison) != NAMED_FAIL;
    arena_release(&arena);
    return counts;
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
    const struct comparison comparison = compare(terms, message, &arena);
    const bool found = matches(&comparison);
    arena_release(&arena);
    return found;
}

static bool matches_other_terms(const struct search_terms *terms,
                                const struct message_record *message)
{
    for (size_t i = 0; i < terms->count; i++) {
        if (!is_result_term(&terms->items[i]) && !search_term_matches(&terms->items[i], message)) {
            return false;
        }
    }
    return true;
}

bool search_terms_match(const struct search_terms *terms, const struct message_record *message)
{
    return matches_other_terms(terms, message) && search_results_match(terms, message);
}

bool search_results_is_delivered(const struct search_terms *terms,
                                 const struct message_record *message)
{
    struct arena arena = {0};
    const struct comparison comparison = compare(terms, message, &arena);
    const bool found = is_delivered(&comparison);
    arena_release(&arena);
    return found;
}

/* ---- Rows of a top list ---- */

struct row_list {
    enum record_key_kind kind;
    struct arena *arena;
    /* Of struct result_row. */
    struct buffer rows;
};

static void add_rows_of(struct row_list *list, const struct message_record *record, bool delivered)
{
    struct arena scratch = {0};
    struct record_key_list keys;
    record_keys(record, &scratch, &keys);
    for (size_t i = 0; i < keys.count; i++) {
        const struct record_key *key = &keys.items[i];
        if (key->kind == list->kind && !slice_equal(key->value, slice_of(RECORD_KEY_OVERFLOW))) {
            const struct result_row row = {arena_copy(list->arena, key->value), delivered};
            buffer_append(&list->rows, &row, sizeof row);
        }
    }
    arena_release(&scratch);
}

static void add_recipient_rows(struct row_list *list, const struct comparison *comparison)
{
    if (judge_named(comparison) == NAMED_FAIL) {
        return;
    }
    for (size_t i = 0; i < comparison->count; i++) {
        struct recipient *recipient = &comparison->recipients[i];
        if (passes(comparison, recipient->result)) {
            add_rows_of(list, &(struct message_record){.recipients = {{&recipient->address, 1}}},
                        (recipient->result & DISPOSITION_BIT(MESSAGE_DELIVERED)) != 0);
        }
    }
    /* Senders and links have domains, too. */
    if (list->kind == RECORD_KEY_PARENT_DOMAIN && matches(comparison)) {
        const struct message_record rest = without_recipients(*comparison->message);
        add_rows_of(list, &rest, is_delivered(comparison));
    }
}

static void add_result_rows(struct row_list *list, const struct comparison *comparison)
{
    struct record_key_list keys;
    record_keys(comparison->message, list->arena, &keys);
    for (size_t i = 0; i < keys.count; i++) {
        if (keys.items[i].kind != list->kind) {
            continue;
        }
        const struct comparison narrowed = require(*comparison, list->kind, keys.items[i].value);
        if (matches(&narrowed)) {
            const struct result_row row = {keys.items[i].value, is_delivered(&narrowed)};
            buffer_append(&list->rows, &row, sizeof row);
        }
    }
}

/* Of equal values, a delivered one comes first. */
static int compare_rows(const void *left, const void *right)
{
    const struct result_row *l = left;
    const struct result_row *r = right;
    const int order = slice_compare(l->value, r->value);
    return order != 0 ? order : (int)r->is_delivered - (int)l->is_delivered;
}

static struct codec_list copy_distinct(struct row_list *list)
{
    struct result_row *all = (void *)list->rows.data;
    const size_t count = list->rows.size / sizeof *all;
    if (count == 0) {
        return (struct codec_list){0};
    }
    struct result_row *distinct = arena_alloc(list->arena, count, sizeof *distinct);
    struct codec_list out = {.items = distinct};
    qsort(all, count, sizeof *all, compare_rows);
    for (size_t i = 0; i < count; i++) {
        if (i == 0 || !slice_equal(all[i].value, all[i - 1].value)) {
            distinct[out.count++] = all[i];
        }
    }
    return out;
}

struct codec_list search_results_rows(const struct search_terms *terms,
                                      const struct message_record *message,
                                      enum record_key_kind kind, struct arena *arena)
{
    if (!matches_other_terms(terms, message)) {
        return (struct codec_list){0};
    }
    struct row_list list = {.kind = kind, .arena = arena};
    const struct comparison comparison = compare(terms, message, arena);
    if (search_key_is_result(kind)) {
        add_result_rows(&list, &comparison);
    } else {
        add_recipient_rows(&list, &comparison);
    }
    const struct codec_list rows = copy_distinct(&list);
    buffer_release(&list.rows);
    return rows;
}
