/*
 * Tallying messages by the rows that they count for, and ranking the sum of the tally and a set.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "row_tally.h"

#include <stdlib.h>

#include "base/array.h"
#include "base/clock.h"
#include "protocol/record_email.h"
#include "protocol/record_outcome.h"
#include "protocol/report_keys.h"
#include "ranked_values.h"

/* Values beyond the list's that the set ranks. The lower their last count, the fewer tallied values are looked up. */
#define SPARE_COUNT 100U

/* The reading of marked messages leaves so much of the report's time to the ranking. */
#define RANKING_MS 2000U

struct entry {
    struct counted_row row;
    struct slice label;
    /* The message_email_key(), if the email has other copies. */
    struct slice email;
    uint64_t at_ms;
    /* The set has the message too, and counts all but its delivery. */
    bool is_in_set;
};

/* ---- Tallying ---- */

void row_tally_init(struct row_tally *tally, struct report *report, const struct search_plan *plan,
                    struct report_ranking asked)
{
    *tally = (struct row_tally){.plan = *plan, .report = report, .asked = asked};
    tally->ranked = ranked_values_compile(asked.key);
    tally->people = ranked_people_of(plan, asked.key);
    row_rule_init(&tally->rule, &tally->plan.terms, asked.key, &report->arena);
    if (search_plan_is_web(plan)) {
        tally->rule.has_harmless = false;
        return;
    }
    tally->plan.tallied = tally->rule.reads_results ? asked.key : NULL;
    for (unsigned kind = KEY_PART_RECIPIENT; kind <= KEY_PART_STEP; kind *= 2) {
        if ((tally->rule.read_parts & kind) != 0) {
            tally->marks[tally->mark_count++] = record_part_mark((enum key_part)kind);
        }
    }
    if (tally->rule.has_harmless) {
        tally->marks[tally->mark_count++] = PART_MARK_HARMLESS;
    }
}

void row_tally_release(struct row_tally *tally)
{
    row_rule_release(&tally->rule);
    ranked_values_release(tally->ranked);
    buffer_release(&tally->entries);
    arena_release(&tally->values);
}

static size_t entry_count(const struct row_tally *tally)
{
    return tally->entries.size / sizeof(struct entry);
}

static void add_entry(struct row_tally *tally, struct entry entry)
{
    tally->adds_messages |= !entry.is_in_set;
    entry.row.value = arena_try_copy(&tally->values, entry.row.value);
    if (entry.label.size > 0) {
        entry.label = arena_try_copy(&tally->values, entry.label);
    }
    if (entry_count(tally) == ROW_TALLY_COUNT_MAX) {
        tally->report->status = search_select_refuse();
    } else if (entry.row.value.data == NULL ||
               !buffer_try_append(&tally->entries, &entry, sizeof entry)) {
        tally->report->status = fail(STATUS_NO_MEMORY, "count messages");
    }
}

static void add_rows(struct row_tally *tally, const struct message_record *message, bool is_in_set)
{
    const struct key_row *key = tally->asked.key;
    struct arena arena = {0};
    const union counted_rows rows = row_rule_apply(&tally->rule, message, &arena);
    const struct slice email = message_email_key(message, &tally->values);
    const union codec_texts omitted =
        is_in_set ? (union codec_texts){0} : ranked_people_omitted(&tally->people, message, &arena);
    for (size_t i = 0; i < rows.count && !failed(tally->report->status); i++) {
        struct entry entry = {.row = rows.items[i],
                              .email = email,
                              .at_ms = message_arrival_ms(message),
                              .is_in_set = is_in_set};
        if (!value_filter_admits(tally->ranked, entry.row.value) ||
            slices_have(omitted.items, omitted.count, entry.row.value)) {
            continue;
        }
        if (key->has_labels) {
            entry.label = report_top_label(message, key->kind, entry.row.value);
        }
        add_entry(tally, entry);
    }
    arena_release(&arena);
}

void row_tally_add(struct row_tally *tally, const struct message_record *message)
{
    add_rows(tally, message, false);
}

static bool add_doubtful(void *tally, const struct search_plan *plan,
                         const struct message_record *message)
{
    if (search_terms_match_others(&plan->terms, message)) {
        add_rows(tally, message, false);
    }
    return false;
}

