/*
 * Remembering messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_memory.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "base/number.h"
#include "base/text.h"
#include "base/units.h"
#include "mail_content.h"
#include "protocol/record_making.h"
#include "protocol/roster.h"

/* If appliances take turns, none is awaited after so much progress; one whose clock is far ahead
 * becomes idle only then. */
#define TURN_PROGRESS_MAX_MS (30 * DAY_MS)

/* Records of one message that are given out only to tell of a delay. A large mailing's each send its roster. */
#define DELAY_RECORDS_MAX 32U
#define LARGE_DELAY_RECORDS_MAX 2U

_Static_assert(RECORD_NUMBER_MAX < MAIL_CONNECTION_KEY, "numbers fit a key");

static void move_to(struct message_list *list, struct message *message)
{
    message_list_remove(message);
    message_list_append(list, message);
}

/* Facts grow with room to spare; those of a message that waits for days should not. */
static void pack_facts(struct message *message)
{
    struct buffer packed = {0};
    struct slice bytes = buffer_slice(&message->facts.bytes);
    if (bytes.size > 0) {
        buffer_append(&packed, bytes.data, bytes.size);
        buffer_release(&message->facts.bytes);
        message->facts.bytes = packed;
    }
}

/* Whether the end of its original may still give a split copy rejected recipients. */
static bool awaits_original(const struct message *copy)
{
    const struct message *original =
        copy->split_from == 0 ? NULL : number_map_find(&copy->owner->messages, copy->split_from);
    return original != NULL && !original->is_finished && original->last_copy == copy->mid &&
           (original->started_ms == 0 || original->facts.has_rejections);
}

static void put_to_rest(struct message *message)
{
    bool is_settled = message->is_finished && !message->is_held && !awaits_original(message);
    if (!is_settled) {
        pack_facts(message);
    }
    move_to(&message->owner->lists[is_settled ? MESSAGE_SETTLED : MESSAGE_RESTING], message);
}

/* Refused connections have no MID of their own. Nodes of 0.1.0 know records by that alone, and would
 * take two of one second for one, were it not for the last digits. */
static uint64_t revision_of(const struct message *message, const struct message_record *record)
{
    uint64_t revision = message->last_ms + (message->mid == 0 ? message->icid % 1000 : 0);
    if (record->supplement) {
        size_t count = record->verdicts.count;
        revision = mail_supplement_revision(
            count > 0 ? record->verdicts.items[count - 1] : slice_of(""), revision);
    }
    return revision > message->revision_min ? revision : message->revision_min;
}

/* `is_silent`: the log has long gone on without the message. */
static bool lacks_outcome(const struct message *message, const struct message_outcome *outcome,
                          bool is_silent)
{
    if (message_disposition_is(outcome->disposition, MESSAGE_QUARANTINED)) {
        return message->ends_unknown && message->is_finished &&
               message->unknown_ms > outcome->at_ms + MAIL_LOGS_SETTLED_MS;
    }
    if (message_disposition_is(outcome->disposition, MESSAGE_PENDING)) {
        return message->ends_unknown && is_silent && outcome->response.size == 0;
    }
    return message_disposition_is(outcome->disposition, MESSAGE_FINISHED);
}

/*
 * A message is misread if it lacks its sender, a recipient or an outcome, and an unknown line has named it. Neither
 * is enough alone: every release has unknown lines that say nothing of value, and a gap without such a line means that
 * the log itself is incomplete.
 */
static bool is_misread(const struct mail_memory *memory, const struct message *message,
                       const struct message_record *record)
{
    if (message->unknown_ms == 0 || !record->started || record->cut) {
        return false;
    }
    const struct message_outcome *outcomes = record->outcomes.items;
    const bool is_silent =
        message->heard_ms + memory->flush_after_ms < message->owner->clock.elapsed_ms;
    bool has_gap = message->is_received && !message->is_copy &&
                   (!message->has_sender_line || record->outcomes.count == 0);
    for (size_t i = 0; !has_gap && i < record->outcomes.count; i++) {
        has_gap = (outcomes[i].recipient.size == 0 && !message->is_copy) ||
                  lacks_outcome(message, &outcomes[i], is_silent);
    }
    return has_gap;
}

