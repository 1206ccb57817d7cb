/*
 * Handlers of delivery.* and release.*: all that the role helpdesk can learn of mail passes through this file.
 *
 * A search first looks up the addresses of its names. Its parsed keys are checked (protocol/delivery_query.h), and this
 * node asks records.search as a viewer. Of the answer only the fields of deliveries.schema are copied. An
 * appliance's or a server's own words may quote a subject, a link or a file name, so only their status code is taken.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <ctype.h>

#include "actions/held_dangers.h"
#include "alerts/release_request.h"
#include "base/array.h"
#include "base/text.h"
#include "cases/case_view.h"
#include "catalogue/containment.h"
#include "catalogue/coverage.h"
#include "catalogue/gaps.h"
#include "catalogue/helpdesk.h"
#include "catalogue/imports.h"
#include "catalogue/message_actions.h"
#include "catalogue/notes.h"
#include "catalogue/records.h"
#include "catalogue/search_notes.h"
#include "handlers.h"
#include "node/ask_method.h"
#include "node/call.h"
#include "node/daemon.h"
#include "protocol/answer_words.h"
#include "protocol/delivery_query.h"
#include "protocol/methods.h"
#include "protocol/note_list.h"
#include "protocol/record_email.h"
#include "protocol/record_result.h"
#include "protocol/rpc_frame.h"
#include "protocol/schema/deliveries.h"
#include "protocol/search_terms.h"
#include "reports/person_addresses.h"
#include "reports/report_read.h"
#include "store/command.h"

/* Of a name, in a note. */
#define NOTED_ADDRESSES_MAX 5

_Static_assert(RPC_RELEASES_MAX > STORE_RELEASES_MAX &&
                   RPC_RELEASE_NOTE_SIZE_MAX == STORE_ALERT_TEXT_SIZE_MAX &&
                   MESSAGE_ADDRESS_SIZE_MAX == STORE_RELEASE_ADDRESS_SIZE_MAX,
               "requests fit the state and an answer");

/* The state of a call that asks other methods. */
struct inquiry {
    /* The method that is being asked, and the step that takes its result. */
    enum rpc_method method;
    struct status (*next)(struct call *call, const void *result);

    /* Of a search. */
    struct delivery_query query;
    struct rpc_delivery_name names[RPC_DELIVERY_WORDS_MAX];
    size_t name_count;
    union list_of_rpc_note notes;
    /* A name is not known to mean one person, so no mail is shown. */
    bool needs_address;

    /* Of a request for a release. */
    struct release_ask ask;
    struct coded danger;
};

/* ---- What is shown of a message ---- */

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
    for (size_t i = 0; i < COUNT(forms); i++) {
        const size_t size = match_code(response, at, forms[i]);
        if (size > 0) {
            return (struct slice){(const char *)response.data + at, size};
        }
    }
    return (struct slice){0};
}

static bool has_state(const struct record_result *result, enum delivery_state state)
{
    return slice_is(result->state, delivery_state_name(state));
}

static struct rpc_delivery_result result_of(const struct record_result *result)
{
    const bool is_named = slice_is(result->cause, RESULT_CAUSE_FILTER) ||
                          slice_is(result->cause, RESULT_CAUSE_SENDER_GROUP);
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
        .reason = result->reason,
        /* The copy is not stored, or a filter has sent it to somebody else. */
        .state = has_state(result, DELIVERY_CONTINUED) || has_state(result, DELIVERY_HANDED_ON)
                     ? slice_of(delivery_state_name(DELIVERY_UNKNOWN))
                     : result->state,
        .aliases = result->aliases,
        .disarmed = result->disarmed,
        .stripped = result->stripped,
    };
}

static bool is_same(const struct rpc_delivery_result *one, const struct rpc_delivery_result *other)
{
    return slice_equal(one->disposition, other->disposition) &&
           slice_equal(one->state, other->state) &&
           slice_equal(one->quarantine, other->quarantine) &&
           slice_equal(one->cause, other->cause) && slice_equal(one->name, other->name) &&
           slice_equal(one->code, other->code) && slice_equal(one->reason, other->reason) &&
           one->stripped == other->stripped && one->action.at_ms == other->action.at_ms &&
           (one->at_ms == 0) == (other->at_ms == 0) &&
           record_result_times_agree(one->at_ms, other->at_ms);
}

