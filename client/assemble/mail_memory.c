/*
 * Remembering messages.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_memory.h"

#include <stdlib.h>

#include "base/alloc.h"

#define APPLIANCE_SHIFT 54U
#define TURN_MAX_MS UINT64_C(86400000) /* A day. */

_Static_assert(RECORD_NUMBER_MAX < MAIL_CONNECTION_KEY, "numbers fit a key");
_Static_assert(MAIL_APPLIANCES_MAX <= 1U << (64U - APPLIANCE_SHIFT), "appliances fit a key");

uint64_t mail_memory_key(const struct mail_memory *memory, uint64_t id)
{
    return (uint64_t)memory->appliance->number << APPLIANCE_SHIFT | id;
}

uint64_t mail_memory_heard_ms(const struct mail_memory *memory)
{
    return memory->options.in_turns ? memory->now_ms : memory->clock_ms;
}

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
    if (bytes.size > 0 && buffer_append(&packed, bytes.data, bytes.size)) {
        buffer_release(&message->facts.bytes);
        message->facts.bytes = packed;
    }
}

static void put_to_rest(struct mail_memory *memory, struct message *message)
{
    bool is_settled = message->is_finished && !message->is_held;
    if (!is_settled) {
        pack_facts(message);
    }
    move_to(is_settled ? &memory->settled : &memory->resting, message);
}

/* Refused connections have no MID of their own. Nodes of 0.1.0 know records by that alone, and would
 * take two of one second for one, were it not for the last digits. */
static uint64_t revision_of(const struct message *message, const struct message_record *record)
{
    uint64_t revision = message->last_ms + (message->mid == 0 ? message->icid % 1000 : 0);
    if (record->supplement) {
        const struct slice *verdicts = record->verdicts.items;
        size_t count = record->verdicts.count;
        revision =
            mail_supplement_revision(count > 0 ? verdicts[count - 1] : slice_of(""), revision);
    }
    return revision > message->revision_min ? revision : message->revision_min;
}

static struct status give_out(struct mail_memory *memory, struct message *message, uint64_t *reason)
{
    struct message_record *record = &memory->draft.record;
    if (!mail_draft_build(&memory->draft, &message->facts)) {
        return fail(STATUS_NO_MEMORY, "work out the record of a message");
    }
    record->serial = slice_of(memory->appliances.items[message->appliance].context.serial);
    record->mid = message->mid;
    record->start_ms = message->start_ms;
    record->last_ms = message->last_ms;
    record->revision = revision_of(message, record);
    if (message->mid == 0) {
        record->icid = message->icid;
        record->started = record->sender_ip.size > 0;
        record->complete = record->started && record->finished;
        record->direction = slice_of("incoming");
        memory->counts.refused++;
    }
    memory->counts.records++;
    memory->counts.complete += record->complete;
    if (!record->complete && reason != NULL) {
        (*reason)++;
    }
    message->revision_min = record->revision + 1;
    message->has_news = false;
    return memory->on_record(memory->record_context, record, message->position);
}

