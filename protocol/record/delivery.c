/*
 * Deriving deliveries from records.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "protocol/delivery.h"

#include "base/array.h"
#include "base/units.h"
#include "protocol/record_action.h"
#include "protocol/record_alias.h"
#include "protocol/record_making.h"
#include "protocol/record_outcome.h"
#include "protocol/record_removals.h"
#include "protocol/record_route.h"
#include "protocol/roster.h"

#define HOLD_MS (DELIVERY_HOLD_DAYS * DAY_MS)

const char *delivery_state_name(enum delivery_state state)
{
    switch (state) {
    case DELIVERY_WAITING: return "waiting";
    case DELIVERY_DELIVERED: return "delivered";
    case DELIVERY_REMOVED: return "removed";
    case DELIVERY_STOPPED: return "stopped";
    case DELIVERY_HELD: return "held";
    case DELIVERY_MAYBE_HELD: return "maybe_held";
    case DELIVERY_MAYBE_EXPIRED: return "maybe_expired";
    case DELIVERY_RELEASED: return "released";
    case DELIVERY_DELETED: return "deleted";
    case DELIVERY_EXPIRED: return "expired";
    case DELIVERY_CONTINUED: return "continued";
    case DELIVERY_HANDED_ON: return "handed_on";
    case DELIVERY_UNKNOWN: break;
    }
    return "unknown";
}

static bool is_rejected(const struct message_outcome *outcome)
{
    return message_disposition_is(outcome->disposition, MESSAGE_REJECTED);
}

/* ---- Mailboxes ---- */

/* Records from before RECORD_HAND_OVER_LEVEL have their removals only among the verdicts. A full list drops the later
 * ones. So does a feed without space, and says so. */
static void read_arrival(struct delivery *delivery)
{
    const struct message_record *record = delivery->record;
    const struct slice recipient = delivery->outcome.recipient;
    const char *sign_of_loss = record->verdicts.count == MESSAGE_VERDICTS_MAX
                                   ? "Mailbox remediation:"
                                   : MESSAGE_REMEDIATIONS_CUT;
    bool is_removed = removals_have(record->removals, recipient);
    bool has_loss = false;
    for (size_t i = 0; !is_removed && i < record->verdicts.count; i++) {
        struct slice verdict = record->verdicts.items[i];
        has_loss |= record->cut && slice_begins(verdict, sign_of_loss);
        is_removed = recipient.size > 0 && slice_skip(&verdict, "Mailbox remediation: ") &&
                     slice_equal_caseless(removal_recipient(verdict), recipient);
    }
    delivery->state = is_removed ? DELIVERY_REMOVED : DELIVERY_DELIVERED;
    delivery->may_be_removed = !is_removed && has_loss && record->removals.size == 0;
}

/* ---- Quarantines ---- */

/* The record's last quarantine event, if it is of this action. */
static const struct quarantine_event *find_exit(const struct message_record *record,
                                                const char *action)
{
    const union list_of_quarantine_event events = record->quarantine_events;
    return events.count > 0 && slice_is(events.items[events.count - 1].action, action)
               ? &events.items[events.count - 1]
               : NULL;
}

/* An external spam quarantine answers "ok: Message 7 accepted". */
static void read_hold(struct delivery *delivery, uint64_t now_ms)
{
    const struct slice text = delivery->outcome.response;
    const uint64_t since_ms = delivery->at_ms != 0 ? delivery->at_ms : delivery->record->last_ms;
    delivery->quarantine = message_hold_name(text);
    delivery->is_central = slice_begins_caseless(text, "enqueued for transfer to central") ||
                           slice_begins_caseless(text, "ok");
    const bool ends_unlogged =
        delivery->is_central || slice_is(delivery->quarantine, MESSAGE_SPAM_QUARANTINE);
    delivery->state =
        ends_unlogged && now_ms > since_ms + HOLD_MS ? DELIVERY_MAYBE_EXPIRED : DELIVERY_HELD;
}