struct message_filter row_tally_filter(struct row_tally *tally)
{
    return (struct message_filter){add_doubtful, tally};
}

static bool add_deliveries(void *tally, const struct search_plan *plan,
                           const struct message_record *message)
{
    (void)plan;
    add_rows(tally, message, true);
    return false;
}

struct message_filter row_tally_delivery_filter(struct row_tally *tally)
{
    if (tally->plan.tallied != NULL || search_plan_is_web(&tally->plan)) {
        return (struct message_filter){0};
    }
    return search_key_is_recipient(tally->asked.key->kind)
               ? (struct message_filter){add_deliveries, tally}
               : search_select_delivery_filter(&tally->plan);
}

/* Until the records have their marks, each message that could have one is read. */
static const uint64_t *find_marked(const struct row_tally *tally, struct search_set *set)
{
    struct selection *selection = &set->selection;
    uint64_t *marked = selection_new_set(selection);
    if (store_key_level(selection->store) < RECORD_PARTS_LEVEL) {
        selection_copy(selection, marked,
                       tally->rule.read_parts != 0
                           ? set->messages
                           : report_class(selection, set->messages, "threat"));
        return marked;
    }
    for (size_t i = 0; i < tally->mark_count; i++) {
        selection_unite(
            selection, marked,
            report_narrow(selection, set->messages, REPORT_KEY_KIND, slice_of(tally->marks[i])));
    }
    email_copies_complete(tally->copies, marked);
    selection_intersect(selection, marked, set->messages);
    return marked;
}

struct marked_reading {
    struct row_tally *tally;
    struct search_set *set;
    struct arena arena;
};

static bool read_marked(void *context, size_t word, uint64_t bit, uint64_t sequence)
{
    struct marked_reading *reading = context;
    struct row_tally *tally = reading->tally;
    struct selection *selection = &reading->set->selection;
    if (clock_monotonic_ms() + RANKING_MS > tally->report->end_at_ms ||
        entry_count(tally) > ROW_TALLY_COUNT_MAX / 2) {
        return false;
    }
    arena_reset(&reading->arena);
    const struct message_story *story =
        search_select_read(selection, &tally->plan, sequence, &reading->arena);
    if (story != NULL) {
        add_rows(tally, &story->whole, false);
    }
    reading->set->messages[word] &= ~bit;
    return !failed(selection->status) && !failed(tally->report->status);
}

void row_tally_select(struct row_tally *tally, struct search_set *out)
{
    struct selection *selection = &out->selection;
    search_select(tally->report, &tally->plan, out);
    tally->copies = email_copies_find(selection, out->messages);
    if (out->unread != NULL) {
        uint64_t *unread = selection_new_set(selection);
        selection_copy(selection, unread, out->unread);
        email_copies_complete(tally->copies, unread);
        const struct index_key overflow = {.kind = tally->asked.key->kind,
                                           .value = slice_of(RECORD_KEY_OVERFLOW)};
        tally->is_partial |=
            selection_narrow(selection, out->unread, &overflow, selection_new_set(selection)) > 0;
        search_select_filter(selection, &tally->plan, out->messages, unread,
                             row_tally_filter(tally));
    }
    if (tally->mark_count > 0) {
        struct marked_reading reading = {.tally = tally, .set = out};
        tally->is_partial |=
            !selection_each(selection, find_marked(tally, out), &reading, read_marked);
        arena_release(&reading.arena);
    }
    ranked_people_select(&tally->people, &tally->plan, selection, out->messages);
}

uint64_t *row_tally_select_delivered(struct row_tally *tally, struct selection *selection,
                                     const uint64_t *threats)
{
    const struct message_filter filter = row_tally_delivery_filter(tally);
    uint64_t *delivered = report_disposition(selection, threats, MESSAGE_DELIVERED);
    if (filter.keeps != NULL) {
        uint64_t *unread = report_disposition(selection, delivered, MESSAGE_PARTIAL);
        email_copies_complete(tally->copies, unread);
        search_select_filter(selection, &tally->plan, delivered, unread, filter);
    }
    return delivered;
}

