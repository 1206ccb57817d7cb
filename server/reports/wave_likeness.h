/*
 * Which messages of a wave are unlike the rest. A harmless link or image can draw a stranger's mail into a
 * wave, and deleting is final, so containment takes such a message only if a person chooses it.
 *
 * The model is the reported mail, known by its envelope sender and subject. Without one, it is the message
 * that shares either with most others, if these are more than half of the wave. A message is unlike
 * if it shares neither with the model, and no observable names its sender or From address.
 *
 * A search for the words of the reported subject also finds the sender's honest mail with a longer subject,
 * and that of other people at a mail provider. In such a wave a message needs two of the model's sender,
 * its subject, and one of its named links. The honest mail of a hijacked thread has both sender and
 * subject. So if the model has a named link or file, a message needs one, too, unless its sender is named.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_WAVE_LIKENESS_H
#define SERVER_WAVE_LIKENESS_H

#include "wave_reading.h"

/* Set `is_unlike` of each member. `sender` and `subject` are the reported mail's, or empty. `observables`
 * is a list of struct observable in their one form. A failure is the report's. */
void wave_likeness_mark(struct report *report, struct wave_reading *reading,
                        const struct search_terms *search, struct slice sender,
                        struct slice subject, struct codec_list observables);

#endif
