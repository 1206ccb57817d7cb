/*
 * Sorting the candidates of a plan into sure and doubtful ones, and reading the doubtful.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_select.h"

#include <stdlib.h>

#include "archive/archive_reach.h"
#include "base/array.h"
#include "base/clock.h"
#include "catalogue/requests.h"
#include "search/message_copies.h"
#include "search/search_archive.h"

/* So many messages are read while the report has time: a stall of the machine must not empty a small answer. */
#define READS_MIN 32U

struct selecting {
    struct report *report;
    const struct search_plan *plan;
    struct selection *selection;
    uint64_t end_at_ms;
    uint64_t reads;
    /* Of store_key_level(). */
    uint64_t key_level;
    /* Records of release 0.1.0 have no key for their appliance. */
    bool lacks_serials;
    uint64_t *sure;
    /* NULL until there are some. */
    uint64_t *doubtful;
};

/* ---- Records that lack a key ---- */

/* What a record that matches may have in place of a key. */
struct stand_in {
    enum { STAND_IN_NONE, STAND_IN_KEY, STAND_IN_ANYTHING } kind;
    struct index_key key;
};

/* Whether a record has an overflow in place of this key of the query, or is bare. */
static bool finds_overflow(const struct selecting *selecting, struct record_query query,
                           size_t index)
{
    struct selection *selection = selecting->selection;
    struct arena arena = {0};
    struct codec_list found = {0};
    query.keys[index].value = slice_of(RECORD_KEY_OVERFLOW);
    query.older[index] = (struct slice){0};
    query.narrow[index] = NULL;
    for (bool more = true; more && found.count == 0 && !failed(selection->status);) {
        selection->status =
            report_goes_on(selecting->report)
                ? store_find(selection->store, &arena, &query, 1, &found, &query.before_sequence)
                : selecting->report->status;
        more = query.before_sequence != 0;
    }
    arena_release(&arena);
    return found.count > 0;
}

/* The keys of kind class come first in a record, so only a bare one fits in place of their overflow. */
static bool finds_bare(const struct selecting *selecting, struct record_query query, size_t index)
{
    query.keys[index].kind = RECORD_KEY_CLASS;
    return finds_overflow(selecting, query, index);
}

/* An older record that is current need not have the keys of its whole message, in any form. */
static struct stand_in find_stand_in(const struct selecting *selecting,
                                     const struct record_query *query, size_t index)
{
    if (query->older[index].size > 0 &&
        (selecting->key_level == 0 || selecting->key_level < query->levels[index])) {
        return (struct stand_in){.kind = STAND_IN_ANYTHING};
    }
    if (!query->loose[index] || !finds_overflow(selecting, *query, index)) {
        return (struct stand_in){.kind = STAND_IN_NONE};
    }
    if (finds_bare(selecting, *query, index)) {
        return (struct stand_in){.kind = STAND_IN_ANYTHING};
    }
    return (struct stand_in){
        STAND_IN_KEY, {.kind = query->keys[index].kind, .value = slice_of(RECORD_KEY_OVERFLOW)}};
}

/* ---- Sets ---- */

static void unite(const struct selection *selection, uint64_t *set, const uint64_t *other)
{
    for (size_t i = 0; !failed(selection->status) && i < selection->word_count; i++) {
        set[i] |= other[i];
    }
}

/* `*set` may be NULL, and then becomes `other` itself. */
static void add_set(const struct selection *selection, uint64_t **set, uint64_t *other)
{
    if (*set == NULL) {
        *set = other;
    } else {
        unite(selection, *set, other);
    }
}