static struct status give_out(struct mail_memory *memory, struct message *message, uint64_t *reason)
{
    struct message_record *record = &memory->draft.record;
    mail_draft_build(&memory->draft, &message->facts);
    record->serial = slice_of(memory->appliances.items[message->appliance].context.serial);
    record->mid = message->mid;
    record->start_ms =
        message->start_ms > message->time_min_ms ? message->start_ms : message->time_min_ms;
    record->last_ms = message->last_ms > record->start_ms ? message->last_ms : record->start_ms;
    record->revision =
        message->scan_revision != 0 ? message->scan_revision : revision_of(message, record);
    if (message->mid == 0) {
        record->icid = message->icid;
        record->started = record->sender_ip.size > 0;
        record->complete = record->started && record->finished;
        record->direction = slice_of("incoming");
        memory->counts.refused++;
    }
    /* A gateway's own reports and alerts have no original, and pass no mail policy. */
    if (message->is_unconnected && record->complete && record->icid == 0 && record->size > 0 &&
        record->relations.count == 0 && record->policy.size == 0 && record->verdicts.count == 0) {
        mail_content_add_verdict(&memory->draft, slice_of(RECORD_VERDICT_UNCONNECTED));
    }
    if (is_misread(memory, message, record)) {
        mail_logs_misread(&memory->options, record->serial);
        message->unknown_ms = 0;
    }
    memory->counts.records++;
    memory->counts.complete += record->complete;
    if (!record->complete && reason != NULL) {
        (*reason)++;
    }
    message->revision_min = record->revision + 1;
    message->has_news = false;
    message->delayed_ms = 0;
    return memory->on_record(memory->record_context, record, message->position);
}

struct status mail_memory_give_scan(struct mail_memory *memory, const struct message *message,
                                    const struct mail_event *event, struct slice line)
{
    struct message scan = {.mid = message->mid,
                           .appliance = message->appliance,
                           .position = message->position,
                           .start_ms = memory->now_ms,
                           .last_ms = memory->now_ms};
    scan.scan_revision = mail_supplement_revision(line, memory->now_ms);
    mail_facts_add(&scan.facts, event, memory->now_ms);
    const struct status status = give_out(memory, &scan, NULL);
    buffer_release(&scan.facts.bytes);
    return status;
}

void mail_memory_discard(struct message *message)
{
    message_list_remove(message);
    number_map_remove(&message->owner->messages, message->key);
    buffer_release(&message->facts.bytes);
    free(message);
}

struct status mail_memory_forget(struct mail_memory *memory, struct message *message)
{
    struct status status = OK;
    if (message->has_news) {
        status = give_out(memory, message, &memory->counts.flushed_by_number);
    }
    mail_memory_discard(message);
    return status;
}

/* Nothing was heard of it for long, or there are too many. */
struct status mail_memory_close(struct mail_memory *memory, struct message *message,
                                uint64_t *reason)
{
    bool may_go_on = !message->is_finished || message->is_held;
    struct status status = OK;
    if (message->has_news && !(memory->options.once && may_go_on)) {
        status = give_out(memory, message, reason);
    }
    put_to_rest(message);
    return status;
}

static struct status give_out_list(struct mail_memory *memory, const struct message_list *list)
{
    struct status status = OK;
    for (struct message *m = list->first; !failed(status) && m != NULL; m = m->after) {
        status = m->has_news ? give_out(memory, m, &memory->counts.flushed_at_end) : OK;
    }
    return status;
}

/* Close the open messages that were last heard of before `until_ms`. */
static struct status close_silent(struct mail_memory *memory, struct appliance_memory *owner,
                                  uint64_t until_ms)
{
    const struct message_list *open = &owner->lists[MESSAGE_OPEN];
    struct status status = OK;
    while (!failed(status) && open->first != NULL && open->first->heard_ms < until_ms) {
        status = mail_memory_close(memory, open->first, &memory->counts.flushed_by_age);
    }
    return status;
}

/* Whether a record of the message might come again with a revision that it had. */
static bool may_repeat(const struct mail_memory *memory, const struct message *message)
{
    return message->revision_min > memory->appliances.items[message->appliance].now_ms &&
           message->heard_ms + memory->flush_after_ms >= message->owner->clock.elapsed_ms;
}

