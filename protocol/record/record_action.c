/*
 * Relating muster's own releases and deletions to what the logs say of a message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/record_action.h"

#include <string.h>

#include "base/text.h"
#include "protocol/record_names.h"
#include "protocol/record_outcome.h"

/* The responses of presumed outcomes. They are stored. */
#define RESPONSE_RELEASED MESSAGE_RELEASED " from its quarantine by muster"
#define RESPONSE_DELETED MESSAGE_DELETED " from its quarantine by muster"

/* Between the request for an action and the gateway's line about it, with clocks that are a few minutes apart. */
#define LOG_DISTANCE_MAX_MS UINT64_C(600000)

struct slice message_hold_name(struct slice text)
{
    const struct slice name = record_step_of_hold(text).quarantine;
    return name.size > 0 ? name : (struct slice){0};
}

/* CEF writes the name of a quarantine in capitals. */
static bool may_name_quarantine(struct slice text, const struct message_action *action)
{
    const struct slice name = message_hold_name(text);
    return name.size == 0 || slice_compare_caseless(name, action->quarantine) == 0;
}

static bool concerns(const struct message_action *action, struct slice recipient)
{
    bool found = action->recipients.count == 0;
    for (size_t i = 0; !found && i < action->recipients.count; i++) {
        found = slice_compare_caseless(action->recipients.items[i], recipient) == 0;
    }
    return found;
}

/* The last event counts at any distance, as its log may be read in a wrong zone. That is not so for spam, which each
 * recipient may have released. */
uint64_t message_action_logged_ms(const struct message_record *record,
                                  const struct message_action *action)
{
    const struct quarantine_event *events = record->quarantine_events.items;
    const size_t count = record->quarantine_events.count;
    uint64_t nearest_ms = UINT64_MAX;
    uint64_t logged_ms = 0;
    for (size_t i = 0; i < count; i++) {
        const uint64_t at_ms = events[i].at_ms;
        const uint64_t distance_ms =
            at_ms > action->at_ms ? at_ms - action->at_ms : action->at_ms - at_ms;
        const bool is_last =
            i + 1 == count && !slice_is(action->quarantine, MESSAGE_SPAM_QUARANTINE);
        if (slice_equal(events[i].action, action->action) && distance_ms < nearest_ms &&
            (is_last || distance_ms <= LOG_DISTANCE_MAX_MS) &&
            may_name_quarantine(events[i].text, action)) {
            nearest_ms = distance_ms;
            logged_ms = at_ms;
        }
    }
    return logged_ms;
}

/* A released message is scanned again, and may be held again. Its log then has the release before that hold. */
static bool is_held_again(const struct message_record *record, const struct message_action *action,
                          const struct message_outcome *hold)
{
    const uint64_t logged_ms =
        hold->at_ms > action->at_ms ? message_action_logged_ms(record, action) : 0;
    return logged_ms != 0 && hold->at_ms >= logged_ms;
}

/* A deletion takes the message out of all quarantines, and a release out of one. */
const struct message_action *message_action_ending(const struct message_record *record,
                                                   const struct message_outcome *hold)
{
    for (size_t i = record->actions.count; i > 0; i--) {
        const struct message_action *action = &record->actions.items[i - 1];
        if (concerns(action, hold->recipient) && (slice_is(action->action, MESSAGE_DELETED) ||
                                                  (may_name_quarantine(hold->response, action) &&
                                                   !is_held_again(record, action, hold)))) {
            return action;
        }
    }
    return NULL;
}

void message_outcome_presume(const struct message_action *action, struct message_outcome *hold)
{
    const bool is_deleted = slice_is(action->action, MESSAGE_DELETED);
    hold->disposition =
        slice_of(message_disposition_name(is_deleted ? MESSAGE_DROPPED : MESSAGE_FINISHED));
    hold->response = slice_of(is_deleted ? RESPONSE_DELETED : RESPONSE_RELEASED);
}

