/*
 * Reading the doubtful messages of a plan, and leaving out those that the archive counts.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_select.h"

#include <stdlib.h>
#include <sys/param.h>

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
    uint64_t *sure;
    uint64_t *uncounted;
};

/* ---- Reading ---- */

const struct message_story *search_select_read(struct selection *selection,
                                               const struct search_plan *plan, uint64_t sequence,
                                               struct arena *arena)
{
    const struct record_view *record;
    struct codec_list list = {0};
    selection->status = store_find_record(selection->store, arena, sequence, &record);
    if (record == NULL) {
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
            return search_plan_admits_appliance(plan, &stories[i].whole) ? &stories[i] : NULL;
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
    const uint64_t end_at_ms =
        selecting->reads++ < READS_MIN ? selecting->report->end_at_ms : selecting->end_at_ms;
    if (clock_monotonic_ms() > end_at_ms) {
        return false;
    }
    const struct search_plan *plan = selecting->plan;
    const struct message_story *story =
        search_select_read(selecting->selection, plan, sequence, &arena);
    if (is_answer(selecting, story)) {
        const bool counts = search_results_count(&plan->terms, &story->whole);
        if (counts || plan->counted.size == 0) {
            selecting->sure[word] |= bit;
            selecting->uncounted[word] |= counts ? 0 : bit;
        }
    }
    arena_release(&arena);
    return !failed(selecting->selection->status);
}

/* ---- All together ---- */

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

static bool has_reading_time(void *context)
{
    const struct selecting *selecting = context;
    return clock_monotonic_ms() <= MIN(selecting->end_at_ms, selecting->report->end_at_ms);
}

static void match_values(struct selecting *selecting, struct search_match *match)
{
    struct selection *selection = selecting->selection;
    const struct selection of_report = *selection;
    selection->has_time = has_reading_time;
    selection->context = selecting;
    search_match_values(match, true);
    selection->has_time = of_report.has_time;
    selection->context = of_report.context;
}

void search_select_until(struct report *report, const struct search_plan *plan, uint64_t end_at_ms,
                         struct search_set *out)
{
    *out = (struct search_set){0};
    out->selection = report_selection_begin(report, &out->arena, plan->period);
    struct search_match match = search_match_keys(&out->selection, plan);
    struct selecting selecting = {.report = report,
                                  .plan = plan,
                                  .selection = &out->selection,
                                  .end_at_ms = end_at_ms,
                                  .sure = match.possible,
                                  .uncounted = selection_new_set(&out->selection)};
    out->uncounted = selecting.uncounted;
    search_match_keep_current(&match);
    remove_delegated(&selecting, match.possible);
    match_values(&selecting, &match);
    out->messages = match.possible;
    if (search_plan_rules(plan).follows_person) {
        const uint64_t *originals =
            report_disposition(&out->selection, match.possible, MESSAGE_SPLIT);
        selection_unite(&out->selection, match.doubtful,
                        report_class(&out->selection, originals, RECORD_CLASS_MAIL));
    }
    if (plan->tallied != NULL) {
        out->unread = match.doubtful;
        out->is_exact = !failed(out->selection.status);
    } else {
        selection_subtract(&out->selection, out->messages, match.doubtful);
        out->is_exact = selection_each(&out->selection, match.doubtful, &selecting, decide);
    }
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

/* ---- At a glance ---- */

static bool is_narrow(const struct search_term *term)
{
    bool narrow = !term->excludes;
    for (size_t i = 0; i < term->count; i++) {
        narrow &= !key_row_get(term->choices[i].kind)->is_broad;
    }
    return narrow;
}

/* Add the keys that every message of the plan has, beside those of `first`. A link that is only in mail then has no
 * record for `class:web`. */
static void add_required_keys(const struct search_plan *plan, const struct search_term *first,
                              struct arena *arena, struct record_query *query)
{
    for (size_t i = 0; i < plan->terms.count; i++) {
        const struct search_term *term = &plan->terms.items[i];
        struct record_key_list keys = {0};
        if (term != first && !term->excludes && term->count == 1) {
            record_question(term->choices->kind, term->choices->text, arena, &keys);
        }
        for (size_t k = 0; k < keys.count; k++) {
            search_query_add_key(query, &keys.items[k]);
        }
    }
}

/* During an upgrade, the sets do not trust such a key either. */
static bool has_outdated_key(struct store *store, const struct record_query *query)
{
    bool found = false;
    for (size_t i = 0; !found && i < query->key_count; i++) {
        found =
            query->older[i].size > 0 && search_match_is_outdated(store_key_level(store), query, i);
    }
    return found;
}

bool search_select_may_find(struct store *store, const struct search_plan *plan)
{
    const struct search_term *term = plan->terms.items;
    const struct search_term *end = term + plan->terms.count;
    while (term < end && !is_narrow(term)) {
        term++;
    }
    struct arena arena = {0};
    bool may = term == end;
    for (size_t i = 0; !may && i < term->count; i++) {
        struct record_query query = search_choice_query(&term->choices[i], &arena);
        add_required_keys(plan, term, &arena, &query);
        query.since_ms = plan->period.from_ms;
        query.until_ms = period_last_ms(plan->period);
        may = selection_may_fit(store, &query) || has_outdated_key(store, &query);
    }
    arena_release(&arena);
    return may;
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
    const struct message_story *story =
        search_select_read(selection, filtering->plan, sequence, &arena);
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
