/*
 * What is known of a message when another record of it is submitted: from the state, from earlier in the same
 * batch, and from batches that are proposed but not applied yet.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RECORD_RECALL_H
#define SERVER_RECORD_RECALL_H

#include "protocol/record.h"
#include "store/store.h"

/* The records of one submission. */
struct record_batch {
    const struct message_record *records;
    const struct message_record **wholes; /* For each: what record_recall() gave, or NULL. */
    size_t count;
    const struct record_batch *newer; /* In a list of batches in flight. */
};

/* For one batch. The caller sets the first four members and zeroes the rest. */
struct record_recall {
    struct store *store;
    struct arena *arena;
    const struct record_batch *batch;
    const struct record_batch *in_flight; /* The oldest, or NULL. */
    struct recall_entry **buckets;        /* Records that are not applied yet, by their number. */
    size_t entered;                       /* Records of `batch` among them. */
    size_t read_size;                     /* Bytes that were read from the state, or copied. */
    bool is_spent; /* A budget ran out, so the last record may lack something. */
};

/* It lacks its start or its end, has a result that can still change, or has relatives that say more. */
bool record_may_go_on(const struct message_record *record);

/* False for the ordinary record, which tells a message from its start to its final result and costs no look-up. */
bool record_needs_recall(const struct message_record *record);

/* Set `wholes[index]` of the batch to all that is known of that record's message: the record itself if nothing
 * else is. `put` names the record; indexes rise from call to call. On the thread that applies. */
MUST_USE struct status record_recall(struct record_recall *recall, size_t index,
                                     const struct record_put *put);

#endif