/* "deleted from all quarantines" names neither the quarantine nor the reason; the line before it does. */
static void read_drop(struct delivery *delivery)
{
    const struct quarantine_event *event = find_exit(delivery->record, MESSAGE_DELETED);
    const struct slice text = event != NULL ? event->text : delivery->outcome.response;
    delivery->state = DELIVERY_STOPPED;
    if (slice_begins(delivery->outcome.response, MESSAGE_DELETED " from ")) {
        delivery->state = slice_has(text, "(expired)") ? DELIVERY_EXPIRED : DELIVERY_DELETED;
        delivery->quarantine = message_hold_name(text);
    }
}

/* The line that tells of a release on this recipient's way; empty if there is none. */
static struct slice find_release(const struct delivery *delivery)
{
    const union list_of_message_relation relations = delivery->record->relations;
    const struct quarantine_event *event = find_exit(delivery->record, MESSAGE_RELEASED);
    /* A roster keeps no times. */
    if (event != NULL && (event->at_ms <= delivery->at_ms || delivery->at_ms == 0)) {
        return event->text;
    }
    struct slice of_copies = {0};
    bool has_other_copy = false;
    for (size_t i = 0; i < relations.count; i++) {
        const bool is_release = slice_begins(relations.items[i].reason, MESSAGE_RELEASE);
        if (message_relation_leads_on(&relations.items[i])) {
            of_copies = relations.items[i].reason;
            has_other_copy |= !is_release;
        } else if (is_release) {
            return relations.items[i].reason;
        }
    }
    return delivery->state == DELIVERY_CONTINUED && !has_other_copy ? of_copies : (struct slice){0};
}

static void read_release(struct delivery *delivery)
{
    const struct slice text = find_release(delivery);
    if (delivery->action != NULL) {
        delivery->was_released = true;
        delivery->quarantine = delivery->action->quarantine;
    } else if (text.size > 0) {
        delivery->was_released = true;
        delivery->quarantine = message_hold_name(text);
    } else if (delivery->record->earlier_quarantines.count > 0 &&
               !message_disposition_is(delivery->outcome.disposition, MESSAGE_SPLIT)) {
        delivery->was_released = true;
        delivery->quarantine = delivery->record->earlier_quarantines.items[0];
    }
}

/* The spam quarantine keeps a copy for each recipient, so an event without one may be anybody's. Rejected recipients
 * stand last. */
static bool has_ended_for_somebody(const struct delivery *delivery)
{
    const union list_of_message_outcome outcomes = delivery->record->outcomes;
    if (delivery->action != NULL) {
        return delivery->action->recipients_unknown;
    }
    return slice_is(delivery->outcome.response, MESSAGE_SPAM_RELEASE) && outcomes.count > 1 &&
           !is_rejected(&outcomes.items[1]);
}

size_t delivery_holds(const struct delivery *delivery, struct delivery_hold out[DELIVERY_HOLDS_MAX])
{
    const union list_of_quarantine_event events = delivery->record->quarantine_events;
    size_t count = 0;
    if (!delivery_may_be_held(delivery)) {
        return 0;
    }
    out[count++] = (struct delivery_hold){delivery->quarantine, delivery->outcome.response};
    for (size_t i = 0; i < events.count; i++) {
        const struct slice name = message_quarantine_name(events.items[i].text);
        if (name.size > 0 && !slice_equal(name, delivery->quarantine) &&
            message_event_holds(delivery->record, i)) {
            out[count++] = (struct delivery_hold){name, events.items[i].text};
        }
    }
    return count;
}

/* ---- The state ---- */

