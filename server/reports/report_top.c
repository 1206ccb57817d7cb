/*
 * Top lists: the values that most messages have, and the other numbers of each.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report.h"

#include <regex.h>
#include <stdlib.h>

#include "protocol/record_names.h"
#include "protocol/record_result.h"
#include "report_archive.h"
#include "search_select.h"

/* The sets that a row's numbers are counted in. */
struct columns {
    struct report *report;
    struct selection *selection;
    const struct key_row *key;
    /* Of `key->ranked`, while a list is made. */
    regex_t ranked_values;
    const uint64_t *messages;
    const uint64_t *threats;
    /* Of the threats. */
    const uint64_t *delivered;
    /* NULL for mail. */
    const uint64_t *blocked;
    /* One of the above. */
    const uint64_t *ranked;
};

static struct slice find_file_name(const struct message_record *record, struct slice value)
{
    const struct message_attachment *attachments = record->attachments.items;
    for (size_t i = 0; i < record->attachments.count; i++) {
        if (attachments[i].name.size > 0 && slice_equal(attachments[i].sha256, value)) {
            return attachments[i].name;
        }
    }
    return (struct slice){0};
}

/* A name as it was logged, for the folded one. */
static struct slice find_name(const struct message_record *record, enum record_name_kind kind,
                              struct slice value)
{
    struct slice names[RECORD_NAMES_MAX];
    const size_t count = record_names(record, kind, names);
    for (size_t i = 0; i < count; i++) {
        char buffer[RECORD_KEY_SIZE_MAX + 1];
        struct slice normal;
        if (record_key_normalise(RECORD_KEY_THREAT, names[i], buffer, &normal) &&
            slice_equal(normal, value)) {
            return names[i];
        }
    }
    return (struct slice){0};
}

struct slice report_top_label(const struct message_record *record, enum record_key_kind kind,
                              struct slice value)
{
    enum record_name_kind name;
    if (record_name_kind_of(kind, &name)) {
        return find_name(record, name, value);
    }
    return kind == RECORD_KEY_CATEGORY ? web_category_name(value) : find_file_name(record, value);
}

/* What the record of this sequence calls the key; empty if it is gone, or does not say. */
static struct slice read_label(struct report *report, uint64_t sequence,
                               const struct index_key *key)
{
    const struct record_query query = {.before_sequence = sequence + 1};
    struct arena arena = {0};
    struct codec_list found = {0};
    struct message_record record;
    struct slice label = {0};
    uint64_t next = 0;
    report->status = store_find(report->store, &arena, &query, 1, &found, &next);
    const struct record_view *view = found.items;
    if (!failed(report->status) && found.count > 0 &&
        !failed(codec_decode(&message_record_codec, CODEC_SHORT, view->body, &arena, &record))) {
        label = arena_copy(&report->arena,
                           report_top_label(&record, (enum record_key_kind)key->kind, key->value));
    }
    arena_release(&arena);
    return label;
}

static uint64_t count_column(const struct columns *columns, const uint64_t *column,
                             struct top_value row, const uint64_t *members)
{
    return column == columns->ranked ? row.count
                                     : selection_count_both(columns->selection, members, column);
}

/* Returns a struct rpc_top_value that lacks its value. */
static const void *describe_row(void *context, struct top_value row, const uint64_t *members,
                                uint64_t member_count)
{
    const struct columns *columns = context;
    struct report *report = columns->report;
    struct rpc_top_value *out = arena_alloc(columns->selection->arena, 1, sizeof *out);
    if (out == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "make a report");
        return NULL;
    }
    out->messages = member_count;
    out->threats = count_column(columns, columns->threats, row, members);
    if (out->threats > 0) {
        out->delivered = count_column(columns, columns->delivered, row, members);
    }
    if (columns->blocked != NULL) {
        out->blocked = count_column(columns, columns->blocked, row, members);
    }
    const struct record_position newest = selection_newest(columns->selection, members);
    out->last_seen_ms = newest.time_ms;
    if (columns->key->has_labels && !failed(report->status)) {
        out->label =
            read_label(report, newest.sequence,
                       &(struct index_key){.kind = columns->key->kind, .value = row.value});
    }
    return out;
}

