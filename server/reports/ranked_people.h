/*
 * A top list of recipients counts deliveries. A message has the key of each of its addresses, since a search must find
 * them all, but it does not count for two kinds:
 *
 * - Spam is held for Ann and Bob, and Ann releases it. The gateway makes a copy, which counts for her. The original
 *   still counts for Bob. Such originals are few, and are read.
 * - The gateway has rejected the address. Mail without any other address leaves the set. Other mail has a key for each
 *   rejected address (protocol/report_keys.h), or else is read.
 *
 * Both are taken out when a row is counted. Counts only fall by that, so the bounds of the summaries still hold.
 *
 * Only an address that the gateway rejected as unknown is left out. Any criterion on the result brings it back, and so
 * does class:rejected. Mail that was rejected for another reason, such as DMARC, counts for its recipients.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RANKED_PEOPLE_H
#define SERVER_RANKED_PEOPLE_H

#include "report.h"

/* Zero-initialised takes nothing out. */
struct ranked_people {
    bool omits_copied;
    bool omits_rejected;
    /* The time for reading has run out, so some rows may be too high. */
    bool is_partial;

    /* Private. */
    struct selection *selection;
    const struct search_plan *plan;
    uint64_t reading_ms;
    /* The messages whose keys tell their rejected addresses, and those that must be read. NULL if there are none. */
    const uint64_t *keyed;
    const uint64_t *unread;
    uint64_t *scratch;
    /* For each word of a set, NULL or the omitted addresses of its 64 messages. Only those of large mailings are kept. */
    union codec_texts **omitted;
};

/* What a list by this key leaves out. A search for a result says itself whose deliveries count (row_tally.h), and one
 * for the class `rejected` wants the rejected addresses. */
struct ranked_people ranked_people_of(const struct search_plan *plan, const struct key_row *key);

/* Before any row is counted in the plan's `messages`. Those that count for nobody are taken out. */
void ranked_people_select(struct ranked_people *people, const struct search_plan *plan,
                          struct selection *selection, uint64_t *messages);

/* Whether ranked_people_narrow() has anything to take out. */
static inline bool ranked_people_differ(const struct ranked_people *people)
{
    return people->keyed != NULL || people->unread != NULL;
}

/* Take the messages that do not count for this address out of those that have its key. */
void ranked_people_narrow(struct ranked_people *people, struct slice address, uint64_t *members);

/* The addresses for which the message does not count. They borrow from it, or lie in `arena`. */
union codec_texts ranked_people_omitted(const struct ranked_people *people,
                                        const struct message_record *message, struct arena *arena);

#endif
