/*
 * Handler of delivery.search: all that the role helpdesk can learn of mail passes through this file.
 *
 * The caller's words become quoted values of three keys (protocol/delivery_query.h), and this node asks
 * records.search for them as a viewer. Of the answer only the fields of protocol/deliveries.h are copied. An
 * appliance's or a server's own words may quote a subject, a link or a file name, so only their status code is taken.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <ctype.h>

#include "catalogue/imports.h"
#include "catalogue/records.h"
#include "catalogue/search_notes.h"
#include "handlers.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/deliveries.h"
#include "protocol/delivery_query.h"
#include "protocol/note_list.h"
#include "protocol/record_result.h"
#include "protocol/rpc_frame.h"
#include "protocol/search_answers.h"

static bool is(struct slice word, const char *name)
{
    return slice_equal(word, slice_of(name));
}

/* The size of `form` if the text has it at `at`, as a whole word. '9' stands for any digit. */
static size_t match_code(struct slice text, size_t at, const char *form)
{
    const unsigned char *bytes = text.data;
    const size_t size = strlen(form);
    if (at + size > text.size || (bytes[at] != '4' && bytes[at] != '5')) {
        return 0;
    }
    for (size_t i = 0; i < size; i++) {
        if (form[i] == '9' ? !isdigit(bytes[at + i]) : bytes[at + i] != (unsigned char)form[i]) {
            return 0;
        }
    }
    return at + size == text.size || !isalnum(bytes[at + size]) ? size : 0;
}

/* The reply code (RFC 5321, 4.2) and status code (RFC 3463) of a failure, if the text begins with them. */
static struct slice code_of(struct slice response)
{
    static const char *const forms[] = {"999 9.9.999", "999 9.9.99", "999 9.9.9", "9.9.999",
                                        "9.9.99",      "9.9.9",      "999"};
    const size_t at = response.size > 2 && memcmp(response.data, "('", 2) == 0 ? 2 : 0;
    for (size_t i = 0; i < sizeof forms / sizeof forms[0]; i++) {
        const size_t size = match_code(response, at, forms[i]);
        if (size > 0) {
            return (struct slice){(const char *)response.data + at, size};
        }
    }
    return (struct slice){0};
}

static struct rpc_delivery_result result_of(const struct record_result *result)
{
    const bool is_named = is(result->cause, "filter") || is(result->cause, "sender_group");
    return (struct rpc_delivery_result){
        .disposition = result->disposition,
        .recipients = result->recipients,
        .at_ms = result->at_ms,
        .quarantine = result->quarantine,
        .cause = result->cause,
        .name = is_named ? result->name : (struct slice){0},
        .code = code_of(result->response),
        .unlisted = result->unlisted,
        .action = result->action,
        .central = result->central,
    };
}

static bool is_same(const struct rpc_delivery_result *one, const struct rpc_delivery_result *other)
{
    return slice_equal(one->disposition, other->disposition) &&
           slice_equal(one->quarantine, other->quarantine) &&
           slice_equal(one->cause, other->cause) && slice_equal(one->name, other->name) &&
           slice_equal(one->code, other->code) && one->action.at_ms == other->action.at_ms;
}

static void join_result(struct rpc_delivery_result *into, const struct rpc_delivery_result *more,
                        struct arena *arena)
{
    const struct codec_list lists[] = {into->recipients, more->recipients};
    struct slice *all = arena_alloc(arena, lists[0].count + lists[1].count, sizeof *all);
    into->recipients = (struct codec_list){.items = all};
    for (size_t list = 0; list < 2; list++) {
        for (size_t i = 0; i < lists[list].count; i++) {
            all[into->recipients.count++] = ((const struct slice *)lists[list].items)[i];
        }
    }
    into->unlisted += more->unlisted;
    into->at_ms = more->at_ms > into->at_ms ? more->at_ms : into->at_ms;
}

/* Results that differ only in what is hidden become one. */
static void copy_results(struct codec_list results, struct arena *arena, struct codec_list *out)
{
    struct rpc_delivery_result *shown = arena_alloc(arena, results.count, sizeof *shown);
    *out = (struct codec_list){.items = shown};
    for (size_t i = 0; i < results.count; i++) {
        const struct rpc_delivery_result one =
            result_of((const struct record_result *)results.items + i);
        size_t at = 0;
        while (at < out->count && !is_same(&shown[at], &one)) {
            at++;
        }
        if (at == out->count) {
            shown[out->count++] = one;
        } else {
            join_result(&shown[at], &one, arena);
        }
    }
}

static void copy_message(const struct rpc_record *row, struct arena *arena,
                         struct rpc_delivery *out)
{
    const struct message_record *record = &row->record;
    *out = (struct rpc_delivery){
        .at_ms = record->start_ms,
        .sender = record->sender,
        .from = record->from,
        .recipients = record->recipients,
        .message_id = record->message_id,
        .serial = record->serial,
        .mid = record->mid,
        .findings = row->findings,
    };
    copy_results(row->results, arena, &out->results);
}