static struct status forget_old(struct mail_memory *memory, struct appliance_memory *owner)
{
    const struct message_list *settled = &owner->lists[MESSAGE_SETTLED];
    const struct message_list *resting = &owner->lists[MESSAGE_RESTING];
    uint64_t elapsed_ms = owner->clock.elapsed_ms;
    struct status status = OK;
    while (!failed(status) && settled->first != NULL &&
           settled->first->heard_ms + MAIL_LOGS_SETTLED_MS < elapsed_ms &&
           !may_repeat(memory, settled->first)) {
        status = mail_memory_forget(memory, settled->first);
    }
    while (!failed(status) && resting->first != NULL &&
           (resting->first->heard_ms + MESSAGE_SILENCE_MAX_MS < elapsed_ms ||
            resting->size > MAIL_LOGS_REST_SIZE_MAX || resting->count > memory->open_max)) {
        status = mail_memory_forget(memory, resting->first);
    }
    return status;
}

static bool has_fallen_silent(const struct mail_memory *memory, const struct appliance_memory *one,
                              const struct appliance_memory *active)
{
    uint64_t behind_ms = memory->progress_ms - one->progress_ms;
    if (!memory->options.in_turns) {
        return behind_ms > memory->flush_after_ms;
    }
    return one->clock.believed_ms + DAY_MS < active->clock.believed_ms ||
           behind_ms > TURN_PROGRESS_MAX_MS;
}

static struct status find_idle(struct mail_memory *memory, const struct appliance_memory *active)
{
    struct status status = OK;
    for (size_t i = 0; !failed(status) && i < memory->appliances.count; i++) {
        struct appliance_memory *one = &memory->owners[i];
        if (!one->is_idle && has_fallen_silent(memory, one, active)) {
            one->is_idle = true;
            one->is_awaited = memory->options.in_turns;
            status = close_silent(memory, one, UINT64_MAX);
        }
        if (memory->progress_ms - one->progress_ms > TURN_PROGRESS_MAX_MS) {
            one->is_awaited = false;
        }
    }
    return status;
}

struct status mail_memory_pass_time(struct mail_memory *memory, uint64_t now_ms)
{
    struct appliance_memory *own = mail_memory_own(memory);
    const uint64_t flush_ms = memory->flush_after_ms;
    /* Most lines have the time of the line before. */
    if (now_ms == memory->now_ms && now_ms == own->clock.believed_ms &&
        own->clock.jump_lines == 0 && own->progress_ms == memory->progress_ms && !own->is_idle) {
        return OK;
    }
    /* By the time of the line before, so that the first line after a pause finds its message. */
    struct status status = now_ms != memory->now_ms ? forget_old(memory, own) : OK;
    uint64_t steady_ms = own->clock.steady_ms;
    uint64_t step_ms = mail_clock_advance(&own->clock, now_ms, flush_ms);
    /* One jump of this clock must not make the other appliances idle. */
    own->progress_ms += own->clock.steady_ms - steady_ms;
    own->progress_ms =
        own->progress_ms > memory->progress_ms ? own->progress_ms : memory->progress_ms;
    own->is_idle = false;
    memory->progress_ms = own->progress_ms;
    memory->now_ms = now_ms;
    if (failed(status) || step_ms == 0) {
        return status;
    }
    uint64_t elapsed_ms = own->clock.elapsed_ms;
    mail_connections_expire(&own->connections, own->clock.steady_ms, flush_ms);
    status = close_silent(memory, own, elapsed_ms > flush_ms ? elapsed_ms - flush_ms : 0);
    return failed(status) ? status : find_idle(memory, own);
}

/* --------------------------------------------------------------------------------------- messages */

/* If the lists of one state are beyond a limit together: the oldest message of the appliance that has
 * most. Else NULL. */
static struct message *find_surplus(const struct mail_memory *memory, enum message_state state,
                                    size_t count_max, size_t size_max)
{
    const struct message_list *longest = &memory->owners[0].lists[state];
    const struct message_list *largest = longest;
    size_t count = 0;
    size_t size = 0;
    for (size_t i = 0; i < memory->appliances.count; i++) {
        const struct message_list *list = &memory->owners[i].lists[state];
        count += list->count;
        size += list->size;
        longest = list->count > longest->count ? list : longest;
        largest = list->size > largest->size ? list : largest;
    }
    return count > count_max ? longest->first : size > size_max ? largest->first : NULL;
}

