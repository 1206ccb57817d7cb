/*
 * Deliveries: what became of an email for one person.
 *
 * A record keeps what a gateway logged about one MID: outcomes, aliases, relations, quarantine events and verdicts,
 * beside muster's own actions. This file alone reads a result out of them. Deliveries are derived and never stored, so
 * the records of every release have them.
 *
 *     waiting ──► delivered ──► removed
 *        ├──► stopped
 *        ├──► continued, handed on      another MID has the next delivery
 *        └──► held ──► released ──► (any of the above)
 *               ├──► deleted, expired
 *               └──► maybe held, maybe expired      the logs do not tell
 *
 * An email may take several MIDs. Here `sales` is an alias, and a filter adds a heading:
 *
 *     MID 1   sales ─► ida  continued      MID 2   sales ─► ida  delivered
 *             sales ─► per  continued              sales ─► per  bounced
 *
 * record_deliveries() gives the two deliveries of either MID. mail_deliveries() of both gives those of MID 2, with
 * those of MID 1 as `previous`. A copy is stored with its aliases and verdicts, so a search needs only the one record.
 *
 * The site's next gateway has such a copy, too (record_route.h).
 *
 * Search keys are made of one record and without a clock. So they do not know DELIVERY_MAYBE_EXPIRED: `result:` finds
 * the outcome as it was logged, and the answer shows the state.
 *
 * Search keys, reports, alerts, the help desk and containment plans all read deliveries. Reports and plans follow an
 * email across its MIDs with server/search/message_copies.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef PROTOCOL_DELIVERY_H
#define PROTOCOL_DELIVERY_H

#include "protocol/record.h"

enum delivery_state {
    /* No end was logged yet. */
    DELIVERY_WAITING,
    /* The next host took the mail, or a web request was allowed. */
    DELIVERY_DELIVERED,
    /* The mail was delivered, and the gateway has since deleted it from the mailbox. */
    DELIVERY_REMOVED,
    /* The mail was dropped, rejected, bounced or aborted, as the outcome says. */
    DELIVERY_STOPPED,
    DELIVERY_HELD,
    /* The mail was held for several people, and a release or deletion did not say for whom. */
    DELIVERY_MAYBE_HELD,
    /* The mail was held more than DELIVERY_HOLD_DAYS ago, in a quarantine whose expiries the gateway does not log. */
    DELIVERY_MAYBE_EXPIRED,
    /* The mail has left its quarantine, and no log has told yet what followed. */
    DELIVERY_RELEASED,
    /* The mail was deleted from a quarantine: by somebody, or for its age. */
    DELIVERY_DELETED,
    DELIVERY_EXPIRED,
    /* A split or rewritten copy has the next delivery. */
    DELIVERY_CONTINUED,
    /* Another of the site's gateways has the next delivery. Of records that are not joined, only mail_deliveries()
     * can tell. */
    DELIVERY_HANDED_ON,
    /* The mail's end was logged, but not what that was. */
    DELIVERY_UNKNOWN,
};

/* The spam quarantine's default. A site may have set another time, hence "maybe". */
#define DELIVERY_HOLD_DAYS 14U

/* "waiting", "maybe_held", "handed_on". Never NULL. */
const char *delivery_state_name(enum delivery_state state);

/* A delivery borrows from its record. */
struct delivery {
    const struct message_record *record;
    /* As logged. `outcome.recipient` is the final address; it is empty if the log names none. */
    struct message_outcome outcome;
    /* The addresses as written, if they were others: each alias that leads to the final address. */
    union codec_texts aliases;
    /* Addresses that may lead to the final one: aliases whose members are not stored, as below RECORD_DELIVERY_LEVEL. */
    union codec_texts possible_aliases;

    enum delivery_state state;
    /* When the state began; 0 if unknown. */
    uint64_t at_ms;
    /* muster's own release or deletion that has led to the state, or NULL. It names the user and the case. */
    const struct message_action *action;
    /* Whether the mail has left its last quarantine by a release, whoever made that. */
    bool was_released;
    /* The quarantine that holds the mail, or that released or deleted it. Empty if none is named. */
    struct slice quarantine;
    /* The mail is held on another appliance. */
    bool is_central;
    /* The mail is delivered, and its record, from before RECORD_HAND_OVER_LEVEL, had no space for all removals. */
    bool may_be_removed;
    /* A gateway has removed attachments on the way to this person. */
    bool is_stripped;

