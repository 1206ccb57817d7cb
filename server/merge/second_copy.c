/*
 * Giving a second copy the times of the first.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "second_copy.h"

#include "message_merge.h"
#include "protocol/record_tls.h"

/* This runs on the loop. Beyond these limits a copy is stored as one more revision. */
#define READ_SIZE_MAX ((size_t)2 << 20U)
#define STORED_MAX 4U
#define IN_FLIGHT_MAX 4000U

static bool are_near(uint64_t one_ms, uint64_t other_ms)
{
    return (one_ms > other_ms ? one_ms - other_ms : other_ms - one_ms) <= SECOND_COPY_SKEW_MAX_MS;
}

static void take_time(uint64_t *at_ms, uint64_t first_ms)
{
    *at_ms = are_near(*at_ms, first_ms) ? first_ms : *at_ms;
}

void second_copy_take_times(struct message_record *copy, const struct message_record *first,
                            struct arena *arena)
{
    if (first->outcomes.count != copy->outcomes.count ||
        first->quarantine_events.count != copy->quarantine_events.count) {
        return;
    }
    struct message_outcome *outcomes = arena_alloc(arena, copy->outcomes.count, sizeof *outcomes);
    struct quarantine_event *events =
        arena_alloc(arena, copy->quarantine_events.count, sizeof *events);
    for (size_t i = 0; i < copy->outcomes.count; i++) {
        outcomes[i] = copy->outcomes.items[i];
        take_time(&outcomes[i].at_ms, first->outcomes.items[i].at_ms);
    }
    for (size_t i = 0; i < copy->quarantine_events.count; i++) {
        events[i] = copy->quarantine_events.items[i];
        take_time(&events[i].at_ms, first->quarantine_events.items[i].at_ms);
    }
    copy->outcomes.items = outcomes;
    copy->quarantine_events.items = events;
    take_time(&copy->overall.at_ms, first->overall.at_ms);
    take_time(&copy->start_ms, first->start_ms);
    copy->last_ms = first->last_ms;
    copy->revision = first->revision;
}

/* Merging also sorts lists, so records are compared after it. */
static struct status encode_merged(const struct message_record *one,
                                   const struct message_record *other, struct arena *arena,
                                   struct buffer *out)
{
    struct message_record merged;
    message_merge(one, other, arena, &merged);
    merged.tls_absence = (struct slice){0};
    return codec_encode(&message_record_codec, CODEC_TAGS, &merged, out);
}

static bool may_be_first(const struct message_record *first, const struct message_record *record)
{
    return first->mid == record->mid && (record->mid != 0 || first->icid == record->icid) &&
           slice_equal(first->serial, record->serial) &&
           record_form_of(first) == record_form_of(record) &&
           first->supplement == record->supplement && are_near(first->last_ms, record->last_ms) &&
           first->outcomes.count == record->outcomes.count &&
           first->quarantine_events.count == record->quarantine_events.count;
}

/* STATUS_NOT_FOUND if `record` is no copy of `first`. */
static struct status align(struct revision_reader *reader, struct arena *arena,
                           const struct message_record *first, struct message_record *record)
{
    const struct status no_copy = {.code = STATUS_NOT_FOUND};
    if (!may_be_first(first, record) || revision_reader_is_spent(reader)) {
        return no_copy;
    }
    if (first->revision == record->revision && first->start_ms == record->start_ms) {
        return OK;
    }
    struct message_record copy = *record;
    struct buffer before = {0};
    struct buffer after = {0};
    second_copy_take_times(&copy, first, arena);
    record_tls_set_plain(&copy, record_tls_is_plain(record));
    struct status status = encode_merged(first, first, reader->arena, &before);
    status = failed(status) ? status : encode_merged(first, &copy, reader->arena, &after);
    bool is_copy = !failed(status) && slice_equal(buffer_slice(&before), buffer_slice(&after)) &&
                   !failed(message_record_check(&copy));
    reader->read_size += after.size;
    buffer_release(&before);
    buffer_release(&after);
    if (is_copy) {
        *record = copy;
        return OK;
    }
    return status.code == STATUS_NO_MEMORY ? status : no_copy;
}

/* STATUS_NOT_FOUND if `record` is no copy. */
static struct status align_record(struct revision_reader *reader, struct arena *arena,
                                  const struct record_batch *batch, struct message_record *record)
{
    struct status status = {.code = STATUS_NOT_FOUND};
    for (size_t seen = 0; batch != NULL && seen < IN_FLIGHT_MAX; batch = batch->newer) {
        for (size_t i = 0; status.code == STATUS_NOT_FOUND && i < batch->count; i++) {
            const struct message_record *first = &batch->records[i];
            status = first->mid == record->mid ? align(reader, arena, first, record) : status;
        }
        seen += batch->count;
    }
    struct revision_walk walk;
    struct message_record stored;
    revision_walk_init(&walk, reader, record, STORED_MAX);
    walk.query.below = record->revision + SECOND_COPY_SKEW_MAX_MS + 1;
    while (status.code == STATUS_NOT_FOUND && !failed(revision_walk_next(&walk, &stored))) {
        status = align(reader, arena, &stored, record);
    }
    return status;
}

struct status second_copy_align(struct store *store, const struct record_batch *in_flight,
                                struct arena *arena, struct codec_list records,
                                struct record_drafts *drafts)
{
    struct arena scratch = {0};
    struct revision_reader reader = {
        .store = store, .arena = &scratch, .read_size_max = READ_SIZE_MAX};
    struct status status = OK;
    for (size_t i = 0; !failed(status) && i < records.count; i++) {
        struct message_record *record = (struct message_record *)records.items + i;
        /* Many refused connections share ICID 0. An invalid record is refused later. */
        if ((record->mid == 0 && record->icid == 0) || failed(message_record_check(record)) ||
            record_form_of(record)->kind != RECORD_MESSAGE) {
            continue;
        }
        const struct status aligned = align_record(&reader, arena, in_flight, record);
        if (aligned.code != STATUS_NOT_FOUND) {
            record_drafts_drop(drafts, i);
            status = aligned;
        }
    }
    arena_release(&scratch);
    return status;
}
