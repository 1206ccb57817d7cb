/*
 * Tallying messages by the rows that they count for, and ranking the sum of the tally and a set.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "row_tally.h"

#include <stdlib.h>

#include "base/clock.h"
#include "protocol/delivery.h"

/* Values beyond the list's that the set ranks. The lower their last count, the fewer tallied values are looked up. */
#define SPARE_COUNT 100U

struct entry {
    struct slice value;
    uint64_t at_ms;
    bool is_threat;
    bool is_delivered_threat;
};

/* ---- Tallying ---- */

void row_tally_init(struct row_tally *tally, struct report *report, const struct search_plan *plan,
                    struct report_ranking asked)
{
    const struct result_rules rules = search_results_rules(&plan->terms, NULL);
    const enum record_key_kind kind = asked.key->kind;
    *tally = (struct row_tally){.plan = *plan, .report = report, .asked = asked};
    tally->criteria = row_criteria_of(&plan->terms, kind, &report->arena);
    tally->people = ranked_people_of(plan, asked.key);
    if (!search_plan_is_web(plan) && ((search_key_is_recipient(kind) && rules.names_result) ||
                                      (search_key_is_result(kind) && rules.names_recipient))) {
        tally->plan.tallied = asked.key;
    }
}

void row_tally_release(struct row_tally *tally)
{
    buffer_release(&tally->entries);
    arena_release(&tally->values);
}

static size_t entry_count(const struct row_tally *tally)
{
    return tally->entries.size / sizeof(struct entry);
}

static bool add_message(void *context, const struct search_plan *plan,
                        const struct message_record *message)
{
    struct row_tally *tally = context;
    struct arena arena = {0};
    const struct codec_list list =
        search_results_rows(&plan->terms, message, tally->asked.key->kind, &arena);
    const struct result_row *rows = list.items;
    const bool is_threat = record_is_threat(message);
    const bool is_harmful = record_is_harmful(message);
    for (size_t i = 0; i < list.count && !failed(tally->report->status); i++) {
        if (!row_criteria_admit(tally->criteria, rows[i].value)) {
            continue;
        }
        const struct entry entry = {arena_try_copy(&tally->values, rows[i].value),
                                    message->start_ms, is_threat,
                                    is_harmful && rows[i].is_delivered};
        if (entry_count(tally) == ROW_TALLY_COUNT_MAX) {
            tally->report->status = search_select_refuse();
        } else if (entry.value.data == NULL ||
                   !buffer_try_append(&tally->entries, &entry, sizeof entry)) {
            tally->report->status = fail(STATUS_NO_MEMORY, "count messages");
        }
    }
    arena_release(&arena);
    return false;
}

struct message_filter row_tally_filter(struct row_tally *tally)
{
    return (struct message_filter){add_message, tally};
}

struct message_filter row_tally_delivery_filter(struct row_tally *tally)
{
    if (tally->plan.tallied != NULL || search_plan_is_web(&tally->plan)) {
        return (struct message_filter){0};
    }
    return search_key_is_recipient(tally->asked.key->kind)
               ? row_tally_filter(tally)
               : search_select_delivery_filter(&tally->plan);
}

void row_tally_select(struct row_tally *tally, struct search_set *out)
{
    struct selection *selection = &out->selection;
    search_select(tally->report, &tally->plan, out);
    ranked_people_select(&tally->people, &tally->plan, selection, out->messages);
    if (out->unread == NULL) {
        return;
    }
    const struct index_key overflow = {.kind = tally->asked.key->kind,
                                       .value = slice_of(RECORD_KEY_OVERFLOW)};
    tally->has_overflow =
        selection_narrow(selection, out->unread, &overflow, selection_new_set(selection)) > 0;
    search_select_filter(selection, &tally->plan, out->messages, out->unread,
                         row_tally_filter(tally));
}

/* ---- Reading the sorted entries ---- */

static int compare_entries(const void *left, const void *right)
{
    return slice_compare(((const struct entry *)left)->value, ((const struct entry *)right)->value);
}

/* The index of the first entry that is not below the value. */
static size_t seek(const struct row_tally *tally, struct slice value)
{
    const struct entry *entries = (const void *)tally->entries.data;
    size_t begin = 0;
    size_t end = entry_count(tally);
    while (begin < end) {
        const size_t middle = begin + (end - begin) / 2;
        if (slice_compare(entries[middle].value, value) < 0) {
            begin = middle + 1;
        } else {
            end = middle;
        }
    }
    return begin;
}

void row_tally_add_to(const struct row_tally *tally, struct rpc_top_value *row)
{
    const struct entry *entries = (const void *)tally->entries.data;
    for (size_t i = seek(tally, row->value);
         i < entry_count(tally) && slice_equal(entries[i].value, row->value); i++) {
        row->delivered += entries[i].is_delivered_threat;
        if (tally->plan.tallied != NULL) {
            row->messages++;
            row->threats += entries[i].is_threat;
        }
        if (entries[i].at_ms > row->last_seen_ms) {
            row->last_seen_ms = entries[i].at_ms;
        }
    }
}