static void join_result(struct rpc_delivery_result *into, const struct rpc_delivery_result *more,
                        struct arena *arena)
{
    const union codec_texts lists[] = {into->recipients, more->recipients};
    struct slice *all = arena_alloc(arena, lists[0].count + lists[1].count, sizeof *all);
    into->recipients = (union codec_texts){.items = all};
    for (size_t list = 0; list < 2; list++) {
        for (size_t i = 0; i < lists[list].count; i++) {
            all[into->recipients.count++] = ((const struct slice *)lists[list].items)[i];
        }
    }
    into->unlisted += more->unlisted;
    into->at_ms = more->at_ms > into->at_ms ? more->at_ms : into->at_ms;
}

/* Results that differ only in what is hidden become one. */
static void copy_results(union list_of_record_result results, uint64_t arrival_ms,
                         struct arena *arena, union list_of_rpc_delivery_result *out)
{
    struct rpc_delivery_result *shown = arena_alloc(arena, results.count, sizeof *shown);
    *out = (union list_of_rpc_delivery_result){.items = shown};
    for (size_t i = 0; i < results.count; i++) {
        const struct rpc_delivery_result one = result_of(results.items + i);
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
    for (size_t i = 0; i < out->count; i++) {
        result_words_add_for_helpdesk(&shown[i], arrival_ms, arena);
    }
}

static struct danger danger_of_row(const struct rpc_record *row)
{
    struct danger danger = danger_of_record(&row->record, row->casebook);
    danger.alert = (struct danger_alert){row->alert, row->judged_phishing};
    return danger;
}

static void copy_message(const struct rpc_record *row, struct arena *arena,
                         struct rpc_delivery *out)
{
    const struct message_record *record = &row->record;
    const struct danger danger = danger_of_row(row);
    *out = (struct rpc_delivery){
        .at_ms = message_arrival_ms(record),
        .sender = record->sender,
        .from = record->from,
        .recipients = record->recipients,
        .message_id = record->message_id,
        .serial = record->serial,
        .mid = record->mid,
        .findings = row->findings,
        .lookalikes = row->lookalikes,
        .casebook = row->casebook,
        .danger = danger_warning(arena, danger),
        .barred = danger_bars_request(danger),
    };
    copy_results(row->results, message_arrival_ms(record), arena, &out->results);
}

/* Programs of earlier releases read only the disposition, which then says too much. */
static void note_unsure_holds(union list_of_record_result results, struct arena *arena,
                              union list_of_rpc_note *notes)
{
    for (size_t i = 0; i < results.count; i++) {
        const struct record_result *result = results.items + i;
        if (has_state(result, DELIVERY_MAYBE_EXPIRED)) {
            note_list_add(notes, arena, CODED_HOLDS_MAYBE_EXPIRED(DELIVERY_HOLD_DAYS));
        } else if (has_state(result, DELIVERY_MAYBE_HELD)) {
            note_list_add(notes, arena, CODED_HOLDS_UNSURE());
        }
    }
}

static struct status reply(struct call *call, const void *result)
{
    struct inquiry *inquiry = call->state;
    const struct rpc_records *found = result;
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
        .notes = inquiry->notes,
        .names = {.items = inquiry->names, .count = inquiry->name_count},
    };
    for (size_t i = 0; i < found->records.count; i++) {
        if (record_form_of(&rows[i].record)->direction == NULL) {
            copy_message(&rows[i], &call->arena, &shown[view.messages.count++]);
            note_unsure_holds(rows[i].results, &call->arena, &view.notes);
        }
    }
    /* Other notes may tell of links, files or Reply-To. */
    struct rpc_note *notes = found->freshness.notes.items;
    for (size_t i = 0; i < found->freshness.notes.count; i++) {
        if (slice_equal(notes[i].code, slice_of(CODE_CONNECTIONS_REJECTED)) ||
            slice_equal(notes[i].code, slice_of(CODE_RECIPIENT_SPELLED_OTHERWISE)) ||
            slice_equal(notes[i].code, slice_of(CODE_CHECKS_SKIPPED)) ||
            slice_equal(notes[i].code, slice_of(CODE_ARRIVED_EARLIER)) ||
            slice_equal(notes[i].code, slice_of(CODE_NOT_LOGGED)) ||
            slice_equal(notes[i].code, slice_of(CODE_RECORDS_REINDEXING)) ||
            slice_equal(notes[i].code, slice_of(CODE_LOG_GAP)) ||
            slice_equal(notes[i].code, slice_of(CODE_LOG_SILENT)) ||
            slice_equal(notes[i].code, slice_of(CODE_MAIL_REFUSED))) {
            note_list_merge(&view.notes, &call->arena,
                            (union list_of_rpc_note){.items = &notes[i], .count = 1});
        } else if (slice_is(notes[i].code, CODE_FROM_DOMAIN_ONLY)) {
            note_list_add(&view.notes, &call->arena, CODED_SENDER_DOMAIN_ONLY());
        }
        view.incomplete |= slice_is(notes[i].code, CODE_DELIVERIES_MISSING);
    }
    return call_reply(call, &view);
}

