/*
 * Following a split or rewritten message to its copies, in the cluster and in the archive. From any
 * thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MESSAGE_COPIES_H
#define SERVER_MESSAGE_COPIES_H

#include "archive/archive_reach.h"
#include "search_plan.h"

#define MESSAGE_FAMILY_MAX 64

/* A message, and then those of its copies and their copies that were followed. */
struct message_family {
    const struct message_story *members[MESSAGE_FAMILY_MAX];
    size_t count;
    /* Holds the copies. */
    struct arena arena;
};

/* The copy with this MID, from the store or the archive. `reach` may be NULL. `*out` is NULL if it is not stored. */
MUST_USE struct status message_copies_find(struct store *store, struct archive_reach *reach,
                                           const struct message_story *original, uint64_t mid,
                                           struct arena *arena, const struct message_story **out);

/* Whether the plan asks for rejections, and finds those of this original in its last copy too. Only that copy is an
 * answer then. The original stays one if the copy is not stored, has another subject, or was read by 0.3.0. */
MUST_USE struct status message_copies_repeat(struct store *store, struct archive_reach *reach,
                                             const struct search_plan *plan,
                                             const struct message_story *story, bool *out);

#endif
