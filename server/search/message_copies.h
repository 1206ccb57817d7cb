/*
 * Following a split or rewritten message to its copies, in the cluster and in the archive. From any
 * thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MESSAGE_COPIES_H
#define SERVER_MESSAGE_COPIES_H

#include "message_finder.h"

#define MESSAGE_FAMILY_MAX 64

/* A message, and then those of its copies and their copies that were followed. */
struct message_family {
    const struct message_story *members[MESSAGE_FAMILY_MAX];
    size_t count;
    /* Holds the copies. */
    struct arena arena;
};

/* The copy with this MID, from the finder's store or archive. `*out` is NULL if it is not stored. */
MUST_USE struct status message_copies_find(const struct message_finder *finder,
                                           const struct message_story *original, uint64_t mid,
                                           struct arena *arena, const struct message_story **out);

#endif
