/*
 * Making plans and their queries, and what their keys cannot find.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_plan.h"

#include <sys/param.h>

#include "base/clock.h"
#include "base/text.h"
#include "catalogue/search_text.h"
#include "protocol/record_email.h"
#include "protocol/record_outcome.h"
#include "protocol/record_route.h"
#include "search_classes.h"
#include "store/alerts.h"

void search_query_add_key(struct record_query *query, const struct record_key *key)
{
    if (query->key_count < STORE_QUERY_KEYS_MAX) {
        query->loose[query->key_count] = record_key_may_be_missing(key->kind);
        query->older[query->key_count] = key->older;
        query->levels[query->key_count] =
            (uint8_t)key_row_level(key_row_get(key->kind), key->value);
        query->keys[query->key_count++] =
            (struct index_key){.kind = key->kind, .value = key->value};
    }
}

bool search_choice_is_key(const struct search_choice *choice)
{
    char buffer[RECORD_KEY_SIZE_MAX + 1];
    struct slice normal;
    return record_key_normalise(choice->kind, choice->text, buffer, &normal);
}

bool search_choice_is_decided(const struct search_choice *choice)
{
    return search_choice_is_key(choice) || (choice->kind == RECORD_KEY_DISPOSITION &&
                                            slice_is(choice->text, MESSAGE_REJECTED_MAIL));
}

_Static_assert(RECORD_NARROW_KEY_COUNT == STORE_NARROW_KEY_COUNT &&
                   MESSAGE_ROUTE_LEVEL == STORE_NARROW_KEY_LEVEL,
               "the store follows the keys of record_narrow_keys()");

/* The query's last key is that of this choice. */
static void narrow_last_key(struct record_query *query, const struct search_choice *choice,
                            struct arena *arena)
{
    struct record_key_list keys;
    record_narrow_keys(choice->kind, choice->text, arena, &keys);
    if (keys.count == 0) {
        return;
    }
    struct index_key *narrow = arena_alloc(arena, keys.count, sizeof *narrow);
    for (size_t i = 0; i < keys.count; i++) {
        narrow[i] = (struct index_key){.kind = keys.items[i].kind, .value = keys.items[i].value};
    }
    query->narrow[query->key_count - 1] = narrow;
}

struct record_query search_choice_query(const struct search_choice *choice, struct arena *arena)
{
    struct record_query query = {0};
    struct record_key_list keys;
    record_question(choice->kind, choice->text, arena, &keys);
    for (size_t i = 0; i < keys.count; i++) {
        search_query_add_key(&query, &keys.items[i]);
    }
    if (keys.count == 1) {
        narrow_last_key(&query, choice, arena);
    }
    return query;
}

void search_plan_add(struct search_plan *plan, struct search_term term)
{
    if (plan->terms.count < SEARCH_TERMS_MAX) {
        plan->terms.items[plan->terms.count++] = term;
    }
}

struct search_plan search_plan_all(struct period period, const char *counted)
{
    return (struct search_plan){.period = period, .counted = slice_of(counted)};
}

static bool wants(const struct search_terms *terms,
                  bool (*is_meant)(const struct search_choice *choice))
{
    bool found = false;
    for (size_t i = 0; i < terms->count; i++) {
        for (size_t k = 0; !terms->items[i].excludes && k < terms->items[i].count; k++) {
            found = found || is_meant(&terms->items[i].choices[k]);
        }
    }
    return found;
}

static bool is_result(const struct search_choice *choice, enum message_disposition wanted)
{
    enum message_disposition asked;
    return choice->kind == RECORD_KEY_DISPOSITION &&
           message_disposition_asked(choice->text, &asked) && asked == wanted;
}

/* A gateway's own bounces are much of what waits in its queue. */
static bool is_generated(const struct search_choice *choice)
{
    return search_choice_names_generated(choice) || is_result(choice, MESSAGE_PENDING);
}

static bool is_denied(const struct search_choice *choice)
{
    return is_result(choice, MESSAGE_REJECTED) ||
           (choice->kind == RECORD_KEY_CLASS &&
            (slice_ends(choice->text, "refused") || slice_ends(choice->text, "rejected")));
}

void search_plan_count(struct search_plan *plan, struct slice counted)
{
    plan->counted = counted;
    plan->counts_generated =
        slice_is(counted, RECORD_CLASS_MAIL) && wants(&plan->terms, is_generated);
    plan->hides_logins = search_plan_is_web(plan) && !wants(&plan->terms, is_denied);
}

/* Whether it asks for words, and at most excludes anything else. */
static bool asks_only_for_words(const struct search_terms *terms)
{
    size_t wanted = 0;
    size_t words = 0;
    for (size_t i = 0; i < terms->count; i++) {
        const struct search_term *term = &terms->items[i];
        for (size_t choice = 0; !term->excludes && choice < term->count; choice++) {
            wanted++;
            words += term->choices[choice].kind == RECORD_KEY_WORD;
        }
    }
    return words > 0 && words == wanted;
}

/* A request has the words of its user's name, so a caller's name would show her browsing. */
static struct status hide_requests(struct search_plan *plan, struct arena *arena)
{
    struct search_terms *terms = &plan->terms;
    if (terms->count == SEARCH_TERMS_MAX || !asks_only_for_words(terms)) {
        return OK;
    }
    const struct search_choice requests = {RECORD_KEY_CLASS, slice_of(RECORD_DIRECTION_WEB)};
    const struct status status = search_terms_add(terms, requests, arena);
    if (!failed(status)) {
        terms->items[terms->count - 1].excludes = true;
        plan->hides_requests = true;
    }
    return status;
}