/* Messages are forgotten as their clock moves on. This bounds them while it stands still. */
static struct status make_room(struct mail_memory *memory, enum message_state state)
{
    bool is_open = state == MESSAGE_OPEN;
    size_t count_max = is_open ? memory->open_max - 1 : MAIL_LOGS_OPEN_MAX;
    size_t size_max = is_open ? MAIL_LOGS_FACTS_SIZE_MAX : MAIL_LOGS_REST_SIZE_MAX;
    struct status status = OK;
    while (!failed(status)) {
        struct message *surplus = find_surplus(memory, state, count_max, size_max);
        if (surplus == NULL) {
            break;
        }
        status = is_open ? mail_memory_close(memory, surplus, &memory->counts.flushed_by_number)
                         : mail_memory_forget(memory, surplus);
    }
    return status;
}

void mail_memory_limit_connections(struct mail_memory *memory)
{
    struct mail_connections *most = &memory->owners[0].connections;
    size_t count = 0;
    for (size_t i = 0; i < memory->appliances.count; i++) {
        struct mail_connections *connections = &memory->owners[i].connections;
        count += connections->count;
        most = connections->count > most->count ? connections : most;
    }
    if (count >= MAIL_LOGS_CONNECTIONS_MAX) {
        mail_connections_evict(most);
    }
}

static struct status open_message(struct mail_memory *memory, uint64_t id, struct message **out)
{
    struct appliance_memory *own = mail_memory_own(memory);
    struct status status = make_room(memory, MESSAGE_SETTLED);
    status = failed(status) ? status : make_room(memory, MESSAGE_RESTING);
    status = failed(status) ? status : make_room(memory, MESSAGE_OPEN);
    if (failed(status)) {
        return status;
    }
    struct message *message = alloc_zeroed(1, sizeof(*message));
    number_map_add(&own->messages, id, message);
    message->owner = own;
    message->key = id;
    message->mid = id >= MAIL_CONNECTION_KEY ? 0 : id;
    message->icid = id >= MAIL_CONNECTION_KEY ? id - MAIL_CONNECTION_KEY : 0;
    message->appliance = (size_t)(memory->appliance - memory->appliances.items);
    message->position = memory->line_start;
    message->start_ms = memory->now_ms;
    message->last_ms = memory->now_ms;
    message->heard_ms = own->clock.line_ms;
    message_list_append(&own->lists[MESSAGE_OPEN], message);
    *out = message;
    return OK;
}

/* What both messages' records need is read again together, as far as the log still is. */
void mail_memory_hold(struct mail_memory *memory, struct message *message, uint64_t position)
{
    position = position > memory->saved ? position : memory->saved;
    message->position = position < message->position ? position : message->position;
}

void mail_memory_reopen(struct mail_memory *memory, struct message *message)
{
    if (!message_is_open(message) &&
        (!may_repeat(memory, message) || message->position < memory->saved)) {
        message->position = memory->line_start; /* What was before is told, and safe. */
    }
    message->heard_ms = message->owner->clock.line_ms;
    move_to(&message->owner->lists[MESSAGE_OPEN], message);
}

/* The message of an id, opened if it is not, as the last one heard of. */
struct status mail_memory_touch(struct mail_memory *memory, uint64_t id, struct message **out)
{
    struct message *message = mail_memory_find(memory, id);
    if (message == NULL) {
        return open_message(memory, id, out);
    }
    if (message->last_ms + MESSAGE_SILENCE_MAX_MS < memory->now_ms && !message_is_open(message)) {
        struct status status = mail_memory_forget(memory, message);
        return failed(status) ? status : open_message(memory, id, out);
    }
    mail_memory_reopen(memory, message);
    message->start_ms = memory->now_ms < message->start_ms ? memory->now_ms : message->start_ms;
    message->last_ms = memory->now_ms > message->last_ms ? memory->now_ms : message->last_ms;
    *out = message;
    return OK;
}

/* "pending till ..." only says when the next attempt is. */
static bool is_delay(const struct mail_event *event)
{
    return event->kind == MAIL_POSSIBLE ||
           (event->kind == MAIL_DELAYED && !slice_begins(event->text, "pending "));
}

