/*
 * Branches of a search, and what its keys cannot find.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_plan.h"

#include <sys/param.h>

#include "base/clock.h"
#include "catalogue/search_text.h"
#include "search_classes.h"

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

static bool is_broad(const struct search_term *term)
{
    bool found = false;
    for (size_t i = 0; i < term->count; i++) {
        found = found || key_row_get(term->choices[i].kind)->is_broad;
    }
    return found;
}

/* Mark the broad or the narrow terms that are looked up. Returns the new number of branches. */
static size_t choose_terms(const struct search_terms *terms, bool broad, size_t count,
                           bool is_chosen[SEARCH_TERMS_MAX])
{
    for (size_t i = 0; i < terms->count; i++) {
        const struct search_term *term = &terms->items[i];
        if (!term->excludes && is_broad(term) == broad &&
            (count == 1 || term->count == 1 || count * term->count <= SEARCH_BRANCHES_MAX)) {
            is_chosen[i] = true;
            count *= term->count;
        }
    }
    return count;
}

/* The branch's number has one digit for each chosen term, in the base of its choices. */
static void choose_choices(const struct search_terms *terms, const bool is_chosen[SEARCH_TERMS_MAX],
                           size_t number, struct search_branch *branch)
{
    for (size_t i = 0; i < terms->count; i++) {
        if (is_chosen[i]) {
            branch->chosen[i] = &terms->items[i].choices[number % terms->items[i].count];
            number /= terms->items[i].count;
        }
    }
}

static void add_key_at(struct record_query *query, const struct record_key_list *keys, size_t index)
{
    if (index < keys->count) {
        search_query_add_key(query, &keys->items[index]);
    }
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

/* The first key of each choice, and then as many of the others as a query takes. */
static void add_keys(struct search_branch *branch, size_t term_count, struct arena *arena)
{
    struct record_key_list keys[SEARCH_TERMS_MAX] = {0};
    struct record_query *query = &branch->keys;
    for (size_t i = 0; i < term_count; i++) {
        const struct search_choice *choice = branch->chosen[i];
        if (choice != NULL) {
            record_question(choice->kind, choice->text, arena, &keys[i]);
        }
        if (keys[i].count > 0 && query->key_count < STORE_QUERY_KEYS_MAX) {
            branch->is_sure[i] = search_choice_is_key(choice);
            search_query_add_key(query, &keys[i].items[0]);
            narrow_last_key(query, choice, arena);
        }
    }
    for (size_t key = 1; key < STORE_QUERY_KEYS_MAX; key++) {
        for (size_t i = 0; i < term_count; i++) {
            add_key_at(query, &keys[i], key);
        }
    }
}

void search_plan_add(struct search_plan *plan, struct search_term term)
{
    if (plan->terms.count < SEARCH_TERMS_MAX) {
        plan->terms.items[plan->terms.count++] = term;
    }
}

void search_plan_branch(struct search_plan *plan, struct arena *arena)
{
    const struct search_terms *terms = &plan->terms;
    bool is_chosen[SEARCH_TERMS_MAX] = {0};
    const size_t narrow_count = choose_terms(terms, false, 1, is_chosen);
    plan->branch_count = choose_terms(terms, true, narrow_count, is_chosen);
    struct search_branch *branches = arena_alloc(arena, plan->branch_count, sizeof *branches);
    for (size_t number = 0; number < plan->branch_count; number++) {
        choose_choices(terms, is_chosen, number, &branches[number]);
        add_keys(&branches[number], terms->count, arena);
    }
    plan->branches = branches;
}

struct search_plan search_plan_all(struct period period, const char *counted)
{
    static const struct search_branch without_keys;
    return (struct search_plan){.period = period,
                                .counted = slice_of(counted),
                                .branches = &without_keys,
                                .branch_count = 1};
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
        search_plan_branch(out, arena);
    }
    return status;
}