static void read_outcome(struct delivery *delivery, uint64_t now_ms)
{
    const bool is_release = slice_begins(delivery->outcome.response, MESSAGE_RELEASE);
    enum message_disposition disposition;
    (void)message_disposition_parse(delivery->outcome.disposition, &disposition);
    switch (disposition) {
    case MESSAGE_DELIVERED: read_arrival(delivery); break;
    case MESSAGE_QUARANTINED: read_hold(delivery, now_ms); break;
    case MESSAGE_DROPPED: read_drop(delivery); break;
    case MESSAGE_BOUNCED:
    case MESSAGE_REJECTED:
    case MESSAGE_ABORTED: delivery->state = DELIVERY_STOPPED; break;
    case MESSAGE_SPLIT:
        delivery->state = message_outcome_is_handed_on(delivery->record, &delivery->outcome)
                              ? DELIVERY_HANDED_ON
                              : DELIVERY_CONTINUED;
        break;
    case MESSAGE_PENDING:
        delivery->state = is_release ? DELIVERY_RELEASED : DELIVERY_WAITING;
        break;
    case MESSAGE_FINISHED:
        delivery->state = is_release ? DELIVERY_RELEASED : DELIVERY_UNKNOWN;
        break;
    /* A record of release 0.1.0 does not say who got it. */
    case MESSAGE_PARTIAL:
    case MESSAGE_DISPOSITION_COUNT: delivery->state = DELIVERY_UNKNOWN; break;
    }
}

static struct delivery derive(const struct message_record *record,
                              const struct message_outcome *outcome, uint64_t now_ms)
{
    struct delivery delivery = {.record = record,
                                .outcome = *outcome,
                                .at_ms = outcome->at_ms,
                                .action = message_action_behind(record, outcome)};
    read_outcome(&delivery, now_ms);
    const bool is_deleted = delivery_is_deleted(&delivery);
    if (!is_deleted && !delivery_may_be_held(&delivery) && !is_rejected(outcome)) {
        read_release(&delivery);
    }
    if (!is_deleted && delivery.state != DELIVERY_RELEASED) {
        return delivery;
    }
    if (delivery.action != NULL) {
        delivery.at_ms = delivery.action->at_ms;
        delivery.quarantine = delivery.action->quarantine;
    }
    if (has_ended_for_somebody(&delivery)) {
        delivery.state = DELIVERY_MAYBE_HELD;
    }
    return delivery;
}

/* ---- Addresses ---- */

static union codec_texts aliases_of(const struct delivery *delivery, struct arena *arena)
{
    const union list_of_message_alias all = delivery->record->aliases;
    const uint64_t reaching =
        all.count > 0 ? message_aliases_reaching(all, delivery->outcome.recipient) : 0;
    union codec_texts found = {0};
    if (reaching != 0) {
        found.items = arena_alloc(arena, all.count, sizeof *found.items);
    }
    for (size_t i = 0; reaching != 0 && i < all.count; i++) {
        if ((reaching >> i & 1U) != 0) {
            found.items[found.count++] = all.items[i].address;
        }
    }
    return found;
}

bool delivery_is_for(const struct delivery *delivery, struct slice address)
{
    return slice_equal_caseless(delivery->outcome.recipient, address) ||
           slices_have_caseless(delivery->aliases.items, delivery->aliases.count, address) ||
           slices_have_caseless(delivery->possible_aliases.items, delivery->possible_aliases.count,
                                address);
}

/* The listed recipients whom no delivery is for. Most stand at the same place in both lists. */
static union codec_texts find_unexplained(union codec_texts listed, union delivery_list list,
                                          struct arena *arena)
{
    union codec_texts found = {0};
    for (size_t i = 0; i < listed.count; i++) {
        bool is_known =
            i < list.count && slice_equal(list.items[i].outcome.recipient, listed.items[i]);
        for (size_t k = 0; !is_known && k < list.count; k++) {
            is_known = delivery_is_for(&list.items[k], listed.items[i]);
        }
        if (is_known) {
            continue;
        }
        if (found.items == NULL) {
            found.items = arena_alloc(arena, listed.count, sizeof *found.items);
        }
        found.items[found.count++] = listed.items[i];
    }
    return found;
}

/* A roster keeps no times, so the deliveries that only it tells of stand at the record's last line. If 300 get the mail
 * at 9:00 and one more bounces two days later, that line is the bounce. They then get the last listed delivery's time. */
