/*
 * Reading messages: the stored revisions of a serial and MID, grouped and merged. See ingest.h.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_MESSAGE_STORY_H
#define SERVER_MESSAGE_STORY_H

#include "protocol/record.h"
#include "store/store.h"

/* Uses of a MID that are closer are not told apart in a scanner's log. */
#define MESSAGE_MISFILED_MIN_MS STORE_SCAN_REACH_MS

/* Of a message that has more, the newest are read: each tells most of what was before. */
#define STORY_REVISIONS_MAX 100

struct message_story {
    /* Expanded (protocol/roster.h): it may have more outcomes than can be encoded. */
    struct message_record whole;
    union list_of_message_outcome history; /* Those that later ones replaced, at most
                                  MESSAGE_OUTCOMES_MAX. */
    struct record_view newest;             /* Of its revisions. */
    /* Sequence and time of the oldest revision that fits the query (struct record_position); 0 if
     * none does. */
    uint64_t place;
    uint64_t place_ms;
    size_t revision_count;
};

/* The messages that a serial and an id have stood for, oldest first: more than one if the appliance
 * reused the MID. A list of struct message_story. From any thread, of what was flushed last. */
MUST_USE struct status message_stories(struct store *store, struct arena *arena,
                                       const struct story_query *query, struct codec_list *out);

/* The same of all that was applied, on the thread that applies. The bytes that it reads are added to `*read_size`.
 * Without `query->fits`, a large mailing has only the history, place and count of its last revisions. */
MUST_USE struct status message_stories_applied(struct store *store, struct arena *arena,
                                               const struct story_query *query, size_t *read_size,
                                               struct codec_list *out);

/* The same of revisions that were read already: struct record_view, oldest first. */
MUST_USE struct status message_stories_group(const struct codec_list *revisions,
                                             struct arena *arena, struct codec_list *out);

/* If the revision at `at` is a large mailing that includes those stored before it, leave the lower ones out. That loses
 * the history, and earlier uses of the MID. From any thread. */
MUST_USE struct status message_revisions_skip(struct store *store, struct arena *arena, size_t at,
                                              struct codec_list *revisions);

/* Whether this revision of the story is a scanner's line that came before its message, and was stored with the time of
 * an earlier one with the same MID. That time says nothing of this message. */
bool message_story_is_misfiled(const struct message_story *story,
                               const struct record_view *revision);

/* Whether it may turn out to be so once more of its MID is stored. */
bool message_revision_may_be_misfiled(const struct record_view *revision);

/* Whether this revision is a scan with an earlier time than its message: misfiled, or read in another zone. It was
 * stored first, so the message's own records have what it says. */
bool message_story_begins_after(const struct message_story *story,
                                const struct record_view *revision);

#endif
