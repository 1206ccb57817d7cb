/*
 * Reading the stored revisions of one serial and MID, from the highest down. On the thread that
 * applies; a walk sees all that was applied.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_REVISION_WALK_H
#define SERVER_REVISION_WALK_H

#include "protocol/record.h"
#include "store/store.h"

/* Parts that one record is merged with: a supplement for each file, and as many again. */
#define MESSAGE_PARTS_MAX ((size_t)2 * MESSAGE_ATTACHMENTS_MAX)

/* What several walks share. */
struct revision_reader {
    struct store *store;
    /* Holds the records that were read. */
    struct arena *arena;
    /* Bytes read so far. Walks end when they reach the maximum. */
    size_t read_size;
    size_t read_size_max;
};

/* Not to be copied. */
struct revision_walk {
    struct revision_reader *reader;
    /* The caller may lower `below` to skip revisions, and set `after_sequence`, `fits` and `skips_interim`. */
    struct story_query query;
    char id[RECORD_ID_SIZE];
    size_t steps_left;
    /* Of the revision that was read last. */
    uint64_t sequence;
    bool fits;
    bool is_out_of_order;
    uint8_t interim;
    /* The revision that has the whole roster: the same, unless that is an interim record (interim_record.h). */
    uint64_t base_revision;
    uint64_t base_start_ms;
    /* Empty if the base is not found. The record then has only a part of its roster. */
    struct slice base_roster;
};

static inline bool revision_reader_is_spent(const struct revision_reader *reader)
{
    return reader->read_size >= reader->read_size_max;
}

/* message_continues(), with the rules of the cluster's feature level. */
bool revision_reader_continues(const struct revision_reader *reader,
                               const struct message_record *earlier,
                               const struct message_record *later);

/* Begin above the highest revision with the serial and the id of `record`. */
void revision_walk_init(struct revision_walk *walk, struct revision_reader *reader,
                        const struct message_record *record, size_t steps_max);

/* The next lower revision, with its whole roster. STATUS_NOT_FOUND when there is none, or a limit is reached. */
MUST_USE struct status revision_walk_next(struct revision_walk *walk, struct message_record *out);

#endif
