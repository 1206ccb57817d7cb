/*
 * The tables of messages, web requests and top lists.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/table_rows.h"

#include <stdio.h>

#include "base/actor.h"
#include "base/array.h"
#include "base/clock.h"
#include "base/number.h"
#include "base/text.h"
#include "protocol/answer_words.h"
#include "protocol/record_email.h"
#include "protocol/search_terms.h"

/* Tables are shown and never encoded, so their fields need neither tags nor limits. */
#define COLUMN(type, name_, member, kind_)                                                         \
    {                                                                                              \
        .name = (name_), .offset = CODEC_OFFSET(type, member, kind_), .kind = (kind_)              \
    }
#define ROW(name, member, kind) COLUMN(struct table_row, name, member, kind)
#define TOP(name, member, kind) COLUMN(struct top_row, name, member, kind)

/* Scripts count on the order, so a new column goes to the end. */
static const struct codec_field mail_columns[] = {
    ROW("sequence", found.sequence, CODEC_U64),
    ROW("time_ms", time_ms, CODEC_U64),
    ROW("serial", found.record.serial, CODEC_TEXT),
    ROW("mid", name, CODEC_TEXT),
    ROW("from", from, CODEC_TEXT),
    ROW("to", to, CODEC_TEXT),
    ROW("subject", found.record.subject, CODEC_TEXT),
    ROW("result", result, CODEC_TEXT),
    ROW("export", export, CODEC_TEXT),
    ROW("reason", found.record.response, CODEC_TEXT),
    ROW("address", found.record.sender_ip, CODEC_TEXT),
    ROW("message_id", found.record.message_id, CODEC_TEXT),
    ROW("size", found.record.size, CODEC_U64),
    ROW("user", found.record.request.user, CODEC_TEXT),
    ROW("verdicts", verdicts, CODEC_TEXT),
    ROW("files", files, CODEC_TEXT),
    ROW("class", found.class, CODEC_TEXT),
    ROW("header_from", header_from, CODEC_TEXT),
    ROW("truncated", found.record.cut, CODEC_BOOL),
    ROW("deliveries", deliveries, CODEC_TEXT),
    ROW("delivered_at_ms", delivered_at_ms, CODEC_U64),
    ROW("disposition", found.record.disposition, CODEC_TEXT),
};
const struct codec table_of_mail = CODEC(struct table_row, "message", mail_columns);

static const struct codec_field request_columns[] = {
    ROW("time_ms", time_ms, CODEC_U64),
    ROW("serial", found.record.serial, CODEC_TEXT),
    ROW("request", found.record.icid, CODEC_U64),
    ROW("client", found.record.sender_ip, CODEC_TEXT),
    ROW("user", found.record.request.user, CODEC_TEXT),
    ROW("method", found.record.request.method, CODEC_TEXT),
    ROW("url", found.record.request.url, CODEC_TEXT),
    ROW("status", found.record.request.status, CODEC_U64),
    ROW("result", result, CODEC_TEXT),
    ROW("action", found.record.request.action, CODEC_TEXT),
    ROW("category", category, CODEC_TEXT),
    ROW("reputation", found.record.request.reputation, CODEC_TEXT),
    ROW("threat", found.record.request.threat, CODEC_TEXT),
    ROW("policy", found.record.policy, CODEC_TEXT),
    ROW("identity", found.record.request.identity, CODEC_TEXT),
    ROW("size", found.record.size, CODEC_U64),
    ROW("verdicts", verdicts, CODEC_TEXT),
    ROW("files", files, CODEC_TEXT),
    ROW("disposition", found.record.disposition, CODEC_TEXT),
    ROW("category_code", found.record.request.category, CODEC_TEXT),
    ROW("sequence", found.sequence, CODEC_U64),
};
const struct codec table_of_requests = CODEC(struct table_row, "web request", request_columns);

static bool asks_for_requests(const struct search_term *term)
{
    bool all = !term->excludes;
    for (size_t i = 0; i < term->count && all; i++) {
        all = term->choices[i].kind == RECORD_KEY_CLASS &&
              slice_begins(term->choices[i].text, RECORD_DIRECTION_WEB);
    }
    return all && term->count > 0;
}

const struct codec *table_of_search(const struct rpc_search *search)
{
    struct arena arena = {0};
    struct search_terms terms = {0};
    bool is_web = false;
    /* The node tells what is wrong with a search. */
    if (!failed(search_terms_of(search, &arena, &terms))) {
        for (size_t i = 0; i < terms.count; i++) {
            is_web = is_web || asks_for_requests(&terms.items[i]);
        }
    }
    arena_release(&arena);
    return is_web ? &table_of_requests : &table_of_mail;
}

