/*
 * Finding the copies of a message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "message_copies.h"

#include "protocol/record_outcome.h"

struct status message_copies_find(const struct message_finder *finder,
                                  const struct message_story *original, uint64_t mid,
                                  struct arena *arena, const struct message_story **out)
{
    char id[RECORD_ID_SIZE];
    const struct story_query query = {
        .kind = original->newest.kind,
        .serial = original->newest.serial,
        .id = slice_of(message_record_id(&(struct message_record){.mid = mid}, id))};
    struct codec_list list;
    const bool is_archived =
        original->whole.start_ms < archive_reach_cut_ms(finder->reach, ARCHIVE_MAIL);
    struct status status =
        is_archived ? archive_reach_stories(finder->reach, finder->store, arena, &query, &list)
                    : message_stories(finder->store, arena, &query, &list);
    const struct message_story *stories = list.items;
    *out = NULL;
    for (size_t i = 0; !failed(status) && i < list.count && *out == NULL; i++) {
        *out = message_is_made_from(&stories[i].whole, &original->whole) ? &stories[i] : NULL;
    }
    return status;
}
