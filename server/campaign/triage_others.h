/*
 * What the other mail that has a feature says about it (docs/reference/triage.md).
 *
 * A new link may be the bait, or a page that the attacker has copied into the footer. So a message
 * that shares nothing else with the reported mail is judged by its sender.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_TRIAGE_OTHERS_H
#define SERVER_TRIAGE_OTHERS_H

#include "triage_features.h"

struct triage_others {
    /* Of the first message; 0 if there is none. */
    uint64_t first_ms;
    /* One lacks the reported mail's subject. */
    bool has_other_subject;
    /* So many have none of the features that are used, and are not the reported one. */
    uint64_t unmatched_count;
    /* So many of those have the reported mail's subject. */
    uint64_t unmatched_copy_count;
    /* If false, not all were read. */
    bool is_complete;
};

/* Compare the messages of a plan with the reported mail. */
struct triage_others triage_others_compare(const struct triage_features *features,
                                           const struct search_plan *plan);

/*
 * Whether a link or file seems harmless: a sender whom the site knows, or the owner of `host`, has
 * it in unrelated mail, and has not got it from the site. The plan's first term is the feature.
 * Known senders of such mail are noted in `features->outsiders`, with `bit`.
 */
bool triage_others_vouch(struct triage_features *features, const struct search_plan *plan,
                         struct slice host, uint64_t bit);

#endif
