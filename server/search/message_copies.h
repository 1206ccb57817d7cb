/*
 * Following a message to its split or rewritten copies and to the site's next gateway, in the cluster and in the
 * archive. From any thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MESSAGE_COPIES_H
#define SERVER_MESSAGE_COPIES_H

#include "archive/archive_reach.h"
#include "protocol/delivery.h"
#include "search_plan.h"

/* Members that an answer shows. */
#define MESSAGE_FAMILY_MAX STORE_RECORDS_MAX

/* A message, and then the MIDs that it went on as. Zero-initialised is empty. */
struct message_family {
    const struct message_story **members;
    /* For each member but the first, the index of the one that it came from. */
    size_t *origins;
    size_t count;
    /* It has further members, and for each member whether they may come from that. */
    bool is_cut;
    bool *lacks_copies;
    /* Those of mail_deliveries(), and for each member those that end there. */
    union delivery_list all;
    union delivery_list deliveries[MESSAGE_FAMILY_MAX];
    /* Holds all but the first member. The caller releases it. */
    struct arena arena;
};

/* `reach` may be NULL. After the monotonic `end_at_ms`, a family is cut at MESSAGE_RELATIONS_MAX members. */
MUST_USE struct status message_copies_follow(struct store *store, struct archive_reach *reach,
                                             const struct message_story *story, uint64_t end_at_ms,
                                             struct message_family *out);

/* For work that must not miss a copy: the same with any number of members, but without deliveries. */
MUST_USE struct status message_copies_gather(struct store *store, struct archive_reach *reach,
                                             const struct message_story *story, uint64_t end_at_ms,
                                             struct message_family *out);

/* The record_deliveries() of one MID as they are now, with DELIVERY_HANDED_ON. */
MUST_USE struct status message_copies_deliveries(struct store *store,
                                                 const struct message_record *record,
                                                 struct arena *arena, union delivery_list *out);

/* Whether the plan asks for rejections, and finds those of this original in its last copy too. Only that copy is an
 * answer then. The original stays one if the copy is not stored, has another subject, or was read by 0.3.0. */
MUST_USE struct status message_copies_repeat(struct store *store, struct archive_reach *reach,
                                             const struct search_plan *plan,
                                             const struct message_story *story, bool *out);

#endif
