/*
 * Putting a submitted record together with the other records of its message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_recall.h"

#include <string.h>

#include "message_inherit.h"
#include "message_merge.h"

/* This runs on the loop. Other records that one record is compared with: a supplement for each file, and as many
 * again. And the bytes that one batch reads of the state, or copies. */
#define OTHERS_MAX ((size_t)2 * MESSAGE_ATTACHMENTS_MAX)
#define READ_SIZE_MAX ((size_t)4 << 20U)
#define GENERATIONS_MAX 4U /* Of copies of copies. */

struct recall_entry {
    const struct message_record *record;
    bool is_whole; /* It has all that was submitted before it. */
    const struct recall_entry *older;
};

/* Whether the scanners' logs may say more of a message. Most have no files, and cost no look-up. */
static bool has_files(const struct message_record *record)
{
    static const char amp[] = "AMP file reputation verdict";
    const struct slice *verdicts = record->verdicts.items;
    bool found = record->attachments.count > 0;
    for (size_t i = 0; !found && i < record->verdicts.count; i++) {
        found = verdicts[i].size > strlen(amp) && memcmp(verdicts[i].data, amp, strlen(amp)) == 0 &&
                memmem(verdicts[i].data, verdicts[i].size, "SKIPPED", strlen("SKIPPED")) == NULL;
    }
    return found && record->mid != 0;
}

bool record_may_go_on(const struct message_record *record)
{
    return !record->complete || record->relations.count > 0 ||
           record->quarantine_events.count > 0 ||
           slice_equal(record->disposition, slice_of("quarantined")) ||
           slice_equal(record->disposition, slice_of("partial")) ||
           slice_equal(record->disposition, slice_of("pending"));
}

bool record_needs_recall(const struct message_record *record)
{
    return (record_may_go_on(record) || has_files(record)) &&
           record_form_of(record)->kind == RECORD_MESSAGE;
}

/* Fold in `other`, unless it is another message with the same number: then `*whole` stays as it is. */
static struct status join(struct arena *arena, const struct record_put *put,
                          const struct message_record *other, const struct message_record **whole)
{
    const struct message_record *known = *whole;
    if (other->revision > put->revision ? !message_continues(known, other)
                                        : !message_continues(other, known)) {
        return OK;
    }
    struct message_record *both = arena_alloc(arena, 1, sizeof *both);
    if (both == NULL) {
        return fail(STATUS_NO_MEMORY, "put a message together");
    }
    *whole = both;
    return message_merge(other, known, arena, both);
}

/* ---- Records that are not applied yet ---- */

static uint64_t number_of(const struct message_record *record)
{
    return record->mid != 0 ? record->mid : record->icid;
}

static bool enter(struct record_recall *recall, const struct record_batch *batch, size_t from,
                  size_t end)
{
    struct recall_entry *entries = arena_alloc(recall->arena, end - from, sizeof *entries);
    for (size_t i = from; entries != NULL && i < end; i++) {
        const struct message_record *whole = batch->wholes[i];
        struct recall_entry **bucket =
            &recall->buckets[number_of(&batch->records[i]) % recall->batch->count];
        entries[i - from] =
            (struct recall_entry){.record = whole != NULL ? whole : &batch->records[i],
                                  .is_whole = whole != NULL,
                                  .older = *bucket};
        *bucket = &entries[i - from];
    }
    return entries != NULL;
}

/* All that were submitted before this record of the batch. False when memory runs out. */
static bool enter_before(struct record_recall *recall, size_t index)
{
    if (recall->buckets == NULL) {
        recall->buckets =
            arena_alloc(recall->arena, recall->batch->count, sizeof(struct recall_entry *));
    }
    bool done = recall->buckets != NULL;
    for (; done && recall->in_flight != NULL; recall->in_flight = recall->in_flight->newer) {
        done = enter(recall, recall->in_flight, 0, recall->in_flight->count);
    }
    done = done && enter(recall, recall->batch, recall->entered, index);
    recall->entered = index;
    return done;
}