struct status mail_memory_tell_delay(struct mail_memory *memory, const struct mail_event *event)
{
    const bool is_attempt = is_delay(event) || event->kind == MAIL_DELIVERY_START ||
                            event->kind == MAIL_DELIVERED || event->kind == MAIL_BOUNCED;
    struct message *message = is_attempt ? mail_memory_find(memory, event->mid) : NULL;
    if (message == NULL || message->delayed_ms == 0 || memory->options.once ||
        message->delayed_ms >= memory->now_ms ||
        message->delay_count >=
            (message->facts.is_large ? LARGE_DELAY_RECORDS_MAX : DELAY_RECORDS_MAX)) {
        return OK;
    }
    message->delay_count++;
    return give_out(memory, message, NULL);
}

/* The flag of a start tells of a release. */
static bool starts_unconnected(const struct mail_event *event)
{
    return event->kind == MAIL_START && event->icid == 0 && !event->flag;
}

/* Where a message stands, as far as it matters for how long it is kept. */
static void follow_state(const struct mail_memory *memory, struct message *message,
                         const struct mail_event *event)
{
    bool has_left = event->kind == MAIL_REWRITTEN ||
                    (!event->flag && /* Not only one of several quarantines. */
                     (event->kind == MAIL_RELEASED || event->kind == MAIL_DELETED));
    message->has_sender_line |= event->kind == MAIL_FROM;
    message->ends_unknown =
        message->ends_unknown && (event->kind == MAIL_UNKNOWN || event->kind == MAIL_FINISHED);
    message->is_received = message->is_received || event->kind == MAIL_READY;
    message->is_finished = message->is_finished || event->kind == MAIL_FINISHED;
    message->is_unconnected |= starts_unconnected(event);
    message->started_ms = event->kind == MAIL_START ? memory->now_ms : message->started_ms;
    message->is_held = (message->is_held && !has_left) || event->kind == MAIL_QUARANTINED ||
                       (event->kind == MAIL_DELIVERED && event->flag);
    message->was_held = message->was_held || message->is_held || mail_event_is_release(event);
    if (event->kind == MAIL_RELEASED_TO) {
        const struct mail_facts *facts = &message->facts;
        message->is_held =
            facts->release_count <
            (facts->recipient_count > 0 ? facts->recipient_count : facts->inherited_count);
    }
}

void mail_memory_learn(struct mail_memory *memory, struct message *message,
                       const struct mail_event *event)
{
    size_t size = message->facts.bytes.size;
    mail_facts_add(&message->facts, event, memory->now_ms);
    message->list->size += message->facts.bytes.size - size;
    message->has_news = true;
    follow_state(memory, message, event);
    if (is_delay(event)) {
        message->delayed_ms = memory->now_ms;
    }
}

void mail_memory_inherit(struct message *message, const struct mail_facts *facts)
{
    size_t size = message->facts.bytes.size;
    mail_facts_inherit(&message->facts, facts);
    message->list->size += message->facts.bytes.size - size;
}

void mail_memory_inherit_recipients(struct mail_memory *memory, struct message *message,
                                    const struct message *original)
{
    size_t size = message->facts.bytes.size;
    mail_draft_build(&memory->draft, &original->facts);
    roster_expand(&memory->draft.record, &memory->draft.arena);
    mail_facts_inherit_recipients(&message->facts, &memory->draft.record, memory->now_ms);
    message->list->size += message->facts.bytes.size - size;
}

static void inherit_rejections(struct mail_memory *memory, struct message *copy,
                               const struct message *original)
{
    const size_t size = copy->facts.bytes.size;
    mail_memory_reopen(memory, copy);
    mail_memory_hold(memory, copy, original->position);
    mail_facts_inherit_rejections(&copy->facts, &original->facts);
    copy->list->size += copy->facts.bytes.size - size;
    copy->has_news = true;
}

void mail_memory_pass_rejections(struct mail_memory *memory, struct message *original)
{
    /* The copy may have been replaced in turn. */
    while (original->last_copy != 0 && original->facts.has_rejections) {
        struct message *copy = mail_memory_find(memory, original->last_copy);
        mail_draft_build(&memory->draft, &original->facts);
        if (copy == NULL || !record_is_replaced(&memory->draft.record)) {
            break;
        }
        original->last_copy = 0;
        inherit_rejections(memory, copy, original);
        original = copy;
    }
}

