/*
 * The correlator: which lines belong to which message. What is remembered of messages, and when they
 * are given out, is mail_memory.h's.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_logs.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/array.h"
#include "base/units.h"
#include "inner_files.h"
#include "mail_memory.h"
#include "parse/line_cuts.h"
#include "parse/line_reader.h"
#include "parse/siem_line.h"
#include "parse/syslog.h"
#include "parse/text_scan.h"
#include "protocol/record_outcome.h"

/* The lines with which a message begins may stand in any order, with no longer pause. */
#define BEGINNING_MAX_MS 600000U

/* After so long a silence, a scanner's line may be about another message with the MID. */
#define SCAN_PAUSE_MAX_MS DAY_MS

/* A host's first line without a year is taken to follow the line before it, if it then lies so near. */
#define SAME_LOG_MAX_MS UINT64_C(604800000)

/* The last "Receiving Failed" of a connection whose earlier lines were not read. */
struct stray_failure {
    const struct appliance_memory *owner; /* NULL: there is none. */
    uint64_t at_ms;
    uint64_t icid;
    enum mail_event_kind kind;
    char reason[MESSAGE_TEXT_SIZE_MAX + 1];
};

struct mail_logs {
    struct line_reader reader;
    struct mail_memory memory;
    struct slice line; /* The one being read, and its host. */
    struct slice host;
    struct slice text; /* Of the line that is being read, without its frame. */
    bool has_implausible_date;
    /* Whose file it is, only the next line says. */
    bool begins_file;
    bool is_kept; /* A syslog receiver keeps the line for later. */
    struct line_cuts cuts;
    /* For the line that is being read, as in struct mail_line. */
    size_t cut_size;
    uint64_t cut_since_ms;
    enum mail_event_kind cut_kind;
    uint64_t new_mid;
    struct stray_failure stray;
    struct inner_files inner_files;
};

/* ----------------------------------------------------------------------------------- connections */

static struct mail_connection *find_connection(struct mail_logs *logs,
                                               enum mail_direction direction, uint64_t id)
{
    struct appliance_memory *own = mail_memory_own(&logs->memory);
    return mail_connections_find(&own->connections, direction, id, own->clock.steady_ms);
}

static struct mail_moment moment_of(struct mail_memory *memory)
{
    return (struct mail_moment){memory->line_start, memory->now_ms,
                                mail_memory_own(memory)->clock.steady_ms};
}

static void attach_connection(struct mail_logs *logs, struct message *message,
                              const struct mail_connection *connection)
{
    mail_facts_prepend(&message->facts, &connection->facts);
    logs->memory.counts.no_connection -= message->is_waiting && message->mid != 0;
    message->is_bound = true;
    message->has_news = true;
    message->list->size += connection->facts.bytes.size;
    mail_memory_hold(&logs->memory, message, connection->position);
}

/* What is known of the connection it came by becomes its own, once; or it waits for that. */
static void bind_connection(struct mail_logs *logs, struct message *message, uint64_t icid)
{
    struct mail_memory *memory = &logs->memory;
    if (message->is_bound) {
        return;
    }
    const struct mail_connection *connection = find_connection(logs, MAIL_INCOMING, icid);
    if (connection != NULL && connection->has_begun) {
        attach_connection(logs, message, connection);
        return;
    }
    if (message->is_waiting || icid == 0) {
        return;
    }
    const struct mail_moment when = moment_of(memory);
    message->is_waiting = true;
    memory->counts.no_connection += message->mid != 0;
    mail_memory_limit_connections(memory);
    mail_connections_await(&message->owner->connections, icid, message->key, &when);
    if (message->mid != 0) {
        find_connection(logs, MAIL_INCOMING, icid)->last_mid = message->mid;
    }
}

/* The first line of a connection has come after lines of its messages. */
static struct status bind_waiting(struct mail_logs *logs, uint64_t icid)
{
    struct mail_memory *memory = &logs->memory;
    struct mail_connection *connection = find_connection(logs, MAIL_INCOMING, icid);
    struct status status = OK;
    uint64_t id = 0;
    for (size_t at = 0; !failed(status) && at < connection->waiting.size; at += sizeof(id)) {
        memcpy(&id, connection->waiting.data + at, sizeof(id));
        struct message *message = mail_memory_find(memory, id);
        if (message == NULL || message->is_bound || !message->is_waiting) {
            continue;
        }
        mail_memory_reopen(memory, message);
        attach_connection(logs, message, connection);
        if (message->is_finished) {
            status = mail_memory_close(memory, message, NULL);
        }
    }
    buffer_release(&connection->waiting);
    return status;
}

/* A message disproves that a failure of TLS or of a login was the end of its connection. */
static void note_start(struct mail_logs *logs, const struct mail_event *event)
{
    struct mail_connection *connection = find_connection(logs, MAIL_INCOMING, event->icid);
    if (connection == NULL) {
        return;
    }
    struct message *failure =
        connection->has_failed ? mail_memory_find(&logs->memory, event->icid | MAIL_CONNECTION_KEY)
                               : NULL;
    if (failure != NULL) {
        mail_memory_discard(failure);
    }
    connection->has_failed = false;
    connection->last_mid = event->mid;
}

/* Each delivery repeats the logged headers. A Reply-To that would be cut leaves only its domain. */
static void take_reply_to(struct mail_logs *logs, struct message *message, struct mail_event *event)
{
    if (event->kind != MAIL_DELIVERED || event->third.size == 0) {
        return;
    }
    struct buffer plain = {0};
    mail_unescape(event->third, &plain);
    struct mail_event header = {.kind = MAIL_DOMAINS,
                                .more = scan_header_domain(buffer_slice(&plain))};
    if (plain.size <= MESSAGE_TEXT_SIZE_MAX) {
        header.third = buffer_slice(&plain);
    }
    if (!message->has_reply_to) {
        mail_memory_learn(&logs->memory, message, &header);
    }
    buffer_release(&plain);
    message->has_reply_to = true;
    event->third = (struct slice){0};
}