/* ---- Reading the sorted entries ---- */

static int compare_entries(const void *left, const void *right)
{
    const struct entry *l = left;
    const struct entry *r = right;
    const int order = slice_compare(l->row.value, r->row.value);
    return order != 0 ? order : slice_compare(l->email, r->email);
}

/* The copies of an email count once in a row, as the worst of them (email_copies.h). */
static void sort_and_fold(struct row_tally *tally)
{
    struct entry *entries = (void *)tally->entries.data;
    size_t count = 0;
    qsort(entries, entry_count(tally), sizeof *entries, compare_entries);
    for (size_t i = 0; i < entry_count(tally); i++) {
        struct entry *last = &entries[count > 0 ? count - 1 : 0];
        if (count > 0 && entries[i].email.size > 0 && compare_entries(last, &entries[i]) == 0) {
            last->row.is_threat |= entries[i].row.is_threat;
            last->row.is_delivered_threat |= entries[i].row.is_delivered_threat;
            last->is_in_set |= entries[i].is_in_set;
        } else {
            entries[count++] = entries[i];
        }
    }
    tally->entries.size = count * sizeof *entries;
}

/* The index of the first entry that is not below the value. */
static size_t seek(const struct row_tally *tally, struct slice value)
{
    const struct entry *entries = (const void *)tally->entries.data;
    size_t begin = 0;
    size_t end = entry_count(tally);
    while (begin < end) {
        const size_t middle = begin + (end - begin) / 2;
        if (slice_compare(entries[middle].row.value, value) < 0) {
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
    struct slice label = {0};
    for (size_t i = seek(tally, row->value);
         i < entry_count(tally) && slice_equal(entries[i].row.value, row->value); i++) {
        row->delivered += entries[i].row.is_delivered_threat;
        if (!entries[i].is_in_set) {
            row->messages++;
            row->threats += entries[i].row.is_threat;
        }
        if (entries[i].at_ms > row->last_seen_ms) {
            row->last_seen_ms = entries[i].at_ms;
            label = entries[i].label;
        }
    }
    if (label.size > 0) {
        row->label = arena_copy(&tally->report->arena, label);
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
        if (entries[i].is_in_set ||
            (tally->asked.by != REPORT_BY_MESSAGES && !entries[i].row.is_threat)) {
            continue;
        }
        if (count == 0 || !slice_equal(out[count - 1].value, entries[i].row.value)) {
            out[count++] = (struct candidate){.value = entries[i].row.value};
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

/* Make `members` those of `set` that count for the value, and return their number. */
static uint64_t find_members(struct selection *selection, const struct top_question *question,
                             const uint64_t *set, struct slice value, uint64_t *members)
{
    const struct index_key key = {.kind = question->kind, .value = value};
    const uint64_t count = selection_narrow(selection, set, &key, members);
    if (question->narrow == NULL) {
        return count;
    }
    question->narrow(question->context, value, members);
    return selection_count(selection, members);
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
        all[i].count += find_members(selection, question, question->set, all[i].value, members);
    }
    return true;
}

static void describe_rows(struct selection *selection, const struct top_question *question,
                          struct top_values *top)
{
    uint64_t *members = selection_new_set(selection);
    for (size_t i = 0; question->describe != NULL && i < top->count; i++) {
        struct top_value row = top->items[i];
        const uint64_t count =
            find_members(selection, question, question->within, row.value, members);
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

static bool admits_value(void *context, struct slice value)
{
    struct row_tally *tally = context;
    return row_rule_admits(&tally->rule, value) && value_filter_admits(tally->ranked, value);
}

struct value_filter row_tally_values(struct row_tally *tally)
{
    return tally->rule.limits_values ? (struct value_filter){admits_value, tally} : tally->ranked;
}

struct top_values row_tally_top(struct row_tally *tally, struct selection *selection,
                                struct top_question question)
{
    if (entry_count(tally) > 0) {
        sort_and_fold(tally);
    }
    struct top_values top = tally->adds_messages ? rank_sum(tally, selection, &question)
                                                 : selection_top(selection, question);
    top.is_exact &= !tally->is_partial;
    return top;
}
