/*
 * What muster's own releases and deletions mean for a message.
 *
 * The leader adds each finished action to the message's `actions` (server/upkeep/action_recorder.h). Whenever the
 * record is settled, an outcome that is a hold which an action has ended is replaced by a *presumed* one: `dropped`
 * after a deletion, and `finished` after a release, because only a log can tell of the delivery.
 *
 * A presumed outcome keeps the time of its hold, and gives way to whatever a log says from then on. So the order of
 * action and log lines does not matter, nor does a gateway's clock that differs from the leader's:
 *
 *     16:00  log     quarantined to "Policy"    quarantined
 *     16:15  muster  anna releases it           finished, shown as "released", by anna
 *     16:15  log     released, and delivered    delivered, released by anna
 *
 * Outcomes are exported, so they name neither the user nor the case. `actions` is never exported.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_RECORD_ACTION_H
#define PROTOCOL_RECORD_ACTION_H

#include "protocol/record.h"

/* The `action` of a struct message_action, and of a struct quarantine_event. */
#define MESSAGE_RELEASED "released"
#define MESSAGE_DELETED "deleted"

/* The spam quarantine, as record_names() calls it. */
#define MESSAGE_SPAM_QUARANTINE "Spam"

/* The quarantine that the text of a hold names; empty if it names none. */
struct slice message_hold_name(struct slice text);

/* The action that has ended this hold, or NULL. A hold without a recipient is that of the whole message. */
const struct message_action *message_action_ending(const struct message_record *record,
                                                   const struct message_outcome *hold);

/* Replace a hold by what the action has made of it. */
void message_outcome_presume(const struct message_action *action, struct message_outcome *hold);

bool message_outcome_is_presumed(const struct message_outcome *outcome);

/* The last action that concerns the outcome's recipient and has led to the outcome, or NULL. */
const struct message_action *message_action_behind(const struct message_record *record,
                                                   const struct message_outcome *outcome);

/* Whether the outcome, presumed or logged, says no more than the action behind it. */
bool message_outcome_repeats_action(const struct message_record *record,
                                    const struct message_outcome *outcome);

/* When a log has told of the action; 0 if none has. */
uint64_t message_action_logged_ms(const struct message_record *record,
                                  const struct message_action *action);

/* Whether a person may have released it at any time, through muster or at an appliance. A delivery tells only of the
 * last quarantine, but a decision also stands if another one still holds the message. An expiry is no decision. */
bool message_was_released_by_person(const struct message_record *record);

/* For lists: the word of an action if that is the last thing known of the message, or else its disposition. */
struct slice message_shown_result(const struct message_record *record);

#endif