static bool is_ranked(void *context, struct slice value)
{
    const struct columns *columns = context;
    char text[RECORD_KEY_SIZE_MAX + 1];
    regmatch_t match;
    return slice_to_text(value, text, sizeof text) &&
           regexec(&columns->ranked_values, text, 1, &match, 0) == 0 && match.rm_so == 0 &&
           (size_t)match.rm_eo == value.size;
}

static struct columns select_columns(struct report *report, const struct search_plan *plan,
                                     struct report_ranking asked, struct search_set *set)
{
    struct selection *selection = &set->selection;
    const bool is_web = search_plan_is_web(plan);
    search_select(report, plan, set);
    struct columns columns = {
        .report = report, .selection = selection, .key = asked.key, .messages = set->messages};
    columns.threats =
        report_class(selection, set->messages, is_web ? RECORD_DIRECTION_WEB " threat" : "threat");
    columns.delivered = report_disposition(selection, columns.threats, MESSAGE_DELIVERED);
    if (is_web) {
        columns.blocked = report_disposition(selection, set->messages, MESSAGE_DROPPED);
    }
    switch (asked.by) {
    case REPORT_BY_MESSAGES: columns.ranked = columns.messages; break;
    case REPORT_BY_THREATS: columns.ranked = columns.threats; break;
    case REPORT_BY_BLOCKED: columns.ranked = columns.blocked; break;
    }
    return columns;
}

static struct top_values find_top(struct columns *columns, size_t limit)
{
    const char *pattern = columns->key->ranked;
    if (pattern != NULL && regcomp(&columns->ranked_values, pattern, REG_EXTENDED) != 0) {
        columns->report->status = fail(STATUS_NO_MEMORY, "make a report");
        return (struct top_values){0};
    }
    const struct top_question question = {.set = columns->ranked,
                                          .kind = columns->key->kind,
                                          .limit = limit,
                                          .within = columns->messages,
                                          .describe = describe_row,
                                          .admits = pattern != NULL ? is_ranked : NULL,
                                          .context = columns};
    const struct top_values top = selection_top(columns->selection, question);
    if (pattern != NULL) {
        regfree(&columns->ranked_values);
    }
    return top;
}

/* `out` has space for `limit` values. */
static void rank_in_cluster(struct columns *columns, size_t limit, struct rpc_top *out)
{
    struct report *report = columns->report;
    struct rpc_top_value *rows = out->values.items;
    const struct top_values top = find_top(columns, limit);
    for (size_t i = 0; i < top.count && !failed(report->status); i++) {
        rows[i] = *(const struct rpc_top_value *)top.items[i].details;
        rows[i].value = arena_copy(&report->arena, top.items[i].value);
        if (rows[i].value.data == NULL) {
            report->status = fail(STATUS_NO_MEMORY, "make a report");
        }
    }
    out->values = (struct codec_list){.items = rows, .count = top.count};
    out->exact = top.is_exact;
}

/* ---- With the archive ---- */

static uint64_t rank_of(const struct rpc_top_value *row, enum report_order by)
{
    if (by == REPORT_BY_THREATS) {
        return row->threats;
    }
    return by == REPORT_BY_BLOCKED ? row->blocked : row->messages;
}

static int compare_rows(const void *left, const void *right, void *by)
{
    const struct rpc_top_value *one = left;
    const struct rpc_top_value *other = right;
    const uint64_t one_rank = rank_of(one, *(const enum report_order *)by);
    const uint64_t other_rank = rank_of(other, *(const enum report_order *)by);
    if (one_rank != other_rank) {
        return one_rank > other_rank ? -1 : 1;
    }
    return slice_compare(one->value, other->value);
}