bool message_outcome_is_presumed(const struct message_outcome *outcome)
{
    return (slice_is(outcome->response, RESPONSE_DELETED) &&
            message_disposition_is(outcome->disposition, MESSAGE_DROPPED)) ||
           (slice_is(outcome->response, RESPONSE_RELEASED) &&
            message_disposition_is(outcome->disposition, MESSAGE_FINISHED));
}

static bool is_deletion(const struct message_outcome *outcome)
{
    return message_disposition_is(outcome->disposition, MESSAGE_DROPPED) &&
           slice_begins(outcome->response, MESSAGE_DELETED " from ");
}

static bool follows_release(const struct message_record *record,
                            const struct message_action *action,
                            const struct message_outcome *outcome)
{
    if (message_outcome_is_presumed(outcome) ||
        message_disposition_is(outcome->disposition, MESSAGE_QUARANTINED)) {
        return true;
    }
    const uint64_t logged_ms = message_action_logged_ms(record, action);
    return !message_disposition_is(outcome->disposition, MESSAGE_REJECTED) &&
           (logged_ms != 0 ? outcome->at_ms >= logged_ms
                           : outcome->at_ms + MESSAGE_SKEW_MAX_MS >= action->at_ms);
}

const struct message_action *message_action_behind(const struct message_record *record,
                                                   const struct message_outcome *outcome)
{
    for (size_t i = record->actions.count; i > 0; i--) {
        const struct message_action *action = &record->actions.items[i - 1];
        const bool is_deleted = slice_is(action->action, MESSAGE_DELETED);
        if (is_deleted == is_deletion(outcome) && concerns(action, outcome->recipient) &&
            (is_deleted || follows_release(record, action, outcome))) {
            return action;
        }
    }
    return NULL;
}

bool message_outcome_repeats_action(const struct message_record *record,
                                    const struct message_outcome *outcome)
{
    const bool is_open = message_disposition_is(outcome->disposition, MESSAGE_PENDING) ||
                         message_disposition_is(outcome->disposition, MESSAGE_FINISHED);
    return (is_deletion(outcome) ||
            (is_open && slice_begins(outcome->response, MESSAGE_RELEASE))) &&
           message_action_behind(record, outcome) != NULL;
}

static bool has_left_by(const struct message_outcome *outcome, struct slice word)
{
    return is_deletion(outcome)
               ? slice_is(word, MESSAGE_DELETED)
               : slice_is(word, MESSAGE_RELEASED) && message_outcome_is_presumed(outcome);
}

/* A gateway gives its reason as in `released from quarantine "Policy" (manual)`, and then sums up without one. */
static bool may_be_manual(struct slice text)
{
    return !slice_begins(text, MESSAGE_RELEASE "all ") &&
           (slice_has(text, "(manual)") || !slice_has(text, "\" ("));
}

bool message_was_released_by_person(const struct message_record *record)
{
    bool found = false;
    for (size_t i = 0; i < record->actions.count; i++) {
        found |= slice_is(record->actions.items[i].action, MESSAGE_RELEASED);
    }
    for (size_t i = 0; i < record->quarantine_events.count; i++) {
        const struct quarantine_event *event = &record->quarantine_events.items[i];
        found |= slice_is(event->action, MESSAGE_RELEASED) && may_be_manual(event->text);
    }
    for (size_t i = 0; i < record->relations.count; i++) {
        found |= slice_begins(record->relations.items[i].reason, MESSAGE_RELEASE);
    }
    return found;
}

struct slice message_shown_result(const struct message_record *record)
{
    const struct message_action *actions = record->actions.items;
    const struct message_outcome whole = {.disposition = record->disposition,
                                          .response = record->response};
    for (size_t i = 0; i < record->actions.count; i++) {
        if (has_left_by(&whole, actions[i].action)) {
            return actions[i].action;
        }
    }
    return record->disposition;
}