static void name_host(struct mail_logs *logs, struct message *message, struct mail_event *event)
{
    struct mail_connection *connection =
        event->dcid == 0 ? NULL : find_connection(logs, MAIL_OUTGOING, event->dcid);
    if (connection == NULL) {
        return;
    }
    mail_memory_hold(&logs->memory, message, connection->position);
    event->third = slice_of(connection->address);
    const struct mail_event failure = {.kind = MAIL_TLS_FAILED,
                                       .text = mail_connection_tls_failure(connection)};
    if (failure.text.size > 0) {
        mail_memory_learn(&logs->memory, message, &failure);
        connection->is_reported = true;
    }
    if (event->kind == MAIL_DELIVERED && !event->flag) {
        event->fourth =
            slice_of(connection->tls[0] != '\0' ? connection->tls : MESSAGE_WITHOUT_TLS);
    }
}

/* ---------------------------------------------------------------------------------------- events */

/* The policy is the copy's alone. Its table gives the direction of both. */
static void learn_split_policy(struct mail_memory *memory, const struct mail_event *split,
                               struct message *original, struct message *copy)
{
    struct mail_event policy = {.kind = MAIL_POLICY, .text = split->more, .more = split->third};
    mail_memory_learn(memory, copy, &policy);
    policy.text = (struct slice){0};
    mail_memory_learn(memory, original, &policy);
}

static void fill_copy(struct mail_memory *memory, const struct mail_event *event,
                      struct message *original, struct message *copy)
{
    struct mail_event told = {.kind =
                                  event->kind == MAIL_SPLIT ? MAIL_SPLIT_FROM : MAIL_REWRITTEN_FROM,
                              .other_mid = event->mid,
                              .text = event->text};
    mail_memory_hold(memory, copy, original->position);
    mail_memory_learn(memory, copy, &told);
    if (event->kind == MAIL_SPLIT && event->more.size > 0) {
        learn_split_policy(memory, event, original, copy);
    }
    mail_memory_inherit(copy, &original->facts);
    if (event->kind == MAIL_REWRITTEN && !message_rewrite_redirects(event->text)) {
        mail_memory_inherit_recipients(memory, copy, original);
    }
}

/* "rewritten to" may follow the lines of the new MID, even its last. Any other message that is closed
 * already has told its own story. */
static bool may_be_copy(const struct mail_memory *memory, const struct message *other)
{
    return other == NULL || message_is_open(other) ||
           (!other->is_copy && !other->is_bound && other->last_ms == memory->now_ms);
}

static bool is_spam_release(const struct mail_event *event)
{
    return event->kind == MAIL_REWRITTEN && slice_is(event->text, MAIL_SPAM_RELEASE);
}

/* One message was made out of another: each is told, and the new one has what is known of the old
 * one, but for letters about it. */
static struct status relate(struct mail_logs *logs, struct mail_event *event,
                            struct message *message)
{
    struct mail_memory *memory = &logs->memory;
    struct message *other = mail_memory_find(memory, event->other_mid);
    if (event->other_mid == event->mid || event->other_mid == 0) {
        return OK;
    }
    if (event->kind == MAIL_GENERATED) { /* The line names the new message first. */
        if (other == NULL || event->flag) {
            return OK;
        }
        mail_memory_hold(memory, message, other->position);
        mail_memory_inherit(message, &other->facts);
        return OK;
    }
    if (!may_be_copy(memory, other)) {
        return OK;
    }
    struct status status = mail_memory_touch(memory, event->other_mid, &other);
    if (failed(status)) {
        return status;
    }
    fill_copy(memory, event, message, other);
    event->flag = true;
    message->last_copy = event->other_mid;
    message->copied_ms = memory->now_ms;
    other->is_copy = true;
    other->split_from = event->kind == MAIL_SPLIT ? event->mid : 0;
    other->released_from = is_spam_release(event) && !other->is_finished ? event->mid : 0;
    bool is_over = other->is_finished && !memory->options.once;
    return is_over ? mail_memory_close(memory, other, NULL) : OK;
}

/* Whether the line cannot be about the message that is known under the MID that it makes or names. */
static bool is_of_another(const struct message *known, const struct mail_event *event,
                          uint64_t now_ms)
{
    const enum mail_event_kind kind = event->kind;
    /* A scanner logs no beginning and no end. The leader sees more, and merges what belongs together. */
    if (event->by_scanner && !known->facts.has_other &&
        known->last_ms + SCAN_PAUSE_MAX_MS < now_ms) {
        return true;
    }
    if (kind == MAIL_START && known->started_ms != 0) {
        return known->started_ms != now_ms;
    }
    if (kind == MAIL_START || kind == MAIL_SPLIT || kind == MAIL_REWRITTEN ||
        kind == MAIL_GENERATED) {
        return known->last_ms + BEGINNING_MAX_MS < now_ms;
    }
    const uint64_t silence_max_ms =
        known->is_finished ? MESSAGE_ENDING_MAX_MS : MESSAGE_QUEUED_MAX_MS;
    return (kind == MAIL_DELIVERY_START || kind == MAIL_DELIVERED || kind == MAIL_RESPONSE ||
            kind == MAIL_BOUNCED || kind == MAIL_FINISHED) &&
           !known->is_held && (known->is_finished || !known->was_held) &&
           known->last_ms + silence_max_ms < now_ms;
}

/* A message that has left without being held is not the one that a quarantine releases. */
static struct status forget_unheld(struct mail_memory *memory, const struct mail_event *event)
{
    struct message *known =
        mail_event_is_release(event) ? mail_memory_find(memory, event->mid) : NULL;
    if (known == NULL || !known->is_finished || known->was_held ||
        known->last_ms + MESSAGE_SKEW_MAX_MS >= memory->now_ms) {
        return OK;
    }
    return mail_memory_forget(memory, known);
}

/* An appliance that was reset gives its numbers out anew. A copy has no "Start" line, and a file may
 * begin with the end of a message. */
