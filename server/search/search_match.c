/*
 * Turning choices, terms and the rules on results into sets.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_match.h"

#include "base/array.h"
#include "base/text.h"
#include "protocol/delivery.h"
#include "protocol/value_question.h"
#include "request_numbers.h"

enum stage { STAGE_KEYS, STAGE_COLUMNS, STAGE_COLUMNS_AND_RECORDS };

static struct index_key key_of(enum record_key_kind kind, const char *value)
{
    return (struct index_key){.kind = kind, .value = slice_of(value)};
}

static struct index_key disposition_key(enum message_disposition disposition)
{
    return key_of(RECORD_KEY_DISPOSITION, message_disposition_name(disposition));
}

/* Add the members of `set` that have the key to `out`. It overwrites scratch[1]. */
static void add_keyed(const struct search_match *match, const uint64_t *set, struct index_key key,
                      uint64_t *out)
{
    if (selection_narrow(match->selection, set, &key, match->scratch[1]) > 0) {
        selection_unite(match->selection, out, match->scratch[1]);
    }
}

/* ---- A choice ---- */

static const uint64_t *find_bare(struct search_match *match)
{
    if (match->bare == NULL) {
        match->bare = selection_bare(match->selection, match->possible);
    }
    return match->bare;
}

bool search_match_is_outdated(uint64_t key_level, const struct record_query *query, size_t index)
{
    return query->older[index].size > 0 && (key_level == 0 || key_level < query->levels[index]);
}

static void apply_key(struct search_match *match, const struct record_query *query, size_t index)
{
    struct selection *selection = match->selection;
    const struct index_key *key = &query->keys[index];
    uint64_t *found = match->scratch[0];
    if (search_match_is_outdated(match->key_level, query, index)) {
        match->has_outdated = true;
        selection_clear(selection, match->choice_sure);
        return;
    }
    (void)selection_narrow(selection, match->choice_possible, key, found);
    selection_intersect(selection, match->choice_sure, found);
    if (query->loose[index]) {
        add_keyed(match, match->choice_possible,
                  key_of((enum record_key_kind)key->kind, RECORD_KEY_OVERFLOW), found);
        selection_unite(selection, found, find_bare(match));
    }
    selection_intersect(selection, match->choice_possible, found);
}

/* The first of record_narrow_keys() proves a domain. Mail that only links to the domain has none of them. */
static void apply_narrow_keys(struct search_match *match, const struct index_key *narrow)
{
    struct selection *selection = match->selection;
    uint64_t *found = match->scratch[0];
    (void)selection_narrow(selection, match->choice_possible, &narrow[0], match->choice_sure);
    selection_copy(selection, found, match->choice_sure);
    for (size_t i = 1; i < STORE_NARROW_KEY_COUNT; i++) {
        add_keyed(match, match->choice_possible, narrow[i], found);
    }
    selection_unite(selection, found, find_bare(match));
    selection_intersect(selection, match->choice_possible, found);
}

static void apply_keys(struct search_match *match, const struct search_choice *choice)
{
    struct selection *selection = match->selection;
    const struct record_query query = search_choice_query(choice, selection->arena);
    selection_copy(selection, match->choice_possible, match->possible);
    if (query.narrow[0] != NULL && match->key_level >= STORE_NARROW_KEY_LEVEL) {
        apply_narrow_keys(match, query.narrow[0]);
        return;
    }
    if (query.key_count > 0 && search_choice_is_decided(choice)) {
        selection_copy(selection, match->choice_sure, match->possible);
    } else {
        selection_clear(selection, match->choice_sure);
    }
    for (size_t i = 0; i < query.key_count; i++) {
        apply_key(match, &query, i);
    }
}

static bool admits(void *question, struct slice value)
{
    return value_question_admits(question, value);
}

