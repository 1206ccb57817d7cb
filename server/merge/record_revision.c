/*
 * Comparing a submitted record with the highest stored revision of its message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_revision.h"

#include <string.h>

#include "message_merge.h"
#include "record_recall.h"

#define REVISION_STEP 16U  /* Feeds themselves add a few, for lines that follow a message's end. */
#define RAISE_MAX_MS 2000U /* Above the time of the last line. */
#define LATER_USES_MAX 16U /* Records of later messages with the same MID that are passed over. */

#define EFFORT_MAX ((size_t)512 << 10U) /* Bytes that one call compares. It runs on the loop. */

struct comparison {
    struct store *store;
    struct arena arena; /* For one record. */
    size_t effort;
};

/* A settled message is not stored again for a detail, such as a field that an earlier feed did not know. Where lists are
 * cut, details may never agree. */
static bool takes_details(const struct message_record *stored)
{
    return !stored->cut && record_may_go_on(stored);
}

static bool differ_in_substance(const struct message_record *one,
                                const struct message_record *other)
{
    return one->started != other->started || one->finished != other->finished ||
           (one->sender_ip.size == 0) != (other->sender_ip.size == 0) ||
           strcmp(record_class(one), record_class(other)) != 0;
}

static struct status compare_details(struct comparison *comparison,
                                     const struct message_record *one,
                                     const struct message_record *other, bool *differ)
{
    struct buffer bytes[2] = {{0}};
    struct status status = codec_encode(&message_record_codec, CODEC_TAGS, one, &bytes[0]);
    if (!failed(status)) {
        status = codec_encode(&message_record_codec, CODEC_TAGS, other, &bytes[1]);
    }
    *differ = !slice_equal(buffer_slice(&bytes[0]), buffer_slice(&bytes[1]));
    comparison->effort += bytes[1].size;
    buffer_release(&bytes[0]);
    buffer_release(&bytes[1]);
    return status;
}

static struct status compare(struct comparison *comparison, const struct message_record *stored,
                             const struct message_record *record, bool *adds)
{
    struct message_record before; /* Folding also sorts. */
    struct message_record after;
    struct status status = message_merge(stored, stored, &comparison->arena, &before);
    status = failed(status) ? status : message_merge(stored, record, &comparison->arena, &after);
    if (failed(status)) {
        return status;
    }
    if (!record->started) { /* MESSAGE_PASSED_ON_EARLIER says nothing new about the message. */
        after.passed_on = before.passed_on;
    }
    *adds = differ_in_substance(&before, &after);
    return *adds || !takes_details(stored) ? OK
                                           : compare_details(comparison, &before, &after, adds);
}

/* The highest revision of the record's message, but for supplements: `*supplement` gets the highest of those
 * above it. STATUS_NOT_FOUND. */
static struct status find_highest(struct comparison *comparison,
                                  const struct message_record *record, struct message_record *out,
                                  struct message_record *supplement)
{
    char id[RECORD_ID_SIZE];
    struct story_query query = {.kind = RECORD_MESSAGE,
                                .serial = record->serial,
                                .id = slice_of(message_record_id(record, id)),
                                .below = UINT64_MAX};
    for (size_t i = 0; i < LATER_USES_MAX; i++) {
        struct record_view view;
        struct status status = store_earlier(comparison->store, &comparison->arena, &query, &view);
        if (failed(status)) {
            return status;
        }
        if (view.revision < record->revision) {
            break;
        }
        query.below = view.revision;
        comparison->effort += view.body.size;
        status =
            codec_decode(&message_record_codec, CODEC_SHORT, view.body, &comparison->arena, out);
        if (failed(status) || (!out->supplement && message_continues(record, out))) {
            return status;
        }
        if (!out->supplement || !supplement->supplement) {
            *supplement = *out;
        }
    }
    return fail(STATUS_NOT_FOUND, "there is no such revision");
}

/* Above the highest one, if the record adds to that. Otherwise it keeps its own. */
static struct status choose_revision(struct comparison *comparison, struct message_record *record)
{
    struct message_record highest;
    struct message_record above = {0};
    bool adds = false;
    bool is_time = record->revision >= record->last_ms;      /* Other programs may count 1, 2, 3. */
    bool has_number = record->mid != 0 || record->icid != 0; /* ICID 0 stands for many. */
    if (record_form_of(record)->kind != RECORD_MESSAGE || record->supplement || !is_time ||
        !has_number) {
        return OK;
    }
    struct status status = find_highest(comparison, record, &highest, &above);
    if (!failed(status) && highest.revision < highest.last_ms + RAISE_MAX_MS) {
        status = compare(comparison, &highest, record, &adds);
        bool is_topped = above.supplement && message_continues(&highest, &above);
        uint64_t top = is_topped ? above.revision : highest.revision;
        record->revision = adds ? top + REVISION_STEP : record->revision;
    }
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

struct status record_revisions_raise(struct store *store, struct arena *arena,
                                     const struct codec_list *records, size_t *next,
                                     struct codec_list *out)
{
    const struct message_record *given = records->items;
    struct comparison comparison = {.store = store};
    struct buffer raised = {0};
    struct status status = OK;
    for (; !failed(status) && *next < records->count && comparison.effort < EFFORT_MAX; ++*next) {
        struct message_record record = given[*next];
        status = choose_revision(&comparison, &record);
        if (record.revision != given[*next].revision &&
            !buffer_append(&raised, &record, sizeof record)) {
            status = fail(STATUS_NO_MEMORY, "take records");
        }
        arena_release(&comparison.arena);
    }
    out->count = raised.size / sizeof *given;
    out->items = arena_alloc(arena, out->count, sizeof *given);
    if (out->items != NULL && out->count > 0) {
        memcpy(out->items, raised.data, raised.size);
    }
    buffer_release(&raised);
    return out->items == NULL ? fail(STATUS_NO_MEMORY, "take records") : status;
}