static struct status begin_anew(struct mail_logs *logs, const struct mail_event *event)
{
    const bool makes_copy = event->kind == MAIL_SPLIT || event->kind == MAIL_REWRITTEN;
    if (event->kind == MAIL_START) {
        note_start(logs, event);
    }
    const struct status status = forget_unheld(&logs->memory, event);
    if (failed(status)) {
        return status;
    }
    struct message *known =
        mail_memory_find(&logs->memory, makes_copy ? event->other_mid : event->mid);
    return known != NULL && is_of_another(known, event, logs->memory.now_ms)
               ? mail_memory_forget(&logs->memory, known)
               : OK;
}

/* Users release spam each for themselves, and only the envelope of the copy says who did. So the
 * original stays open until that has ended. */
static struct status follow_release(struct mail_memory *memory, struct message *copy,
                                    const struct mail_event *event)
{
    struct message *original =
        copy->released_from == 0 ? NULL : mail_memory_find(memory, copy->released_from);
    if (original == NULL || !message_is_open(original) || event->kind == MAIL_START ||
        event->kind == MAIL_FROM) {
        return OK;
    }
    if (event->kind == MAIL_TO) {
        mail_memory_learn(memory, original,
                          &(struct mail_event){.kind = MAIL_RELEASED_TO, .text = event->text});
        return OK;
    }
    copy->released_from = 0;
    mail_memory_pass_rejections(memory, original);
    return memory->options.once ? OK : mail_memory_close(memory, original, NULL);
}

/* Beyond this size, notes of a split could take the room of the original's own facts. */
#define SPLIT_FACTS_SIZE_MAX ((size_t)16 << 10)

/* The envelopes of the copies show who has left the original, and which copy is the last and so inherits the rejected recipients.
 * The original's end shows that too, but may come after the copy's, or be read by another feed. */
static void follow_split(struct mail_memory *memory, const struct message *copy,
                         const struct mail_event *event)
{
    if (event->kind != MAIL_TO || copy->split_from == 0) {
        return;
    }
    struct message *original = mail_memory_find(memory, copy->split_from);
    if (original == NULL || !message_is_open(original) || original->is_finished ||
        original->facts.is_large || original->facts.bytes.size > SPLIT_FACTS_SIZE_MAX) {
        return;
    }
    mail_memory_learn(memory, original,
                      &(struct mail_event){.kind = MAIL_SPLIT_TO, .text = event->text});
    mail_memory_pass_rejections(memory, original);
}

/* LDAP routing logs its rewrite first, and then the original's aliases. */
static void follow_alias(struct mail_memory *memory, const struct message *original,
                         const struct mail_event *event)
{
    if (event->kind != MAIL_ALIAS || original->last_copy == 0) {
        return;
    }
    struct message *copy = mail_memory_find(memory, original->last_copy);
    if (copy != NULL && message_is_open(copy)) {
        struct mail_facts alias = {0};
        mail_facts_add(&alias, event, memory->now_ms);
        mail_memory_inherit(copy, &alias);
        buffer_release(&alias.bytes);
    }
}

/* That it was alive is no news of a message that was given out, or never seen. */
static bool says_nothing(struct mail_logs *logs, const struct mail_event *event)
{
    if (event->kind != MAIL_NOTE && event->kind != MAIL_UNKNOWN &&
        event->kind != MAIL_DELIVERY_START) {
        return false;
    }
    const struct message *known = mail_memory_find(&logs->memory, event->mid);
    return known == NULL || !message_is_open(known);
}

/* If a gateway is down, its messages are released through another one. There the MID that they had
 * means some other message. */
static bool names_foreign_original(struct mail_logs *logs, const struct mail_event *event)
{
    if (event->kind != MAIL_REWRITTEN || !slice_is(event->text, MAIL_CENTRAL_RELEASE)) {
        return false;
    }
    const struct message *known = mail_memory_find(&logs->memory, event->mid);
    return event->mid >= event->other_mid || (known != NULL && !known->is_held);
}

/* A release as a new message comes after "Message finished". */
static bool is_last_line(struct mail_memory *memory, const struct mail_event *event)
{
    const struct message *copy =
        is_spam_release(event) ? mail_memory_find(memory, event->other_mid) : NULL;
    if (copy != NULL && copy->released_from != 0) {
        return false;
    }
    return event->kind == MAIL_FINISHED ||
           (event->kind == MAIL_REWRITTEN && mail_rewrite_is_release(event->text));
}

/* Keep what the line says, and mark the message if the line's date is implausible. */
static void learn(struct mail_logs *logs, struct message *message, const struct mail_event *event)
{
    mail_memory_learn(&logs->memory, message, event);
    if (event->sender.size > 0 && message->started_ms == 0) {
        const struct mail_event from = {.kind = MAIL_FROM, .text = event->sender};
        mail_memory_learn(&logs->memory, message, &from);
    }
    if (!logs->has_implausible_date || message->is_marked) {
        return;
    }
    const struct mail_event mark = {.kind = MAIL_VERDICT,
                                    .text = slice_of(MAIL_IMPLAUSIBLE_DATE),
                                    .by_scanner = event->by_scanner};
    message->is_marked = true;
    mail_memory_learn(&logs->memory, message, &mark);
}

/* Close the messages of which the line has said the last. */
static struct status close_ended(struct mail_memory *memory, struct message *message,
                                 const struct mail_event *event)
{
    struct status status = follow_release(memory, message, event);
    if (failed(status)) {
        return status;
    }
    follow_split(memory, message, event);
    const bool is_last = is_last_line(memory, event);
    const bool makes_copy = event->kind == MAIL_SPLIT || event->kind == MAIL_REWRITTEN;
    if (is_last || (makes_copy && !is_spam_release(event))) {
        mail_memory_pass_rejections(memory, message);
    }
    if (memory->options.once || !is_last) {
        return OK;
    }
    status = mail_memory_close(memory, message, NULL);
    return failed(status) ? status : mail_memory_repeat_last_copy(memory, message);
}

/* A finding, or a file's name with its digest. The lines before and after it add nothing to that. */
static bool is_scan_result(const struct mail_event *event)
{
    return event->by_scanner && event->kind == MAIL_FILE &&
           (event->third.size > 0 || (event->text.size > 0 && event->more.size > 0));
}