struct record_query search_plan_query(const struct search_plan *plan,
                                      const struct search_branch *branch)
{
    struct record_query query = branch != NULL ? branch->keys : (struct record_query){0};
    query.serial = plan->serial;
    query.since_ms = plan->period.from_ms;
    query.until_ms = period_last_ms(plan->period);
    return query;
}

bool search_plan_answers(const struct search_plan *plan, const struct search_branch *branch,
                         const struct message_story *story, bool has_keys)
{
    bool answers = true;
    for (size_t i = 0; i < plan->terms.count && answers; i++) {
        const struct search_choice *choice = branch->chosen[i];
        if (choice == NULL) {
            answers = search_term_excludes_result(&plan->terms.items[i]) ||
                      search_term_matches(&plan->terms.items[i], &story->whole);
            continue;
        }
        bool may_have_changed = key_row_get(choice->kind)->may_change && story->revision_count > 1;
        answers = (branch->is_sure[i] && has_keys && !may_have_changed) ||
                  record_answers(&story->whole, choice->kind, choice->text);
    }
    return answers && search_results_match(&plan->terms, &story->whole);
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

/* The level of keys from which the answer lacks nothing. A search reads the records that lack a key of a higher
 * level, but a top list cannot. */
static uint64_t complete_level(const struct search_plan *plan, const struct key_row *ranked)
{
    uint64_t level = needs_single_letters(&plan->terms) ? RECORD_LINKS_LEVEL : 0;
    if (ranked != NULL) {
        level = MAX(level, ranked->level);
        level = MAX(level, ranked->complete_level);
    }
    for (size_t i = 0; i < plan->terms.count; i++) {
        const struct search_term *term = &plan->terms.items[i];
        for (size_t k = 0; k < term->count; k++) {
            level = MAX(level, key_row_get(term->choices[k].kind)->complete_level);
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

/* Whether a message with an overflow of recipients has those keys of the branch that no recipient
 * could have given it. `branch` may be NULL. */
static struct status find_overflow(const struct search_plan *plan,
                                   const struct search_branch *branch, struct store *store,
                                   bool *out)
{
    struct record_query query = search_plan_query(plan, NULL);
    struct arena arena = {0};
    struct codec_list found = {0};
    struct status status = OK;
    query.newest_only = true;
    query.keys[query.key_count++] =
        (struct index_key){.kind = RECORD_KEY_RECIPIENT, .value = slice_of(RECORD_KEY_OVERFLOW)};
    for (size_t i = 0; branch != NULL && i < branch->keys.key_count; i++) {
        const struct record_key key = {.kind = (enum record_key_kind)branch->keys.keys[i].kind,
                                       .value = branch->keys.keys[i].value,
                                       .older = branch->keys.older[i]};
        if (!search_key_is_recipient(key.kind)) {
            search_query_add_key(&query, &key);
        }
    }
    do {
        status = store_find(store, &arena, &query, 1, &found, &query.before_sequence);
    } while (!failed(status) && found.count == 0 && query.before_sequence != 0);
    *out = !failed(status) && found.count > 0;
    arena_release(&arena);
    return status;
}

struct status search_plan_note_gaps(const struct search_plan *plan, const struct key_row *ranked,
                                    struct store *store, struct rpc_freshness *freshness)
{
    const uint64_t needed = complete_level(plan, ranked);
    if (needed > RECORD_KEYS_LEVEL) {
        /* With 0, store_is_reindexing() tells whether there are records at all. */
        const uint64_t level = store_key_level(store);
        freshness->reindexing = freshness->reindexing || (level != 0 && level < needed);
    }
    if (!search_plan_needs_recipients(plan, ranked)) {
        return OK;
    }
    /* Most periods have no such message, which one look shows for all branches. */
    bool has_any = false;
    struct status status = find_overflow(plan, NULL, store, &has_any);
    for (size_t i = 0;
         has_any && !failed(status) && !freshness->recipients_cut && i < plan->branch_count; i++) {
        status = find_overflow(plan, &plan->branches[i], store, &freshness->recipients_cut);
    }
    return status;
}
