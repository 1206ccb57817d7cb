/*
 * Threats that only a scanner's log reported.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "scanned_threats.h"

#include "message_story.h"
#include "protocol/roster.h"

static struct status encode_folded(struct message_record record, struct arena *arena,
                                   struct buffer *body)
{
    if (record.roster.size > 0) {
        roster_fold(&record, (struct slice){0}, NULL, arena);
    }
    return codec_encode(&message_record_codec, CODEC_SHORT, &record, body);
}

/* `body` stays empty unless the record is such a threat. */
static struct status merge_body(struct store *store, struct arena *arena,
                                const struct record_view *view, struct buffer *body)
{
    struct message_record record;
    struct codec_list list;
    if (view->kind != RECORD_MESSAGE ||
        failed(codec_decode(&message_record_codec, CODEC_SHORT, view->body, arena, &record)) ||
        !record.supplement || !record_is_threat(&record)) {
        return OK;
    }
    const struct story_query query = {.kind = view->kind, .serial = view->serial, .id = view->id};
    struct status status = message_stories(store, arena, &query, &list);
    const struct message_story *stories = list.items;
    for (size_t i = 0; !failed(status) && i < list.count; i++) {
        if (stories[i].newest.revision >= view->revision && record_is_threat(&stories[i].whole)) {
            return encode_folded(stories[i].whole, arena, body);
        }
    }
    return status;
}

struct status scanned_threats_complete(struct store *store, struct arena *arena,
                                       struct codec_list *records)
{
    struct record_view *views = records->items;
    struct status status = OK;
    for (size_t i = 0; i < records->count && !failed(status); i++) {
        struct arena scratch = {0};
        struct buffer body = {0};
        status = merge_body(store, &scratch, &views[i], &body);
        if (!failed(status) && body.size > 0) {
            views[i].body = arena_copy(arena, buffer_slice(&body));
        }
        buffer_release(&body);
        arena_release(&scratch);
    }
    return status;
}
