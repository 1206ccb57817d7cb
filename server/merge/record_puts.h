/*
 * Turning submitted records into the puts of one command: checked, merged, with their search keys,
 * and with a body that every member of the cluster can read. See "What is stored?" in ingest.h.
 *
 * Most records are whole messages that the cluster does not know yet, so nothing is merged into
 * them. Such a put follows from the record alone, and any thread can make it beforehand: a *draft*.
 * If the look-up then finds something to merge, or changes the record, the draft is not used.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RECORD_PUTS_H
#define SERVER_RECORD_PUTS_H

#include "record_lookup.h"

/* Zero-initialised has no drafts. */
struct record_drafts {
    /* Of the cluster. */
    uint64_t level;
    /* NULL, or one for each record. A record has no draft if its put has no body. */
    struct record_put *puts;
    struct arena arena;
    struct buffer bodies;
};

/* On any thread, which then owns `records` (struct message_record, not checked yet). The caller has
 * set `level`. The drafts borrow from the records. After a failure a record just has no draft. */
void record_drafts_make(struct record_drafts *drafts, struct codec_list records);

/* The record has been changed. */
void record_drafts_drop(struct record_drafts *drafts, size_t index);

void record_drafts_release(struct record_drafts *drafts);

/* Inputs of record_puts_make(). */
struct record_puts_options {
    struct store *store;
    /* Of the cluster. */
    uint64_t level;
    struct arena *arena;
    /* Gets the bodies, and must not change while the puts are used. */
    struct buffer *bodies;
    /* The oldest batch that is not applied yet, or NULL. */
    const struct record_batch *in_flight;
    /* Bytes of the puts in a command. The list ends before the record that would exceed them, or
     * that spends the look-up's budget. */
    size_t size_max;
    /* Rejected connections are looked up, too: each record is known to have other parts. */
    bool looks_up_all;
    /* Not NULL: records take the zone of their stored message, in place, and are counted here. */
    size_t *shifted_count;
    /* The first so many records are additions (ingest.h). One whose message is not found gets no put. */
    size_t addition_count;
    /* Nor does a record of a message that was undone. */
    bool skips_undone;
    /* NULL, or the `puts` of the records' drafts for this level. */
    struct record_put *drafts;
};

/* From a list of struct message_record make one of struct record_put. `*batch` gets the records that
 * this covers, at least the first, for the look-ups of later commands. STATUS_INVALID says which
 * record is not valid, and why; STATUS_NO_MEMORY. */
MUST_USE struct status record_puts_make(const struct record_puts_options *options,
                                        const struct codec_list *records,
                                        struct record_batch *batch, union list_of_record_put *out);

/* The `sources` of the batch's command. */
union list_of_record_source record_puts_sources(const struct record_batch *batch,
                                                struct arena *arena);

#endif