void search_plan_show_requests(struct search_plan *plan)
{
    if (plan->hides_requests) {
        plan->terms.count--;
        plan->hides_requests = false;
    }
}

struct status search_plan_of(const struct rpc_search *search, struct arena *arena,
                             struct search_plan *out)
{
    *out = (struct search_plan){.period = period_through(search->since_ms, search->until_ms),
                                .serial = arena_copy(arena, search->serial)};
    struct status status = search_terms_of(search, arena, &out->terms);
    const struct period typed = search_terms_period(&out->terms, clock_now_ms());
    if (!failed(status) && period_is_empty(typed)) {
        return fail_as(STATUS_INVALID, CODED_SEARCH_PERIOD_REVERSED());
    }
    out->period = period_both(out->period, typed);
    if (!failed(status) && search->hide_browsing &&
        slice_equal(search->key, slice_of(SEARCH_KEY_QUERY))) {
        status = hide_requests(out, arena);
    }
    if (!failed(status)) {
        search_classes_follow_direction(&out->terms, arena);
    }
    return status;
}

bool search_plan_has(const struct search_plan *plan, const struct message_record *message)
{
    return period_has(plan->period, message_arrival_ms(message)) &&
           search_terms_match(&plan->terms, message);
}

struct record_query search_plan_query(const struct search_plan *plan,
                                      const struct record_query *keys)
{
    struct record_query query = keys != NULL ? *keys : (struct record_query){0};
    query.serial = plan->serial;
    query.since_ms = plan->period.from_ms;
    query.until_ms = period_last_ms(plan->period);
    return query;
}

bool search_plan_admits_appliance(const struct search_plan *plan,
                                  const struct message_record *message)
{
    return plan->serial.size == 0 || slice_equal(plan->serial, message->serial) ||
           (message_has_passed(message, plan->serial) && !search_plan_rules(plan).names_mid);
}

static bool needs_single_letters(const struct search_terms *terms)
{
    bool found = false;
    for (size_t i = 0; i < terms->count; i++) {
        for (size_t k = 0; k < terms->items[i].count; k++) {
            const struct search_choice *choice = &terms->items[i].choices[k];
            found = found || record_question_needs_letters(choice->kind, choice->text);
        }
    }
    return found;
}

uint64_t search_plan_key_level(const struct search_plan *plan)
{
    const uint64_t level = search_terms_key_level(&plan->terms);
    return level < RECORD_LINKS_LEVEL && needs_single_letters(&plan->terms) ? RECORD_LINKS_LEVEL
                                                                            : level;
}

/* ---- What keys cannot find ---- */

static uint64_t complete_level_of(struct search_choice choice)
{
    /* Older keys give stopped mail the class clean. */
    if (choice.kind == RECORD_KEY_CLASS && slice_ends(choice.text, "clean")) {
        return RECORD_STOPPED_LEVEL;
    }
    /* No domain is compared before the upgrade has ended. */
    if (choice.kind == RECORD_KEY_VERDICT &&
        slice_is_caseless(choice.text, SCAN_FINDING_LOOKALIKE)) {
        return LOOKALIKE_LEVEL;
    }
    return key_row_get(choice.kind)->complete_level;
}

/* A search reads the records that lack a key of a higher level, but a top list cannot. */
uint64_t search_plan_complete_level(const struct search_plan *plan, const struct key_row *ranked)
{
    uint64_t level = needs_single_letters(&plan->terms) ? RECORD_LINKS_LEVEL : 0;
    if (ranked != NULL) {
        level = MAX(level, ranked->level);
        level = MAX(level, ranked->complete_level);
    }
    for (size_t i = 0; i < plan->terms.count; i++) {
        const struct search_term *term = &plan->terms.items[i];
        for (size_t k = 0; k < term->count; k++) {
            level = MAX(level, complete_level_of(term->choices[k]));
        }
    }
    return level;
}

static bool asks_for(const struct search_plan *plan, const struct key_row *ranked,
                     bool (*is_meant)(enum record_key_kind kind))
{
    bool found = ranked != NULL && is_meant(ranked->kind);
    for (size_t i = 0; i < plan->terms.count; i++) {
        found = found || search_term_asks_for(&plan->terms.items[i], is_meant);
    }
    return found;
}

bool search_plan_needs_recipients(const struct search_plan *plan, const struct key_row *ranked)
{
    return !search_plan_is_web(plan) && asks_for(plan, ranked, search_key_is_recipient);
}

/* A part of a sender's address is looked up by a key that recipients or links give, too. */
static bool asks_for_sender_part(const struct search_term *term)
{
    bool found = false;
    for (size_t i = 0; i < term->count; i++) {
        const struct search_choice *choice = &term->choices[i];
        found = found || (choice->kind == RECORD_KEY_SENDER && !search_choice_is_key(choice));
    }
    return found;
}

struct search_plan search_plan_any_recipient(const struct search_plan *plan)
{
    struct search_plan wider = search_plan_all(plan->period, "");
    wider.serial = plan->serial;
    for (size_t i = 0; i < plan->terms.count; i++) {
        const struct search_term *term = &plan->terms.items[i];
        if (!search_term_asks_for(term, search_key_is_recipient) && !asks_for_sender_part(term)) {
            wider.terms.items[wider.terms.count++] = *term;
        }
    }
    return wider;
}