/* Folding borrows texts, and a batch in flight ends before later ones have read what this one made of it. */
static struct status copy_texts(struct record_recall *recall, const struct message_record **record)
{
    struct buffer bytes = {0};
    struct message_record *copy = arena_alloc(recall->arena, 1, sizeof *copy);
    struct status status = codec_encode(&message_record_codec, CODEC_TAGS, *record, &bytes);
    const struct slice kept = arena_copy(recall->arena, buffer_slice(&bytes));
    buffer_release(&bytes);
    if (!failed(status) && (copy == NULL || kept.data == NULL)) {
        status = fail(STATUS_NO_MEMORY, "put a message together");
    }
    recall->read_size += kept.size;
    *record = copy;
    return failed(status)
               ? status
               : codec_decode(&message_record_codec, CODEC_TAGS, kept, recall->arena, copy);
}

static struct status join_unapplied(struct record_recall *recall, const struct record_put *put,
                                    const struct message_record **whole)
{
    const struct recall_entry *entry = recall->buckets[number_of(*whole) % recall->batch->count];
    struct status status = OK;
    for (size_t left = OTHERS_MAX; entry != NULL && left > 0 && !failed(status);
         entry = entry->older) {
        const struct message_record *known = *whole;
        const struct message_record *other = entry->record;
        if (other->mid == known->mid && number_of(other) == number_of(known) &&
            slice_equal(other->serial, put->serial) && record_form_of(other)->kind == put->kind) {
            status = join(recall->arena, put, other, whole);
            left = entry->is_whole && *whole != known ? 0 : left - 1;
        }
    }
    return status;
}

/* ---- Records in the state ---- */

/* The next lower revision; the query moves on. */
static struct status read_earlier(struct record_recall *recall, struct story_query *query,
                                  struct record_view *view, struct message_record *out)
{
    struct status status = store_earlier(recall->store, recall->arena, query, view);
    if (failed(status)) {
        return status;
    }
    query->below = view->revision;
    recall->read_size += view->body.size;
    return codec_decode(&message_record_codec, CODEC_SHORT, view->body, recall->arena, out);
}

/* From the highest revision down. One that arrived in order tells all that arrived before it, unless it is a
 * supplement; so usually one record is read. STATUS_NOT_FOUND when there are no more. */
static struct status join_stored(struct record_recall *recall, const struct record_put *put,
                                 const struct message_record **whole)
{
    struct story_query query = {
        .kind = put->kind, .serial = put->serial, .id = put->id, .below = UINT64_MAX};
    uint64_t first_higher = UINT64_MAX; /* The lowest sequence of the revisions read so far. */
    for (size_t i = 0; i < OTHERS_MAX && query.below > 0 && recall->read_size < READ_SIZE_MAX;
         i++) {
        const struct message_record *known = *whole;
        struct message_record other;
        struct record_view view;
        struct status status = read_earlier(recall, &query, &view, &other);
        status = failed(status) ? status : join(recall->arena, put, &other, whole);
        if (failed(status)) {
            return status;
        }
        uint64_t told_up_to = *whole != known && !other.supplement ? view.sequence : 0;
        if (view.sequence < first_higher) {
            first_higher = view.sequence;
            query.after_sequence = told_up_to;
        }
    }
    return OK;
}

/* ---- Copies whose original was read by an earlier run ---- */

static bool is_related(const struct message_record *record, uint64_t mid)
{
    const struct message_relation *relations = record->relations.items;
    bool found = false;
    for (size_t i = 0; i < record->relations.count; i++) {
        found = found || relations[i].mid == mid;
    }
    return found;
}

/* MIDs are used again after a reset. */
static bool may_precede(const struct message_record *original, const struct message_record *record)
{
    return !original->supplement && (record->icid == 0 || record->icid == original->icid) &&
           original->start_ms <= record->start_ms &&
           original->last_ms + MESSAGE_SILENCE_MAX_MS >= record->start_ms;
}

static struct story_query query_of(struct slice serial, uint64_t mid, char id[RECORD_ID_SIZE])
{
    const struct message_record named = {.mid = mid};
    return (struct story_query){.kind = RECORD_MESSAGE,
                                .serial = serial,
                                .id = slice_of(message_record_id(&named, id)),
                                .below = UINT64_MAX};
}