/* ---- Words ---- */

static struct slice look_up(const char *const words[][2], size_t count, struct slice word)
{
    for (size_t i = 0; i < count; i++) {
        if (slice_is(word, words[i][0])) {
            return slice_of(words[i][1]);
        }
    }
    return word;
}

struct slice table_outcome_text(struct slice outcome)
{
    static const char *const words[][2] = {
        {"partial", "partly delivered"},
        {"removed", "removed later"},
        {"handed_on", "passed on"},
        {"maybe_held", "possibly held"},
        {"maybe_expired", "probably expired"},
    };
    return look_up(words, COUNT(words), outcome);
}

struct slice table_export_text(struct slice fate)
{
    static const char *const words[][2] = {
        {"delivered", "exported"}, {"dead", "dead letter"}, {"not_selected", "not selected"}};
    return look_up(words, COUNT(words), fate);
}

/* ---- Messages and web requests ---- */

static bool list_verdicts(struct buffer *out, const struct message_record *record)
{
    bool done = true;
    for (size_t i = 0; i < record->verdicts.count && done; i++) {
        done = buffer_try_print(out, "%s%.*s", i > 0 ? " | " : "",
                                SLICE_ARG(record->verdicts.items[i]));
    }
    return done;
}

static bool list_files(struct buffer *out, const struct message_record *record)
{
    const struct message_attachment *files = record->attachments.items;
    bool done = true;
    for (size_t i = 0; i < record->attachments.count && done; i++) {
        const bool has_both = files[i].name.size > 0 && files[i].sha256.size > 0;
        done =
            buffer_try_print(out, "%s%.*s%s%.*s%s", i > 0 ? " | " : "", SLICE_ARG(files[i].name),
                             has_both ? " (" : "", SLICE_ARG(files[i].sha256), has_both ? ")" : "");
    }
    return done;
}

static bool list_deliveries(struct buffer *out, const struct message_record *record)
{
    struct arena arena = {0};
    const union delivery_list list = record_deliveries(record, clock_now_ms(), &arena);
    const char *disarmed = record_disarmed(record) != NULL ? ", disarmed" : "";
    const char *separator = "";
    bool done = true;
    for (size_t i = 0; i < list.count && done; i++) {
        const struct delivery *one = &list.items[i];
        const struct slice state = one->state == DELIVERY_STOPPED
                                       ? one->outcome.disposition
                                       : slice_of(delivery_state_name(one->state));
        if (one->outcome.recipient.size > 0) {
            done = buffer_try_print(out, "%s%.*s: %.*s%s", separator,
                                    SLICE_ARG(one->outcome.recipient), SLICE_ARG(state),
                                    delivery_has_arrived(one) ? disarmed : "");
            separator = " | ";
        }
    }
    arena_release(&arena);
    return done;
}

static uint64_t last_delivery_ms(union list_of_record_result results)
{
    uint64_t last_ms = 0;
    for (size_t i = 0; i < results.count; i++) {
        const struct record_result *result = &results.items[i];
        if (slice_is(result->state, delivery_state_name(DELIVERY_DELIVERED)) ||
            slice_is(result->state, delivery_state_name(DELIVERY_REMOVED))) {
            last_ms = number_max(last_ms, result->at_ms);
        }
    }
    return last_ms;
}

static bool fill_cell(const struct message_record *record, struct arena *arena, struct slice *out,
                      bool (*list)(struct buffer *out, const struct message_record *record))
{
    struct buffer all = {0};
    const bool done = list(&all, record);
    *out = arena_copy(arena, buffer_slice(&all));
    buffer_release(&all);
    return done;
}

void table_row_shorten(struct rpc_record *found)
{
    for (size_t i = 0; i < found->results.count; i++) {
        struct record_result *result = &found->results.items[i];
        *result = (struct record_result){.disposition = result->disposition,
                                         .at_ms = result->at_ms,
                                         .state = result->state,
                                         .category = result->category};
    }
    found->scan.count = found->lookalikes.count = found->record.observables.count = 0;
}

bool table_row_fill(const struct rpc_record *found, struct arena *arena, struct table_row *out)
{
    const struct message_record *record = &found->record;
    const bool is_web = record_form_of(record)->kind == RECORD_WEB;
    char id[RECORD_ID_SIZE];
    *out = (struct table_row){
        .found = *found,
        .time_ms = message_arrival_ms(record),
        .name = arena_copy(arena, slice_of(message_record_id(record, id))),
        .from = record->sender.size > 0 ? record->sender : record->request.user,
        .result = table_outcome_text(result_outcome(found)),
        .export = table_export_text(found->fate),
        .header_from = is_web ? slice_of("") : record->from,
        .delivered_at_ms = last_delivery_ms(found->results),
        .category =
            found->results.count > 0 ? found->results.items->category : record->request.category,
    };
    return fill_cell(record, arena, &out->to, csv_recipients) &&
           fill_cell(record, arena, &out->verdicts, list_verdicts) &&
           fill_cell(record, arena, &out->files, list_files) &&
           (is_web || fill_cell(record, arena, &out->deliveries, list_deliveries));
}

