/*
 * The newest records of the write transaction, before they are put into LMDB.
 *
 * A record that is compressed before its transaction is committed is spared two insertions and two
 * deletions in B-trees. Buffered sequences are above all in TABLE_RECORD.
 * Replicas differ in what they buffer, so no result may depend on it.
 *
 * The functions that only read take NULL for an empty buffer.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_WRITE_BUFFER_H
#define STORE_WRITE_BUFFER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

#define WRITE_BUFFER_SLOTS 4096U
#define WRITE_BUFFER_SIZE_MAX ((size_t)4 << 20U)

/* Bounds a look-up, whatever ids a sender chooses. */
#define WRITE_BUFFER_CHAIN_MAX 32U

struct buffered_record {
    /* In its bucket. */
    struct buffered_record *next;
    size_t bucket;
    uint64_t sequence;
    /* Its key in TABLE_IDENTITY, which ends with 8 bytes of revision. */
    struct slice identity;
    /* Its value in TABLE_RECORD. */
    struct slice row;
};

struct write_buffer {
    /* A ring of `size_max` bytes, allocated with the first record. */
    char *memory;
    /* Bytes of all records. */
    size_t size;
    size_t size_max;
    /* Of the oldest and the newest record; 0 if there is none. */
    uint64_t first;
    uint64_t last;
    struct buffered_record *slots[WRITE_BUFFER_SLOTS];
    struct buffered_record *buckets[WRITE_BUFFER_SLOTS];
    uint8_t chain_lengths[WRITE_BUFFER_SLOTS];
};

/* All revisions of a message are in one bucket. */
size_t write_buffer_bucket(struct slice identity);

/* The first record in the bucket, or NULL. */
const struct buffered_record *write_buffer_chain(const struct write_buffer *buffer, size_t bucket);

bool write_buffer_has(const struct write_buffer *buffer, size_t bucket, struct slice identity);

/* NULL if it is not buffered. */
const struct buffered_record *write_buffer_get(const struct write_buffer *buffer,
                                               uint64_t sequence);

/* The nearest buffered sequence: at or above `from`, or at or below it. 0: none. */
uint64_t write_buffer_next(const struct write_buffer *buffer, uint64_t from);
uint64_t write_buffer_previous(const struct write_buffer *buffer, uint64_t from);

/* Whether the record can be added. Its sequence must be above the last. */
bool write_buffer_fits(const struct write_buffer *buffer, const struct buffered_record *record);

/* Copy a record that fits. False when memory runs out. */
bool write_buffer_add(struct write_buffer *buffer, const struct buffered_record *record);

/* Remove a record that is buffered. */
void write_buffer_remove(struct write_buffer *buffer, uint64_t sequence);

/* Of a buffer that is empty. */
void write_buffer_release(struct write_buffer *buffer);

#endif
