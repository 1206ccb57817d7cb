/*
 * Recognising a second receiver's copy of a record although its times differ.
 *
 * A mail log line that is sent by syslog may have no time but that of the syslog header, or of its
 * arrival. Two receivers then make records of one message whose revisions are a little apart, and both
 * would be stored. So a record takes the times of a stored or proposed one if these are near, and if it
 * says nothing else that the other does not. It is then a duplicate like any other (ingest.h).
 *
 * A receiver that missed the beginning of a message waits 5 seconds, so that the other can submit the whole record
 * first. If the incomplete one still wins, it is exported, and the whole one follows as a revision.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_SECOND_COPY_H
#define SERVER_SECOND_COPY_H

#include "message_merge.h"
#include "record_puts.h"

#define SECOND_COPY_SKEW_MAX_MS MESSAGE_SKEW_MAX_MS

/* Give `copy` the end and the revision of `first`, and its other times if they are near. Nothing changes unless both
 * have equally many outcomes and quarantine events. The changed lists are allocated from `arena`. */
void second_copy_take_times(struct message_record *copy, const struct message_record *first,
                            struct arena *arena);

/* Changes `records` (struct message_record), with lists from `arena`, and drops the drafts of the
 * changed ones. `in_flight` is the oldest batch in flight, or NULL. On the thread that applies. */
MUST_USE struct status second_copy_align(struct store *store, const struct record_batch *in_flight,
                                         struct arena *arena, struct codec_list records,
                                         struct record_drafts *drafts);

#endif
