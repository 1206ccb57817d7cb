/*
 * Which messages of a wave are unlike the rest. A harmless link or image can draw a stranger's mail into a
 * wave, and deleting is final, so containment takes such a message only if a person chooses it.
 *
 * The model is the reported mail, known by its envelope sender and subject. Without one, it is the message
 * that shares either with most others, if these are more than half of the wave. A message is unlike
 * if it shares neither with the model.
 *
 * Any of the reported mail's telling links and files may be the bait, and the others a signature that honest
 * mail has, too. So a message needs them all, and the subject. If there is none, or the logs or the search
 * may lack one, it also needs the sender.
 *
 * Mail of a named sender or From address is never unlike, unless the search asks for a subject's words.
 * But the reported mail may have forged the address, so such mail needs its envelope sender, or else its
 * subject, links and files.
 *
 * The customers of a bulk mailer share its envelope sender and the host of its links. So in every case, a
 * message with another From or Reply-To header needs the bait and the subject.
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