/* Decide the records that apply_keys() has left open. */
static void apply_values(struct search_match *match, struct value_question question,
                         enum stage stage)
{
    struct selection *selection = match->selection;
    const struct index_key incomplete = {question.incomplete.kind, question.incomplete.value};
    uint64_t *tested = match->scratch[0];
    uint64_t *open = match->scratch[1];
    selection_copy(selection, tested, match->choice_possible);
    selection_subtract(selection, tested, match->choice_sure);
    selection_subtract(selection, tested, find_bare(match));
    (void)selection_narrow(selection, tested, &incomplete, open);
    selection_subtract(selection, tested, open);
    selection_subtract(selection, match->choice_possible, tested);
    for (uint64_t left = question.kinds; left != 0; left &= left - 1) {
        const struct value_test test = {.kind = (uint64_t)__builtin_ctzll(left),
                                        .filter = {admits, &question},
                                        .reads_columns = !question.needs_unranked,
                                        .reads_records = stage == STAGE_COLUMNS_AND_RECORDS};
        selection_copy(selection, open, tested);
        selection_test_values(selection, test, open, match->choice_sure);
        selection_unite(selection, match->choice_possible, open);
    }
    selection_unite(selection, match->choice_possible, match->choice_sure);
}

struct page_test {
    struct page_print link;
    uint64_t *others;
};

static void test_page(void *context, size_t word, uint64_t bit, uint64_t visit)
{
    const struct page_test *test = context;
    test->others[word] |= request_numbers_may_open(test->link, visit) ? 0 : bit;
}

/* The keys of "//example.com/form?id=7" leave every request for that form. Their numbers rule out nearly all others. */
static void apply_page(struct search_match *match, struct slice question)
{
    struct selection *selection = match->selection;
    const struct link_parts link = link_parts_of_question(question, selection->arena);
    struct page_test test = {request_numbers_print(&link), match->scratch[0]};
    selection->measure = request_numbers_measure;
    selection_clear(selection, test.others);
    (void)selection_numbers(selection, match->choice_possible, REQUEST_NUMBER_VISIT, &test,
                            test_page);
    selection_subtract(selection, match->choice_possible, test.others);
}

/* ---- A term ---- */

/* Take the records that surely fail the term out of the possible ones. Returns true if values may decide more of them.
 * Otherwise those that are left open become doubtful. */
static bool apply_term(struct search_match *match, const struct search_term *term, enum stage stage)
{
    struct selection *selection = match->selection;
    bool has_values = false;
    selection_clear(selection, match->term_sure);
    selection_clear(selection, match->term_possible);
    for (size_t i = 0; i < term->count && !failed(selection->status); i++) {
        const struct search_choice *choice = &term->choices[i];
        const struct value_question question = value_question_of(choice->kind, choice->text);
        const bool has_question = question.kinds != 0 && match->key_level >= RECORD_DELIVERY_LEVEL;
        apply_keys(match, choice);
        if (has_question && stage != STAGE_KEYS) {
            apply_values(match, question, stage);
        }
        const bool is_page =
            choice->kind == RECORD_KEY_URL && slice_begins(choice->text, LINK_QUESTION_MARK);
        if (is_page && stage != STAGE_KEYS) {
            apply_page(match, choice->text);
        }
        has_values |= has_question || is_page;
        selection_unite(selection, match->term_sure, match->choice_sure);
        selection_unite(selection, match->term_possible, match->choice_possible);
    }
    if (term->excludes) {
        selection_subtract(selection, match->possible, match->term_sure);
    } else {
        selection_intersect(selection, match->possible, match->term_possible);
    }
    selection_subtract(selection, match->term_possible, match->term_sure);
    /* An excluded result is applied only once, by apply_results(). */
    if (has_values && stage == STAGE_KEYS && !search_term_excludes_result(term)) {
        return selection_count(selection, match->term_possible) > 0;
    }
    selection_unite(selection, match->doubtful, match->term_possible);
    return false;
}

/* Terms are applied in this order, since keys are not looked up in segments that have no members left. */
enum rank { RANK_NARROW, RANK_BROAD, RANK_EXCLUDING, RANK_EXCLUDING_RESULT };

