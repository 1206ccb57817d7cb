/*
 * The messages that a reader of mail_logs remembers, and their records.
 *
 *        first line          finish, silence,
 *     ---------------> OPEN  too many, end     ---> SETTLED or RESTING ---> forgotten
 *                        ^                             |
 *                        +-----------------------------+
 *                          another line, revision + 1
 *
 * A message that is done with is SETTLED, and kept for some seconds, for stragglers and for messages
 * made out of it. One that waits, in a queue or a quarantine, is RESTING, and kept as long as there
 * is room. All lists are ordered by their messages' last lines, the longest silent first.
 *
 * Each appliance has its own lists, and only its own time makes its messages old. If it falls silent
 * while others go on, it becomes idle: what is open is given out, and it no longer holds back the
 * checkpoint. Nothing of it is forgotten for that. Limits are shared, and the appliance that has most
 * makes room.
 *
 * Where appliances take turns, a quiet one's next file comes days later, and continues the connections
 * at the end of its last. So an idle appliance is *awaited*: its connections still hold back the
 * checkpoint, for up to 30 days of the log or until the feed gives up.
 *
 * A connection that was refused is a message without a MID, known by its ICID.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MAIL_MEMORY_H
#define MAIL_MEMORY_H

#include "mail_clock.h"
#include "mail_connections.h"
#include "mail_logs.h"
#include "mail_messages.h"
#include "number_map.h"

#define MAIL_CONNECTION_KEY (UINT64_C(1) << 53U) /* Added to the ICID of one that was refused. */

enum message_state { MESSAGE_OPEN, MESSAGE_SETTLED, MESSAGE_RESTING, MESSAGE_STATE_COUNT };

/* Of all hosts that have one serial. */
struct appliance_memory {
    struct mail_clock clock;
    uint64_t progress_ms; /* That of the log, at this appliance's last line. */
    bool is_idle;
    bool is_awaited; /* Only while it is idle. */
    struct number_map messages;
    struct message_list lists[MESSAGE_STATE_COUNT];
    struct mail_connections connections;
};

struct mail_memory {
    mail_record_fn on_record;
    void *record_context;
    struct mail_logs_options options;
    uint64_t flush_after_ms;
    size_t open_max;

    struct mail_appliances appliances;
    struct mail_appliance *appliance; /* Of the line being read. */
    uint64_t now_ms;                  /* Likewise, by the appliance's clock. */
    uint64_t progress_ms;             /* The time that has passed for the log as a whole. */
    uint64_t line_start;
    uint64_t saved; /* The last checkpoint: nothing holds it back further. */

    struct appliance_memory owners[MAIL_APPLIANCES_MAX]; /* By mail_appliance.number. */

    struct mail_draft draft;
    struct mail_logs_counts counts;
};

void mail_memory_release(struct mail_memory *memory);

/* Of the appliance whose line is being read. */
static inline struct appliance_memory *mail_memory_own(struct mail_memory *memory)
{
    return &memory->owners[memory->appliance->number];
}

/* The current appliance's message with this id; NULL if it has none. */
static inline struct message *mail_memory_find(struct mail_memory *memory, uint64_t id)
{
    return number_map_find(&mail_memory_own(memory)->messages, id);
}

static inline bool message_is_open(const struct message *message)
{
    return message->list == &message->owner->lists[MESSAGE_OPEN];
}

/* A record has only the last outcome of each recipient. So before the event tells of another attempt, this gives out a
 * message whose delay no record has told, as a silence would have. */
MUST_USE struct status mail_memory_tell_delay(struct mail_memory *memory,
                                              const struct mail_event *event);

/* Open a known message again, without taking the current line for one of its own. */
void mail_memory_reopen(struct mail_memory *memory, struct message *message);

/* The message of an id, opened if it is not, as the last one heard of. */
MUST_USE struct status mail_memory_touch(struct mail_memory *memory, uint64_t id,
                                         struct message **out);

/* Keep what a line says of an open message. */
void mail_memory_learn(struct mail_memory *memory, struct message *message,
                       const struct mail_event *event);

/* Give a rewritten message the recipients of its original. */
void mail_memory_inherit_recipients(struct mail_memory *memory, struct message *message,
                                    const struct message *original);

/* If copies have replaced the message, give its rejected recipients to the last one: reports count only the copies. */
void mail_memory_pass_rejections(struct mail_memory *memory, struct message *original);

/* Only the leader knows the rejected recipients of a split message whose arrival this feed missed.
 * It adds them to a record of the last copy that follows the original's end. So call this after
 * closing the original: if that copy was given out already, it is given out again. */
MUST_USE struct status mail_memory_repeat_last_copy(struct mail_memory *memory,
                                                    const struct message *original);

/* Keep what is known of the message that this one was made of. */
void mail_memory_inherit(struct message *message, const struct mail_facts *facts);

/* Move the message's restart offset back to `position`, but not before the last checkpoint. */
void mail_memory_hold(struct mail_memory *memory, struct message *message, uint64_t position);

/* Give out what is new of an open message, and let it settle or rest. `reason` counts incomplete
 * ones; it may be NULL. */
MUST_USE struct status mail_memory_close(struct mail_memory *memory, struct message *message,
                                         uint64_t *reason);

/* Give a scanner's line about the message out as a supplement of its own, as the format `scanner` does. */
MUST_USE struct status mail_memory_give_scan(struct mail_memory *memory,
                                             const struct message *message,
                                             const struct mail_event *event, struct slice line);

/* Frees the message; what is new of it is given out first. */
MUST_USE struct status mail_memory_forget(struct mail_memory *memory, struct message *message);

/* Frees the message, without a record of what is new of it. */
void mail_memory_discard(struct message *message);

/* Make room for one more connection. */
void mail_memory_limit_connections(struct mail_memory *memory);

/* How many open messages have news. */
size_t mail_memory_open_count(const struct mail_memory *memory);

/* The current appliance has moved on to a line of `now_ms`. */
MUST_USE struct status mail_memory_pass_time(struct mail_memory *memory, uint64_t now_ms);

/* Give out all that is new. */
MUST_USE struct status mail_memory_finish(struct mail_memory *memory);

/* The lowest position that is needed by a connection in use, or by a message that is open or has a
 * record whose revision might come again. UINT64_MAX: none. */
uint64_t mail_memory_position(const struct mail_memory *memory);

#endif
