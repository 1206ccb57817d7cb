/*
 * Look-alike domains: the part of the alerter's look that learns partners, and notes the domains that resemble them.
 *
 *     each new record ─► domain_look_note() ─► alerts_raise ─► rows of partners
 *                                                           └► rows of look-alikes, due ─► lookalike_recorder.h
 *
 * A *partner* is a domain to which our mail was delivered. It is protected a week later, by the log's time; an own
 * domain always is. A domain is *flagged* if it imitates one that was protected when it first appeared
 * (protocol/lookalike.h). A flagged domain is not protected, so a victim's reply does not make the fraudster a partner.
 * Ordinary senders get no row, and their mail no key. The rows are replicated, so they outlast a leader and retention.
 *
 * Logs come in any order:
 *   1. March is imported. aider.com resembles nothing, because nobody has written to alder.com yet.
 *   2. February is imported, and has mail to alder.com. Later mail was looked at already, so the look asks for a
 *      *review*.
 *   3. The review walks through the mail since alder.com's protection began, and notes aider.com.
 *   4. January is imported, and has mail from aider.com. That is before the protection, so the flag is taken back.
 *
 * A first import finds new partners all the time. So the look remembers the domains that it has compared, and a review
 * reads mail only if one of them resembles a changed partner, or if an earlier leader has looked at that mail.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_DOMAIN_LOOK_H
#define SERVER_DOMAIN_LOOK_H

#include "domain_index.h"
#include "reports/domain_listing.h"

/* This state begins as zero, and is kept from look to look. */
struct domain_look {
    /* What this look has for alerts_raise. The caller zeroes it once that is applied. */
    struct alerts_raise notes;
    /* The first failure of this look. */
    struct status status;

    /* The rest is private. */
    struct store *store;
    struct arena *arena;
    struct alert_counters counters;
    uint64_t term;
    uint64_t now_ms;
    bool is_read;
    /* The count of reviews, with those that the look has asked for. If others ask, partners may have been undone. */
    uint64_t reviews;
    struct domain_index index;
    /* The time of the newest mail that was compared. */
    uint64_t newest_ms;
    /* Hashes of hosts that resemble nothing. `salt` changes whenever more is protected. */
    uint64_t *plain_hosts;
    uint64_t salt;

    /* The registrable own domains, and when they are learnt again. `listing` is set if this look does that. */
    union codec_texts own;
    struct arena own_arena;
    uint32_t set_own_hash;
    uint64_t learn_at_ms;
    struct domain_listing *listing;

    /* The counters as they were when the review began, and its position. */
    struct alert_counters review;
    struct record_position position;

    /* `seen` has the domains of all mail from this time on that was looked at. 0: of no time. */
    uint64_t seen_from_ms;
    /* Of struct slice. The texts lie in the arena of `index`. */
    struct buffer seen;
    /* A hash table of the places in `seen`, which count from 1. */
    uint32_t *seen_slots;
    uint64_t seen_salt;
    /* What has become protected, or protected earlier, since the last review began. */
    struct domain_index changed;
};

/* On the loop, before each look. The notes lie in `arena`. If those of the last look were not applied, all that is
 * kept is read again. */
MUST_USE struct status domain_look_begin(struct domain_look *look, struct store *store,
                                         uint64_t term, const struct alert_counters *counters,
                                         struct arena *arena);

/* ---- On the worker thread ---- */

void domain_look_prepare(struct domain_look *look);

/* Call it only while the look has space. */
void domain_look_note(struct domain_look *look, const struct message_record *message,
                      struct arena *scratch);

bool domain_look_has_space(const struct domain_look *look);

/* Continue the review for a moment, if one is asked for. */
void domain_look_review(struct domain_look *look);

/* ---- On any thread ---- */

bool domain_look_has_news(const struct domain_look *look);

struct domain_host {
    /* As logged; may be empty. */
    struct slice name;
    /* Our mail did not get there. That counts as a reply to a look-alike, but a typing error makes no domain known. */
    bool is_unreached;
};
CODEC_LIST_OF(domain_hosts, struct domain_host);

/* The other side's hosts: the recipients' for outgoing mail, and otherwise those of the envelope sender, From and
 * Reply-To. */
union domain_hosts domain_look_hosts(const struct message_record *message, struct arena *arena);

void domain_look_release(struct domain_look *look);

#endif