static void date_unlisted(union delivery_list list, const struct message_record *record)
{
    uint64_t listed_ms = 0;
    bool ends_otherwise = false;
    for (const struct delivery *one = list.items; one < list.items + list.count; one++) {
        if (delivery_has_arrived(one) && one->at_ms < record->last_ms) {
            listed_ms = number_max(listed_ms, one->at_ms);
        }
        ends_otherwise |= one->state == DELIVERY_REMOVED ||
                          (!delivery_has_arrived(one) && one->at_ms + SECOND_MS >= record->last_ms);
    }
    for (size_t i = 0; ends_otherwise && listed_ms != 0 && i < list.count; i++) {
        struct delivery *one = &list.items[i];
        if (delivery_has_arrived(one) && one->at_ms == record->last_ms &&
            !roster_outcome_is_dated(&one->outcome)) {
            one->at_ms = listed_ms;
        }
    }
}

union delivery_list record_deliveries(const struct message_record *record, uint64_t now_ms,
                                      struct arena *arena)
{
    const union list_of_message_outcome outcomes = record->outcomes;
    struct message_outcome whole = {
        .disposition = record->disposition, .response = record->response, .at_ms = record->last_ms};
    union delivery_list list = {
        .count = outcomes.count > 0 ? outcomes.count : number_max(record->recipients.count, 1)};
    const bool is_stripped = record_is_stripped(record);
    list.items = arena_reserve(arena, list.count, sizeof *list.items);
    for (size_t i = 0; i < list.count; i++) {
        if (i < record->recipients.count) {
            whole.recipient = record->recipients.items[i];
        }
        list.items[i] = derive(record, outcomes.count > 0 ? &outcomes.items[i] : &whole, now_ms);
        list.items[i].aliases = aliases_of(&list.items[i], arena);
        list.items[i].is_stripped = is_stripped;
    }
    if (record->roster.size > 0) {
        date_unlisted(list, record);
    }
    const union codec_texts unexplained = find_unexplained(record->recipients, list, arena);
    for (size_t i = 0; unexplained.count > 0 && i < list.count; i++) {
        if (!is_rejected(&list.items[i].outcome) || is_rejected(&whole)) {
            list.items[i].possible_aliases = unexplained;
        }
    }
    return list;
}

/* ---- From one MID to the next ---- */

uint64_t delivery_next_mid(const struct delivery *delivery)
{
    return delivery_has_arrived(delivery) ? message_accepted_mid(delivery->outcome.response) : 0;
}

bool delivery_is_taken_over(const struct delivery *delivery, const struct message_record *next)
{
    const struct message_record *record = delivery->record;
    return next->mid != 0 && !slice_equal(next->serial, record->serial) &&
           next->mid == delivery_next_mid(delivery) && record->message_id.size > 0 &&
           slice_equal(next->message_id, record->message_id);
}

static bool goes_on_in(const struct delivery *delivery, const struct message_record *next)
{
    /* A copy repeats the rejections of its original. */
    if (delivery->state != DELIVERY_CONTINUED && delivery->state != DELIVERY_HANDED_ON &&
        !is_rejected(&delivery->outcome)) {
        return delivery_is_taken_over(delivery, next);
    }
    return message_is_handed_to(delivery->record, next) ||
           (slice_equal(next->serial, delivery->record->serial) &&
            message_is_made_from(next, delivery->record));
}

static union codec_texts unite(union codec_texts one, union codec_texts other, struct arena *arena)
{
    if (one.count == 0 || other.count == 0) {
        return one.count == 0 ? other : one;
    }
    union codec_texts both = {.items =
                                  arena_alloc(arena, one.count + other.count, sizeof *both.items)};
    for (size_t i = 0; i < one.count + other.count; i++) {
        const struct slice text = i < one.count ? one.items[i] : other.items[i - one.count];
        if (!slices_have(both.items, both.count, text)) {
            both.items[both.count++] = text;
        }
    }
    return both;
}

