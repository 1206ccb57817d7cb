/*
 * Telling a duplicate from another part of the same message.
 *
 * A revision is the time of a record's last line, and logs count whole seconds. If a log is cut within a message, by a
 * rotation or because it is read while it grows, both parts and the whole can have the same revision. A record that
 * adds to the stored one therefore gets a slightly higher revision, and the state takes it as new.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RECORD_REVISION_H
#define SERVER_RECORD_REVISION_H

#include "client/record.h"
#include "store/store.h"

/* Raise the revision of `record`, and of the `put` that names it, if it is such a part. `*effort` counts the bytes
 * that one batch has compared; it starts at 0. On the thread that applies. */
MUST_USE struct status record_revision_choose(struct store *store, struct message_record *record,
                                              struct record_put *put, size_t *effort);

#endif
