/*
 * Later records of messages whose export was discarded.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "discarded_messages.h"

#include "message_story.h"

static bool has_discarded(const struct record_view *revisions, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (revisions[i].fate == RECORD_DISCARDED) {
            return true;
        }
    }
    return false;
}

static struct status mark(struct store *store, struct arena *arena, struct record_view *view)
{
    const struct story_query query = {.kind = view->kind,
                                      .serial = view->serial,
                                      .id = view->id,
                                      .below = UINT64_MAX,
                                      .time_ms = view->observed_at_ms};
    struct codec_list revisions = {0};
    struct codec_list stories = {0};
    struct status status = store_story(store, arena, &query, STORY_REVISIONS_MAX, &revisions);
    const struct record_view *first = revisions.items;
    if (failed(status) || !has_discarded(first, revisions.count)) {
        return status;
    }
    if (failed(message_stories_group(&revisions, arena, &stories))) {
        /* Unreadable records cannot be told apart, and must not hold up the export. */
        view->fate = RECORD_DISCARDED;
        return OK;
    }
    const struct message_story *story = stories.items;
    while (story->newest.revision < view->revision &&
           story + 1 < (const struct message_story *)stories.items + stories.count) {
        first += story++->revision_count;
    }
    if (has_discarded(first, story->revision_count)) {
        view->fate = RECORD_DISCARDED;
    }
    return OK;
}

struct status discarded_messages_mark(struct store *store, struct codec_list *records)
{
    struct record_view *views = records->items;
    struct status status = OK;
    for (size_t i = 0; i < records->count && !failed(status); i++) {
        if (views[i].kind == RECORD_MESSAGE) {
            struct arena scratch = {0};
            status = mark(store, &scratch, &views[i]);
            arena_release(&scratch);
        }
    }
    return status;
}
