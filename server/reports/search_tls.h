/*
 * The note for a question about a recipient's TLS. A record has the protocols of its deliveries, but not whose each was.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SEARCH_TLS_H
#define SERVER_SEARCH_TLS_H

#include "search/reads.h"
#include "search/search_plan.h"

/* After the job has read its answer: add the note if a message with several protocols could change it. `ranked` is the
 * key of a top list, or NULL. */
MUST_USE struct status search_tls_note(struct read_job *job, const struct search_plan *plan,
                                       const struct key_row *ranked, struct codec_list *notes);

#endif
