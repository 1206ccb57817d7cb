/*
 * One request of OpenSearch's bulk interface, and its answer.
 *
 * OpenSearch answers 200 even if actions failed, and lists each with its own code. Every action
 * has an external version, so one that comes twice or late changes nothing: its 409 says that the
 * archive has this state or a later one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_BULK_H
#define SERVER_ARCHIVE_BULK_H

#include "archive_document.h"

/* The caller sets the first two members, and zeroes the rest. */
struct archive_bulk {
    const char *prefix;
    /* A document of the same version is replaced, too. */
    bool overwrites;
    struct buffer body;
    /* For each action, as uint64_t: the sequence that waits for it. They never fall. */
    struct buffer sequences;
    /* Memory ran out for the body, which may have many megabytes. */
    bool failed;
};

struct archive_action {
    uint64_t sequence;
    uint64_t version;
};

/* Add the document of a message; `revisions` are its own, oldest first. */
void archive_bulk_put(struct archive_bulk *bulk, struct archive_action action,
                      const struct message_story *story, const struct record_view *revisions);

/* Empty the document that the message had while it seemed to start with this record. It keeps only
 * its sequence, and is not deleted: the ledger relies on indices that never shrink. */
void archive_bulk_vacate(struct archive_bulk *bulk, struct archive_action action,
                         const struct record_view *record);

/* Free the place of the document that starts with this record. A later import may fill it with a higher sequence, so
 * the ledger must not count it any more. An empty document with a random id is counted instead. */
void archive_bulk_withdraw(struct archive_bulk *bulk, struct archive_action action,
                           const struct record_view *record);

/* Returns the failure of the first action that the answer does not confirm, and lowers `*through`
 * to below its sequence. STATUS_BUSY: send less, and later. */
MUST_USE struct status archive_bulk_read(const struct archive_bulk *bulk, const json_t *answer,
                                         uint64_t *through);

/* Send it, unless it is empty, and read the answer. What is confirmed can be found by searches. */
MUST_USE struct status archive_bulk_send(const struct archive_bulk *bulk, struct archive_link *link,
                                         uint64_t *through);

void archive_bulk_release(struct archive_bulk *bulk);

#endif