static enum rank rank_of(const struct search_term *term)
{
    if (term->excludes) {
        return search_term_excludes_result(term) ? RANK_EXCLUDING_RESULT : RANK_EXCLUDING;
    }
    for (size_t i = 0; i < term->count; i++) {
        if (key_row_get(term->choices[i].kind)->is_broad) {
            return RANK_BROAD;
        }
    }
    return RANK_NARROW;
}

static void apply_rank(struct search_match *match, enum rank rank)
{
    const struct search_terms *terms = &match->plan->terms;
    for (size_t i = 0; i < terms->count; i++) {
        if (rank_of(&terms->items[i]) == rank) {
            match->awaits_values[i] = apply_term(match, &terms->items[i], STAGE_KEYS);
        }
    }
}

/* The first term of that rank, or NULL. */
static const struct search_term *find_term(const struct search_plan *plan, enum rank rank)
{
    for (size_t i = 0; i < plan->terms.count; i++) {
        if (rank_of(&plan->terms.items[i]) == rank) {
            return &plan->terms.items[i];
        }
    }
    return NULL;
}

/* ---- Recipients and originals: see protocol/search_results.h ---- */

uint64_t *search_match_mixed(struct selection *selection, const uint64_t *set,
                             enum record_key_kind kind)
{
    struct slice values[1 + SEARCH_RESULT_VALUES_MAX] = {slice_of(RECORD_KEY_OVERFLOW)};
    const size_t count = 1 + search_results_values(kind, values + 1);
    uint64_t *mixed = selection_new_set(selection);
    uint64_t *seen = selection_new_set(selection);
    uint64_t *found = selection_new_set(selection);
    for (size_t value = 0; value < count; value++) {
        const struct index_key key = {.kind = kind, .value = values[value]};
        const bool has_any = selection_narrow(selection, set, &key, found) > 0;
        for (size_t i = 0; has_any && i < selection->word_count; i++) {
            mixed[i] |= seen[i] & found[i];
            seen[i] |= found[i];
        }
    }
    return mixed;
}

/* Mixed messages are kept from an excluded result, which may be another recipient's. */
static void apply_results(struct search_match *match, struct result_rules rules)
{
    struct selection *selection = match->selection;
    if (!rules.names_recipient || !rules.names_result) {
        apply_rank(match, RANK_EXCLUDING_RESULT);
        return;
    }
    uint64_t *mixed = search_match_mixed(selection, match->possible, RECORD_KEY_DISPOSITION);
    if (rules.names_reason) {
        selection_unite(selection, mixed,
                        search_match_mixed(selection, match->possible, RECORD_KEY_REASON));
    }
    if (rules.names_tls) {
        selection_unite(selection, mixed,
                        search_match_mixed(selection, match->possible, RECORD_KEY_TLS_OUT));
        add_keyed(match, match->possible, key_of(RECORD_KEY_TLS_FAILURE, KEY_ANY_FAILURE), mixed);
    }
    apply_rank(match, RANK_EXCLUDING_RESULT);
    selection_unite(selection, match->possible, mixed);
    selection_unite(selection, match->doubtful, mixed);
}

/* Most originals have left everything to their copies. Those that count or have a rejected recipient are read. */
static void apply_to_originals(struct search_match *match, struct result_rules rules)
{
    struct selection *selection = match->selection;
    const struct index_key split_key = disposition_key(MESSAGE_SPLIT);
    const struct index_key mail_key = key_of(RECORD_KEY_CLASS, RECORD_CLASS_MAIL);
    uint64_t *split = match->term_possible;
    uint64_t *kept = match->term_sure;
    if (selection_narrow(selection, match->possible, &split_key, split) == 0) {
        return;
    }
    if (match->has_outdated) {
        selection_unite(selection, match->doubtful, split);
        return;
    }
    if (rules.may_repeat_rejection) {
        const struct index_key rejected = disposition_key(MESSAGE_REJECTED);
        (void)selection_narrow(selection, split, &rejected, kept);
        selection_unite(selection, match->doubtful, kept);
        selection_subtract(selection, split, kept);
    }
    if (rules.excludes_result || rules.excludes_finding) {
        (void)selection_narrow(selection, split, &mail_key, kept);
        selection_subtract(selection, split, kept);
        selection_subtract(selection, match->possible, split);
    }
    if (rules.excludes_result) {
        selection_unite(selection, match->doubtful, kept);
    }
}