/* ---- Ranking ---- */

struct candidate {
    struct slice value;
    uint64_t count;
    /* `count` includes the set's messages. */
    bool is_whole;
};

static int compare_values(const void *left, const void *right)
{
    return slice_compare(((const struct candidate *)left)->value,
                         ((const struct candidate *)right)->value);
}

static int compare_ranks(const void *left, const void *right)
{
    const struct candidate *l = left;
    const struct candidate *r = right;
    if (l->count != r->count) {
        return l->count > r->count ? -1 : 1;
    }
    return compare_values(l, r);
}

/* `out` has space for the entries and the set's values. Returns the number of candidates. */
static size_t list_candidates(const struct row_tally *tally, struct top_values of_set,
                              struct candidate *out)
{
    const struct entry *entries = (const void *)tally->entries.data;
    size_t count = 0;
    for (size_t i = 0; i < entry_count(tally); i++) {
        if (tally->asked.by != REPORT_BY_MESSAGES && !entries[i].is_threat) {
            continue;
        }
        if (count == 0 || !slice_equal(out[count - 1].value, entries[i].value)) {
            out[count++] = (struct candidate){.value = entries[i].value};
        }
        out[count - 1].count++;
    }
    const size_t tallied_count = count;
    for (size_t i = 0; i < of_set.count; i++) {
        const struct candidate own = {of_set.items[i].value, of_set.items[i].count, true};
        struct candidate *tallied = bsearch(&own, out, tallied_count, sizeof own, compare_values);
        if (tallied == NULL) {
            out[count++] = own;
        } else {
            tallied->count += own.count;
            tallied->is_whole = true;
        }
    }
    qsort(out, count, sizeof *out, compare_ranks);
    return count;
}

/* Look up the candidates that `bound` more messages could bring into the list. False if the time runs out. */
static bool complete_candidates(const struct row_tally *tally, struct selection *selection,
                                const struct top_question *question, struct codec_list list,
                                uint64_t bound)
{
    struct candidate *all = list.items;
    const struct candidate last = all[question->limit - 1];
    uint64_t *members = selection_new_set(selection);
    for (size_t i = 0; i < list.count; i++) {
        const struct candidate best = {.value = all[i].value, .count = all[i].count + bound};
        if (all[i].is_whole || compare_ranks(&best, &last) > 0) {
            continue;
        }
        if (i >= question->limit && clock_monotonic_ms() > tally->report->end_at_ms) {
            return false;
        }
        const struct index_key key = {.kind = question->kind, .value = all[i].value};
        all[i].count += selection_narrow(selection, question->set, &key, members);
    }
    return true;
}

static void describe_rows(struct selection *selection, const struct top_question *question,
                          struct top_values *top)
{
    uint64_t *members = selection_new_set(selection);
    for (size_t i = 0; question->describe != NULL && i < top->count; i++) {
        struct top_value row = top->items[i];
        const struct index_key key = {.kind = question->kind, .value = row.value};
        const uint64_t count = selection_narrow(selection, question->within, &key, members);
        row.count = selection_count_both(selection, members, question->set);
        top->items[i].details = question->describe(question->context, row, members, count);
    }
}

static struct top_values rank_sum(const struct row_tally *tally, struct selection *selection,
                                  const struct top_question *question)
{
    struct top_question deeper = *question;
    deeper.limit += SPARE_COUNT;
    deeper.describe = NULL;
    const struct top_values of_set = selection_top(selection, deeper);
    struct candidate *all =
        arena_try_alloc(selection->arena, entry_count(tally) + of_set.count, sizeof *all);
    if (all == NULL) {
        selection->status = fail(STATUS_NO_MEMORY, "count messages");
        return (struct top_values){0};
    }
    const size_t count = list_candidates(tally, of_set, all);
    struct top_values top = {.is_exact = of_set.is_exact};
    if (of_set.count == deeper.limit) {
        top.is_exact &=
            complete_candidates(tally, selection, question, (struct codec_list){all, count},
                                of_set.items[of_set.count - 1].count);
        qsort(all, count, sizeof *all, compare_ranks);
    }
    top.items = arena_alloc(selection->arena, question->limit, sizeof *top.items);
    for (; top.count < count && top.count < question->limit; top.count++) {
        top.items[top.count] =
            (struct top_value){.value = all[top.count].value, .count = all[top.count].count};
    }
    describe_rows(selection, question, &top);
    return failed(selection->status) ? (struct top_values){0} : top;
}

struct top_values row_tally_top(struct row_tally *tally, struct selection *selection,
                                struct top_question question)
{
    if (entry_count(tally) > 0) {
        qsort(tally->entries.data, entry_count(tally), sizeof(struct entry), compare_entries);
    }
    struct top_values top = tally->plan.tallied != NULL && entry_count(tally) > 0
                                ? rank_sum(tally, selection, &question)
                                : selection_top(selection, question);
    top.is_exact &= !tally->has_overflow;
    return top;
}
