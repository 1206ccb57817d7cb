/*
 * The overlap: messages that the cluster holds, although it is not complete at their time. They are late
 * imports, logs that were read again, and the ends of old messages. On a read's thread.
 *
 * A read looks each up in the archive by name, and gives it to one side:
 *   - The cluster answers for it, and its documents are *excluded* from queries, whatever they say.
 *   - But if the archive has revisions that the cluster lacks, it is *partial*. Its document then finds
 *     and counts it, once that has the cluster's revisions, too.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_OVERLAP_H
#define SERVER_ARCHIVE_OVERLAP_H

#include "archive_query.h"

/* Messages that one count looks up, and waiting records that one read looks through. */
#define ARCHIVE_OVERLAP_MAX 20000U

/* Messages of one request. */
#define ARCHIVE_OVERLAP_STEP 500U

/* The caller sets the first four members and zeroes the rest. */
struct archive_overlap {
    struct store *store;
    struct archive_shared *shared;
    struct archive_link *link;
    /* From when on the cluster has all mail. */
    uint64_t mail_from_ms;

    /* Objects that serve as hash tables: for each sequence that was added, whether its message is partial; and
     * the ids of the excluded documents. */
    json_t *added;
    json_t *excluded;
    /* The highest sequence that was added. */
    uint64_t last_sequence;
    /* Of uint64_t: the sequences of partial messages. */
    struct buffer partial;
    /* Of struct record_position: a time of a partial message, and the mark at which its document is up to date. */
    struct buffer changes;
    /* The same for the other messages, if their documents are not up to date. */
    struct buffer own_changes;
    /* If too many records wait to tell what they change: the last of them. Otherwise 0. */
    uint64_t unread_sequence;
    bool has_waiting;
};

void archive_overlap_release(struct archive_overlap *overlap);

/* Add the messages that the cluster has under the names of these records, a list of struct record_view. If a
 * document lacks what was sent, the checker is called. */
MUST_USE struct status archive_overlap_add(struct archive_overlap *overlap,
                                           const struct codec_list *records);

/* The same for a list of struct archive_hit. */
MUST_USE struct status archive_overlap_add_hits(struct archive_overlap *overlap,
                                                const struct codec_list *hits);

/* The same for the records above the mark that may be of partial messages. Only the first call does anything. */
MUST_USE struct status archive_overlap_add_waiting(struct archive_overlap *overlap);

bool archive_overlap_has(const struct archive_overlap *overlap, uint64_t sequence);
bool archive_overlap_is_partial(const struct archive_overlap *overlap, uint64_t sequence);
bool archive_overlap_is_excluded(const struct archive_overlap *overlap, struct slice id);

/* A query for the documents that are not excluded. */
json_t *archive_overlap_query(const struct archive_overlap *overlap);

/* The mark from which on the documents of a period's partial messages are up to date; 0 if they are, and
 * UINT64_MAX if one needs a repair. */
uint64_t archive_overlap_awaited(const struct archive_overlap *overlap, struct period period);

/* The same for the other messages that were added. */
uint64_t archive_overlap_awaited_own(const struct archive_overlap *overlap, struct period period);

/* Add to the cluster's revisions of a name those that only the archive has. Both are lists of struct
 * record_view. */
void archive_overlap_merge(struct codec_list *own, const struct codec_list *archived,
                           struct arena *arena);

#endif