/* ---- The stages ---- */

void search_match_skip_segments(struct selection *selection, const struct search_plan *plan)
{
    const struct search_term *term = find_term(plan, RANK_NARROW);
    if (term == NULL) {
        return;
    }
    struct record_query *queries = arena_alloc(selection->arena, term->count, sizeof *queries);
    for (size_t i = 0; i < term->count; i++) {
        queries[i] = search_choice_query(&term->choices[i], selection->arena);
    }
    selection_keep_fitting(selection, queries, term->count);
}

/* The records that the plan may count. Generated mail has no class keys. */
static uint64_t *find_counted(struct selection *selection, const struct search_plan *plan)
{
    const struct index_key counted = {RECORD_KEY_CLASS, plan->counted};
    const struct index_key generated = key_of(RECORD_KEY_DELIVERY, DELIVERY_TERM_GENERATED);
    const struct index_key split = disposition_key(MESSAGE_SPLIT);
    const struct index_key logins = key_of(RECORD_KEY_CLASS, SEARCH_CLASS_LOGINS);
    uint64_t *set = selection_records(selection, plan->counted.size > 0 ? &counted : NULL);
    if (plan->counts_generated) {
        uint64_t *more = selection_records(selection, &generated);
        selection_subtract(selection, more, selection_records(selection, &split));
        selection_unite(selection, set, more);
    }
    if (plan->hides_logins) {
        selection_subtract(selection, set, selection_records(selection, &logins));
    }
    return set;
}

struct search_match search_match_keys(struct selection *selection, const struct search_plan *plan)
{
    const struct result_rules rules = search_plan_rules(plan);
    struct search_choice serial = {RECORD_KEY_SERIAL, plan->serial};
    struct search_match match = {
        .possible = find_counted(selection, plan),
        .doubtful = selection_new_set(selection),
        .selection = selection,
        .plan = plan,
        .key_level = store_key_level(selection->store),
        .term_sure = selection_new_set(selection),
        .term_possible = selection_new_set(selection),
        .choice_sure = selection_new_set(selection),
        .choice_possible = selection_new_set(selection),
        .scratch = {selection_new_set(selection), selection_new_set(selection)}};
    apply_rank(&match, RANK_NARROW);
    apply_rank(&match, RANK_BROAD);
    if (plan->serial.size > 0) {
        (void)apply_term(&match, &(struct search_term){.choices = &serial, .count = 1}, STAGE_KEYS);
    }
    selection_keep_window(selection, match.possible);
    apply_rank(&match, RANK_EXCLUDING);
    apply_results(&match, rules);
    if (rules.may_repeat_rejection || rules.excludes_finding) {
        apply_to_originals(&match, rules);
    }
    const struct index_key generated = key_of(RECORD_KEY_DELIVERY, DELIVERY_TERM_GENERATED);
    if (rules.hides_generated &&
        selection_narrow(selection, match.possible, &generated, match.scratch[0]) > 0) {
        selection_subtract(selection, match.possible, match.scratch[0]);
    }
    if (rules.names_mid && (rules.names_appliance || plan->serial.size > 0)) {
        selection_unite(selection, match.doubtful, match.possible);
    }
    return match;
}

