/*
 * Counting a search.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_count.h"

#include "base/clock.h"
#include "report_archive.h"
#include "search/message_finder.h"
#include "search/question.h"

/* ---- Whether the index can count it ---- */

/* Whether records that lack a key of the query might answer it. */
static bool misses_keys(struct report *report, const struct record_query *query)
{
    bool misses = question_outruns_index(report->store, query);
    for (size_t i = 0; i < query->key_count; i++) {
        struct record_query rest = *query;
        bool more = query->loose[i];
        rest.keys[i].value = slice_of(RECORD_KEY_OVERFLOW);
        rest.older[i] = (struct slice){0};
        while (more && !misses && report_goes_on(report)) {
            struct codec_list found = {0};
            report->status =
                store_find(report->store, &report->arena, &rest, 1, &found, &rest.before_sequence);
            misses = found.count > 0;
            more = rest.before_sequence != 0;
        }
    }
    return misses;
}

/* The window with the one key of a choice. */
static struct record_query query_of(struct report *report, const struct search_plan *plan,
                                    const struct search_choice *choice)
{
    struct record_query query = plan->window;
    struct record_key_list keys = {0};
    if (!failed(report->status)) {
        report->status = record_question(choice->kind, choice->text, &report->arena, &keys);
    }
    if (keys.count > 0) {
        question_add_key(&query, &keys.items[0]);
    }
    return query;
}

/* A selection knows the appliance only as a key. False if the query has no space for it. */
static bool add_serial(struct record_query *query)
{
    const bool fits = query->serial.size == 0 || query->key_count < STORE_QUERY_KEYS_MAX;
    if (query->serial.size > 0) {
        question_add_key(query,
                         &(struct record_key){.kind = RECORD_KEY_SERIAL, .value = query->serial});
    }
    return fits;
}

static bool is_branch_indexed(struct report *report, const struct search_plan *plan,
                              const struct search_branch *branch)
{
    struct record_query query = branch->query;
    for (size_t i = 0; i < plan->terms.count; i++) {
        if (branch->chosen[i] != NULL && !branch->is_sure[i]) {
            return false;
        }
    }
    return add_serial(&query) && !misses_keys(report, &query);
}

static bool is_term_indexed(struct report *report, const struct search_plan *plan,
                            const struct search_term *term)
{
    bool is_indexed = true;
    for (size_t i = 0; i < term->count && is_indexed; i++) {
        const struct record_query query = query_of(report, plan, &term->choices[i]);
        is_indexed = search_choice_is_key(&term->choices[i]) && !misses_keys(report, &query);
    }
    return is_indexed;
}

static bool is_indexed(struct report *report, const struct search_plan *plan)
{
    bool found = true;
    for (size_t i = 0; i < plan->branch_count && found; i++) {
        found = is_branch_indexed(report, plan, &plan->branches[i]);
    }
    for (size_t i = 0; i < plan->terms.count && found; i++) {
        found = plan->branches[0].chosen[i] != NULL ||
                is_term_indexed(report, plan, &plan->terms.items[i]);
    }
    return found;
}

/* ---- By the index ---- */

static void unite(const struct selection *selection, uint64_t *set, const uint64_t *other)
{
    for (size_t i = 0; !failed(selection->status) && i < selection->word_count; i++) {
        set[i] |= other[i];
    }
}

/* Take the messages that do not match the term out of the set. */
static void apply_term(struct report *report, struct selection *selection,
                       const struct search_plan *plan, const struct search_term *term,
                       uint64_t *set)
{
    uint64_t *any = selection_new_set(selection);
    uint64_t *one = selection_new_set(selection);
    for (size_t i = 0; i < term->count; i++) {
        const struct record_query query = query_of(report, plan, &term->choices[i]);
        (void)selection_narrow(selection, set, &query.keys[0], one);
        unite(selection, any, one);
    }
    for (size_t i = 0; !failed(selection->status) && i < selection->word_count; i++) {
        set[i] &= term->excludes ? ~any[i] : any[i];
    }
}

static struct search_count count_by_index(struct report *report, const struct search_plan *plan)
{
    struct arena arena = {0};
    struct selection selection =
        report_selection_begin(report, &arena, plan->window.since_ms, plan->window.until_ms);
    uint64_t *set = NULL;
    for (size_t i = 0; i < plan->branch_count; i++) {
        struct record_query query = plan->branches[i].query;
        (void)add_serial(&query);
        uint64_t *found = selection_messages(&selection, query.keys, query.key_count);
        if (i == 0) {
            set = found;
        } else {
            unite(&selection, set, found);
        }
    }
    for (size_t i = 0; i < plan->terms.count; i++) {
        if (plan->branches[0].chosen[i] == NULL) {
            apply_term(report, &selection, plan, &plan->terms.items[i], set);
        }
    }
    const struct search_count count = {
        .count = selection_count(&selection, set),
        .requests = selection_count(&selection, report_requests(&selection, set)),
        .is_exact = true};
    report_selection_end(report, &selection);
    return failed(report->status) ? (struct search_count){0} : count;
}

/* ---- By reading ---- */

static struct status count_message(void *context, const struct message_story *story)
{
    search_count_add(context, &story->whole);
    return OK;
}

static struct search_count count_in_cluster(struct report *report, const struct search_plan *plan,
                                            uint64_t reading_ms)
{
    struct search_count out = {0};
    const uint64_t end_at_ms = report->end_at_ms;
    const uint64_t reading_end_ms = clock_monotonic_ms() + reading_ms;
    /* Without a key, the index has to read records, too. */
    if (plan->branches[0].query.key_count == 0 && plan->window.serial.size == 0 &&
        reading_end_ms < end_at_ms) {
        report->end_at_ms = reading_end_ms;
    }
    if (is_indexed(report, plan)) {
        out = count_by_index(report, plan);
    } else if (report_goes_on(report)) {
        struct message_finder finder = {.store = report->store,
                                        .plan = plan,
                                        .end_at_ms = reading_end_ms,
                                        .context = &out,
                                        .visit = count_message};
        report->status = message_finder_run(&finder, &out.is_exact);
    }
    report->status = report->status.code == STATUS_BUSY ? OK : report->status;
    report->end_at_ms = end_at_ms;
    return out;
}

struct search_count search_count(struct report *report, const struct search_plan *plan,
                                 uint64_t reading_ms)
{
    struct search_count archived = {0};
    const uint64_t cut_ms = report_archive_count(report, plan, reading_ms, &archived);
    if (failed(report->status)) {
        return (struct search_count){0};
    }
    if (cut_ms == 0) {
        return count_in_cluster(report, plan, reading_ms);
    }
    if (plan->window.until_ms != 0 && plan->window.until_ms < cut_ms) {
        return archived;
    }
    struct search_plan after = *plan;
    struct search_branch *branches =
        arena_alloc(&report->arena, plan->branch_count, sizeof *branches);
    if (branches == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "count a search");
        return (struct search_count){0};
    }
    for (size_t i = 0; i < plan->branch_count; i++) {
        branches[i] = plan->branches[i];
        branches[i].query.since_ms = cut_ms;
    }
    after.branches = branches;
    after.window.since_ms = cut_ms;
    const struct search_count kept = count_in_cluster(report, &after, reading_ms);
    return (struct search_count){archived.count + kept.count, archived.requests + kept.requests,
                                 archived.is_exact && kept.is_exact};
}