/* The archive may have lost what makes a value rank in the cluster. */
static void add_own_values(struct columns *columns, size_t limit, struct rpc_top *out)
{
    struct rpc_top_value *rows = out->values.items;
    const size_t named_count = out->values.count;
    struct rpc_top own = {.values.items = rows + named_count};
    rank_in_cluster(columns, limit, &own);
    for (size_t i = 0; i < own.values.count; i++) {
        const struct slice value = rows[named_count + i].value;
        size_t at = 0;
        while (at < named_count && !slice_equal(rows[at].value, value)) {
            at++;
        }
        if (at == named_count) {
            rows[out->values.count++] = (struct rpc_top_value){.value = value};
        }
    }
}

static void add_own_numbers(struct columns *columns, struct rpc_top *out)
{
    struct rpc_top_value *rows = out->values.items;
    uint64_t *members = selection_new_set(columns->selection);
    columns->ranked = NULL;
    for (size_t i = 0; i < out->values.count; i++) {
        const struct index_key key = {.kind = columns->key->kind, .value = rows[i].value};
        const uint64_t count =
            selection_narrow(columns->selection, columns->messages, &key, members);
        const struct rpc_top_value *own =
            count == 0
                ? NULL
                : describe_row(columns, (struct top_value){.value = key.value}, members, count);
        if (own != NULL) {
            rows[i].messages += own->messages;
            rows[i].threats += own->threats;
            rows[i].delivered += own->delivered;
            rows[i].blocked += own->blocked;
            rows[i].last_seen_ms = own->last_seen_ms;
            rows[i].label = own->label;
        }
    }
}

/* Give the archive's values their numbers, from both sides of the cut. */
static void count_rows(struct archive_ranking *ranking, struct rpc_top *out)
{
    struct search_plan after = *ranking->plan;
    struct search_set set;
    after.period = period_from(after.period, ranking->cut_ms);
    if (period_is_empty(after.period)) {
        report_archive_rows(ranking, out);
        return;
    }
    struct columns columns = select_columns(ranking->report, &after, ranking->asked, &set);
    add_own_values(&columns, ranking->asked.limit, out);
    report_archive_rows(ranking, out);
    add_own_numbers(&columns, out);
    report_selection_end(ranking->report, &set.selection);
}

/* False if the period does not reach the archive, or the archive does not answer. */
static bool rank_with_archive(struct report *report, const struct search_plan *plan,
                              struct report_ranking asked, struct rpc_top *out)
{
    struct rpc_top_value *rows = out->values.items;
    struct archive_ranking ranking = {.report = report, .plan = plan, .asked = asked};
    report_archive_rank(&ranking, out);
    if (ranking.cut_ms != 0) {
        count_rows(&ranking, out);
    }
    report_archive_rank_release(&ranking);
    if (ranking.cut_ms == 0) {
        return false;
    }
    qsort_r(rows, out->values.count, sizeof *rows, compare_rows, &asked.by);
    out->values.count = out->values.count < asked.limit ? out->values.count : asked.limit;
    out->exact = ranking.bound == 0 || (out->values.count == asked.limit &&
                                        rank_of(&rows[asked.limit - 1], asked.by) > ranking.bound);
    return true;
}

void report_top(struct report *report, const struct search_plan *plan, struct report_ranking asked,
                struct rpc_top *out)
{
    asked.limit = asked.limit == 0 ? RPC_TOP_DEFAULT : asked.limit;
    struct rpc_top_value *rows =
        arena_alloc(&report->arena, 2 * asked.limit + REPORT_SPARE_ROWS, sizeof *rows);
    if (rows == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "make a report");
        return;
    }
    out->values = (struct codec_list){.items = rows};
    const uint64_t key_level = store_key_level(report->store);
    /* Below the key's level, this is so although no pass has begun. */
    out->freshness.reindexing = key_level != 0 && key_level < asked.key->level;
    if (rank_with_archive(report, plan, asked, out)) {
        return;
    }
    struct search_set set;
    struct columns columns = select_columns(report, plan, asked, &set);
    rank_in_cluster(&columns, asked.limit, out);
    out->exact = out->exact && key_level >= asked.key->level;
    report_selection_end(report, &set.selection);
}
