/*
 * The note for a question about a recipient's TLS. A record has the protocols of its deliveries, but not whose each was.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_TLS_H
#define SERVER_SEARCH_TLS_H

#include "search_notes.h"

/* `report` reads the cluster alone. */
void search_tls_note(struct report *report, const struct search_answer *answer);

#endif