static struct status reply(struct call *call, const struct rpc_records *found)
{
    const struct rpc_record *rows = found->records.items;
    struct rpc_delivery *shown = arena_alloc(&call->arena, found->records.count, sizeof *shown);
    struct rpc_deliveries view = {
        .messages.items = shown,
        .more = found->more,
        .next = found->next,
        .next_time_ms = found->next_time_ms,
        .incomplete = found->freshness.missing.until_ms != 0 || found->freshness.reindexing ||
                      found->freshness.stale,
        .recipients_cut = found->freshness.recipients_cut,
        .deleted_before_ms = found->freshness.deleted.mail_before_ms,
        .misdated = found->freshness.deleted.misdated,
    };
    for (size_t i = 0; i < found->records.count; i++) {
        if (record_form_of(&rows[i].record)->direction == NULL) {
            copy_message(&rows[i], &call->arena, &shown[view.messages.count++]);
        }
    }
    /* Other notes may tell of links, files or Reply-To. */
    struct rpc_note *notes = found->freshness.notes.items;
    for (size_t i = 0; i < found->freshness.notes.count; i++) {
        if (slice_equal(notes[i].code, slice_of(CODE_CONNECTIONS_REJECTED)) ||
            slice_equal(notes[i].code, slice_of(CODE_MAIL_REFUSED))) {
            note_list_merge(&view.notes, &call->arena, (struct codec_list){&notes[i], 1});
        }
    }
    return call_reply(call, &view);
}

static void on_found(struct call *question, struct slice bytes)
{
    struct call *call = question->connection;
    struct rpc_frame frame = {0};
    struct rpc_records found = {0};
    bool id_known;
    struct status status = rpc_frame_parse(bytes, &frame, &id_known);
    if (!failed(status) && frame.error == 0) {
        status = codec_decode(&rpc_records_codec, CODEC_NAMES, frame.result, &call->arena, &found);
    }
    if (failed(status)) {
        call_fail(call, status);
    } else if (frame.error != 0) {
        call_named_error(call, frame.error, frame.message, frame.failure);
    } else {
        call_fail_if(call, reply(call, &found));
    }
    call_release(call);
}

/* The params of records.search, and the options that the caller gave. */
struct question {
    struct slice key;
    struct slice value;
    uint64_t since_ms;
    uint64_t until_ms;
    uint64_t limit;
    uint64_t deadline_ms;
    bool stale;
    uint64_t before_sequence;
    uint64_t before_time_ms;
    bool named_errors;
    bool ends_at_match;
};
static const struct codec_field question_fields[] = {
    CODEC_FIELD(struct question, 1, key, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_FIELD(struct question, 2, value, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct question, 3, since_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct question, 4, until_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_FIELD(struct question, 5, limit, CODEC_U64, RPC_DELIVERIES_MAX),
    CODEC_OPTIONAL(struct question, 6, deadline_ms, CODEC_U64, RPC_DEADLINE_MAX_MS),
    CODEC_OPTIONAL(struct question, 7, stale, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct question, 8, before_sequence, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct question, 9, before_time_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct question, 10, named_errors, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct question, 11, ends_at_match, CODEC_BOOL, 1),
};
static const struct codec question_codec = CODEC(struct question, "search", question_fields);

static struct status encode_question(const struct call *call,
                                     const struct rpc_delivery_search *params, struct buffer *out)
{
    /* A sequence alone is looked up, which would tell the time of any record. */
    if ((params->before_sequence == 0) != (params->before_time_ms == 0)) {
        return fail_as(STATUS_INVALID, CODED_PAGING_INCOMPLETE());
    }
    struct buffer query = {0};
    struct status status = delivery_query_print(params->text, &query);
    const struct question question = {
        .key = slice_of(SEARCH_KEY_QUERY),
        .value = buffer_slice(&query),
        .since_ms = params->since_ms,
        .until_ms = params->until_ms,
        .limit = RPC_DELIVERIES_MAX,
        .deadline_ms = call->options.deadline_ms,
        .stale = call->options.stale,
        .before_sequence = params->before_sequence,
        .before_time_ms = params->before_time_ms,
        .named_errors = call->options.named_errors,
        .ends_at_match = true,
    };
    if (!failed(status)) {
        status = codec_encode(&question_codec, CODEC_NAMES, &question, out);
    }
    buffer_release(&query);
    return status;
}

/* The inner call has the caller's name, so the access log records the search. */
struct status handle_delivery_search(struct call *call, const struct rpc_delivery_search *in)
{
    struct buffer bytes = {0};
    struct caller viewer = call->caller;
    viewer.role = RPC_ROLE_VIEWER;
    struct status status = encode_question(call, in, &bytes);
    if (!failed(status)) {
        status = call_ask(call, RPC_RECORDS_SEARCH, buffer_slice(&bytes), &viewer, on_found);
    }
    buffer_release(&bytes);
    return status;
}