/* A new set of the plan's candidates that have these keys. */
static uint64_t *find_messages(const struct selecting *selecting, const struct index_key *keys,
                               size_t count)
{
    const struct search_plan *plan = selecting->plan;
    struct index_key all[STORE_QUERY_KEYS_MAX + 2];
    for (size_t i = 0; i < count; i++) {
        all[i] = keys[i];
    }
    if (plan->counted.size > 0) {
        all[count++] = (struct index_key){.kind = RECORD_KEY_CLASS, .value = plan->counted};
    }
    if (plan->serial.size > 0 && !selecting->lacks_serials) {
        all[count++] = (struct index_key){.kind = RECORD_KEY_SERIAL, .value = plan->serial};
    }
    return selection_messages(selecting->selection, all, count);
}

/* A key that proves a choice although not every match has it: "@example.com" also means subdomains. */
static bool find_proof(const struct selecting *selecting, const struct search_choice *choice,
                       struct index_key *out)
{
    const bool is_sender = choice->kind == RECORD_KEY_SENDER;
    const enum record_key_kind kind =
        is_sender ? RECORD_KEY_SENDER_DOMAIN : RECORD_KEY_RECIPIENT_DOMAIN;
    struct record_key_list keys = {0};
    if ((!is_sender && choice->kind != RECORD_KEY_RECIPIENT) ||
        selecting->key_level < key_row_get(kind)->level) {
        return false;
    }
    record_question(choice->kind, choice->text, selecting->selection->arena, &keys);
    if (keys.count != 1 || keys.items[0].kind != RECORD_KEY_PARENT_DOMAIN) {
        return false;
    }
    *out = (struct index_key){.kind = kind, .value = keys.items[0].value};
    return true;
}

/* ---- Branches ---- */

/* Those of the branch's candidates that surely match: `found` itself, a new set, or NULL for none. */
static uint64_t *find_sure(const struct selecting *selecting, const struct search_branch *branch,
                           uint64_t *found)
{
    for (size_t i = 0; i < selecting->plan->terms.count; i++) {
        struct index_key proof;
        if (branch->chosen[i] == NULL || branch->is_sure[i]) {
            continue;
        }
        if (!find_proof(selecting, branch->chosen[i], &proof)) {
            return NULL;
        }
        uint64_t *proven = selection_new_set(selecting->selection);
        (void)selection_narrow(selecting->selection, found, &proof, proven);
        found = proven;
    }
    return selecting->lacks_serials ? NULL : found;
}

/* Keep those with one of the narrow keys, so that mail which only links to a domain is not read. */
static void keep_narrow(struct selection *selection, const struct index_key *narrow, uint64_t *set)
{
    uint64_t *with_any = selection_new_set(selection);
    uint64_t *with_one = selection_new_set(selection);
    for (size_t i = 0; i < STORE_NARROW_KEY_COUNT; i++) {
        (void)selection_narrow(selection, set, &narrow[i], with_one);
        unite(selection, with_any, with_one);
    }
    for (size_t i = 0; !failed(selection->status) && i < selection->word_count; i++) {
        set[i] = with_any[i];
    }
}

static void add_candidates(struct selecting *selecting, const struct search_branch *branch,
                           uint64_t *found)
{
    const struct selection *selection = selecting->selection;
    uint64_t *sure = find_sure(selecting, branch, found);
    if (sure != found) {
        for (size_t i = 0; sure != NULL && !failed(selection->status) && i < selection->word_count;
             i++) {
            found[i] &= ~sure[i];
        }
        add_set(selection, &selecting->doubtful, found);
    }
    if (sure != NULL) {
        add_set(selection, &selecting->sure, sure);
    }
}

