/*
 * The cases and alerts that call a campaign phishing, and the messages whose records do not say the same yet. On a
 * worker thread.
 *
 * A case judges the messages that its containments have ticked (search/case_marks.h). An alert that an analyst has closed
 * as phishing judges the copies of its email that had arrived by then (alert_copies.h), except what a case has released.
 *
 * A judgement is withdrawn if its case is deleted or releases the message, or if its alert loses the verdict. It stays
 * when the alert is deleted for its age.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_JUDGEMENT_SOURCES_H
#define SERVER_JUDGEMENT_SOURCES_H

#include "protocol/record_judgement.h"
#include "search/message_finder.h"

/* At most so many parts come of one step. */
#define JUDGEMENT_STEP_MAX 256U

/* A case or an alert. With neither, it stands for the review of all judged messages. */
struct judgement_source {
    uint64_t casebook;
    uint64_t alert;
    /* It differs once the source may judge other messages. */
    uint64_t version;
    /* When it was last judged, by the wall clock. */
    uint64_t at_ms;
    /* It is a case that has released some mail. */
    bool releases;
};
CODEC_LIST_OF(judgement_source_list, struct judgement_source);

MUST_USE struct status judgement_sources_list(struct store *store, struct arena *arena,
                                              union judgement_source_list *out);

/* A walk through the messages of one source. It is zero at the beginning, and again at the end. */
struct judgement_walk {
    /* A case has a search for each of its containments. */
    size_t search_index;
    struct record_position position;
};

/* Go on for a short time. `*parts` gets the records to submit, which lie in `arena`. */
MUST_USE struct status judgement_walk_step(struct store *store, struct judgement_source source,
                                           struct judgement_walk *walk, struct arena *arena,
                                           struct codec_list *parts);

static inline bool judgement_walk_is_over(const struct judgement_walk *walk)
{
    return walk->search_index == 0 && walk->position.sequence == 0;
}

#endif