/* ---- Asking as a viewer ---- */

/* The params of records.search and of delivery.addresses, and the options that the caller gave. */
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
    struct slice name;
    union list_of_rpc_search_key also;
    struct slice serial;
    bool recipients;
    struct slice to;
};
static const struct codec_field question_fields[] = {
    CODEC_OPTIONAL(struct question, 1, key, CODEC_TEXT, RPC_WORD_SIZE_MAX),
    CODEC_OPTIONAL(struct question, 2, value, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_OPTIONAL(struct question, 3, since_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct question, 4, until_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct question, 5, limit, CODEC_U64, RPC_DELIVERIES_MAX),
    CODEC_OPTIONAL(struct question, 6, deadline_ms, CODEC_U64, RPC_DEADLINE_MAX_MS),
    CODEC_OPTIONAL(struct question, 7, stale, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct question, 8, before_sequence, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct question, 9, before_time_ms, CODEC_U64, RECORD_TIME_MAX_MS),
    CODEC_OPTIONAL(struct question, 10, named_errors, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct question, 11, ends_at_match, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct question, 12, name, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
    CODEC_NESTED_OPTIONAL(struct question, 13, also, CODEC_LIST, 1, &rpc_search_key_codec),
    CODEC_OPTIONAL(struct question, 14, serial, CODEC_TEXT, RECORD_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct question, 15, recipients, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct question, 16, to, CODEC_TEXT, RECORD_KEY_SIZE_MAX),
};
static const struct codec question_codec = CODEC(struct question, "search", question_fields);

static void on_answer(struct call *question, struct slice bytes)
{
    struct call *call = question->connection;
    const struct inquiry *inquiry = call->state;
    const struct codec *codec = rpc_methods[inquiry->method].result;
    void *result = arena_alloc(&call->arena, 1, codec->size);
    struct rpc_frame frame = {0};
    bool id_known;
    struct status status = rpc_frame_parse(arena_copy(&call->arena, bytes), &frame, &id_known);
    if (!failed(status) && frame.error == 0) {
        status = codec_decode(codec, CODEC_NAMES, frame.result, &call->arena, result);
    }
    if (failed(status)) {
        call_fail(call, status);
    } else if (frame.error != 0) {
        call_named_error(call, frame.error, frame.message, frame.failure);
    } else if (!call->answered) {
        call_fail_if(call, inquiry->next(call, result));
    }
    call_release(call);
}

/* The inner call has the caller's name, so the access log records it. */
static struct status ask(struct call *call, enum rpc_method method, struct question question,
                         struct status (*next)(struct call *call, const void *result))
{
    struct inquiry *inquiry = call->state;
    inquiry->method = method;
    inquiry->next = next;
    question.deadline_ms = call->options.deadline_ms;
    question.stale = call->options.stale;
    question.named_errors = call->options.named_errors;
    struct caller viewer = call->caller;
    viewer.role = RPC_ROLE_VIEWER;
    struct buffer bytes = {0};
    struct status status = codec_encode(&question_codec, CODEC_NAMES, &question, &bytes);
    if (!failed(status)) {
        status = call_ask(call, method, buffer_slice(&bytes), &viewer, on_answer);
    }
    buffer_release(&bytes);
    return status;
}

/* ---- delivery.addresses ---- */

struct person_job {
    struct read_job job; /* First. */
    struct report report;
    struct rpc_person_addresses answer;
};

static struct status find_addresses(struct read_job *job)
{
    struct person_job *person = (struct person_job *)job;
    const struct rpc_person *in = job->call->in;
    person->answer = person_addresses_find(&person->report, in);
    return person->report.status;
}

static struct status reply_addresses(struct read_job *job)
{
    struct person_job *person = (struct person_job *)job;
    person->answer.freshness = reads_freshness(job);
    return call_reply(job->call, &person->answer);
}

struct status handle_delivery_addresses(struct call *call, const struct rpc_person *in)
{
    static const struct read_kind kind = {.run = find_addresses, .done = reply_addresses};
    (void)in;
    struct person_job *person = reads_create(call, &kind, sizeof *person);
    report_read_init(&person->report, &person->job);
    return reads_begin(&person->job, OK);
}

/* ---- delivery.search ---- */

static struct status search(struct call *call)
{
    const struct rpc_delivery_search *in = call->in;
    const struct inquiry *inquiry = call->state;
    struct buffer text = {0};
    delivery_query_print(&inquiry->query, &text);
    const struct question question = {
        .key = slice_of(SEARCH_KEY_QUERY),
        .value = buffer_slice(&text),
        .since_ms = in->since_ms,
        .until_ms = in->until_ms,
        .limit = RPC_DELIVERIES_MAX,
        .before_sequence = in->before_sequence,
        .before_time_ms = in->before_time_ms,
        .ends_at_match = true,
    };
    struct status status = delivery_query_check(question.value);
    if (!failed(status)) {
        status = ask(call, RPC_RECORDS_SEARCH, question, reply);
    }
    buffer_release(&text);
    return status;
}

/* Of all names that are sure, or of all others: an answer has each note only once. */
static void note_addresses(struct call *call, bool sure)
{
    struct inquiry *inquiry = call->state;
    struct buffer text = {0};
    for (size_t at = 0; at < inquiry->name_count; at++) {
        const struct rpc_delivery_name *name = &inquiry->names[at];
        for (size_t i = 0;
             name->sure == sure && i < name->addresses.count && i <= NOTED_ADDRESSES_MAX; i++) {
            const struct slice address =
                i < NOTED_ADDRESSES_MAX ? name->addresses.items[i] : slice_of("...");
            buffer_print(&text, "%s%.*s", text.size > 0 ? ", " : "", SLICE_ARG(address));
        }
    }
    if (text.size > 0 && sure) {
        note_list_add(&inquiry->notes, &call->arena, CODED_PERSON_SEARCHED(buffer_slice(&text)));
    } else if (text.size > 0) {
        note_list_add_incomplete(&inquiry->notes, &call->arena,
                                 CODED_PERSON_UNSURE(buffer_slice(&text)));
    }
    buffer_release(&text);
}

static void decide_name(struct call *call, struct delivery_name *name,
                        const struct rpc_person_addresses *found)
{
    struct inquiry *inquiry = call->state;
    const struct rpc_delivery_search *in = call->in;
    const size_t count = found->addresses.count;
    /* With From or To, the user chooses an unsure address. Programs that send only `text` expect mail. */
    const bool may_guess = in->from.size == 0 && in->to.size == 0;
    if (found->sure && count == 1) {
        name->address = *found->addresses.items;
        return;
    }
    if (may_guess && count == 0 && name->may_split) {
        name->is_split = true;
        note_list_add(&inquiry->notes, &call->arena, CODED_PERSON_SPLIT());
        return;
    }
    if (count == 0) {
        note_list_add_incomplete(&inquiry->notes, &call->arena, CODED_PERSON_UNKNOWN());
    }
    /* Mail with the whole name in its From header is that person's, if only one address uses the name. */
    const bool is_whole = memchr(name->text.data, ' ', name->text.size) != NULL;
    if (!may_guess || (!name->is_quoted && !(count == 1 && is_whole))) {
        inquiry->needs_address = true;
    }
}

/* The last name is looked up first, because To narrows down what From can mean. */
static size_t next_name(const struct inquiry *inquiry)
{
    return inquiry->query.name_count - inquiry->name_count - 1;
}

static struct question question_of_name(const struct call *call)
{
    const struct rpc_delivery_search *in = call->in;
    const struct inquiry *inquiry = call->state;
    const struct delivery_name *name = &inquiry->query.names[next_name(inquiry)];
    struct question question = {
        .name = name->text, .recipients = in->to.size > 0 && slice_is(slice_of(name->key), "to")};
    if (slice_is(slice_of(name->key), "from")) {
        question.to = delivery_query_recipient(&inquiry->query);
    }
    return question;
}

static struct status take_addresses(struct call *call, const void *result)
{
    const struct rpc_person_addresses *found = result;
    struct inquiry *inquiry = call->state;
    struct delivery_name *name = &inquiry->query.names[next_name(inquiry)];
    decide_name(call, name, found);
    inquiry->names[next_name(inquiry)] =
        (struct rpc_delivery_name){slice_of(name->key), found->addresses, name->address.size > 0};
    if (++inquiry->name_count < inquiry->query.name_count) {
        return ask(call, RPC_DELIVERY_ADDRESSES, question_of_name(call), take_addresses);
    }
    note_addresses(call, true);
    note_addresses(call, false);
    return inquiry->needs_address ? reply(call, &(struct rpc_records){0}) : search(call);
}

struct status handle_delivery_search(struct call *call, const struct rpc_delivery_search *in)
{
    /* A sequence alone is looked up, which would tell the time of any record. */
    if ((in->before_sequence == 0) != (in->before_time_ms == 0)) {
        return fail_as(STATUS_INVALID, CODED_PAGING_INCOMPLETE());
    }
    struct inquiry *inquiry = arena_alloc(&call->arena, 1, sizeof *inquiry);
    call->state = inquiry;
    const struct status status = delivery_query_read(in, &call->arena, &inquiry->query);
    if (failed(status)) {
        return status;
    }
    if (inquiry->query.name_count == 0) {
        return search(call);
    }
    return ask(call, RPC_DELIVERY_ADDRESSES, question_of_name(call), take_addresses);
}

/* ---- release.* ---- */

static struct status reply_request(struct call *call)
{
    const struct inquiry *inquiry = call->state;
    union list_of_alert_view alerts;
    const struct status status = store_alerts(call->daemon->store, &call->arena, &alerts);
    if (failed(status)) {
        return status;
    }
    const struct alert_view *alert = alert_release_find(alerts, &inquiry->ask);
    if (alert == NULL) {
        return fail_as(STATUS_REFUSED, CODED_RELEASE_NOT_HELD());
    }
    struct rpc_release answer = release_request_describe(alert);
    answer.danger = inquiry->danger;
    return call_reply(call, &answer);
}

static struct status propose_request(struct call *call, const struct message_record *record,
                                     struct slice quarantine)
{
    struct release_ask *request = &((struct inquiry *)call->state)->ask;
    request->serial = record->serial;
    request->start_ms = message_arrival_ms(record);
    request->sender = slice_cut(record->sender, STORE_ALERT_TEXT_SIZE_MAX);
    request->subject = slice_cut(record->subject, STORE_ALERT_TEXT_SIZE_MAX);
    request->quarantine = slice_cut(quarantine, STORE_ALERT_TEXT_SIZE_MAX);
    union list_of_alert_view alerts;
    const struct status status = store_alerts(call->daemon->store, &call->arena, &alerts);
    if (failed(status)) {
        return status;
    }
    if (alert_release_find(alerts, request) != NULL) {
        return reply_request(call);
    }
    if (alert_releases_are_full(alerts)) {
        return fail_as(STATUS_REFUSED, CODED_RELEASES_FULL(STORE_RELEASES_MAX));
    }
    struct command command = {.type = COMMAND_RELEASE_ASK, .body.release_ask = *request};
    return call_propose(call, &command, reply_request);
}

/* The recipient's copy of this message, if it is held and the request can mean it. */
static const struct delivery *held_for(struct call *call, const struct rpc_record *row)
{
    const struct rpc_release_ask *in = call->in;
    const struct delivery *own = release_request_find(&row->record, in->recipient, &call->arena);
    return own != NULL && delivery_may_be_held(own) &&
                   (in->at_ms == 0 || in->at_ms == message_arrival_ms(&row->record))
               ? own
               : NULL;
}

static struct status take_held(struct call *call, const void *result)
{
    const struct rpc_records *found = result;
    const struct rpc_record *rows = found->records.items;
    size_t held_count = 0;
    for (size_t i = 0; i < found->records.count; i++) {
        const struct delivery *own = held_for(call, &rows[i]);
        held_count += own != NULL && own->state != DELIVERY_MAYBE_EXPIRED;
    }
    if (held_count > 1) {
        return fail(STATUS_REFUSED,
                    "several held messages have this MID; choose one in the web interface");
    }
    for (size_t i = 0; i < found->records.count; i++) {
        const struct delivery *own = held_for(call, &rows[i]);
        if (own == NULL) {
            continue;
        }
        if (own->state == DELIVERY_MAYBE_EXPIRED) {
            return fail_as(STATUS_REFUSED, CODED_RELEASE_TOO_OLD(DELIVERY_HOLD_DAYS));
        }
        struct inquiry *inquiry = call->state;
        const struct danger danger = danger_of_row(&rows[i]);
        inquiry->danger = danger_warning(&call->arena, danger);
        if (danger_bars_request(danger)) {
            return fail_as(STATUS_REFUSED, CODED_DANGER_IN_REQUEST(&inquiry->danger));
        }
        return propose_request(call, &rows[i].record, own->quarantine);
    }
    if (found->freshness.missing.until_ms != 0) {
        return fail_as(STATUS_BUSY, CODED_DELIVERIES_MISSING());
    }
    return fail_as(STATUS_REFUSED, CODED_RELEASE_NOT_HELD());
}

struct status handle_release_ask(struct call *call, const struct rpc_release_ask *in)
{
    struct buffer text = {0};
    buffer_print(&text, "mid:%llu to:", (unsigned long long)in->mid);
    search_value_quote(&text, in->recipient);
    buffer_print(&text, " serial:");
    search_value_quote(&text, in->serial);
    struct inquiry *inquiry = arena_alloc(&call->arena, 1, sizeof *inquiry);
    inquiry->ask = (struct release_ask){.mid = in->mid,
                                        .recipient = in->recipient,
                                        .note = in->note,
                                        .search = arena_copy(&call->arena, buffer_slice(&text))};
    call->state = inquiry;
    buffer_release(&text);

    /* The caller's texts are asked as pairs, which no parser reads. */
    char mid[32];
    (void)decimal_write(in->mid, mid);
    struct rpc_search_key recipient = {slice_of(record_key_kind_name(RECORD_KEY_RECIPIENT)),
                                       in->recipient};
    const struct question question = {.key = slice_of(record_key_kind_name(RECORD_KEY_MID)),
                                      .value = slice_of(mid),
                                      .also = {.items = &recipient, .count = 1},
                                      .serial = in->serial,
                                      .limit = RPC_DELIVERIES_MAX};
    return ask(call, RPC_RECORDS_SEARCH, question, take_held);
}

static struct status reply_requests(struct call *call, const struct held_danger *judged)
{
    struct rpc_releases *answer = call->state;
    struct rpc_release *rows = answer->requests.items;
    for (size_t i = 0; i < answer->requests.count; i++) {
        rows[i].danger = danger_warning(&call->arena, judged[i].danger);
    }
    return call_reply(call, answer);
}

struct status handle_release_list(struct call *call, const struct rpc_empty *in)
{
    (void)in;
    union list_of_alert_view alerts;
    const struct status status = store_alerts(call->daemon->store, &call->arena, &alerts);
    if (failed(status)) {
        return status;
    }
    struct rpc_release *rows = arena_alloc(&call->arena, RPC_RELEASES_MAX, sizeof *rows);
    struct action_view *copies = arena_alloc(&call->arena, RPC_RELEASES_MAX, sizeof *copies);
    size_t count = 0;
    for (size_t at = alerts.count; at-- > 0 && count < RPC_RELEASES_MAX;) {
        const struct alert_view *alert = alerts.items + at;
        if (alert->finding.kind == ALERT_RELEASE &&
            (alert->done_ms == 0 || count < RPC_RELEASES_MAX - STORE_RELEASES_MAX)) {
            copies[count] = held_dangers_copy_of_request(&call->arena, alert);
            rows[count++] = release_request_describe(alert);
        }
    }
    struct rpc_releases *answer = call->state = arena_alloc(&call->arena, 1, sizeof *answer);
    *answer = (struct rpc_releases){{.items = rows, .count = count},
                                    daemon_freshness(call->daemon, call->options.stale)};
    return held_dangers_judge(call, copies, count, reply_requests);
}
