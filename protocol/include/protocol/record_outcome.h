/*
 * What became of recipients: which of two accounts holds, and what they make of the whole message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef RECORD_OUTCOME_H
#define RECORD_OUTCOME_H

#include "base/units.h"
#include "protocol/record.h"

static inline bool message_disposition_is(struct slice name, enum message_disposition disposition)
{
    return slice_equal(name, slice_of(message_disposition_name(disposition)));
}

/* In a search: rejected, and no web request. */
#define MESSAGE_REJECTED_MAIL "rejected mail"

/* The disposition that a result in a search is stored as: "dropped" for "deleted". False if there is none. */
bool message_disposition_asked(struct slice word, enum message_disposition *out);

/* Whether an account must give way to another of the same recipient, whichever was heard first. */
bool message_outcome_yields(const struct message_outcome *known,
                            const struct message_outcome *other);

/* The same of one that is known to have been said later, if only within the second. */
bool message_outcome_is_followed(const struct message_outcome *known,
                                 const struct message_outcome *next);

/* Whether `outcome` says only when the next attempt is, while `reason` says why the recipient waits. */
bool message_outcome_is_schedule(const struct message_outcome *outcome,
                                 const struct message_outcome *reason);

/* The reason of the one rewrite that may leave recipients with the original. */
#define MESSAGE_SPAM_RELEASE "released from the spam quarantine"

#define MESSAGE_CENTRAL_RELEASE "released from the central quarantine"

/* How the reason of every copy begins that a release has made. */
#define MESSAGE_RELEASE "released from "

/* A message in the delivery queue has a line at least this often: gateways retry within hours, and
 * give up after a few days. */
#define MESSAGE_QUEUED_MAX_MS (7 * DAY_MS)

/* Whether the other message of the relation is a split or rewritten copy of this one. */
bool message_relation_is_to_copy(const struct message_relation *relation);

/* Whether `made` is a copy of `source`, or a bounce or notice about it. Both are of one appliance, which may have
 * used each MID for other messages too. */
bool message_is_made_from(const struct message_record *made, const struct message_record *source);

/* Whether the message was rewritten and not split. MESSAGE_SPLIT stands for both. */
bool message_was_rewritten(const struct message_record *record);

/* Whether the message, or any of its recipients, has this disposition. */
bool message_has_disposition(const struct message_record *record,
                             enum message_disposition disposition);

/* Whether it was split or rewritten, and reports do not count it. Its keys tell that, too: `split`, and no class. */
static inline bool message_is_uncounted_original(const struct message_record *record)
{
    return message_has_disposition(record, MESSAGE_SPLIT) && !record_is_counted(record);
}

/* The outcome's value of the key `reason`. NULL unless it is a rejection, or a bounce whose answer is stored. */
const char *message_outcome_reason(const struct message_record *record,
                                   const struct message_outcome *outcome);

/* Whether a rewrite for this reason, such as "by alt-rcpt-to-filter filter 'f'", replaces the recipients. */
bool message_rewrite_redirects(struct slice reason);

/* Whether a log may still tell of its leaving a quarantine. */
bool message_may_be_held(const struct message_record *record);

/* Work out disposition and response of a record from its actions and its outcomes, which are put in order. */
void message_record_settle(struct message_record *record);

/* What stands in quotes in a line about a quarantine; empty if it names none. */
struct slice message_quarantine_name(struct slice text);

/* Whether by this event the message entered a quarantine that it has not left. */
bool message_event_holds(const struct message_record *record, size_t index);

/* The last event by which the message entered a quarantine that it has not left; NULL if none. */
const struct quarantine_event *message_last_hold(const struct message_record *record);

/* How many of `recipient_count` the record names, as recipients or in its outcomes. */
uint64_t message_listed_count(const struct message_record *record);

/* Cut the outcomes to MESSAGE_OUTCOMES_MAX; false if they fit. Rejections go first, then deliveries, each from the
 * end. One of each disposition stays, so they add up to the same; so does the highest number, which tells a later
 * merge how far the list went; and so do the first `kept`, which are a few. */
bool message_outcomes_cut_after(struct message_record *record, size_t kept);

static inline bool message_outcomes_cut(struct message_record *record)
{
    return message_outcomes_cut_after(record, 0);
}

/* Set `outcomes` and `overall` of `out` to those of both records, neither settled nor cut. */
void message_outcomes_merge(const struct message_record *one, const struct message_record *other,
                            struct arena *arena, struct message_record *out);

#endif
