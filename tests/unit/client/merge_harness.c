/*
 * For tests of the log readers: merging their records with the code that a node uses.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "merge_harness.h"

#include "merge/message_story.h"
#include "scratch.h"

struct codec_list harness_merge(const struct message_record *revisions, size_t count,
                                struct arena *arena)
{
    struct record_view *views = arena_alloc(arena, count, sizeof *views);
    struct message_record *messages = arena_alloc(arena, count, sizeof *messages);
    CHECK(views != NULL && messages != NULL);
    for (size_t i = 0; i < count; i++) {
        struct buffer body = {0};
        CHECK_OK(codec_encode(&message_record_codec, CODEC_SHORT, &revisions[i], &body));
        views[i] = (struct record_view){.sequence = i + 1,
                                        .revision = revisions[i].revision,
                                        .body = arena_copy(arena, buffer_slice(&body))};
        buffer_release(&body);
    }
    struct codec_list stories;
    CHECK_OK(message_stories_group(&(struct codec_list){views, count}, arena, &stories));
    for (size_t i = 0; i < stories.count; i++) {
        messages[i] = ((const struct message_story *)stories.items)[i].whole;
    }
    return (struct codec_list){.items = messages, .count = stories.count};
}