/* A copy has a higher MID than its original, so a walk from copy to copy ends. */
static struct message *find_last_copy(struct mail_memory *memory, const struct message *original)
{
    return original->last_copy > original->mid ? mail_memory_find(memory, original->last_copy)
                                               : NULL;
}

struct status mail_memory_repeat_last_copy(struct mail_memory *memory,
                                           const struct message *original)
{
    struct message *copy = find_last_copy(memory, original);
    if (copy == NULL || copy->split_from != original->mid || original->started_ms != 0) {
        return OK;
    }
    for (struct message *next = copy; next != NULL; next = find_last_copy(memory, next)) {
        copy = next;
    }
    if (message_is_open(copy)) {
        return OK;
    }
    mail_draft_build(&memory->draft, &original->facts);
    if (memory->draft.record.sender_ip.size > 0) {
        return OK;
    }
    mail_memory_reopen(memory, copy);
    mail_memory_hold(memory, copy, original->position);
    copy->has_news = true;
    return mail_memory_close(memory, copy, NULL);
}

struct status mail_memory_finish(struct mail_memory *memory)
{
    struct status status = OK;
    for (size_t i = 0; i < memory->appliances.count; i++) {
        for (size_t state = MESSAGE_STATE_COUNT; !failed(status) && state > 0; state--) {
            status = give_out_list(memory, &memory->owners[i].lists[state - 1]);
        }
    }
    return status;
}

size_t mail_memory_open_count(const struct mail_memory *memory)
{
    size_t count = 0;
    for (size_t i = 0; i < memory->appliances.count; i++) {
        const struct message_list *open = &memory->owners[i].lists[MESSAGE_OPEN];
        for (const struct message *m = open->first; m != NULL; m = m->after) {
            count += m->has_news;
        }
    }
    return count;
}

/* Whether more lines of the appliance's last second are to be expected. */
static bool is_writing(const struct mail_memory *memory, const struct appliance_memory *owner)
{
    return !owner->is_idle &&
           (!memory->options.in_turns || owner == &memory->owners[memory->appliance->number]);
}

/* Lists of messages that were given out are looked at from their end, until all are too old to
 * matter. */
static uint64_t position_of(const struct mail_memory *memory, const struct message_list *list)
{
    uint64_t lowest = UINT64_MAX;
    bool matters = true;
    for (const struct message *m = list->last; matters && m != NULL; m = m->before) {
        bool counts = m->has_news || (is_writing(memory, m->owner) &&
                                      m->position >= memory->saved && may_repeat(memory, m));
        lowest = counts ? number_min(m->position, lowest) : lowest;
        matters = counts || message_is_open(m) || memory->options.once ||
                  m->heard_ms + MAIL_LOGS_SETTLED_MS >= m->owner->clock.elapsed_ms;
    }
    return lowest;
}

uint64_t mail_memory_position(const struct mail_memory *memory)
{
    uint64_t lowest = UINT64_MAX;
    for (size_t i = 0; i < memory->appliances.count; i++) {
        const struct appliance_memory *owner = &memory->owners[i];
        for (size_t state = 0; state < MESSAGE_STATE_COUNT; state++) {
            lowest = number_min(lowest, position_of(memory, &owner->lists[state]));
        }
        if (!owner->is_idle || owner->is_awaited) {
            lowest =
                number_min(lowest, mail_connections_position(&owner->connections, memory->saved));
        }
    }
    return lowest;
}

static void discard_all(const struct message_list *list)
{
    for (struct message *m = list->first, *next = NULL; m != NULL; m = next) {
        next = m->after;
        mail_memory_discard(m);
    }
}

void mail_memory_release(struct mail_memory *memory)
{
    for (size_t i = 0; i < MAIL_APPLIANCES_MAX; i++) {
        struct appliance_memory *owner = &memory->owners[i];
        for (size_t state = 0; state < MESSAGE_STATE_COUNT; state++) {
            discard_all(&owner->lists[state]);
        }
        number_map_release(&owner->messages);
        mail_connections_clear(&owner->connections);
    }
    mail_draft_release(&memory->draft);
}
