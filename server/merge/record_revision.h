/*
 * Telling a duplicate from another part of the same message.
 *
 * A revision is the time of a record's last line, and logs count whole seconds. If a log is cut within a message, by a
 * rotation or because it is read while it grows, both parts and the whole can have the same revision. Parts can also
 * come in the wrong order, yet the cloud must get the final state last. So when a batch had duplicates or late records, those
 * that add to their message's highest revision are proposed again, just above it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RECORD_REVISION_H
#define SERVER_RECORD_REVISION_H

#include "protocol/record.h"
#include "store/store.h"

/* List such parts among the checked `records`, with their new revisions. One call does a bounded amount of work: it begins
 * at `*next` and moves that on. On the thread that applies. */
MUST_USE struct status record_revisions_raise(struct store *store, struct arena *arena,
                                              const struct codec_list *records, size_t *next,
                                              struct codec_list *out);

#endif