static struct status open_for(struct mail_logs *logs, const struct mail_event *event,
                              struct message **out)
{
    struct status status = begin_anew(logs, event);
    status = failed(status) ? status : mail_memory_tell_delay(&logs->memory, event);
    return failed(status) ? status : mail_memory_touch(&logs->memory, event->mid, out);
}

static struct status on_message_event(struct mail_logs *logs, struct mail_event *event)
{
    struct message *message = NULL;
    if (says_nothing(logs, event) || !inner_files_admit(&logs->inner_files, event)) {
        return OK;
    }
    struct status status = open_for(logs, event, &message);
    if (failed(status)) {
        return status;
    }
    assert(message != NULL);
    take_reply_to(logs, message, event);
    name_host(logs, message, event);
    if (event->icid != 0) {
        bind_connection(logs, message, event->icid);
    }
    bool is_related =
        event->kind == MAIL_SPLIT || event->kind == MAIL_REWRITTEN || event->kind == MAIL_GENERATED;
    if (is_related) { /* First, because it sets the event's flag. */
        status = relate(logs, event, message);
    }
    if (failed(status)) {
        return status;
    }
    learn(logs, message, event);
    follow_alias(&logs->memory, message, event);
    /* A scanner's lines may lag behind the mail log's. The leader gives a supplement to the copies that missed it. */
    if (is_scan_result(event) && !logs->memory.options.once &&
        logs->memory.now_ms <= message->copied_ms + MESSAGE_SKEW_MAX_MS) {
        status = mail_memory_give_scan(&logs->memory, message, event, logs->text);
    }
    return failed(status) ? status : close_ended(&logs->memory, message, event);
}

static bool is_refusal(const struct mail_event *event)
{
    return event->kind == MAIL_ICID_SENDER || event->kind == MAIL_ICID_RECIPIENT ||
           event->kind == MAIL_ICID_FAILED || event->kind == MAIL_TO_REJECTED ||
           (event->kind == MAIL_ICID_GROUP && (slice_equal(event->text, slice_of("REJECT")) ||
                                               slice_equal(event->text, slice_of("TCPREFUSE"))));
}

/*
 * A record has one sender, so a connection that tries another gets a second record. The leader would merge two of one
 * ICID and one second, so in that case the second has no ICID, and its revision tells it from others.
 */
static struct status change_sender(struct mail_memory *memory, uint64_t id, uint64_t sender_hash)
{
    struct message *message = mail_memory_find(memory, id);
    if (sender_hash == 0 || message == NULL || message->sender_hash == 0 ||
        message->sender_hash == sender_hash) {
        return OK;
    }
    const bool is_same_second = message->last_ms / 1000 >= memory->now_ms / 1000;
    const struct mail_event end = {.kind = MAIL_ICID_CLOSE};
    mail_memory_learn(memory, message, &end);
    struct status status = mail_memory_forget(memory, message);
    if (failed(status) || !is_same_second) {
        return status;
    }
    status = mail_memory_touch(memory, id, &message);
    if (!failed(status)) {
        message->icid = 0;
        message->revision_min = memory->now_ms + (id + sender_hash) % 1000;
    }
    return status;
}

/* Keep a connection's record apart from that of the one before it with the same ICID. */
static void place_after(struct message *message, uint64_t revision_min)
{
    if (revision_min > message->revision_min) {
        message->revision_min = revision_min;
    }
    if (message->key == MAIL_CONNECTION_KEY && revision_min / 1000 == message->start_ms / 1000) {
        message->time_min_ms = revision_min;
    }
}

/* Who was refused has no message, and is asked for all the same. */
static struct status on_refusal(struct mail_logs *logs, const struct mail_event *event)
{
    const uint64_t id = event->icid | MAIL_CONNECTION_KEY;
    const uint64_t sender_hash = event->kind == MAIL_ICID_SENDER ? scan_hash(event->text) : 0;
    struct status status = change_sender(&logs->memory, id, sender_hash);
    struct message *message = mail_memory_find(&logs->memory, id);
    uint64_t revision_min = 0;
    if (message != NULL && event->kind == MAIL_ICID_GROUP) { /* ICID 0 stands for many. */
        revision_min = message->revision_min;
        status = mail_memory_forget(&logs->memory, message);
    }
    if (!failed(status)) {
        status = mail_memory_touch(&logs->memory, id, &message);
    }
    if (failed(status)) {
        return status;
    }
    assert(message != NULL);
    place_after(message, revision_min);
    if (sender_hash != 0) {
        message->sender_hash = sender_hash;
    }
    bind_connection(logs, message, event->icid);
    /* A bound message has the sender group from its connection. */
    if (event->kind != MAIL_ICID_GROUP || !message->is_bound) {
        mail_memory_learn(&logs->memory, message, event);
    }
    message->has_news = true;
    learn(logs, message, &(struct mail_event){.kind = MAIL_NOTE});
    return OK;
}

/* Whether a refusal gets a record. One that a message could disprove is noted on the connection. */
static bool keep_refusal(struct mail_logs *logs, const struct mail_event *event)
{
    struct mail_connection *connection = find_connection(logs, MAIL_INCOMING, event->icid);
    bool may_retry = event->kind == MAIL_ICID_FAILED && event->flag;
    if (connection == NULL ||
        (may_retry && (!connection->has_begun || connection->last_mid != 0))) {
        return !may_retry;
    }
    bool is_first = mail_memory_find(&logs->memory, event->icid | MAIL_CONNECTION_KEY) == NULL;
    connection->has_failed = may_retry && (is_first || connection->has_failed);
    return true;
}

/* Nothing more comes of a connection that is closed, or was never taken. */
static struct status end_refusal(struct mail_logs *logs, uint64_t icid)
{
    const struct mail_event end = {.kind = MAIL_ICID_CLOSE, .icid = icid};
    struct message *message = mail_memory_find(&logs->memory, icid | MAIL_CONNECTION_KEY);
    if (message == NULL || message->is_finished) {
        return OK;
    }
    struct status status = mail_memory_touch(&logs->memory, icid | MAIL_CONNECTION_KEY, &message);
    if (failed(status)) {
        return status;
    }
    mail_memory_learn(&logs->memory, message, &end);
    message->is_finished = true;
    return mail_memory_close(&logs->memory, message, NULL);
}

