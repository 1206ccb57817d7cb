/*
 * Merging two records of one message. ingest.h explains when that happens.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MESSAGE_MERGE_H
#define SERVER_MESSAGE_MERGE_H

#include "protocol/record.h"

/* The enum of a checked record's or outcome's disposition; MESSAGE_PENDING for any other text. */
enum message_disposition disposition_of_name(struct slice name);

/* Whether further parts are to be expected: the record lacks the message's start or end, its result
 * is not final, or it has relatives. */
bool message_may_change(const struct message_record *record);

/*
 * Whether two records with the same serial and MID are parts of one message. Appliances reuse MIDs
 * after a reset. `later` is another message if it was seen to start after the last line of
 * `earlier`, if more than MESSAGE_SILENCE_MAX_MS lie between them, or if it was scanned after
 * `earlier` had left the appliance.
 */
bool message_continues(const struct message_record *earlier, const struct message_record *later);

/*
 * Two parts of a message as one record: all that either knows and, of what changes with time, the
 * latest. The result does not depend on the order of the parts, nor on how often one is merged.
 * `out` borrows texts and lists from both; new lists are allocated from `arena`. Fails with
 * STATUS_NO_MEMORY only.
 */
MUST_USE struct status message_merge(const struct message_record *one,
                                     const struct message_record *other, struct arena *arena,
                                     struct message_record *out);

#endif
