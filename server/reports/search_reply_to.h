/*
 * The note for a search by `address`, which finds senders and recipients, if other mail has that address as its Reply-To.
 * The search itself is not widened, because containment deletes what a search finds, and the help desk sees no Reply-To.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_REPLY_TO_H
#define SERVER_SEARCH_REPLY_TO_H

#include "search_notes.h"

/* `report` reads the cluster alone. */
void search_reply_to_note(struct report *report, const struct search_answer *answer);

#endif
