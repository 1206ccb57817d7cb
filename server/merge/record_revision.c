/*
 * Comparing a submitted record with the highest stored revision of its message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_revision.h"

#include <string.h>

#include "message_merge.h"
#include "revision_walk.h"

/* How far above the time of its last line a message is raised. */
#define RAISE_MAX_MS 2000U

/* Supplements, and revisions of later messages with the same MID, that are skipped. */
#define SKIPPED_MAX 16U

/* The message has ended, but the part with a recipient's result has not arrived. */
static bool lacks_result(const struct message_record *record)
{
    const struct message_outcome *outcomes = record->outcomes.items;
    for (size_t i = 0; i < record->outcomes.count; i++) {
        if (disposition_of_name(outcomes[i].disposition) == MESSAGE_FINISHED) {
            return true;
        }
    }
    return false;
}

/* A settled message is not stored again for a detail, such as a field that an older feed did not
 * know. Nor is one whose lists are cut: its details might never agree. */
static bool accepts_details(const struct message_record *stored)
{
    return !stored->cut && (message_may_change(stored) || lacks_result(stored));
}

static bool has_new_finding(const struct message_record *before, const struct message_record *after)
{
    const struct slice *verdicts = after->verdicts.items;
    for (size_t i = 0; i < after->verdicts.count; i++) {
        const char *finding = record_verdict_class(verdicts[i]);
        if (finding != NULL &&
            !record_verdicts_have(before->verdicts.items, before->verdicts.count, finding)) {
            return true;
        }
    }
    return false;
}

static bool differ_in_substance(const struct message_record *before,
                                const struct message_record *after)
{
    return before->started != after->started || before->finished != after->finished ||
           (before->sender_ip.size == 0) != (after->sender_ip.size == 0) ||
           strcmp(record_class(before), record_class(after)) != 0 || has_new_finding(before, after);
}

static struct status compare_details(struct revision_reader *reader,
                                     const struct message_record *one,
                                     const struct message_record *other, bool *differ)
{
    struct buffer bytes[2] = {{0}};
    struct status status = codec_encode(&message_record_codec, CODEC_TAGS, one, &bytes[0]);
    if (!failed(status)) {
        status = codec_encode(&message_record_codec, CODEC_TAGS, other, &bytes[1]);
    }
    *differ = !slice_equal(buffer_slice(&bytes[0]), buffer_slice(&bytes[1]));
    reader->read_size += bytes[1].size;
    buffer_release(&bytes[0]);
    buffer_release(&bytes[1]);
    return status;
}

/* Whether `record` adds to `stored`: in substance, or with `in_detail` anything. */
static struct status compare(struct revision_reader *reader, const struct message_record *stored,
                             const struct message_record *record, bool in_detail, bool *adds)
{
    /* Merging also sorts lists, so the stored record is merged with itself. */
    struct message_record before;
    struct message_record after;
    struct status status = message_merge(stored, stored, reader->arena, &before);
    if (!failed(status)) {
        status = message_merge(stored, record, reader->arena, &after);
    }
    if (failed(status)) {
        return status;
    }
    /* MESSAGE_PASSED_ON_EARLIER says nothing new about the message. */
    if (!record->started) {
        after.passed_on = before.passed_on;
    }
    *adds = differ_in_substance(&before, &after);
    return *adds || !in_detail ? OK : compare_details(reader, &before, &after, adds);
}

/* The highest revision of the record's message that is no supplement. `*top` is its revision, or
 * that of the message's highest supplement above it. STATUS_NOT_FOUND. */
static struct status find_highest(struct revision_reader *reader,
                                  const struct message_record *record, struct message_record *out,
                                  uint64_t *top)
{
    struct revision_walk walk;
    struct message_record above = {0};
    revision_walk_init(&walk, reader, record, SKIPPED_MAX);
    struct status status = revision_walk_next(&walk, out);
    while (!failed(status) && out->revision >= record->revision) {
        if (!out->supplement && message_continues(record, out)) {
            bool is_below = above.supplement && message_continues(out, &above);
            *top = is_below ? above.revision : out->revision;
            return OK;
        }
        if (!out->supplement || !above.supplement) {
            above = *out;
        }
        status = revision_walk_next(&walk, out);
    }
    return failed(status) ? status : fail(STATUS_NOT_FOUND, "there is no such revision");
}

/* The outcome of a command only counts the new records. This one was among them if the row with its
 * identity is newer than the submission and includes it. */
static struct status check_stored(struct revision_reader *reader, uint64_t sequence_before,
                                  const struct message_record *record, bool *was_stored)
{
    struct revision_walk walk;
    struct message_record stored;
    bool adds = true;
    revision_walk_init(&walk, reader, record, 1);
    walk.query.below = record->revision + 1;
    struct status status = revision_walk_next(&walk, &stored);
    if (!failed(status) && stored.revision == record->revision && walk.sequence > sequence_before) {
        status = compare(reader, &stored, record, accepts_details(&stored), &adds);
    }
    *was_stored = !adds;
    return status;
}

static bool may_be_raised(const struct message_record *record)
{
    /* Programs other than muster-feed may count revisions 1, 2, 3. */
    bool revision_is_time = record->revision >= record->last_ms;
    /* Many refused connections share ICID 0. */
    bool has_number = record->mid != 0 || record->icid != 0;
    return record_form_of(record)->kind == RECORD_MESSAGE && !record->supplement &&
           revision_is_time && has_number;
}

struct status record_revision_choose(struct revision_check *check,
                                     const struct message_record *record,
                                     struct revision_choice *out)
{
    *out = (struct revision_choice){.revision = record->revision};
    if (!may_be_raised(record)) {
        return OK;
    }
    struct arena arena = {0};
    struct revision_reader reader = {
        .store = check->store, .arena = &arena, .read_size_max = SIZE_MAX};
    struct message_record highest;
    uint64_t top = 0;
    bool adds = false;
    struct status status = find_highest(&reader, record, &highest, &top);
    if (!failed(status) && highest.revision < highest.last_ms + RAISE_MAX_MS) {
        status = compare(&reader, &highest, record, accepts_details(&highest), &adds);
    }
    if (!failed(status) && adds) {
        out->revision = top + REVISION_STEP;
        status = check_stored(&reader, check->sequence_before, record, &out->was_stored);
    }
    check->work_size += reader.read_size;
    arena_release(&arena);
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

/* Whether the part would add a line to the message's history, even if it is outdated. */
static bool has_result(const struct message_record *record)
{
    const struct message_outcome *outcomes = record->outcomes.items;
    bool found = disposition_of_name(record->disposition) != MESSAGE_PENDING;
    for (size_t i = 0; !found && i < record->outcomes.count; i++) {
        found = outcomes[i].response.size > 0 ||
                disposition_of_name(outcomes[i].disposition) != MESSAGE_PENDING;
    }
    return found;
}

struct status record_revision_of_late(struct revision_reader *reader,
                                      const struct message_record *record, uint64_t *revision)
{
    struct message_record highest;
    uint64_t top = 0;
    bool adds = true;
    *revision = record->revision;
    if (!may_be_raised(record) || has_result(record)) {
        return OK;
    }
    struct status status = find_highest(reader, record, &highest, &top);
    if (!failed(status)) {
        status = compare(reader, &highest, record, true, &adds);
    }
    if (!failed(status) && !adds) {
        *revision = highest.revision;
    }
    return status.code == STATUS_NOT_FOUND ? OK : status;
}