/* Take the records with the key out of `rest`, and make the current ones among them possible. */
static void keep_current_by(struct search_match *match, uint64_t *rest, const struct index_key *key)
{
    uint64_t *keyed = match->scratch[0];
    if (selection_narrow(match->selection, rest, key, keyed) > 0) {
        selection_subtract(match->selection, rest, keyed);
        selection_keep_current(match->selection, keyed, key, 1);
        selection_unite(match->selection, match->possible, keyed);
    }
}

/* The index knows by key which records were replaced, and the rarer the key, the fewer successors are read. */
void search_match_keep_current(struct search_match *match)
{
    const struct index_key common[] = {key_of(RECORD_KEY_CLASS, RECORD_CLASS_MAIL),
                                       key_of(RECORD_KEY_CLASS, RECORD_DIRECTION_WEB),
                                       disposition_key(MESSAGE_SPLIT)};
    struct selection *selection = match->selection;
    const struct search_term *narrow = find_term(match->plan, RANK_NARROW);
    const struct search_term *term = narrow != NULL ? narrow : find_term(match->plan, RANK_BROAD);
    uint64_t *rest = match->term_possible;
    selection_copy(selection, rest, match->possible);
    selection_clear(selection, match->possible);
    for (size_t i = 0; term != NULL && i < term->count; i++) {
        const struct record_query query = search_choice_query(&term->choices[i], selection->arena);
        if (query.key_count > 0 && !search_match_is_outdated(match->key_level, &query, 0)) {
            keep_current_by(match, rest, &query.keys[0]);
        }
    }
    for (size_t i = 0; i < COUNT(common); i++) {
        keep_current_by(match, rest, &common[i]);
    }
    selection_keep_current(selection, rest, NULL, 0);
    selection_unite(selection, match->possible, rest);
}

void search_match_values(struct search_match *match, bool reads_records)
{
    const struct search_terms *terms = &match->plan->terms;
    for (size_t i = 0; i < terms->count; i++) {
        if (match->awaits_values[i]) {
            (void)apply_term(match, &terms->items[i],
                             reads_records ? STAGE_COLUMNS_AND_RECORDS : STAGE_COLUMNS);
        }
    }
    selection_intersect(match->selection, match->doubtful, match->possible);
}

/* ---- What keys cannot find ---- */

/* Whether a message could match by a recipient that it had no room for. Exclusions may fail only for the others. */
static struct status find_cut(struct store *store, const struct search_plan *plan, bool *out)
{
    const struct record_query cut = {.keys = {key_of(RECORD_KEY_RECIPIENT, RECORD_KEY_OVERFLOW)},
                                     .key_count = 1};
    struct search_plan wider = search_plan_any_recipient(plan);
    const struct search_terms terms = wider.terms;
    wider.terms.count = 0;
    for (size_t i = 0; i < terms.count; i++) {
        if (!terms.items[i].excludes) {
            search_plan_add(&wider, terms.items[i]);
        }
    }
    struct arena arena = {0};
    struct selection selection = {.store = store,
                                  .arena = &arena,
                                  .since_ms = plan->period.from_ms,
                                  .until_ms = period_last_ms(plan->period)};
    selection_begin(&selection);
    selection_keep_fitting(&selection, &cut, 1);
    const uint64_t *possible = search_match_keys(&selection, &wider).possible;
    *out =
        selection_count_both(&selection, possible, selection_messages(&selection, cut.keys, 1)) > 0;
    arena_release(&arena);
    return selection.status;
}

struct status search_match_note_gaps(const struct search_plan *plan, const struct key_row *ranked,
                                     struct store *store, struct rpc_freshness *freshness)
{
    const uint64_t needed = search_plan_complete_level(plan, ranked);
    if (needed > RECORD_KEYS_LEVEL) {
        /* With 0, store_is_reindexing() tells whether there are records at all. */
        const uint64_t level = store_key_level(store);
        freshness->reindexing = freshness->reindexing || (level != 0 && level < needed);
    }
    if (freshness->recipients_cut || !search_plan_needs_recipients(plan, ranked)) {
        return OK;
    }
    return find_cut(store, plan, &freshness->recipients_cut);
}
