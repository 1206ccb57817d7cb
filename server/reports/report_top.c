/*
 * Top lists: the values that most messages have, and the other numbers of each.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "report.h"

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

void report_top(struct report *report, const struct rpc_top_query *asked, struct rpc_top *out)
{
    const size_t limit = asked->limit == 0 ? LIMIT_DEFAULT : (size_t)asked->limit;
    struct rpc_top_value *rows = arena_alloc(&report->arena, limit, sizeof *rows);
    if (rows == NULL) {
        report->status = fail(STATUS_NO_MEMORY, "make a report");
        return;
    }
    out->values = (struct codec_list){.items = rows};
    if (report_archive_top(report, asked, limit, out)) {
        return;
    }
    const bool is_outdated = store_keys_outdated(report->store);
    struct arena arena = {0};
    struct selection selection =
        report_selection_begin(report, &arena, asked->from_ms, asked->until_ms - 1);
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
