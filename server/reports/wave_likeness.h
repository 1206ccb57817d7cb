/*
 * Which messages of a wave are unlike the rest. A harmless link or image can draw a stranger's mail into a
 * wave, and deleting is final, so containment takes such a message only if a person chooses it.
 *
 * A message needs two of three things that the reported mail has: its subject, its bait, and its envelope
 * sender. Honest mail often has one. The sender counts only if it or the From address is new to the site.
 *
 * Any of the reported mail's telling links and files may be the bait, and the others a signature. So a
 * message has the bait only if it has them all. If there is none, or the logs or the search may lack one,
 * those that are known suffice beside the subject and either the envelope sender or a new From address.
 *
 * The customers of a bulk mailer share its envelope's domain and the host of its links. So a message with
 * another From or Reply-To header needs the subject and the bait, and behind that domain the very same links.
 *
 * Without a reported mail, the model is the message that shares its sender or subject with most others, if
 * these are more than half of the wave. A message needs one of the two, or a sender that the search names.
 *
 * An indirect member (wave_reading.h) is always unlike, and the others are compared without it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_LIKENESS_H
#define SERVER_WAVE_LIKENESS_H

#include "wave_reading.h"

/* Set `is_unlike` of each member. `reported` is NULL without a reported mail. `observables`
 * is a list of struct observable in their one form. A failure is the report's. */
void wave_likeness_mark(struct report *report, struct wave_reading *reading,
                        const struct search_terms *search, const struct rpc_triage_member *reported,
                        struct codec_list observables);

#endif