/* The messages with all its keys; and those that have a stand-in, and the keys that none lacks. */
static void add_branch(struct selecting *selecting, const struct search_branch *branch)
{
    const struct selection *selection = selecting->selection;
    const struct record_query query = search_plan_query(selecting->plan, branch);
    struct stand_in stand_ins[STORE_QUERY_KEYS_MAX];
    /* A stand-in, and then the firm keys. */
    struct index_key keys[1 + STORE_QUERY_KEYS_MAX];
    size_t firm_count = 0;
    bool takes_anything = false;
    for (size_t i = 0; i < query.key_count; i++) {
        stand_ins[i] = find_stand_in(selecting, &query, i);
        takes_anything = takes_anything || stand_ins[i].kind == STAND_IN_ANYTHING;
        if (stand_ins[i].kind == STAND_IN_NONE) {
            keys[1 + firm_count++] = query.keys[i];
        }
    }
    /* While such a key is replaced, the index does not even know which of its records are current. */
    if (takes_anything) {
        add_set(selection, &selecting->doubtful, find_messages(selecting, keys + 1, firm_count));
        return;
    }
    uint64_t *found = find_messages(selecting, query.keys, query.key_count);
    for (size_t i = 0; selecting->key_level >= STORE_NARROW_KEY_LEVEL && i < query.key_count; i++) {
        if (query.narrow[i] != NULL) {
            keep_narrow(selecting->selection, query.narrow[i], found);
        }
    }
    add_candidates(selecting, branch, found);
    for (size_t i = 0; i < query.key_count; i++) {
        if (stand_ins[i].kind == STAND_IN_KEY) {
            keys[0] = stand_ins[i].key;
            add_set(selection, &selecting->doubtful,
                    find_messages(selecting, keys, 1 + firm_count));
        }
    }
}

/* ---- Terms that no branch looks up ---- */

/* Of the sure messages: those that match a choice of the term, and those that might. */
struct term_sets {
    uint64_t *matching;
    uint64_t *possible;
    uint64_t *scratch[2];
};

static void compare_choice(const struct selecting *selecting, const struct search_choice *choice,
                           struct term_sets *sets)
{
    struct selection *selection = selecting->selection;
    struct record_query query = search_plan_query(selecting->plan, NULL);
    struct record_key_list keys = {0};
    if (!failed(selection->status)) {
        record_question(choice->kind, choice->text, selection->arena, &keys);
    }
    for (size_t i = 0; i < keys.count; i++) {
        search_query_add_key(&query, &keys.items[i]);
    }
    const uint64_t *with_keys = selecting->sure;
    for (size_t i = 0; i < query.key_count; i++) {
        uint64_t *found = sets->scratch[i % 2];
        const struct stand_in stand_in = find_stand_in(selecting, &query, i);
        if (stand_in.kind == STAND_IN_KEY) {
            (void)selection_narrow(selection, selecting->sure, &stand_in.key, found);
            unite(selection, sets->possible, found);
        } else if (stand_in.kind == STAND_IN_ANYTHING) {
            /* An older record may also have the key wrongly. */
            unite(selection, sets->possible, selecting->sure);
            return;
        }
        (void)selection_narrow(selection, with_keys, &query.keys[i], found);
        with_keys = found;
    }
    unite(selection, search_choice_is_key(choice) ? sets->matching : sets->possible, with_keys);
    struct index_key proof;
    if (find_proof(selecting, choice, &proof)) {
        (void)selection_narrow(selection, selecting->sure, &proof, sets->scratch[0]);
        unite(selection, sets->matching, sets->scratch[0]);
    }
}

/* Keep the sure messages that surely pass the term. Those that only might become doubtful. */
static void apply_term(struct selecting *selecting, const struct search_term *term)
{
    struct selection *selection = selecting->selection;
    struct term_sets sets = {selection_new_set(selection),
                             selection_new_set(selection),
                             {selection_new_set(selection), selection_new_set(selection)}};
    for (size_t i = 0; i < term->count; i++) {
        compare_choice(selecting, &term->choices[i], &sets);
    }
    for (size_t i = 0; !failed(selection->status) && i < selection->word_count; i++) {
        sets.possible[i] &= ~sets.matching[i];
        selecting->sure[i] &=
            term->excludes ? ~(sets.matching[i] | sets.possible[i]) : sets.matching[i];
    }
    add_set(selection, &selecting->doubtful, sets.possible);
}

/* ---- Recipients and originals: see protocol/search_results.h ---- */

