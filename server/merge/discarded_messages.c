/*
 * Later records of messages whose export was discarded.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "discarded_messages.h"

#include "message_inherit.h"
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

/* The revisions of one MID at the view's appliance. */
static struct status read_revisions(struct store *store, struct arena *arena,
                                    const struct record_view *view, struct slice id,
                                    struct codec_list *revisions)
{
    const struct story_query query = {.kind = view->kind,
                                      .serial = view->serial,
                                      .id = id,
                                      .below = UINT64_MAX,
                                      .time_ms = view->observed_at_ms};
    return store_story(store, arena, &query, STORY_REVISIONS_MAX, revisions);
}

static struct status mark_own(struct store *store, struct arena *arena, struct record_view *view)
{
    struct codec_list revisions = {0};
    struct codec_list stories = {0};
    const struct status status = read_revisions(store, arena, view, view->id, &revisions);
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

/* `*copy` becomes the message that it was split or rewritten from, or NULL. */
static struct status mark_by_original(struct store *store, struct arena *arena,
                                      struct record_view *view, const struct message_record **copy)
{
    char id[RECORD_ID_SIZE];
    const struct message_record *made = *copy;
    const struct message_record named = {.mid = message_original(made)};
    struct codec_list revisions = {0};
    struct codec_list stories = {0};
    *copy = NULL;
    if (named.mid == 0) {
        return OK;
    }
    const struct status status =
        read_revisions(store, arena, view, slice_of(message_record_id(&named, id)), &revisions);
    if (failed(status) || failed(message_stories_group(&revisions, arena, &stories))) {
        return status;
    }
    const struct record_view *first = revisions.items;
    const struct message_story *all = stories.items;
    for (size_t i = 0; i < stories.count; first += all[i++].revision_count) {
        if (message_is_copy_of(made, &all[i].whole)) {
            *copy = &all[i].whole;
            view->fate =
                has_discarded(first, all[i].revision_count) ? RECORD_DISCARDED : view->fate;
        }
    }
    return OK;
}

static struct status mark(struct store *store, struct arena *arena, struct record_view *view)
{
    struct message_record record;
    const struct message_record *copy = &record;
    struct status status = mark_own(store, arena, view);
    if (failed(codec_decode(&message_record_codec, CODEC_SHORT, view->body, arena, &record))) {
        return status;
    }
    for (unsigned generation = 0; generation < MESSAGE_GENERATIONS_MAX && !failed(status) &&
                                  copy != NULL && view->fate != RECORD_DISCARDED;
         generation++) {
        status = mark_by_original(store, arena, view, &copy);
    }
    return status;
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
