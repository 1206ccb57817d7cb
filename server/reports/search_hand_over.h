/*
 * The note for an answer with mail that one of the site's gateways has handed to another, if the two messages are not
 * joined (merge/hand_over.h). Lists and counts then have such mail once for each gateway.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_HAND_OVER_H
#define SERVER_SEARCH_HAND_OVER_H

#include "search_notes.h"

void search_hand_over_note(struct report *report, const struct search_answer *answer);

#endif