    /* Of mail_deliveries(): the same person's delivery at the MID before this one, or NULL. */
    const struct delivery *previous;
};
CODEC_LIST_OF(delivery_list, struct delivery);

/* One delivery for each outcome, in their order. A record without outcomes has one for each recipient, and at least
 * one. A roster must have been expanded. With `now_ms` 0 no hold has aged. */
union delivery_list record_deliveries(const struct message_record *record, uint64_t now_ms,
                                      struct arena *arena);

/* The last delivery of each person, over the records of one email: an original, and after it its copies and what
 * other gateways took over. DELIVERY_CONTINUED remains only where the copy is not among them. */
union delivery_list mail_deliveries(const struct message_record *const *records, size_t count,
                                    uint64_t now_ms, struct arena *arena);

/* Whether the mail got to this person, if only for a while. */
static inline bool delivery_has_arrived(const struct delivery *delivery)
{
    return delivery->state == DELIVERY_DELIVERED || delivery->state == DELIVERY_REMOVED;
}

static inline bool delivery_is_deleted(const struct delivery *delivery)
{
    return delivery->state == DELIVERY_DELETED || delivery->state == DELIVERY_EXPIRED;
}

/* Whether a quarantine may still have the mail. */
static inline bool delivery_may_be_held(const struct delivery *delivery)
{
    return delivery->state == DELIVERY_HELD || delivery->state == DELIVERY_MAYBE_HELD ||
           delivery->state == DELIVERY_MAYBE_EXPIRED;
}

/* Whether the address is the final one or a (possible) alias, in any letter case. */
bool delivery_is_for(const struct delivery *delivery, struct slice address);

struct delivery_hold {
    struct slice quarantine;
    /* The gateway's line, with the reason. */
    struct slice text;
};
#define DELIVERY_HOLDS_MAX (MESSAGE_QUARANTINE_EVENTS_MAX + 1)

/* Each quarantine that may hold the mail, `delivery->quarantine` first. Returns their number. */
size_t delivery_holds(const struct delivery *delivery,
                      struct delivery_hold out[DELIVERY_HOLDS_MAX]);

/* ---- From one gateway to the next ---- */

/* The message_accepted_mid() of mail that still counts as delivered, because it is not joined to that message. */
uint64_t delivery_next_mid(const struct delivery *delivery);

/* Whether `next` is that message: another appliance's, with that MID and the same Message-ID. A partner's gateway
 * answers alike, so only a stored record proves that the next one is the site's own. */
bool delivery_is_taken_over(const struct delivery *delivery, const struct message_record *next);

/* ---- Threats ---- */

/* What the gateway has made harmless, if that leaves no threat in the message: "virus" (repaired), "link" (defanged),
 * or "virus_and_link". Otherwise NULL. A link that was only redirected still works. */
const char *record_disarmed(const struct message_record *record);

/* Whether the scanner has repaired the message's virus. Other threats may remain. */
bool record_is_repaired(const struct message_record *record);

/* The message is a threat, and was not disarmed. */
bool record_is_harmful(const struct message_record *record);

/* The one definition of "a threat was delivered". */
static inline bool delivery_is_threat(const struct delivery *delivery)
{
    return delivery_has_arrived(delivery) && record_is_harmful(delivery->record);
}

/* The same as a search, and the mail that is counted apart. */
#define DELIVERY_THREAT_SEARCH "class:threat result:delivered not delivery:disarmed"
#define DELIVERY_DISARMED_SEARCH "delivery:disarmed result:delivered"

/* ---- The key `delivery`. Ordinary mail has none. ---- */

#define DELIVERY_TERM_RELEASED "released"
#define DELIVERY_TERM_REMOVED "removed"
/* delivery_next_mid() is not 0. */
#define DELIVERY_TERM_TO_GATEWAY "to_gateway"
/* These are of the whole message. Partly released spam still counts for those who have not released it. */
#define DELIVERY_TERM_GENERATED "generated"
#define DELIVERY_TERM_NO_SENDER "no_sender"
#define DELIVERY_TERM_DISARMED "disarmed"
#define DELIVERY_TERM_PARTLY_RELEASED "partly_released"

#define DELIVERY_TERMS_MAX 5

/* The values that one delivery gives, which is all but DELIVERY_TERM_DISARMED. Returns their number. */
size_t delivery_terms(const struct delivery *delivery, const char *out[DELIVERY_TERMS_MAX]);

#endif