/* Give out the draft, which is a record that is complete with one line. */
static struct status give_draft(struct mail_memory *memory, uint64_t position)
{
    memory->draft.record.serial = slice_of(memory->appliance->context.serial);
    memory->counts.records++;
    memory->counts.complete++;
    return memory->on_record(memory->record_context, &memory->draft.record, position);
}

/* If TLS is required and fails, the mail stays in the queue, and no line names it. So a connection that ends with a
 * failure and without a message gets a record of its own. */
static struct status report_tls_failure(struct mail_logs *logs, const struct mail_event *event)
{
    struct mail_memory *memory = &logs->memory;
    const bool is_required = event->kind == MAIL_DCID_TLS_FAILED && event->flag;
    if ((!is_required && event->kind != MAIL_DCID_CLOSE) || memory->options.skip_refused) {
        return OK;
    }
    struct mail_connection *connection = find_connection(logs, MAIL_OUTGOING, event->dcid);
    struct mail_event failure = *event;
    if (connection != NULL && mail_connection_tls_failure(connection).size > 0) {
        failure.text = mail_connection_tls_failure(connection);
    }
    if (failure.text.size == 0 || (connection != NULL && connection->is_reported)) {
        return OK;
    }
    if (connection != NULL) {
        connection->is_reported = true;
        failure.more = slice_of(connection->address);
    }
    mail_draft_tls_failure(&memory->draft, &failure, memory->now_ms);
    return give_draft(memory, connection != NULL ? connection->position : memory->line_start);
}

static struct status on_connection_event(struct mail_logs *logs, const struct mail_event *event)
{
    struct mail_memory *memory = &logs->memory;
    bool is_outgoing = event->kind >= MAIL_DCID_NEW && event->kind <= MAIL_DCID_CLOSE;
    const struct mail_moment when = moment_of(memory);
    struct status status = event->kind == MAIL_ICID_CLOSE ? end_refusal(logs, event->icid)
                                                          : report_tls_failure(logs, event);
    if (!failed(status) && mail_connections_concern(event->kind)) {
        mail_memory_limit_connections(memory);
        mail_connections_take(&mail_memory_own(memory)->connections, event,
                              is_outgoing ? event->dcid : event->icid, &when);
    }
    if (event->kind == MAIL_ICID_NEW) {
        return bind_waiting(logs, event->icid);
    }
    if (failed(status) || memory->options.skip_refused || !is_refusal(event) ||
        !keep_refusal(logs, event)) {
        return status;
    }
    status = on_refusal(logs, event);
    bool is_over = slice_equal(event->text, slice_of("TCPREFUSE"));
    return failed(status) || !is_over ? status : end_refusal(logs, event->icid);
}

static void note_stray_failure(struct mail_logs *logs, const struct mail_event *event)
{
    struct stray_failure *stray = &logs->stray;
    *stray = (struct stray_failure){.owner = mail_memory_own(&logs->memory),
                                    .at_ms = logs->memory.now_ms,
                                    .icid = event->icid,
                                    .kind = event->kind};
    (void)slice_to_text(slice_cut(event->text, sizeof(stray->reason) - 1), stray->reason,
                        sizeof(stray->reason));
}

/* "Message aborted MID 5 Receiving aborted" follows "Receiving Failed". If the log begins so late that
 * neither the message nor the connection is known, the failure is taken for the message's. */
static struct status claim_stray_failure(struct mail_logs *logs, const struct mail_event *event)
{
    struct mail_memory *memory = &logs->memory;
    struct stray_failure *stray = &logs->stray;
    if (stray->owner != mail_memory_own(memory) || stray->at_ms != memory->now_ms ||
        !slice_equal(event->text, slice_of("Receiving aborted"))) {
        return OK;
    }
    const struct message *known = mail_memory_find(memory, event->mid);
    if (known != NULL && (known->is_bound || known->is_waiting)) {
        return OK;
    }
    struct message *refusal = mail_memory_find(memory, stray->icid | MAIL_CONNECTION_KEY);
    if (refusal != NULL && message_is_open(refusal)) {
        mail_memory_discard(refusal);
    }
    stray->owner = NULL;
    struct mail_event failure = {.kind = stray->kind,
                                 .mid = event->mid,
                                 .has_mid = true,
                                 .icid = stray->icid,
                                 .text = slice_of(stray->reason)};
    return on_message_event(logs, &failure);
}

/* "ICID 7 Receiving Failed: ..." is about the message that the connection is receiving, or, if there
 * is none, about the connection. */
static struct status on_event_without_mid(struct mail_logs *logs, struct mail_event *event)
{
    if (event->sender.size > 0) {
        event->icid =
            mail_connections_last_from(&mail_memory_own(&logs->memory)->connections, event->sender);
        event->sender.size = 0;
        if (event->icid == 0) {
            logs->memory.counts.lines_unknown++;
            mail_samples_add(&logs->memory.counts.samples, logs->line);
            return OK;
        }
    }
    const struct mail_connection *connection = find_connection(logs, MAIL_INCOMING, event->icid);
    const struct message *message =
        connection == NULL ? NULL : mail_memory_find(&logs->memory, connection->last_mid);
    if (message != NULL && !message->is_received &&
        (!message->is_finished || message->last_ms == logs->memory.now_ms)) {
        event->mid = message->mid;
        event->has_mid = true;
        return on_message_event(logs, event);
    }
    if (event->kind == MAIL_REFUSED || event->kind == MAIL_ABORTED) {
        if (connection == NULL) {
            note_stray_failure(logs, event);
        }
        event->flag = event->kind == MAIL_ABORTED;
        event->kind = MAIL_ICID_FAILED;
    }
    return on_connection_event(logs, event);
}

