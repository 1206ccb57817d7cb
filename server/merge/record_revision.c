/*
 * Comparing a submitted record with the highest stored revision of its message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_revision.h"

#include "base/text.h"
#include "message_merge.h"
#include "protocol/record_removals.h"
#include "revision_walk.h"
#include "second_copy.h"

/* How far above the time of its last line a message is raised. */
#define RAISE_MAX_MS 2000U

/* Supplements, and revisions of later messages with the same MID, that are skipped. */
#define SKIPPED_MAX 16U

static struct status compare_bytes(struct revision_reader *reader, const struct message_record *one,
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

/* Before RECORD_HAND_OVER_LEVEL only the verdicts told of removals from mailboxes. Give the record the set that they
 * amount to. A record that was cut may have lost such verdicts, and then a set says more: who was not affected. */
static void derive_removals(struct message_record *record, struct arena *arena)
{
    for (size_t i = 0; !record->cut && i < record->verdicts.count; i++) {
        char buffer[REMOVAL_SIZE + 1];
        struct slice verdict = record->verdicts.items[i];
        const struct slice recipient = slice_skip(&verdict, "Mailbox remediation: ")
                                           ? removal_recipient(verdict)
                                           : (struct slice){0};
        if (recipient.size > 0) {
            record->removals =
                removals_unite(record->removals, removal_of(recipient, buffer), arena);
        }
    }
}

/* Whether `record` adds anything to `stored` that the cluster can store. Another order, or times that are a little
 * apart, add nothing. Nor does a field that an older release lacked, if its record says the same in another way. */
static struct status compare(struct revision_reader *reader, const struct message_record *stored,
                             const struct message_record *record, bool *adds)
{
    uint64_t level = 0;
    const struct status status = store_level(reader->store, &level);
    if (failed(status)) {
        return status;
    }
    /* Merging also sorts lists, so the stored record is merged with itself. */
    struct message_record before;
    struct message_record after;
    message_merge(stored, stored, reader->arena, &before);
    message_merge(stored, record, reader->arena, &after);
    /* MESSAGE_PASSED_ON_EARLIER says nothing new about the message. */
    if (!record->started) {
        after.passed_on = before.passed_on;
    }
    /* The absence of TLS follows from the revisions, and older records lack it. */
    after.tls_absence = before.tls_absence;
    derive_removals(&before, reader->arena);
    derive_removals(&after, reader->arena);
    message_keep_order(&before, &after);
    /* The earlier start of a mere part may join a stored part that lies between the two. */
    if (record->complete || after.start_ms == before.start_ms) {
        second_copy_take_times(&after, &before, reader->arena);
    }
    message_record_reduce(&before, level, reader->arena);
    message_record_reduce(&after, level, reader->arena);
    return compare_bytes(reader, &before, &after, adds);
}

/* The highest revision of a message that is no supplement. */
struct highest {
    struct message_record record;
    uint64_t sequence;
    /* Its revision, or that of the message's highest supplement above it. */
    uint64_t top;
};

/* The revision of `above` if that is a supplement that dates the stored message; else its own. */
static uint64_t top_of(const struct message_record *stored, const struct message_record *above,
                       uint64_t later_start_ms)
{
    const bool is_own = above->supplement && !message_dates_scan(stored, above) &&
                        !message_part_is_of_next(above, stored, later_start_ms) &&
                        message_continues(stored, above);
    return is_own ? above->revision : stored->revision;
}

/* Of the message that `record` is a part of. STATUS_NOT_FOUND. */
static struct status find_highest(struct revision_reader *reader,
                                  const struct message_record *record, struct highest *out)
{
    struct revision_walk walk;
    struct message_record above = {0};
    struct message_record *stored = &out->record;
    /* The start of a later message with the same MID, whose fragments would seem to continue any other. */
    uint64_t later_start_ms = UINT64_MAX;
    revision_walk_init(&walk, reader, record, SKIPPED_MAX);
    struct status status = revision_walk_next(&walk, stored);
    while (!failed(status) && stored->revision >= record->revision) {
        const bool is_candidate = !stored->supplement && stored->start_ms < later_start_ms;
        if (is_candidate && revision_reader_continues(reader, record, stored)) {
            out->top = top_of(stored, &above, later_start_ms);
            out->sequence = walk.sequence;
            return OK;
        }
        later_start_ms = is_candidate ? stored->start_ms : later_start_ms;
        if (!stored->supplement || !above.supplement) {
            above = *stored;
        }
        status = revision_walk_next(&walk, stored);
    }
    return failed(status) ? status : fail(STATUS_NOT_FOUND, "there is no such revision");
}

/* The row with the record's identity; `*sequence` is 0 if there is none. */
static struct status find_own(struct revision_reader *reader, const struct message_record *record,
                              struct message_record *out, uint64_t *sequence)
{
    struct revision_walk walk;
    revision_walk_init(&walk, reader, record, 1);
    walk.query.below = record->revision + 1;
    struct status status = revision_walk_next(&walk, out);
    *sequence = !failed(status) && out->revision == record->revision ? walk.sequence : 0;
    return status.code == STATUS_NOT_FOUND ? OK : status;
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

static struct status choose(struct revision_reader *reader, uint64_t sequence_before,
                            const struct message_record *record, bool has_inherited,
                            struct revision_choice *out)
{
    struct highest highest;
    struct status status = find_highest(reader, record, &highest);
    if (failed(status) || highest.record.revision >= highest.record.last_ms + RAISE_MAX_MS) {
        return status;
    }
    struct message_record own = highest.record;
    uint64_t own_sequence = highest.sequence;
    if (highest.record.revision != record->revision) {
        status = find_own(reader, record, &own, &own_sequence);
    }
    /* Records are exported in the order of their sequences, and the last must not be a late one. */
    bool is_raised = own_sequence > highest.sequence;
    /* A copy that was stored before its original inherits when its log is read again. */
    is_raised = is_raised || (has_inherited && highest.record.sender_ip.size == 0);
    if (!failed(status) && !is_raised) {
        status = compare(reader, &highest.record, record, &is_raised);
        /* Full lists keep only some items of each part. A part that was stored, and then merged, has had its turn. */
        if (!failed(status) && is_raised && highest.record.cut && own_sequence != 0) {
            status = compare(reader, &own, record, &is_raised);
        }
    }
    if (failed(status) || !is_raised) {
        return status;
    }
    /* The outcome of a command only counts the new records. This one was among them if the row with
     * its identity is newer than the submission and includes it. */
    bool adds = true;
    if (own_sequence > sequence_before) {
        status = compare(reader, &own, record, &adds);
    }
    *out = (struct revision_choice){.revision = highest.top + REVISION_STEP, .was_stored = !adds};
    return status;
}

struct status record_revision_choose(struct revision_check *check,
                                     const struct message_record *record, bool has_inherited,
                                     struct revision_choice *out)
{
    *out = (struct revision_choice){.revision = record->revision};
    if (!may_be_raised(record)) {
        return OK;
    }
    struct arena arena = {0};
    struct revision_reader reader = {
        .store = check->store, .arena = &arena, .read_size_max = SIZE_MAX};
    struct status status = choose(&reader, check->sequence_before, record, has_inherited, out);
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
    struct highest highest;
    bool adds = true;
    *revision = record->revision;
    if (!may_be_raised(record) || has_result(record)) {
        return OK;
    }
    struct status status = find_highest(reader, record, &highest);
    if (!failed(status)) {
        status = compare(reader, &highest.record, record, &adds);
    }
    if (!failed(status) && !adds) {
        *revision = highest.record.revision;
    }
    return status.code == STATUS_NOT_FOUND ? OK : status;
}

static struct status screen(struct revision_reader *reader, struct record_view *view)
{
    struct message_record record;
    struct message_record earlier;
    struct revision_walk walk;
    bool has_news = false;
    bool has_other_news = true;
    if (view->kind != RECORD_MESSAGE || view->fate != RECORD_PENDING ||
        failed(
            codec_decode(&message_record_codec, CODEC_SHORT, view->body, reader->arena, &record)) ||
        record.lookalikes.count == 0) {
        return OK;
    }
    revision_walk_init(&walk, reader, &record, 1);
    walk.query.below = view->revision;
    struct status status = revision_walk_next(&walk, &earlier);
    if (!failed(status)) {
        record.revision = earlier.revision;
        status = compare(reader, &earlier, &record, &has_news);
    }
    if (!failed(status)) {
        record.lookalikes = earlier.lookalikes;
        status = compare(reader, &earlier, &record, &has_other_news);
    }
    if (!failed(status) && has_news && !has_other_news) {
        view->fate = RECORD_SCREENED;
    }
    return status.code == STATUS_NOT_FOUND || status.code == STATUS_INVALID ? OK : status;
}

struct status record_revision_screen(struct store *store, struct codec_list *records)
{
    struct status status = OK;
    for (size_t i = 0; i < records->count && !failed(status); i++) {
        struct arena scratch = {0};
        status = screen(
            &(struct revision_reader){.store = store, .arena = &scratch, .read_size_max = SIZE_MAX},
            (struct record_view *)records->items + i);
        arena_release(&scratch);
    }
    return status;
}
