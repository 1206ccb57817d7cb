/*
 * Working out what became of each recipient, and of the whole message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mail_outcomes.h"

#include <string.h>

#include "line_reader.h"
#include "protocol/record_outcome.h"
#include "text_scan.h"

struct slice mail_outcome_word(enum message_disposition disposition)
{
    return slice_of(message_disposition_name(disposition));
}

static struct message_outcome outcome_of(const struct mail_fact *fact,
                                         enum message_disposition disposition)
{
    return (struct message_outcome){.disposition = mail_outcome_word(disposition),
                                    .response = slice_cut(fact->text, MESSAGE_TEXT_SIZE_MAX),
                                    .at_ms = fact->at_ms,
                                    .host = fact->third};
}

/* NULL if there is no room for one more. A delivery makes way: who did not get the message is asked
 * for. */
static struct message_outcome *find_outcome(struct mail_draft *draft, uint64_t rid)
{
    struct codec_list *list = &draft->record.outcomes;
    struct message_outcome *delivered = NULL;
    for (size_t i = 0; i < list->count; i++) {
        struct message_outcome *outcome = &draft->outcomes[i];
        if (outcome->rid == rid &&
            !slice_equal(outcome->disposition, mail_outcome_word(MESSAGE_REJECTED))) {
            return outcome;
        }
        delivered = slice_equal(outcome->disposition, mail_outcome_word(MESSAGE_DELIVERED))
                        ? outcome
                        : delivered;
    }
    if (list->count == MESSAGE_OUTCOMES_MAX) {
        draft->record.cut = true;
        if (delivered == NULL) {
            return NULL;
        }
    } else {
        delivered = &draft->outcomes[list->count];
        list->count++;
    }
    *delivered =
        (struct message_outcome){.rid = rid, .disposition = mail_outcome_word(MESSAGE_PENDING)};
    return delivered;
}

void mail_outcome_set(struct mail_draft *draft, uint64_t rid, const struct message_outcome *next)
{
    struct message_outcome *known = find_outcome(draft, rid);
    if (known == NULL) {
        return;
    }
    struct slice recipient = next->recipient.size > 0 ? next->recipient : known->recipient;
    if (message_outcome_is_followed(known, next)) {
        *known = *next;
    }
    known->rid = rid;
    known->recipient = recipient;
}

/* To the recipients that the fact names, or to the whole message. */
void mail_outcome_settle(struct mail_draft *draft, const struct mail_fact *fact,
                         enum message_disposition disposition)
{
    struct message_outcome next = outcome_of(fact, disposition);
    struct slice rids = fact->more;
    uint64_t rid = 0;
    if (rids.size == 0) {
        if (message_outcome_is_followed(&draft->record.overall, &next)) {
            draft->record.overall = next;
        }
        return;
    }
    next.recipient = fact->fourth;
    for (scan_blanks(&rids); scan_number(&rids, RECORD_NUMBER_MAX, &rid); scan_blanks(&rids)) {
        mail_outcome_set(draft, rid, &next);
        scan_literal(&rids, ",");
    }
}

/* What the host said when it took the message. */
void mail_outcome_answer(struct mail_draft *draft, const struct mail_fact *fact)
{
    struct slice rids = fact->more;
    uint64_t rid = 0;
    for (scan_blanks(&rids); scan_number(&rids, RECORD_NUMBER_MAX, &rid); scan_blanks(&rids)) {
        struct message_outcome *outcome = find_outcome(draft, rid);
        if (outcome != NULL) {
            outcome->response = fact->text;
        }
        scan_literal(&rids, ",");
    }
}

void mail_outcome_reject(struct mail_draft *draft, struct slice recipient, struct slice why,
                         uint64_t at_ms)
{
    struct codec_list *list = &draft->record.outcomes;
    struct message_outcome next = {.recipient = recipient,
                                   .disposition = mail_outcome_word(MESSAGE_REJECTED),
                                   .response = why,
                                   .at_ms = at_ms};
    for (size_t i = 0; i < list->count; i++) {
        if (slice_equal(draft->outcomes[i].disposition, next.disposition) &&
            slice_equal(draft->outcomes[i].recipient, recipient)) {
            draft->outcomes[i] = next;
            return;
        }
    }
    if (list->count == MESSAGE_OUTCOMES_MAX) {
        draft->record.cut = true;
        return;
    }
    draft->outcomes[list->count] = next;
    list->count++;
}

static void leave(struct mail_draft *draft, struct slice address, uint64_t at_ms)
{
    for (size_t i = 0; i < draft->record.outcomes.count; i++) {
        struct message_outcome *outcome = &draft->outcomes[i];
        if (slice_equal(outcome->recipient, address)) {
            outcome->disposition = mail_outcome_word(MESSAGE_SPLIT);
            outcome->at_ms = at_ms;
        }
    }
}