struct status mail_memory_forget(struct mail_memory *memory, struct message *message)
{
    struct status status = OK;
    if (message->has_news) {
        status = give_out(memory, message, &memory->counts.flushed_by_number);
    }
    message_list_remove(message);
    number_map_remove(&memory->messages, message->key);
    buffer_release(&message->facts.bytes);
    free(message);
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
    put_to_rest(memory, message);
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

static struct status close_silent(struct mail_memory *memory)
{
    while (memory->open.first != NULL &&
           memory->open.first->heard_ms + memory->flush_after_ms < memory->clock_ms) {
        struct status status =
            mail_memory_close(memory, memory->open.first, &memory->counts.flushed_by_age);
        if (failed(status)) {
            return status;
        }
    }
    return OK;
}

/* Whether a record of the message might come again with a revision that it had. */
static bool may_repeat(const struct mail_memory *memory, const struct message *message)
{
    return message->revision_min > memory->appliances.items[message->appliance].now_ms;
}

static struct status forget_old(struct mail_memory *memory)
{
    struct message *first = memory->settled.first;
    while (first != NULL && first->heard_ms + MAIL_LOGS_SETTLED_MS < memory->clock_ms &&
           !may_repeat(memory, first)) {
        struct status status = mail_memory_forget(memory, first);
        if (failed(status)) {
            return status;
        }
        first = memory->settled.first;
    }
    first = memory->resting.first;
    while (first != NULL && (first->heard_ms + MESSAGE_SILENCE_MAX_MS < memory->clock_ms ||
                             memory->resting.size > MAIL_LOGS_REST_SIZE_MAX ||
                             memory->resting.count > memory->open_max)) {
        struct status status = mail_memory_forget(memory, first);
        if (failed(status)) {
            return status;
        }
        first = memory->resting.first;
    }
    return OK;
}

/* The time that all appliances have reached, without those that are a day behind the newest. */
static uint64_t slowest_ms(const struct mail_appliances *all)
{
    uint64_t newest_ms = 0;
    for (size_t i = 0; i < all->count; i++) {
        const struct mail_appliance *one = &all->items[i];
        newest_ms = one->has_time && one->now_ms > newest_ms ? one->now_ms : newest_ms;
    }
    uint64_t slowest = newest_ms;
    for (size_t i = 0; i < all->count; i++) {
        const struct mail_appliance *one = &all->items[i];
        bool counts = one->has_time && one->now_ms + TURN_MAX_MS > newest_ms;
        slowest = counts && one->now_ms < slowest ? one->now_ms : slowest;
    }
    return slowest;
}

/* The log has moved on to a line of `now_ms`. */
struct status mail_memory_pass_time(struct mail_memory *memory, uint64_t now_ms)
{
    uint64_t clock_ms = (uint64_t)((int64_t)now_ms - memory->appliance->skew_ms);
    if (memory->options.in_turns) {
        clock_ms = slowest_ms(&memory->appliances);
        clock_ms = clock_ms < memory->clock_ms ? memory->clock_ms : clock_ms;
    }
    memory->now_ms = now_ms;
    if (clock_ms == memory->clock_ms) {
        return OK;
    }
    memory->clock_ms = clock_ms;
    struct status status = close_silent(memory);
    return failed(status) ? status : forget_old(memory);
}

/* --------------------------------------------------------------------------------------- messages */

/* Messages are forgotten as the log's clock moves on. This bounds them while it stands still. */
static struct status make_room(struct mail_memory *memory, const struct message_list *list)
{
    struct status status = OK;
    while (!failed(status) &&
           (list->count > MAIL_LOGS_OPEN_MAX || list->size > MAIL_LOGS_REST_SIZE_MAX)) {
        status = mail_memory_forget(memory, list->first);
    }
    return status;
}

static struct status open_message(struct mail_memory *memory, uint64_t id, struct message **out)
{
    struct status status = make_room(memory, &memory->settled);
    if (!failed(status)) {
        status = make_room(memory, &memory->resting);
    }
    while (!failed(status) && (memory->open.count >= memory->open_max ||
                               memory->open.size > MAIL_LOGS_FACTS_SIZE_MAX)) {
        status = mail_memory_close(memory, memory->open.first, &memory->counts.flushed_by_number);
    }
    if (failed(status)) {
        return status;
    }
    struct message *message = alloc_zeroed(1, sizeof(*message));
    if (message == NULL ||
        !number_map_add(&memory->messages, mail_memory_key(memory, id), message)) {
        free(message);
        return fail(STATUS_NO_MEMORY, "open a message");
    }
    message->key = mail_memory_key(memory, id);
    message->mid = id >= MAIL_CONNECTION_KEY ? 0 : id;
    message->icid = id >= MAIL_CONNECTION_KEY ? id - MAIL_CONNECTION_KEY : 0;
    message->appliance = (size_t)(memory->appliance - memory->appliances.items);
    message->position = memory->line_start;
    message->start_ms = memory->now_ms;
    message->last_ms = memory->now_ms;
    message->heard_ms = mail_memory_heard_ms(memory);
    message_list_append(&memory->open, message);
    *out = message;
    return OK;
}

/* What both messages' records need is read again together, as far as the log still is. */
void mail_memory_hold(struct mail_memory *memory, struct message *message, uint64_t position)
{
    position = position > memory->saved ? position : memory->saved;
    message->position = position < message->position ? position : message->position;
}

/* The message of an id, opened if it is not, as the last one heard of. */
struct status mail_memory_touch(struct mail_memory *memory, uint64_t id, struct message **out)
{
    struct message *message = number_map_find(&memory->messages, mail_memory_key(memory, id));
    if (message == NULL) {
        return open_message(memory, id, out);
    }
    if (message->list != &memory->open && !may_repeat(memory, message)) {
        message->position = memory->line_start; /* What was before is told, and safe. */
    }
    message->start_ms = memory->now_ms < message->start_ms ? memory->now_ms : message->start_ms;
    message->last_ms = memory->now_ms > message->last_ms ? memory->now_ms : message->last_ms;
    message->heard_ms = mail_memory_heard_ms(memory);
    move_to(&memory->open, message);
    *out = message;
    return OK;
}

/* Where a message stands, as far as it matters for how long it is kept. */
static void follow_state(const struct mail_memory *memory, struct message *message,
                         const struct mail_event *event)
{
    bool has_left = event->kind == MAIL_REWRITTEN ||
                    (!event->flag && /* Not only one of several quarantines. */
                     (event->kind == MAIL_RELEASED || event->kind == MAIL_DELETED));
    message->is_finished = message->is_finished || event->kind == MAIL_FINISHED;
    message->started_ms = event->kind == MAIL_START ? memory->now_ms : message->started_ms;
    message->is_held = (message->is_held && !has_left) || event->kind == MAIL_QUARANTINED ||
                       (event->kind == MAIL_DELIVERED && event->flag);
}

struct status mail_memory_learn(struct mail_memory *memory, struct message *message,
                                const struct mail_event *event)
{
    size_t size = message->facts.bytes.size;
    if (!mail_facts_add(&message->facts, event, memory->now_ms)) {
        return fail(STATUS_NO_MEMORY, "keep what a line says");
    }
    message->list->size += message->facts.bytes.size - size;
    message->has_news = true;
    follow_state(memory, message, event);
    return OK;
}

struct status mail_memory_inherit(struct message *message, const struct mail_facts *facts)
{
    size_t size = message->facts.bytes.size;
    if (!mail_facts_inherit(&message->facts, facts)) {
        return fail(STATUS_NO_MEMORY, "keep what is known of a message");
    }
    message->list->size += message->facts.bytes.size - size;
    return OK;
}

struct status mail_memory_finish(struct mail_memory *memory)
{
    struct message_list *lists[] = {&memory->resting, &memory->settled, &memory->open};
    struct status status = OK;
    for (size_t i = 0; !failed(status) && i < 3; i++) {
        status = give_out_list(memory, lists[i]);
    }
    return status;
}

/* Lists of messages that were given out are looked at from their end, until all are too old to
 * matter. */
static uint64_t position_of(const struct mail_memory *memory, const struct message_list *list)
{
    uint64_t lowest = UINT64_MAX;
    bool matters = true;
    for (const struct message *m = list->last; matters && m != NULL; m = m->before) {
        bool counts = m->has_news || may_repeat(memory, m);
        lowest = counts && m->position < lowest ? m->position : lowest;
        matters = counts || list == &memory->open || memory->options.once ||
                  m->heard_ms + MAIL_LOGS_SETTLED_MS >= memory->clock_ms;
    }
    return lowest;
}

uint64_t mail_memory_position(const struct mail_memory *memory)
{
    const struct message_list *lists[] = {&memory->open, &memory->settled, &memory->resting};
    uint64_t lowest = UINT64_MAX;
    for (size_t i = 0; i < 3; i++) {
        uint64_t position = position_of(memory, lists[i]);
        lowest = position < lowest ? position : lowest;
    }
    return lowest;
}

static void destroy_list(struct message_list *list)
{
    struct message *message = list->first;
    while (message != NULL) {
        struct message *next = message->after;
        buffer_release(&message->facts.bytes);
        free(message);
        message = next;
    }
    *list = (struct message_list){0};
}

void mail_memory_release(struct mail_memory *memory)
{
    destroy_list(&memory->open);
    destroy_list(&memory->settled);
    destroy_list(&memory->resting);
    number_map_release(&memory->messages);
    mail_draft_release(&memory->draft);
}