static void subtract(const struct selection *selection, uint64_t *set, const uint64_t *other)
{
    for (size_t i = 0; !failed(selection->status) && i < selection->word_count; i++) {
        set[i] &= ~other[i];
    }
}

static void make_doubtful(struct selecting *selecting, uint64_t *set)
{
    subtract(selecting->selection, selecting->sure, set);
    add_set(selecting->selection, &selecting->doubtful, set);
}

uint64_t *search_select_mixed(struct selection *selection, const uint64_t *set,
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

/* Most originals have left everything to their copies. Those that count or have a rejected recipient are read. */
static void apply_to_originals(struct selecting *selecting, struct result_rules rules)
{
    struct selection *selection = selecting->selection;
    uint64_t *split = report_disposition(selection, selecting->sure, MESSAGE_SPLIT);
    if (selection_count(selection, split) == 0) {
        return;
    }
    if (rules.may_repeat_rejection) {
        make_doubtful(selecting, report_disposition(selection, split, MESSAGE_REJECTED));
    }
    if (rules.excludes_result || rules.excludes_finding) {
        uint64_t *counted = report_class(selection, split, RECORD_CLASS_MAIL);
        subtract(selection, split, counted);
        subtract(selection, selecting->sure, split);
        if (rules.excludes_result) {
            make_doubtful(selecting, counted);
        }
    }
}

static void apply_terms(struct selecting *selecting, bool excluding_results)
{
    const struct search_plan *plan = selecting->plan;
    for (size_t i = 0; i < plan->terms.count; i++) {
        if (plan->branches[0].chosen[i] == NULL &&
            search_term_excludes_result(&plan->terms.items[i]) == excluding_results) {
            apply_term(selecting, &plan->terms.items[i]);
        }
    }
}

/* Mixed messages are set aside before an excluded result can remove them: it may be another recipient's. */
static void apply_terms_and_rules(struct selecting *selecting)
{
    struct selection *selection = selecting->selection;
    const struct result_rules rules = search_plan_rules(selecting->plan);
    apply_terms(selecting, false);
    if (rules.names_recipient && rules.names_result) {
        make_doubtful(selecting,
                      search_select_mixed(selection, selecting->sure, RECORD_KEY_DISPOSITION));
        if (rules.names_reason) {
            make_doubtful(selecting,
                          search_select_mixed(selection, selecting->sure, RECORD_KEY_REASON));
        }
    }
    apply_terms(selecting, true);
    if (rules.may_repeat_rejection || rules.excludes_finding) {
        apply_to_originals(selecting, rules);
    }
}

/* ---- Reading ---- */

/* NULL after a failure, for a record that was deleted meanwhile, and for one of another appliance. */
static const struct message_story *read_story(struct selection *selection,
                                              const struct search_plan *plan, uint64_t sequence,
                                              struct arena *arena)
{
    const struct record_view *record;
    struct codec_list list = {0};
    selection->status = store_find_record(selection->store, arena, sequence, &record);
    if (record == NULL || (plan->serial.size > 0 && !slice_equal(record->serial, plan->serial))) {
        return NULL;
    }
    const struct story_query query = {.kind = record->kind,
                                      .serial = record->serial,
                                      .id = record->id,
                                      .time_ms = record->observed_at_ms};
    selection->status = message_stories(selection->store, arena, &query, &list);
    const struct message_story *stories = list.items;
    for (size_t i = 0; !failed(selection->status) && i < list.count; i++) {
        if (stories[i].newest.revision >= record->revision) {
            return &stories[i];
        }
    }
    return NULL;
}

static bool is_answer(const struct selecting *selecting, const struct message_story *story)
{
    struct selection *selection = selecting->selection;
    bool is_repeated = false;
    if (story == NULL || !search_terms_match(&selecting->plan->terms, &story->whole)) {
        return false;
    }
    selection->status = message_copies_repeat(selection->store, selecting->report->reach,
                                              selecting->plan, story, &is_repeated);
    return !is_repeated;
}

static bool decide(void *context, size_t word, uint64_t bit, uint64_t sequence)
{
    struct selecting *selecting = context;
    struct arena arena = {0};
    if ((selecting->sure[word] & bit) != 0) {
        return true;
    }
    const uint64_t end_at_ms =
        selecting->reads++ < READS_MIN ? selecting->report->end_at_ms : selecting->end_at_ms;
    if (clock_monotonic_ms() > end_at_ms) {
        return false;
    }
    if (is_answer(selecting, read_story(selecting->selection, selecting->plan, sequence, &arena))) {
        selecting->sure[word] |= bit;
    }
    arena_release(&arena);
    return !failed(selecting->selection->status);
}

/* ---- All together ---- */

/* A report counts by class, which a bare record lacks as well. */
static bool lacks_serials(const struct selecting *selecting)
{
    const struct search_plan *plan = selecting->plan;
    struct record_query query = search_plan_query(plan, NULL);
    search_query_add_key(&query, &(struct record_key){.kind = RECORD_KEY_SERIAL});
    return plan->serial.size > 0 && plan->counted.size == 0 && finds_bare(selecting, query, 0);
}

struct removing {
    uint64_t *set;
    /* In rising order. */
    uint64_t *sequences;
    size_t count;
};

static bool remove_listed(void *context, size_t word, uint64_t bit, uint64_t sequence)
{
    struct removing *removing = context;
    while (removing->count > 0 && removing->sequences[removing->count - 1] >= sequence) {
        if (removing->sequences[--removing->count] == sequence) {
            removing->set[word] &= ~bit;
        }
    }
    return removing->count > 0;
}

/* The archive counts them: see archive/archive_overlap.h. */
static void remove_partial(struct archive_reach *reach, struct search_set *set)
{
    struct buffer *partial = &reach->overlap.partial;
    struct removing removing = {set->messages, (void *)partial->data,
                                partial->size / sizeof(uint64_t)};
    if (removing.count > 0) {
        qsort(removing.sequences, removing.count, sizeof(uint64_t), numbers_order);
        (void)selection_each(&set->selection, set->messages, &removing, remove_listed);
    }
}

static void keep_first_step(void *context, size_t word, uint64_t bits, uint64_t step)
{
    if (step == 0) {
        ((uint64_t *)context)[word] |= bits;
    }
}

/* The members outside the period are collected, since one that is deleted meanwhile has the time 0. */
static void remove_period(struct selection *selection, uint64_t *set, bool is_web,
                          struct period period)
{
    const uint64_t *requests = report_requests(selection, set);
    uint64_t *outside = selection_new_set(selection);
    if (period.from_ms > 1) {
        selection_steps(selection, set, (struct selection_ruler){1, period.from_ms - 1}, outside,
                        keep_first_step);
    }
    selection_steps(selection, set, (struct selection_ruler){period.until_ms, RECORD_TIME_MAX_MS},
                    outside, keep_first_step);
    for (size_t i = 0; !failed(selection->status) && i < selection->word_count; i++) {
        set[i] &= outside[i] | (is_web ? ~requests[i] : requests[i]);
    }
}

/* The archive counts them: see archive/archive_reach.h. */
static void remove_delegated(const struct selecting *selecting, uint64_t *set)
{
    const struct archive_reach *reach = selecting->report->reach;
    const enum archive_scope scope = search_archive_scope(selecting->plan);
    if (set == NULL || archive_reach_cut_ms(reach, scope) == 0) {
        return;
    }
    for (enum retention_class class = 0; class < RETENTION_CLASS_COUNT; class ++) {
        if (archive_scope_has(scope, class) &&
            selecting->plan->period.from_ms < reach->delegated[class].until_ms) {
            remove_period(selecting->selection, set, class != RETENTION_MAIL,
                          reach->delegated[class]);
        }
    }
}

void search_select_until(struct report *report, const struct search_plan *plan, uint64_t end_at_ms,
                         struct search_set *out)
{
    *out = (struct search_set){0};
    out->selection = report_selection_begin(report, &out->arena, plan->period);
    struct selecting selecting = {.report = report,
                                  .plan = plan,
                                  .selection = &out->selection,
                                  .end_at_ms = end_at_ms,
                                  .key_level = store_key_level(report->store)};
    selecting.lacks_serials = lacks_serials(&selecting);
    for (size_t i = 0; i < plan->branch_count; i++) {
        add_branch(&selecting, &plan->branches[i]);
    }
    if (selecting.sure == NULL) {
        selecting.sure = selection_new_set(&out->selection);
    }
    apply_terms_and_rules(&selecting);
    remove_delegated(&selecting, selecting.sure);
    remove_delegated(&selecting, selecting.doubtful);
    out->messages = selecting.sure;
    if (plan->tallied != NULL && selecting.doubtful != NULL) {
        subtract(&out->selection, selecting.doubtful, selecting.sure);
        unite(&out->selection, selecting.sure, selecting.doubtful);
        out->unread = selecting.doubtful;
    }
    out->is_exact = selecting.doubtful == NULL
                        ? !failed(out->selection.status)
                        : selection_each(&out->selection, selecting.doubtful, &selecting, decide);
    if (plan->period.from_ms < archive_reach_cut_ms(report->reach, ARCHIVE_MAIL)) {
        remove_partial(report->reach, out);
    }
}

struct status search_select_refuse(void)
{
    return fail_as(STATUS_BUSY, CODED_SEARCH_READS_TOO_MANY(REPORT_MS_MAX / 1000));
}

void search_select(struct report *report, const struct search_plan *plan, struct search_set *out)
{
    search_select_until(report, plan, report->end_at_ms, out);
    if (!out->is_exact && !failed(out->selection.status)) {
        report->status = out->selection.status = search_select_refuse();
    }
}

/* ---- Parts of a set ---- */

struct filtering {
    struct selection *selection;
    const struct search_plan *plan;
    uint64_t *set;
    struct message_filter filter;
};

static bool filter_member(void *context, size_t word, uint64_t bit, uint64_t sequence)
{
    const struct filtering *filtering = context;
    struct selection *selection = filtering->selection;
    struct arena arena = {0};
    if ((filtering->set[word] & bit) == 0) {
        return true;
    }
    if (!selection->has_time(selection->context)) {
        selection->status = search_select_refuse();
        return false;
    }
    const struct message_story *story = read_story(selection, filtering->plan, sequence, &arena);
    if (story == NULL ||
        !filtering->filter.keeps(filtering->filter.context, filtering->plan, &story->whole)) {
        filtering->set[word] &= ~bit;
    }
    arena_release(&arena);
    return !failed(selection->status);
}

void search_select_filter(struct selection *selection, const struct search_plan *plan,
                          uint64_t *set, const uint64_t *candidates, struct message_filter filter)
{
    struct filtering filtering = {.selection = selection, .plan = plan, .filter = filter};
    filtering.set = set;
    (void)selection_each(selection, candidates, &filtering, filter_member);
}

static bool keeps_delivered(void *context, const struct search_plan *plan,
                            const struct message_record *message)
{
    (void)context;
    return search_results_is_delivered(&plan->terms, message);
}

struct message_filter search_select_delivery_filter(const struct search_plan *plan)
{
    const bool names_recipient = search_plan_rules(plan).names_recipient;
    return (struct message_filter){.keeps = names_recipient ? keeps_delivered : NULL};
}

uint64_t *search_select_delivered(struct selection *selection, const struct search_plan *plan,
                                  const uint64_t *set, struct message_filter filter)
{
    uint64_t *delivered = report_disposition(selection, set, MESSAGE_DELIVERED);
    if (filter.keeps != NULL) {
        search_select_filter(selection, plan, delivered,
                             report_disposition(selection, delivered, MESSAGE_PARTIAL), filter);
    }
    return delivered;
}
