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
 * A connection that was refused is a message without a MID, known by its ICID.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef MAIL_MEMORY_H
#define MAIL_MEMORY_H

#include "mail_logs.h"
#include "mail_messages.h"
#include "number_map.h"

#define MAIL_CONNECTION_KEY (UINT64_C(1) << 53U) /* Added to the ICID of one that was refused. */

struct mail_memory {
    mail_record_fn on_record;
    void *record_context;
    struct mail_logs_options options;
    uint64_t flush_after_ms;
    size_t open_max;

    struct mail_appliances appliances;
    struct mail_appliance *appliance; /* Of the line being read. */
    uint64_t now_ms;                  /* Likewise, by the appliance's clock. */
    uint64_t clock_ms;                /* Likewise, by that of the log's first appliance. */
    uint64_t line_start;
    uint64_t saved; /* The last checkpoint: nothing holds it back further. */

    struct number_map messages;
    struct message_list open;
    struct message_list settled;
    struct message_list resting;

    struct mail_draft draft;
    struct mail_logs_counts counts;
};

void mail_memory_release(struct mail_memory *memory);

/* What a MID, or another id, of the current appliance is known by among those of all. */
uint64_t mail_memory_key(const struct mail_memory *memory, uint64_t id);

/* The message of an id, opened if it is not, as the last one heard of. */
MUST_USE struct status mail_memory_touch(struct mail_memory *memory, uint64_t id,
                                         struct message **out);

/* Keep what a line says of an open message. */
MUST_USE struct status mail_memory_learn(struct mail_memory *memory, struct message *message,
                                         const struct mail_event *event);

/* Keep what is known of the message that this one was made of. */
MUST_USE struct status mail_memory_inherit(struct message *message, const struct mail_facts *facts);

/* Move the message's restart offset back to `position`, but not before the last checkpoint. */
void mail_memory_hold(struct mail_memory *memory, struct message *message, uint64_t position);

/* Give out what is new of an open message, and let it settle or rest. `reason` counts incomplete
 * ones; it may be NULL. */
MUST_USE struct status mail_memory_close(struct mail_memory *memory, struct message *message,
                                         uint64_t *reason);

/* Frees the message; what is new of it is given out first. */
MUST_USE struct status mail_memory_forget(struct mail_memory *memory, struct message *message);

/* When the line of now was written, as times are compared with the log's clock. */
uint64_t mail_memory_heard_ms(const struct mail_memory *memory);

/* The log has moved on to a line of `now_ms`. */
MUST_USE struct status mail_memory_pass_time(struct mail_memory *memory, uint64_t now_ms);

/* Give out all that is new. */
MUST_USE struct status mail_memory_finish(struct mail_memory *memory);

/* The lowest position that a message needs which is open, or has a record whose revision might come
 * again. UINT64_MAX: none. */
uint64_t mail_memory_position(const struct mail_memory *memory);

#endif