/* "... for following recipients: a@x, b@x" */
void mail_outcome_split(struct mail_draft *draft, const struct mail_fact *fact)
{
    struct slice rest = fact->text;
    struct slice address;
    if (!scan_until(&rest, "recipients: ", &address)) {
        return;
    }
    while (scan_word(&rest, &address)) {
        address.size -= ((const char *)address.data)[address.size - 1] == ',';
        leave(draft, address, fact->at_ms);
    }
}

/* Whether a line only repeats the last event, as "released from all quarantines" usually does. */
static bool repeats(const struct quarantine_event *last, const struct quarantine_event *next)
{
    return slice_equal(last->action, next->action) &&
           (slice_equal(last->text, next->text) ||
            (last->at_ms == next->at_ms && (scan_begins(next->text, "released from all ") ||
                                            scan_begins(next->text, "deleted from all "))));
}

static void add_quarantine_event(struct mail_draft *draft, const struct mail_fact *fact)
{
    struct codec_list *list = &draft->record.quarantine_events;
    const char *action = fact->kind == MAIL_QUARANTINED ? "quarantined"
                         : fact->kind == MAIL_DELETED   ? "deleted"
                                                        : "released";
    const struct quarantine_event next = {
        .at_ms = fact->at_ms, .action = slice_of(action), .text = fact->text};
    if (next.text.size == 0 ||
        (list->count > 0 && repeats(&draft->quarantine_events[list->count - 1], &next))) {
        return;
    }
    if (list->count == MESSAGE_QUARANTINE_EVENTS_MAX) { /* The latest event matters most. */
        draft->record.cut = true;
        list->count--;
    }
    draft->quarantine_events[list->count++] = next;
    draft->left_quarantine = draft->left_quarantine || fact->kind != MAIL_QUARANTINED;
}

/* A message may be in several quarantines, and leaves when the last one lets it go. */
bool mail_outcome_quarantine(struct mail_draft *draft, const struct mail_fact *fact)
{
    add_quarantine_event(draft, fact);
    if (fact->kind == MAIL_QUARANTINED) {
        draft->quarantines += fact->flag ? 1 : 0;
        mail_outcome_settle(draft, fact, MESSAGE_QUARANTINED);
        return true;
    }
    if (fact->flag && draft->quarantines > 1) {
        draft->quarantines--;
        return true;
    }
    draft->quarantines = 0;
    mail_outcome_settle(draft, fact,
                        fact->kind == MAIL_RELEASED ? MESSAGE_PENDING : MESSAGE_DROPPED);
    return true;
}

void mail_outcome_rewrite(struct mail_draft *draft, const struct mail_fact *fact)
{
    draft->record.overall = (struct message_outcome){
        .disposition = mail_outcome_word(MESSAGE_SPLIT), .at_ms = fact->at_ms};
    if (slice_equal(fact->text, slice_of(MAIL_SPAM_RELEASE))) {
        add_quarantine_event(draft, fact);
    }
}

/* Answers are left out first, then the last recipients. */
void mail_outcomes_limit(struct mail_draft *draft)
{
    struct codec_list *list = &draft->record.outcomes;
    size_t size = 0;
    for (size_t i = 0; i < list->count; i++) {
        struct message_outcome *outcome = &draft->outcomes[i];
        size += outcome->recipient.size + MAIL_OUTCOME_COST;
        if (size + outcome->response.size + outcome->host.size > MAIL_OUTCOMES_SIZE_MAX) {
            outcome->response = (struct slice){0};
            outcome->host = (struct slice){0};
            draft->record.cut = true;
        }
        size += outcome->response.size + outcome->host.size;
        if (size > MAIL_OUTCOMES_SIZE_MAX) {
            list->count = i;
        }
    }
}

static bool is_told_better(const struct mail_draft *draft, size_t at)
{
    const struct message_delivery *delivery = &draft->deliveries[at];
    for (size_t i = 0; i < draft->record.deliveries.count; i++) {
        const struct message_delivery *other = &draft->deliveries[i];
        bool is_same = slice_equal(other->response, delivery->response);
        if (i != at && other->dcid == delivery->dcid &&
            (is_same ? i < at : delivery->response.size == 0)) {
            return true;
        }
    }
    return false;
}

/* One connection may take several recipients one after the other, with one answer. */
void mail_deliveries_join(struct mail_draft *draft)
{
    struct codec_list *list = &draft->record.deliveries;
    for (size_t i = list->count; i > 0 && list->count > 1; i--) {
        if (is_told_better(draft, i - 1)) {
            memmove(&draft->deliveries[i - 1], &draft->deliveries[i],
                    (list->count - i) * sizeof(draft->deliveries[0]));
            list->count--;
        }
    }
}
