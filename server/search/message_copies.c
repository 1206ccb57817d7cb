/*
 * Finding the copies of a message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_copies.h"

#include "merge/message_inherit.h"
#include "protocol/record_outcome.h"

struct status message_copies_find(struct store *store, struct archive_reach *reach,
                                  const struct message_story *original, uint64_t mid,
                                  struct arena *arena, const struct message_story **out)
{
    char id[RECORD_ID_SIZE];
    const struct story_query query = {
        .kind = original->newest.kind,
        .serial = original->newest.serial,
        .id = slice_of(message_record_id(&(struct message_record){.mid = mid}, id))};
    struct codec_list list;
    const bool is_archived = original->whole.start_ms < archive_reach_cut_ms(reach, ARCHIVE_MAIL);
    struct status status = is_archived ? archive_reach_stories(reach, store, arena, &query, &list)
                                       : message_stories(store, arena, &query, &list);
    const struct message_story *stories = list.items;
    *out = NULL;
    for (size_t i = 0; !failed(status) && i < list.count && *out == NULL; i++) {
        *out = message_is_made_from(&stories[i].whole, &original->whole) ? &stories[i] : NULL;
    }
    return status;
}

struct status message_copies_repeat(struct store *store, struct archive_reach *reach,
                                    const struct search_plan *plan,
                                    const struct message_story *story, bool *out)
{
    const struct message_relation *last = message_find_last_copy(&story->whole);
    *out = false;
    if (last == NULL || !message_has_disposition(&story->whole, MESSAGE_REJECTED) ||
        !message_is_uncounted_original(&story->whole) ||
        !search_plan_rules(plan).may_repeat_rejection) {
        return OK;
    }
    struct arena arena = {0};
    const struct message_story *copy = NULL;
    const struct status status = message_copies_find(store, reach, story, last->mid, &arena, &copy);
    *out = copy != NULL && message_has_disposition(&copy->whole, MESSAGE_REJECTED) &&
           search_terms_match(&plan->terms, &copy->whole);
    arena_release(&arena);
    return status;
}
