/*
 * Records as the state takes them: checked, with the keys that they are found by, and as bytes that every
 * member of the cluster can read.
 *
 * A reader of logs does not remember a message for ever. When it tells of one that it did not see begin (of the
 * release from a quarantine weeks later, say), what is known of the message is added: so the newest
 * revision tells all to the cloud. In whatever order records arrive, the last has the keys and the start time of
 * the whole message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RECORD_PUTS_H
#define SERVER_RECORD_PUTS_H

#include "base/arena.h"
#include "base/codec.h"
#include "base/status.h"
#include "record_recall.h"

/* What they are made with. */
struct record_taking {
    struct store *store;
    uint64_t level;       /* Of the cluster. */
    size_t *earlier_room; /* Bytes that a command has left for what was known earlier. */
    struct arena *arena;
    struct buffer *bodies;                /* Stays as it is for as long as the puts are used. */
    const struct record_batch *in_flight; /* The oldest that is not applied yet, or NULL. */
    struct record_batch *made; /* If not NULL, gets this batch, for those that follow it. */
    bool recalls_all;          /* Each record is known to have others. */
    /* If the command runs out of room, return only the records that fit. */
    bool may_stop;
};

/* From a list of struct message_record one of struct record_put. STATUS_INVALID says which record is none, and
 * why; STATUS_NO_MEMORY. */
MUST_USE struct status record_puts_make(const struct record_taking *taking,
                                        const struct codec_list *records, struct codec_list *out);

#endif
