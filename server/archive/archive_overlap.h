/*
 * The overlap: records that the cluster holds, of messages that a read takes from the archive. They are
 * late imports, the ends of old messages, a class that is kept longer, and the hour before the cut.
 * A read compares them with the archive before it believes that (archive_reach.h). On its thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_OVERLAP_H
#define SERVER_ARCHIVE_OVERLAP_H

#include "archive_query.h"

/* Records that one read compares, in five requests. For the others it relies on the ledger. */
#define ARCHIVE_OVERLAP_MAX 500U

/* The caller sets the first two members and zeroes the rest. */
struct archive_overlap {
    struct store *store;
    /* Holds the lists below. */
    struct arena *arena;

    /* Of uint64_t: the sequences that archive_overlap_take() has given. */
    struct codec_list taken;
    /* Of struct record_position: the time of a document, and a sequence above the mark that changes it. */
    struct codec_list changes;
    /* If too many records wait to tell what they change: the last of them. Otherwise 0. */
    uint64_t unread_sequence;
    bool has_changes;
};

/* The newest records that fit and were not taken before: a list of struct record_view in `arena`. */
MUST_USE struct status archive_overlap_take(struct archive_overlap *overlap,
                                            const struct record_query *query, bool takes_web,
                                            struct arena *arena, struct codec_list *out);

/* Find the documents that records above `mark` will change. Only the first call does anything. */
MUST_USE struct status archive_overlap_find_changes(struct archive_overlap *overlap,
                                                    struct archive_link *link, uint64_t mark,
                                                    uint64_t complete_from_ms);

/* The mark from which on those of a period are up to date; 0 if they are. */
uint64_t archive_overlap_awaited(const struct archive_overlap *overlap, struct period period);

#endif
