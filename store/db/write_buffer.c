/*
 * A ring of records by sequence, and a hash table of them by message.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "write_buffer.h"

#include <assert.h>
#include <stdalign.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "mix.h"

size_t write_buffer_bucket(struct slice identity)
{
    identity.size -= sizeof(uint64_t);
    return mix_hash(0, identity) % WRITE_BUFFER_SLOTS;
}

const struct buffered_record *write_buffer_chain(const struct write_buffer *buffer, size_t bucket)
{
    return buffer == NULL ? NULL : buffer->buckets[bucket];
}

bool write_buffer_has(const struct write_buffer *buffer, size_t bucket, struct slice identity)
{
    const struct buffered_record *record = write_buffer_chain(buffer, bucket);
    while (record != NULL && !slice_equal(record->identity, identity)) {
        record = record->next;
    }
    return record != NULL;
}

const struct buffered_record *write_buffer_get(const struct write_buffer *buffer, uint64_t sequence)
{
    return buffer == NULL || sequence < buffer->first || sequence > buffer->last
               ? NULL
               : buffer->slots[sequence % WRITE_BUFFER_SLOTS];
}

uint64_t write_buffer_next(const struct write_buffer *buffer, uint64_t from)
{
    if (buffer == NULL) {
        return 0;
    }
    for (from = from > buffer->first ? from : buffer->first; from <= buffer->last; from++) {
        if (buffer->slots[from % WRITE_BUFFER_SLOTS] != NULL) {
            return from;
        }
    }
    return 0;
}

uint64_t write_buffer_previous(const struct write_buffer *buffer, uint64_t from)
{
    if (buffer == NULL || buffer->first == 0) {
        return 0;
    }
    for (from = from < buffer->last ? from : buffer->last; from >= buffer->first; from--) {
        if (buffer->slots[from % WRITE_BUFFER_SLOTS] != NULL) {
            return from;
        }
    }
    return 0;
}

static size_t size_of(const struct buffered_record *record)
{
    const size_t alignment = alignof(struct buffered_record);
    return (sizeof *record + record->identity.size + record->row.size + alignment - 1) / alignment *
           alignment;
}

/* Where so many bytes are free in the ring, behind the newest record. SIZE_MAX: nowhere. */
static size_t find_offset(const struct write_buffer *buffer, size_t size)
{
    if (buffer->first == 0) {
        return size <= buffer->size_max ? 0 : SIZE_MAX;
    }
    const struct buffered_record *oldest = buffer->slots[buffer->first % WRITE_BUFFER_SLOTS];
    const struct buffered_record *newest = buffer->slots[buffer->last % WRITE_BUFFER_SLOTS];
    const size_t start = (size_t)((const char *)oldest - buffer->memory);
    const size_t end = (size_t)((const char *)newest - buffer->memory) + size_of(newest);
    const bool has_wrapped = end <= start;
    if (end + size <= (has_wrapped ? start : buffer->size_max)) {
        return end;
    }
    return !has_wrapped && size <= start ? 0 : SIZE_MAX;
}

bool write_buffer_fits(const struct write_buffer *buffer, const struct buffered_record *record)
{
    assert(record->sequence > buffer->last);
    return (buffer->first == 0 || record->sequence - buffer->first < WRITE_BUFFER_SLOTS) &&
           find_offset(buffer, size_of(record)) != SIZE_MAX &&
           buffer->chain_lengths[record->bucket] < WRITE_BUFFER_CHAIN_MAX;
}

bool write_buffer_add(struct write_buffer *buffer, const struct buffered_record *record)
{
    if (buffer->memory == NULL) {
        buffer->memory = alloc_try_bytes(buffer->size_max);
    }
    if (buffer->memory == NULL) {
        return false;
    }
    struct buffered_record *copy = (void *)(buffer->memory + find_offset(buffer, size_of(record)));
    char *bytes = (char *)(copy + 1);
    *copy = *record;
    copy->identity.data = memcpy(bytes, record->identity.data, record->identity.size);
    copy->row.data = memcpy(bytes + record->identity.size, record->row.data, record->row.size);
    copy->next = buffer->buckets[record->bucket];
    buffer->buckets[record->bucket] = copy;
    buffer->chain_lengths[record->bucket]++;
    buffer->slots[record->sequence % WRITE_BUFFER_SLOTS] = copy;
    buffer->first = buffer->first != 0 ? buffer->first : record->sequence;
    buffer->last = record->sequence;
    buffer->size += size_of(record);
    return true;
}

void write_buffer_remove(struct write_buffer *buffer, uint64_t sequence)
{
    struct buffered_record *record = buffer->slots[sequence % WRITE_BUFFER_SLOTS];
    struct buffered_record **link = &buffer->buckets[record->bucket];
    while (*link != record) {
        link = &(*link)->next;
    }
    *link = record->next;
    buffer->chain_lengths[record->bucket]--;
    buffer->slots[sequence % WRITE_BUFFER_SLOTS] = NULL;
    buffer->first = write_buffer_next(buffer, buffer->first);
    buffer->last = write_buffer_previous(buffer, buffer->last);
    buffer->size -= size_of(record);
}

void write_buffer_release(struct write_buffer *buffer)
{
    assert(buffer->first == 0);
    free(buffer->memory);
    buffer->memory = NULL;
}