bool table_csv_rows(struct buffer *out, const struct codec *table, union list_of_rpc_record found,
                    struct csv_zone zone)
{
    struct arena arena = {0};
    bool done = true;
    for (size_t i = 0; i < found.count && done; i++) {
        struct table_row row;
        done = table_row_fill(&found.items[i], &arena, &row) && csv_row(out, table, &row, zone);
    }
    arena_release(&arena);
    return done;
}

/* ---- The audit log ---- */

#define LINE(name, member, kind) COLUMN(struct rpc_audit_line, name, member, kind)

static const struct codec_field audit_columns[] = {
    LINE("sequence", sequence, CODEC_U64), LINE("time_ms", at_ms, CODEC_U64),
    LINE("who", actor, CODEC_TEXT),        LINE("origin", origin, CODEC_TEXT),
    LINE("what", command, CODEC_TEXT),     LINE("target", target, CODEC_TEXT),
    LINE("outcome", outcome, CODEC_TEXT),  LINE("comment", comment, CODEC_TEXT),
    LINE("action", deed.text, CODEC_TEXT),
};
const struct codec table_of_audit = CODEC(struct rpc_audit_line, "entry", audit_columns);

bool table_csv_audit(struct buffer *out, union list_of_rpc_audit_line lines, struct csv_zone zone)
{
    bool done = true;
    for (size_t i = 0; i < lines.count && done; i++) {
        struct rpc_audit_line line = lines.items[i];
        line.actor = actor_shown(line.actor);
        done = csv_row(out, &table_of_audit, &line, zone);
    }
    return done;
}

/* ---- Top lists ---- */

struct top_row {
    struct rpc_top_value top;
    /* A file outlives the note on the screen, so each of its rows says whether the list is exact. */
    struct slice ranking;
    /* Empty without a share. */
    struct slice total;
};

static size_t list_top_columns(const struct rpc_top_query *query, const struct rpc_top *top,
                               struct codec_field out[CODEC_FIELDS_MAX])
{
    const bool is_web = slice_is(query->direction, RECORD_DIRECTION_WEB);
    const struct {
        bool is_shown;
        struct codec_field field;
    } columns[] = {
        {true, TOP("value", top.value, CODEC_TEXT)},
        {!is_web, TOP("name", top.label, CODEC_TEXT)},
        {true, TOP(is_web ? "requests" : "messages", top.messages, CODEC_U64)},
        {!is_web, TOP("threats", top.threats, CODEC_U64)},
        {!is_web, TOP("threats_delivered", top.delivered, CODEC_U64)},
        {is_web, TOP("blocked", top.blocked, CODEC_U64)},
        {true, TOP("last_seen_ms", top.last_seen_ms, CODEC_U64)},
        {is_web, TOP("name", top.label, CODEC_TEXT)},
        {slice_is(query->by, TOP_ORDER_BYTES), TOP("bytes", top.bytes, CODEC_U64)},
        {true, TOP("ranking", ranking, CODEC_TEXT)},
        {top->searched, TOP("total", total, CODEC_TEXT)},
        {top->searched, TOP("percent", top.percent, CODEC_TEXT)},
        {is_web, TOP("threats", top.threats, CODEC_U64)},
    };
    size_t count = 0;
    for (size_t i = 0; i < COUNT(columns); i++) {
        out[count] = columns[i].field;
        count += columns[i].is_shown;
    }
    return count;
}

bool table_csv_top(struct buffer *out, const struct rpc_top_query *query, const struct rpc_top *top,
                   struct csv_zone zone)
{
    struct codec_field columns[CODEC_FIELDS_MAX];
    const struct codec table = {.fields = columns,
                                .field_count = list_top_columns(query, top, columns)};
    bool done = csv_titles(out, &table);
    for (size_t i = 0; i < top->values.count && done; i++) {
        struct top_row row = {.top = top->values.items[i],
                              .ranking = slice_of(top->exact ? "exact" : "not proven")};
        char total[24];
        (void)snprintf(total, sizeof total, "%llu", (unsigned long long)row.top.total);
        row.total = slice_of(row.top.total != 0 ? total : "");
        done = csv_row(out, &table, &row, zone);
    }
    return done;
}
