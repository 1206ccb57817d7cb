/*
 * Batches of records.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "feed_batch.h"

#include <assert.h>

#include "base/text.h"
#include "protocol/record_outcome.h"

/* Not exact: above what the tables need. */
#define VALUES_PER_RECORD 100
#define VALUES_PER_ELEMENT 14

void feed_batch_init(struct feed_batch *batch, size_t count_max)
{
    assert(count_max >= 1 && count_max <= RPC_RECORDS_MAX);
    *batch = (struct feed_batch){.count_max = count_max, .position = UINT64_MAX};
}

void feed_batch_release(struct feed_batch *batch)
{
    arena_release(&batch->arena);
}

void feed_batch_clear(struct feed_batch *batch)
{
    feed_batch_release(batch);
    feed_batch_init(batch, batch->count_max);
}

/* Spam that very many people have released. A delay would need its own revision for the history. */
static bool is_further_release(const struct message_record *record)
{
    bool is =
        record->relations.count == MESSAGE_RELATIONS_MAX &&
        slice_is(record->relations.items[MESSAGE_RELATIONS_MAX - 1].reason, MESSAGE_SPAM_RELEASE);
    for (size_t i = 0; is && i < record->outcomes.count; i++) {
        is = !message_disposition_is(record->outcomes.items[i].disposition, MESSAGE_PENDING);
    }
    return is;
}

/* Each release repeats all recipients and all releases before it, so a batch needs only the last. That takes the place
 * of the earlier one, because the leader must see it before the copies. Any other record goes to the end. */
static size_t place_of(const struct feed_batch *batch, const struct message_record *record)
{
    for (size_t i = is_further_release(record) ? batch->count : 0; i-- > 0;) {
        const struct message_record *earlier = &batch->records[i];
        if (earlier->mid == record->mid && slice_equal(earlier->serial, record->serial)) {
            /* A reader that has forgotten the message in between begins with another copy. */
            const bool is_included =
                is_further_release(earlier) && earlier->start_ms == record->start_ms &&
                earlier->revision < record->revision &&
                earlier->relations.items[0].mid == record->relations.items[0].mid;
            return is_included ? i : batch->count;
        }
    }
    return batch->count;
}

struct status feed_batch_add(struct feed_batch *batch, const struct message_record *record,
                             uint64_t position)
{
    size_t size = 0;
    size_t elements = record->recipients.count + record->verdicts.count +
                      record->attachments.count + record->deliveries.count +
                      record->relations.count + record->observables.count + record->outcomes.count +
                      record->names_raw.count + record->quarantine_events.count +
                      record->passed_on.count;
    size_t values = VALUES_PER_RECORD + elements * VALUES_PER_ELEMENT;
    if (batch->count == batch->count_max) {
        return fail(STATUS_FULL, "batch of %zu records is full", batch->count);
    }
    if (batch->records == NULL) {
        batch->records = arena_alloc(&batch->arena, batch->count_max, sizeof *batch->records);
    }
    batch->records[batch->count] = *record;
    struct status status =
        codec_keep(&message_record_codec, &batch->records[batch->count], &batch->arena, &size);
    if (failed(status)) {
        return status;
    }
    if (batch->count > 0 && (batch->size + size > FEED_BATCH_SIZE_MAX ||
                             batch->values + values > FEED_BATCH_VALUES_MAX)) {
        return fail(STATUS_FULL, "batch of %zu bytes is full", batch->size);
    }
    const size_t place = place_of(batch, record);
    batch->records[place] = batch->records[batch->count];
    batch->included += place < batch->count;
    batch->count += place == batch->count;
    batch->size += size;
    batch->values += values;
    batch->position = position < batch->position ? position : batch->position;
    return OK;
}