static struct status on_file_verdict(struct mail_logs *logs, const struct mail_event *event)
{
    struct mail_memory *memory = &logs->memory;
    struct message_record *record = &memory->draft.record;
    mail_draft_file_verdict(&memory->draft, event, memory->now_ms);
    if (record->icid == 0) {
        memory->counts.lines_unknown++;
        mail_samples_add(&memory->counts.samples, logs->line);
        return OK;
    }
    return give_draft(memory, memory->line_start);
}

static struct status on_traffic_event(struct mail_logs *logs, struct mail_event *event)
{
    if (names_foreign_original(logs, event)) {
        return OK;
    }
    if (event->has_mid) {
        struct status status = event->kind == MAIL_ABORTED ? claim_stray_failure(logs, event) : OK;
        return failed(status) ? status : on_message_event(logs, event);
    }
    if (event->kind == MAIL_FILE_VERDICT) {
        return on_file_verdict(logs, event);
    }
    return event->kind >= MAIL_START ? on_event_without_mid(logs, event)
                                     : on_connection_event(logs, event);
}

/* A line of an appliance that is refused: passed over if anybody may send lines, else the end of the reading. */
static struct status pass_over(struct mail_logs *logs, struct status status)
{
    logs->is_kept = status.code == STATUS_BUSY;
    if (logs->is_kept) {
        return OK;
    }
    if (!logs->memory.options.is_open ||
        (status.code != STATUS_INVALID && status.code != STATUS_FULL)) {
        return status;
    }
    logs->memory.counts.lines_no_serial++;
    mail_logs_unnamed(&logs->memory.options, logs->host, logs->line);
    return OK;
}

/* In a line of an unknown shape, any number may be a MID. */
static void mark_named_messages(struct mail_memory *memory, struct slice text)
{
    while (text.size > 0) {
        uint64_t mid = 0;
        if (!scan_number(&text, RECORD_NUMBER_MAX, &mid)) {
            text = (struct slice){(const char *)text.data + 1, text.size - 1};
            continue;
        }
        struct message *message = mail_memory_find(memory, mid);
        if (message != NULL) {
            message->unknown_ms = memory->now_ms;
            message->ends_unknown = true;
        }
    }
}

static struct status on_event(struct mail_logs *logs, struct mail_event *event)
{
    if (event->kind == MAIL_VERSION) {
        struct status status =
            mail_appliances_name(&logs->memory.appliances, event->text, logs->memory.line_start,
                                 &logs->memory.appliance);
        return failed(status) ? pass_over(logs, status) : OK;
    }
    if (event->kind == MAIL_OFFSET) {
        if (logs->memory.options.is_open && logs->memory.appliance->context.serial[0] == '\0') {
            mail_logs_unnamed(&logs->memory.options, logs->host, logs->line);
        }
        mail_appliances_set_offset(&logs->memory.appliances, logs->memory.appliance, event,
                                   logs->memory.line_start);
        return OK;
    }
    if (event->kind == MAIL_UNKNOWN) {
        mark_named_messages(&logs->memory, logs->text);
    } else if (event->is_unclear) {
        mail_logs_misread(&logs->memory.options, slice_of(logs->memory.appliance->context.serial));
    }
    bool is_aside = !event->has_mid && event->kind < MAIL_ICID_NEW;
    if (!is_aside && logs->memory.appliance->context.serial[0] == '\0') {
        logs->memory.counts.lines_no_serial++;
        mail_logs_unnamed(&logs->memory.options, logs->host, logs->line);
        return OK;
    }
    return is_aside ? OK : on_traffic_event(logs, event);
}

/* ----------------------------------------------------------------------------------------- lines */

/* In a log that several hosts share, New Year may have passed before a host's first line. */
static void adopt_year(const struct mail_memory *memory, const struct mail_time *time,
                       struct mail_logs_context *context)
{
    struct mail_logs_context tried = *context;
    uint64_t at_ms = 0;
    if (!memory->options.in_turns && memory->now_ms > 0 &&
        mail_time_resolve(time, &tried, &memory->now_ms, &at_ms) &&
        at_ms < memory->now_ms + SAME_LOG_MAX_MS && memory->now_ms < at_ms + SAME_LOG_MAX_MS) {
        context->year = tried.year;
    }
}

/* The line's time, or that of the line before it; false if there is neither. */
static bool line_time(struct mail_logs *logs, const struct mail_time *time, uint64_t *out_ms)
{
    struct mail_appliance *appliance = logs->memory.appliance;
    uint64_t year = appliance->context.year;
    int64_t offset_s = appliance->context.utc_offset_s;
    const uint64_t *last_ms = appliance->has_time ? &appliance->now_ms : NULL;
    if (last_ms == NULL && logs->memory.options.now_ms > 0 && time->kind == MAIL_TIME_NO_YEAR) {
        last_ms = &logs->memory.options.now_ms;
    }
    if (last_ms == NULL && time->kind == MAIL_TIME_NO_YEAR) {
        adopt_year(&logs->memory, time, &appliance->context);
    }
    if (!mail_time_resolve(time, &appliance->context, last_ms, out_ms)) {
        return false;
    }
    if (appliance->context.year != year || appliance->context.utc_offset_s != offset_s) {
        const struct mail_appliance now = *appliance;
        appliance->context.year = year;
        appliance->context.utc_offset_s = offset_s;
        mail_appliances_note(&logs->memory.appliances, appliance, logs->memory.line_start);
        *appliance = now;
    }
    struct mail_logs_counts *counts = &logs->memory.counts;
    mail_time_note_leap_day(time, &appliance->context, counts);
    counts->steps_forward += appliance->has_time && *out_ms > appliance->now_ms;
    counts->steps_back += appliance->has_time && *out_ms < appliance->now_ms;
    logs->has_implausible_date = !mail_time_accept(appliance, out_ms);
    counts->lines_implausible += logs->has_implausible_date;
    return true;
}

static void count_event(struct mail_logs *logs, const struct mail_event *event, struct slice text)
{
    logs->memory.counts.kinds[event->kind]++;
    if (event->kind == MAIL_UNKNOWN || event->is_unclear) {
        logs->memory.counts.lines_unknown++;
        mail_samples_add(&logs->memory.counts.samples, text);
    }
}

