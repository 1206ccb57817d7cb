/*
 * The note for a flow, or a search by `class:clean`, while the index still calls stopped mail clean.
 *
 * Up to 0.7.0, mail that a filter dropped or held had the key `clean`. It gets its own class when the cluster indexes
 * its records again at RECORD_STOPPED_LEVEL.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_STOPPED_H
#define SERVER_SEARCH_STOPPED_H

#include "search_notes.h"

/* `report` reads the cluster alone. */
void search_stopped_note(struct report *report, const struct search_answer *answer);

#endif
