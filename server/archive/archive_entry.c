/*
 * From a record to the revisions of its name, and from those to actions.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_entry.h"

struct status archive_entry_read(struct store *store, const struct record_view *record,
                                 uint64_t version_base, struct arena *arena,
                                 struct archive_entry *out)
{
    const struct story_query query = {.kind = record->kind,
                                      .serial = record->serial,
                                      .id = record->id,
                                      .below = UINT64_MAX,
                                      .time_ms = record->observed_at_ms};
    struct arena page = {0};
    struct codec_list stored = {0};
    struct status status = store_story(store, &page, &query, STORY_REVISIONS_MAX, &stored);
    struct record_view *revisions = stored.items;
    uint64_t newest = 0;
    bool has_memory = true;
    for (size_t i = 0; !failed(status) && i < stored.count; i++) {
        newest = revisions[i].sequence > newest ? revisions[i].sequence : newest;
        revisions[i].serial = record->serial;
        revisions[i].id = record->id;
        revisions[i].body = arena_copy(arena, revisions[i].body);
        has_memory = has_memory && revisions[i].body.data != NULL;
    }
    *out = (struct archive_entry){
        .named = {.serial = record->serial, .id = record->id},
        .action = {record->sequence, version_base << ARCHIVE_SEQUENCE_BITS | newest}};
    if (!failed(status) &&
        (!has_memory || !archive_revisions_add(&out->named.revisions, &stored, arena))) {
        status = fail(STATUS_NO_MEMORY, "read records");
    }
    arena_release(&page);
    return status;
}

void archive_entry_put(struct archive_bulk *bulk, const struct archive_entry *entry)
{
    const struct message_story *stories = entry->stories.items;
    const struct record_view *revisions = entry->named.revisions.items;
    for (size_t i = 0; i < entry->stories.count; i++) {
        archive_bulk_put(bulk, entry->action, &stories[i], revisions);
        revisions += stories[i].revision_count;
    }
}

/* Whether the revision was the place of a document that no message has now. */
static bool is_former_place(const struct archive_entry *entry, const struct record_view *revision)
{
    const struct message_story *stories = entry->stories.items;
    const struct record_view *revisions = entry->named.revisions.items;
    for (size_t i = 0; i < entry->stories.count; i++) {
        if (stories[i].whole.start_ms == revision->observed_at_ms) {
            return false;
        }
    }
    for (size_t i = 0; i < entry->named.revisions.count; i++) {
        if (revisions[i].observed_at_ms == revision->observed_at_ms &&
            revisions[i].sequence < revision->sequence) {
            return false;
        }
    }
    return true;
}

void archive_entry_vacate(struct archive_bulk *bulk, const struct archive_entry *entry)
{
    const struct record_view *revisions = entry->named.revisions.items;
    for (size_t i = 0; i < entry->named.revisions.count; i++) {
        if (is_former_place(entry, &revisions[i])) {
            archive_bulk_vacate(bulk, entry->action, &revisions[i]);
        }
    }
}