/* If the line was cut, replace its event by what is certain. */
static void check_cut(struct mail_logs *logs, uint64_t at_ms, struct mail_event *event)
{
    const struct slice sent = slice_after(logs->line, syslog_line_stamp(logs->line).size);
    const bool is_cut =
        line_cuts_check(&logs->cuts, logs->host, sent, mail_text_is_open(logs->text, event));
    logs->cut_since_ms = line_cuts_date(&logs->cuts, at_ms);
    if (is_cut) {
        logs->cut_size = sent.size;
        *event = mail_event_parse_cut(logs->text);
        /* Half a link gives only its host. */
        const bool is_link = event->kind == MAIL_DOMAINS && slice_has(logs->text, " URL ");
        logs->cut_kind = is_link ? MAIL_URL : event->kind;
    }
}

static uint64_t new_mid_of(const struct mail_event *event)
{
    if (event->kind == MAIL_START || event->kind == MAIL_GENERATED) {
        return event->mid;
    }
    return event->kind == MAIL_SPLIT || event->kind == MAIL_REWRITTEN ? event->other_mid : 0;
}

static struct status on_appliance_line(struct mail_logs *logs, const struct mail_frame *frame,
                                       struct mail_event *event)
{
    uint64_t at_ms = 0;
    bool is_header =
        event->kind == MAIL_LOG_BEGIN || event->kind == MAIL_VERSION || event->kind == MAIL_OFFSET;
    if (logs->memory.options.in_turns && is_header) {
        return on_event(logs, event); /* Whose time it is, and in which zone, is known after it. */
    }
    struct mail_logs_context *context = &logs->memory.appliance->context;
    const struct mail_zone_choice zone = mail_zones_choose(&logs->memory.options.zones, logs->host,
                                                           slice_of(context->serial), context);
    const struct mail_time time = mail_zone_time(&zone, frame->time, frame->last_time);
    if (!line_time(logs, &time, &at_ms)) {
        logs->memory.counts.lines_bad++;
        mail_samples_add(&logs->memory.counts.samples, logs->line);
        return OK;
    }
    if (logs->line.size >= LINE_LIMIT_MIN && !is_header) {
        check_cut(logs, at_ms, event);
    }
    count_event(logs, event, frame->text);
    logs->new_mid = new_mid_of(event);
    if (event->kind >= MAIL_ICID_NEW) {
        mail_zone_note(&zone, &time, context, &logs->memory.counts.zone_gaps);
    }
    /* The zone of a header line is known only after it. */
    struct status status = is_header ? OK : mail_memory_pass_time(&logs->memory, at_ms);
    return failed(status) ? status : on_event(logs, event);
}

/* A header line, or an appliance's first line after one. Other lines are spared these copies of a status. */
static struct status on_header_or_first_line(struct mail_logs *logs, const struct mail_frame *frame,
                                             struct mail_event *event)
{
    struct mail_memory *memory = &logs->memory;
    struct status status = OK;
    if (!mail_frame_has_own_host(frame) &&
        (event->has_mid || event->kind >= MAIL_ICID_NEW || event->kind == MAIL_OFFSET)) {
        status = mail_appliances_apply_header(&memory->appliances, memory->line_start,
                                              &memory->appliance);
    }
    if (failed(status)) {
        return pass_over(logs, status);
    }
    status = on_appliance_line(logs, frame, event);
    if (event->kind == MAIL_VERSION || event->kind == MAIL_OFFSET) {
        mail_appliances_begin_header(&memory->appliances, memory->appliance, frame, event->kind,
                                     memory->line_start);
    }
    return status;
}

/* Header lines may state the zone, so their times are not measured. */
static struct status find_appliance(struct mail_logs *logs, const struct mail_frame *frame,
                                    const struct mail_event *event)
{
    struct mail_memory *memory = &logs->memory;
    const struct status status = mail_appliances_find(&memory->appliances, frame->host,
                                                      memory->line_start, &memory->appliance);
    if (failed(status) || memory->options.admit == NULL) {
        return status;
    }
    struct mail_claim claim = {.line = logs->line, .host = frame->host};
    if (event->kind != MAIL_LOG_BEGIN && event->kind != MAIL_VERSION &&
        event->kind != MAIL_OFFSET) {
        claim.time = frame->time;
    }
    return mail_logs_admit_appliance(&memory->options, claim, &memory->appliances,
                                     memory->line_start, &memory->appliance);
}

static struct status read_line(struct mail_logs *logs, struct slice line, uint64_t start)
{
    struct mail_frame frame;
    logs->memory.line_start = start;
    if (line.size == 0) {
        return OK;
    }
    if (!mail_frame_parse(line, &frame)) {
        logs->host = syslog_line_host(line);
        logs->memory.counts.lines_bad++;
        mail_samples_add(&logs->memory.counts.samples, line);
        return OK;
    }
    struct mail_event event = mail_event_parse(frame.text);
    struct mail_appliances *all = &logs->memory.appliances;
    logs->line = line;
    mail_appliances_continue(all, &frame);
    logs->host = frame.host;
    logs->text = frame.text;
    logs->begins_file = event.kind == MAIL_LOG_BEGIN;
    if (all->is_open && event.kind != MAIL_VERSION && event.kind != MAIL_OFFSET &&
        mail_appliances_known(all, frame.host) == NULL) {
        if (!event.has_mid && event.kind < MAIL_ICID_NEW) { /* Any program may have sent it. */
            count_event(logs, &event, frame.text);
            return OK;
        }
        if (mail_appliances_need_header(all)) {
            return pass_over(logs, (struct status){.code = STATUS_INVALID});
        }
    }
    struct status status = find_appliance(logs, &frame, &event);
    if (failed(status)) {
        return pass_over(logs, status);
    }
    if (event.kind == MAIL_VERSION || event.kind == MAIL_OFFSET ||
        (!logs->memory.appliance->has_met_header && !mail_frame_has_own_host(&frame))) {
        return on_header_or_first_line(logs, &frame, &event);
    }
    return on_appliance_line(logs, &frame, &event);
}