/* What the message `mid` is itself a copy of; 0 if that is not known. */
static uint64_t original_of(struct record_recall *recall, struct slice serial, uint64_t mid)
{
    const struct recall_entry *entry = recall->buckets[mid % recall->batch->count];
    for (; entry != NULL; entry = entry->older) {
        if (entry->record->mid == mid && slice_equal(entry->record->serial, serial)) {
            return message_original(entry->record);
        }
    }
    char id[RECORD_ID_SIZE];
    struct story_query query = query_of(serial, mid, id);
    struct record_view view;
    struct message_record stored;
    bool is_read =
        recall->read_size < READ_SIZE_MAX && !failed(read_earlier(recall, &query, &view, &stored));
    return is_read ? message_original(&stored) : 0;
}

/* The original's last record from before the copy was made: later verdicts are its own. `record` tells of the
 * making. STATUS_NOT_FOUND if there is none. */
static struct status find_original(struct record_recall *recall,
                                   const struct message_record *record, uint64_t mid,
                                   uint64_t copy_mid, struct message_record *out)
{
    char id[RECORD_ID_SIZE];
    struct story_query query = query_of(record->serial, mid, id);
    for (size_t i = 0; i < OTHERS_MAX && query.below > 0 && recall->read_size < READ_SIZE_MAX;
         i++) {
        struct record_view view;
        struct status status = read_earlier(recall, &query, &view, out);
        if (failed(status) || (!is_related(out, copy_mid) && may_precede(out, record))) {
            return status;
        }
    }
    return fail(STATUS_NOT_FOUND, "there is no such original");
}

/* For a record of the original `mid`, or of its copy. */
static struct status hand_down(struct record_recall *recall, size_t index, uint64_t mid,
                               uint64_t copy_mid)
{
    const struct message_record *record = &recall->batch->records[index];
    const struct message_record *known = recall->batch->wholes[index];
    struct message_record original;
    struct status status = find_original(recall, record, mid, copy_mid, &original);
    if (failed(status)) {
        return status;
    }
    struct message_record *whole = arena_alloc(recall->arena, 1, sizeof *whole);
    if (whole == NULL) {
        return fail(STATUS_NO_MEMORY, "put a message together");
    }
    recall->batch->wholes[index] = whole;
    return record->mid != mid ? message_inherit(known, &original, recall->arena, whole)
                              : message_pass_on(known, &original, recall->arena, whole);
}

static struct status join_relatives(struct record_recall *recall, size_t index)
{
    const struct message_record *record = &recall->batch->records[index];
    if (record->sender_ip.size > 0) { /* Its reader saw the original arrive, and has done this. */
        return OK;
    }
    if (record_has_passed_on(record, slice_of(MESSAGE_PASSED_ON_EARLIER))) {
        return hand_down(recall, index, record->mid, message_first_copy(record));
    }
    uint64_t copy_mid = record->mid;
    uint64_t mid = message_original(record);
    for (size_t i = 0; i < GENERATIONS_MAX && mid != 0 && mid != record->mid; i++) {
        struct status status = hand_down(recall, index, mid, copy_mid);
        if (status.code != STATUS_NOT_FOUND) {
            return status;
        }
        copy_mid = mid;
        mid = original_of(recall, record->serial, mid);
    }
    return OK;
}

struct status record_recall(struct record_recall *recall, size_t index,
                            const struct record_put *put)
{
    const struct message_record **whole = &recall->batch->wholes[index];
    if (!enter_before(recall, index)) {
        return fail(STATUS_NO_MEMORY, "take records");
    }
    *whole = &recall->batch->records[index];
    struct status status =
        recall->read_size < READ_SIZE_MAX ? join_unapplied(recall, put, whole) : OK;
    if (!failed(status) && *whole != &recall->batch->records[index]) {
        status = copy_texts(recall, whole);
    }
    status = failed(status) ? status : join_stored(recall, put, whole);
    if (!failed(status) || status.code == STATUS_NOT_FOUND) {
        status = join_relatives(recall, index);
    }
    recall->is_spent = recall->is_spent || recall->read_size >= READ_SIZE_MAX;
    return status.code == STATUS_NOT_FOUND ? OK : status;
}
