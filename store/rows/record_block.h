/*
 * A block: some records that are compressed together, as one frame of zstd without a dictionary.
 * The frame holds
 *
 *     first sequence 8, count 1; for each record: sequence - first 2, size 4; then the records
 *
 * Numbers are big-endian. The records are as record_row.h has them, but their flags are 0. Their
 * sequences ascend, and lie in one span.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_RECORD_BLOCK_H
#define STORE_RECORD_BLOCK_H

#include "record_row.h"

/* Twice as many would save a sixteenth of the bytes, and double the time to read one record. */
#define BLOCK_RECORDS_MAX 64U

/* Sequences. A rare class of records still fills its blocks within so many. */
#define BLOCK_SPAN ((uint64_t)4096)

/* Bytes, uncompressed. A block of this size takes no further record, so that the largest record
 * keeps it below BLOCK_SIZE_MAX. */
#define BLOCK_SIZE_FULL ((size_t)96 << 10U)

/* The sequence before the first one of this sequence's span. */
static inline uint64_t block_span_base(uint64_t sequence)
{
    return (sequence - 1) / BLOCK_SPAN * BLOCK_SPAN;
}

/* The records of a block. Their bytes are borrowed. */
struct block_records {
    size_t count;
    uint64_t sequences[BLOCK_RECORDS_MAX];
    struct slice stored[BLOCK_RECORDS_MAX];
};

/* A decompressed block. It does not change, and is freed with free(). */
struct record_block {
    /* Each of them parses. */
    struct block_records records;

    /* These belong to block_cache.c. */
    uint64_t checksum;
    size_t holders;
    struct record_block *next_in_bucket;
    struct record_block *newer;
    struct record_block *older;

    size_t size;
    uint8_t bytes[];
};

/* What the frame of at least one record holds, in the arena. STATUS_NO_MEMORY. */
MUST_USE struct status record_block_write(const struct block_records *records, struct arena *arena,
                                          struct slice *out);

/* The frame for those bytes, in the arena. On any thread. STATUS_NO_MEMORY. */
MUST_USE struct status record_block_compress(struct slice plain, struct arena *arena,
                                             struct slice *out);

/* Both steps in one. */
MUST_USE struct status record_block_encode(const struct block_records *records, struct arena *arena,
                                           struct slice *out);

/* STATUS_INVALID if the bytes are no block; STATUS_NO_MEMORY. */
MUST_USE struct status record_block_decode(struct slice frame, struct record_block **out);

/* The record of this sequence, with flags of 0. False if the block has none. */
bool record_block_find(const struct record_block *block, uint64_t sequence, struct record_row *out);

#endif
