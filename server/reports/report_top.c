/*
 * Top lists: the values that most messages have, and the other numbers of each.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report.h"

#include <stdlib.h>

#include "protocol/record_names.h"
#include "protocol/record_result.h"
#include "report_archive.h"

#define LIMIT_DEFAULT 10

/* The sets that a row's numbers are counted in. */
struct columns {
    struct report *report;
    struct selection *selection;
    enum record_key_kind kind;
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

static struct slice find_threat_name(const struct message_record *record, struct slice value)
{
    struct slice names[RECORD_NAMES_MAX];
    const size_t count = record_names(record, RECORD_NAME_THREAT, names);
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

bool report_top_has_labels(enum record_key_kind kind)
{
    return kind == RECORD_KEY_SHA256 || kind == RECORD_KEY_THREAT || kind == RECORD_KEY_CATEGORY;
}

struct slice report_top_label(const struct message_record *record, enum record_key_kind kind,
                              struct slice value)
{
    if (kind == RECORD_KEY_CATEGORY) {
        return web_category_name(value);
    }
    return kind == RECORD_KEY_SHA256 ? find_file_name(record, value)
                                     : find_threat_name(record, value);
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
    if (report_top_has_labels(columns->kind) && !failed(report->status)) {
        out->label = read_label(report, newest.sequence,
                                &(struct index_key){.kind = columns->kind, .value = row.value});
    }
    return out;
}

static struct columns select_columns(struct report *report, struct selection *selection,
                                     const struct rpc_top_query *asked)
{
    const struct report_scope scope = {.serial = asked->serial, .direction = asked->direction};
    struct columns columns = {
        .report = report, .selection = selection, .messages = report_messages(selection, &scope)};
    /* The handler has checked the kind. */
    (void)record_key_kind_parse(asked->kind, &columns.kind);
    columns.threats = report_class(selection, &scope, columns.messages, "threat");
    columns.delivered = report_disposition(selection, columns.threats, MESSAGE_DELIVERED);
    if (slice_equal(asked->direction, slice_of(RECORD_DIRECTION_WEB))) {
        columns.blocked = report_disposition(selection, columns.messages, MESSAGE_DROPPED);
    }
    columns.ranked = slice_equal(asked->by, slice_of("threats"))   ? columns.threats
                     : slice_equal(asked->by, slice_of("blocked")) ? columns.blocked
                                                                   : columns.messages;
    return columns;
}

/* Of the period from `from_ms` on. `out` has space for `limit` values. */
static void rank_in_cluster(struct report *report, const struct rpc_top_query *asked,
                            uint64_t from_ms, size_t limit, struct rpc_top *out)
{
    struct rpc_top_value *rows = out->values.items;
    const bool is_outdated = store_keys_outdated(report->store);
    struct arena arena = {0};
    struct selection selection =
        report_selection_begin(report, &arena, from_ms, asked->until_ms - 1);
    struct columns columns = select_columns(report, &selection, asked);
    const struct top_question question = {.set = columns.ranked,
                                          .kind = columns.kind,
                                          .limit = limit,
                                          .within = columns.messages,
                                          .describe = describe_row,
                                          .context = &columns};
    const struct top_values top = selection_top(&selection, question);
    for (size_t i = 0; i < top.count && !failed(report->status); i++) {
        rows[i] = *(const struct rpc_top_value *)top.items[i].details;
        rows[i].value = arena_copy(&report->arena, top.items[i].value);
        if (rows[i].value.data == NULL) {
            report->status = fail(STATUS_NO_MEMORY, "make a report");
        }
    }
    out->values = (struct codec_list){.items = rows, .count = top.count};
    out->exact = top.is_exact && !is_outdated;
    report_selection_end(report, &selection);
}

/* ---- With the archive ---- */

static uint64_t rank_of(const struct rpc_top_value *row, struct slice by)
{
    if (slice_equal(by, slice_of("threats"))) {
        return row->threats;
    }
    return slice_equal(by, slice_of("blocked")) ? row->blocked : row->messages;
}

static int compare_rows(const void *left, const void *right, void *by)
{
    const struct rpc_top_value *one = left;
    const struct rpc_top_value *other = right;
    const uint64_t one_rank = rank_of(one, *(const struct slice *)by);
    const uint64_t other_rank = rank_of(other, *(const struct slice *)by);
    if (one_rank != other_rank) {
        return one_rank > other_rank ? -1 : 1;
    }
    return slice_compare(one->value, other->value);
}

/* The archive may have lost what makes a value rank in the cluster. */
static void add_own_values(struct report *report, const struct rpc_top_query *asked,
                           uint64_t cut_ms, size_t limit, struct rpc_top *out)
{
    struct rpc_top_value *rows = out->values.items;
    const size_t named_count = out->values.count;
    struct rpc_top own = {.values.items = rows + named_count};
    rank_in_cluster(report, asked, cut_ms, limit, &own);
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

static void add_own_numbers(struct report *report, const struct rpc_top_query *asked,
                            uint64_t cut_ms, struct rpc_top *out)
{
    struct rpc_top_value *rows = out->values.items;
    struct arena arena = {0};
    struct selection selection =
        report_selection_begin(report, &arena, cut_ms, asked->until_ms - 1);
    struct columns columns = select_columns(report, &selection, asked);
    uint64_t *members = selection_new_set(&selection);
    columns.ranked = NULL;
    for (size_t i = 0; i < out->values.count; i++) {
        const struct index_key key = {.kind = columns.kind, .value = rows[i].value};
        const uint64_t count = selection_narrow(&selection, columns.messages, &key, members);
        const struct rpc_top_value *own =
            count == 0
                ? NULL
                : describe_row(&columns, (struct top_value){.value = key.value}, members, count);
        if (own != NULL) {
            rows[i].messages += own->messages;
            rows[i].threats += own->threats;
            rows[i].delivered += own->delivered;
            rows[i].blocked += own->blocked;
            rows[i].last_seen_ms = own->last_seen_ms;
            rows[i].label = own->label;
        }
    }
    report_selection_end(report, &selection);
}

/* False if the period does not reach the archive, or the archive does not answer. */
static bool rank_with_archive(struct report *report, struct rpc_top_query asked, size_t limit,
                              struct rpc_top *out)
{
    struct rpc_top_value *rows = out->values.items;
    uint64_t bound = 0;
    const uint64_t cut_ms = report_archive_rank(report, &asked, limit, out, &bound);
    if (cut_ms != 0 && cut_ms < asked.until_ms) {
        add_own_values(report, &asked, cut_ms, limit, out);
    }
    if (cut_ms == 0 || report_archive_rows(report, &asked, cut_ms, out) == 0) {
        return false;
    }
    if (cut_ms < asked.until_ms) {
        add_own_numbers(report, &asked, cut_ms, out);
    }
    qsort_r(rows, out->values.count, sizeof *rows, compare_rows, &asked.by);
    out->values.count = out->values.count < limit ? out->values.count : limit;
    out->exact =
        bound == 0 || (out->values.count == limit && rank_of(&rows[limit - 1], asked.by) > bound);
    return true;
}

void report_top(struct report *report, const struct rpc_top_query *asked, struct rpc_top *out)
{
    const size_t limit = asked->limit == 0 ? LIMIT_DEFAULT : (size_t)asked->limit;
    struct rpc_top_value *rows =
        arena_alloc(&report->arena, 2 * limit + REPORT_SPARE_ROWS, sizeof *rows);
    if (rows == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "make a report");
        return;
    }
    out->values = (struct codec_list){.items = rows};
    if (!rank_with_archive(report, *asked, limit, out)) {
        rank_in_cluster(report, asked, asked->from_ms, limit, out);
    }
}