static struct status on_line(void *context, struct slice line, uint64_t start, uint64_t end)
{
    struct mail_logs *logs = context;
    struct mail_memory *memory = &logs->memory;
    const struct mail_logs_counts *counts = &memory->counts;
    uint64_t not_understood = counts->lines_bad + counts->lines_unknown;
    (void)end;
    logs->begins_file = false;
    logs->is_kept = false;
    logs->cut_size = 0;
    logs->new_mid = 0;
    struct status status = read_line(logs, line, start);
    const struct mail_appliance *appliance =
        memory->options.on_line == NULL || line.size == 0 || logs->begins_file || logs->is_kept
            ? NULL
            : mail_appliances_known(&memory->appliances, logs->host);
    if (appliance != NULL) {
        const struct mail_line read = {
            .serial = slice_of(appliance->context.serial),
            .host = logs->host,
            .at_ms = appliance->now_ms,
            .is_understood = counts->lines_bad + counts->lines_unknown == not_understood,
            .cut_size = logs->cut_size,
            .cut_since_ms = logs->cut_since_ms,
            .cut_kind = logs->cut_kind,
            .new_mid = logs->new_mid,
        };
        memory->options.on_line(memory->options.line_context, &read);
    }
    return status;
}

struct status mail_logs_read(struct mail_logs *logs, struct slice chunk)
{
    return line_reader_read(&logs->reader, chunk);
}

void mail_logs_begin_file(struct mail_logs *logs)
{
    mail_appliances_end_header(&logs->memory.appliances, logs->reader.line_start);
}

struct status mail_logs_flush(struct mail_logs *logs)
{
    return mail_memory_finish(&logs->memory);
}

struct status mail_logs_finish(struct mail_logs *logs)
{
    struct status status = line_reader_finish(&logs->reader);
    return failed(status) ? status : mail_logs_flush(logs);
}

/* ----------------------------------------------------------------------------------- checkpoints */

uint64_t mail_logs_checkpoint(struct mail_logs *logs, uint64_t unsafe_position,
                              struct mail_logs_contexts *out)
{
    const uint64_t needed[] = {logs->reader.line_start, mail_memory_position(&logs->memory)};
    uint64_t lowest = unsafe_position;
    for (size_t i = 0; i < COUNT(needed); i++) {
        lowest = needed[i] < lowest ? needed[i] : lowest;
    }
    mail_appliances_at(&logs->memory.appliances, lowest, out);
    logs->memory.saved = lowest;
    return lowest;
}

void mail_logs_stop_awaiting(struct mail_logs *logs)
{
    for (size_t i = 0; i < logs->memory.appliances.count; i++) {
        logs->memory.owners[i].is_awaited = false;
    }
}

const struct mail_logs_counts *mail_logs_counts(struct mail_logs *logs)
{
    logs->memory.counts.lines = logs->reader.lines;
    logs->memory.counts.lines_cut = logs->reader.lines_cut;
    logs->memory.counts.lines_repaired = logs->reader.lines_repaired;
    logs->memory.counts.lines_recoded = logs->reader.lines_recoded;
    logs->memory.counts.lines_escaped = logs->reader.escapes.doubtful_count;
    return &logs->memory.counts;
}

size_t mail_logs_open(const struct mail_logs *logs)
{
    return mail_memory_open_count(&logs->memory);
}

/* --------------------------------------------------------------------------------------- lifetime */

static struct status check_serial(struct slice serial)
{
    if (serial.size > 0 && serial.size <= RECORD_SERIAL_SIZE_MAX && text_is_clean(serial)) {
        return OK;
    }
    return fail(STATUS_INVALID, "a serial number is text of 1 to %d bytes", RECORD_SERIAL_SIZE_MAX);
}

struct status mail_logs_configure(const struct mail_logs_options *options,
                                  struct mail_appliances *appliances, struct line_reader *reader)
{
    struct status status = options->serial != NULL ? check_serial(slice_of(options->serial)) : OK;
    for (size_t i = 0; !failed(status) && i < options->serial_count; i++) {
        status = check_serial(options->serials[i].serial);
    }
    appliances->serial = options->serial;
    appliances->serials = options->serials;
    appliances->serial_count = options->serial_count;
    appliances->names_unknown = options->names_unknown;
    appliances->is_open = options->is_open;
    appliances->year = options->year;
    appliances->on_guess = options->on_guess;
    mail_appliances_resume(appliances, &options->contexts);
    /* The next file of a folder may be another appliance's. */
    appliances->continues_one = options->contexts.count == 1 &&
                                options->contexts.items[0].serial[0] != '\0' &&
                                (!options->in_turns || options->serial != NULL);
    reader->unwrap = siem_line_unwrap;
    reader->charset = options->charset;
    reader->charset_is_guess = options->charset_is_guess;
    return status;
}

struct status mail_logs_create(const struct mail_logs_options *options, uint64_t position,
                               void *context, mail_record_fn on_record, struct mail_logs **out)
{
    struct mail_logs *logs = alloc_zeroed(1, sizeof(*logs));
    logs->memory.options = *options;
    logs->memory.on_record = on_record;
    logs->memory.record_context = context;
    logs->memory.flush_after_ms =
        1000 * (options->flush_after_s > 0 ? options->flush_after_s : MAIL_LOGS_FLUSH_AFTER_S);
    logs->memory.open_max = options->open_max > 0 ? options->open_max : MAIL_LOGS_OPEN_MAX;
    line_reader_init(&logs->reader, position, on_line, logs);
    logs->memory.line_start = position;
    struct status status = mail_logs_configure(options, &logs->memory.appliances, &logs->reader);
    if (failed(status)) {
        mail_logs_destroy(logs);
        return status;
    }
    *out = logs;
    return OK;
}

void mail_logs_destroy(struct mail_logs *logs)
{
    if (logs == NULL) {
        return;
    }
    mail_memory_release(&logs->memory);
    line_reader_release(&logs->reader);
    free(logs);
}