static void follow(struct delivery *next, const struct delivery *previous, struct arena *arena)
{
    next->previous = previous;
    next->is_stripped |= previous->is_stripped;
    next->aliases = unite(previous->aliases, next->aliases, arena);
    next->possible_aliases = unite(previous->possible_aliases, next->possible_aliases, arena);
    const bool was_held_again = delivery_may_be_held(next) || delivery_is_deleted(next);
    if (previous->was_released && !was_held_again && next->action == NULL) {
        next->was_released = true;
        next->action = previous->action;
        next->quarantine = previous->quarantine;
    }
}

/* Whether deliveries of `next` follow this one. A rewrite leaves each recipient at its `index`, which spares a large
 * mailing the search. */
static bool link_to(const struct delivery *delivery, size_t index, union delivery_list next,
                    struct arena *arena)
{
    const struct slice address = delivery->outcome.recipient;
    bool is_linked = false;
    /* Of hundreds of released copies, only the recipient's own is worth a look at the relations. */
    if ((next.count == 1 && !delivery_is_for(next.items, address)) ||
        !goes_on_in(delivery, next.items[0].record)) {
        return false;
    }
    if (index < next.count && slice_equal(next.items[index].outcome.recipient, address)) {
        follow(&next.items[index], delivery, arena);
        return true;
    }
    for (size_t i = 0; i < next.count; i++) {
        if (delivery_is_for(&next.items[i], address)) {
            follow(&next.items[i], delivery, arena);
            is_linked = true;
        }
    }
    return is_linked;
}

/* Add to `last` the deliveries of the first list that go on in none of the others. */
static void keep_last(const union delivery_list *lists, size_t count, struct arena *arena,
                      union delivery_list *last)
{
    for (size_t i = 0; i < lists[0].count; i++) {
        struct delivery *delivery = &lists[0].items[i];
        bool goes_on = false;
        for (size_t later = 1; later < count; later++) {
            goes_on |= link_to(delivery, i, lists[later], arena);
        }
        if (!goes_on) {
            last->items[last->count++] = *delivery;
        } else if (delivery_has_arrived(delivery)) {
            delivery->state = DELIVERY_HANDED_ON;
        }
    }
}

union delivery_list mail_deliveries(const struct message_record *const *records, size_t count,
                                    uint64_t now_ms, struct arena *arena)
{
    union delivery_list *lists = arena_alloc(arena, count, sizeof *lists);
    size_t total = 0;
    for (size_t i = 0; i < count; i++) {
        lists[i] = record_deliveries(records[i], now_ms, arena);
        total += lists[i].count;
    }
    union delivery_list last = {.items = arena_reserve(arena, total, sizeof *last.items)};
    for (size_t i = 0; i < count; i++) {
        keep_last(&lists[i], count - i, arena, &last);
    }
    return last;
}

/* ---- Keys ---- */

size_t delivery_terms(const struct delivery *delivery, const char *out[DELIVERY_TERMS_MAX])
{
    size_t count = 0;
    /* The copy that a release of spam has made is found in place of the original. */
    const bool has_released_copy =
        delivery->state == DELIVERY_CONTINUED &&
        slice_is(delivery->quarantine, MESSAGE_SPAM_QUARANTINE) &&
        (find_exit(delivery->record, MESSAGE_RELEASED) != NULL ||
         message_count_relations(delivery->record, MESSAGE_HANDED_TO) > 0);
    if (has_released_copy &&
        !message_disposition_is(delivery->record->disposition, MESSAGE_SPLIT)) {
        out[count++] = DELIVERY_TERM_PARTLY_RELEASED;
    } else if (!has_released_copy && delivery->was_released) {
        out[count++] = DELIVERY_TERM_RELEASED;
    }
    if (delivery->state == DELIVERY_REMOVED) {
        out[count++] = DELIVERY_TERM_REMOVED;
    }
    if (delivery_next_mid(delivery) != 0) {
        out[count++] = DELIVERY_TERM_TO_GATEWAY;
    }
    if (record_is_generated(delivery->record)) {
        out[count++] = DELIVERY_TERM_GENERATED;
    }
    if (record_has_empty_sender(delivery->record)) {
        out[count++] = DELIVERY_TERM_NO_SENDER;
    }
    return count;
}
