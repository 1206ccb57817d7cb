/*
 * Merging a submitted record with the other parts of its message: those in the store, those in
 * batches that are proposed but not applied yet, and those earlier in its own batch. See ingest.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_RECORD_LOOKUP_H
#define SERVER_RECORD_LOOKUP_H

#include "interim_record.h"
#include "revision_walk.h"

/* What record_lookup() found for one record; zero but for `put_revision` if the record was not looked up. */
struct lookup_result {
    /* Of other messages with the same MID: the highest revision of the one before, or 0, and the
     * start of the one after, or UINT64_MAX. */
    uint64_t earlier_revision;
    uint64_t later_start_ms;
    /* All that is known of the message; the record itself if nothing else is. */
    const struct message_record *merged;
    /* The highest revision of its parts. That of a scan may lie above the merged message's. */
    uint64_t top_revision;
    /* An earlier record that is not applied yet has the same identity. */
    bool is_duplicate;
    /* Another part shows the same event; of several, the nearest counts. See zone_shift.h. */
    bool has_shift;
    int64_t shift_ms;
    bool is_in_other_year;
    /* See message_hides_beginning(). */
    bool is_mixed;
    /* The original gave this copy the sending address that none of its own parts has. */
    bool has_inherited;
    /* Another part of the same message was found. */
    bool has_parts;
    /* What its put can build on. Once that is made: what the next part can build on. */
    struct interim_basis basis;
    /* The revision of its put. A late part may go under that of a stored one. */
    uint64_t put_revision;
    /* It has no put, and all other fields are zero: its message is gone. */
    bool is_left_out;
};

/* The body that a record is stored with: a late part and a supplement keep their own. */
static inline const struct message_record *record_stored_body(const struct message_record *record,
                                                              const struct message_record *merged)
{
    return merged->revision > record->revision || record->supplement ? record : merged;
}

/* A record of another command whose facts were merged in. */
struct batch_source {
    struct record_source identity;
    /* The batch in flight that had it, or NULL. That batch may be gone, so the pointer is only compared. */
    const struct record_batch *batch;
};

/* The records of one command. */
struct record_batch {
    const struct message_record *records;
    struct lookup_result *found;
    size_t count;
    /* Bytes that they take in their command, at most. */
    size_t size;
    const struct batch_source *sources;
    size_t source_count;
    /* One of its sources was refused, so it will be refused, too. No record is merged with it. */
    bool is_doomed;
    /* The batch's records were compared with the judgements after so many changes (struct judgement_counters). */
    uint64_t judgement_changes;
    /* In the list of batches in flight. */
    struct record_batch *newer;
};

/* For the records of one batch. */
struct record_lookup {
    struct revision_reader reader;
    const struct record_batch *batch;
    /* The oldest batch in flight that is not in the table yet. */
    const struct record_batch *in_flight;
    /* A hash table of the records that are not applied yet, with `batch->count` buckets. */
    struct lookup_entry **buckets;
    /* How many records of `batch` are in the table. */
    size_t entered_count;
    /* Bytes of rosters that were merged; each part of a large mailing costs its whole roster. */
    size_t roster_size;
    /* Of struct batch_source, for all records so far; and the bytes that they take in a command, at most. */
    struct buffer sources;
    size_t sources_size;
};

/* `in_flight` is the oldest batch in flight, or NULL. Results are allocated from `arena`, and
 * borrow from nothing but it and `batch`. */
void record_lookup_init(struct record_lookup *lookup, struct store *store, struct arena *arena,
                        const struct record_batch *batch, const struct record_batch *in_flight);

void record_lookup_release(struct record_lookup *lookup);

/* False for a web request, and for a complete record without a MID. */
bool record_needs_lookup(const struct message_record *record);

/* Whether further records should wait for another command. */
bool record_lookup_is_spent(const struct record_lookup *lookup);

/* Set `found[index]` of the batch; `index` never falls. Once the reader is spent, the
 * result may lack parts. On the thread that applies. */
MUST_USE struct status record_lookup(struct record_lookup *lookup, size_t index);

/* The store has refused this batch, which is still in the list. Mark the newer ones that cannot be applied without
 * it. */
void record_batch_doom(struct record_batch *refused, struct store *store);

#endif
