/*
 * Encoding and decoding blocks.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "record_block.h"

#include <assert.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <zstd.h>

#include "base/alloc.h"
#include "big_endian.h"
#include "db/decompress.h"

#define HEADER_SIZE 9U
#define PLACE_SIZE 6U

/* Level 3 saves less than a hundredth of the bytes and takes a third longer. Level 1 costs a thirtieth more bytes. */
#define COMPRESSION_LEVEL 2

_Static_assert(HEADER_SIZE + BLOCK_RECORDS_MAX * PLACE_SIZE + BLOCK_SIZE_FULL +
                       (size_t)2 * STORE_RECORD_SIZE_MAX + STORE_KEYS_SIZE_MAX <=
                   BLOCK_SIZE_MAX,
               "any record fits into a block that is not full");

/* Kept for the reason that db/decompress.c gives. */
static ZSTD_CCtx *_Atomic spare_compressor;

static ZSTD_CCtx *take_compressor(void)
{
    ZSTD_CCtx *context = atomic_exchange(&spare_compressor, NULL);
    return context != NULL ? context : ZSTD_createCCtx();
}

struct status record_block_write(const struct block_records *records, struct arena *arena,
                                 struct slice *out)
{
    assert(records->count > 0 && records->count <= BLOCK_RECORDS_MAX);
    size_t size = HEADER_SIZE + records->count * PLACE_SIZE;
    for (size_t i = 0; i < records->count; i++) {
        size += records->stored[i].size;
    }
    uint8_t *at = arena_try_alloc(arena, size, 1);
    if (at == NULL) {
        return fail(STATUS_NO_MEMORY, "compress records");
    }
    *out = (struct slice){.data = at, .size = size};
    at = big_endian_put(at, records->sequences[0], 8);
    at = big_endian_put(at, records->count, 1);
    for (size_t i = 0; i < records->count; i++) {
        at = big_endian_put(at, records->sequences[i] - records->sequences[0], 2);
        at = big_endian_put(at, records->stored[i].size, 4);
    }
    for (size_t i = 0; i < records->count; i++) {
        memcpy(at, records->stored[i].data, records->stored[i].size);
        /* The flags. */
        at[0] = 0;
        at += records->stored[i].size;
    }
    return OK;
}

struct status record_block_compress(struct slice plain, struct arena *arena, struct slice *out)
{
    struct buffer frame = {0};
    *out = (struct slice){0};
    ZSTD_CCtx *context = take_compressor();
    if (context != NULL && buffer_try_reserve(&frame, ZSTD_compressBound(plain.size))) {
        /* With that much room, it fails only for want of memory. */
        frame.size = ZSTD_compressCCtx(context, frame.data, frame.capacity, plain.data, plain.size,
                                       COMPRESSION_LEVEL);
        if (!ZSTD_isError(frame.size)) {
            *out = arena_try_copy(arena, buffer_slice(&frame));
        }
    }
    (void)ZSTD_freeCCtx(atomic_exchange(&spare_compressor, context));
    buffer_release(&frame);
    return out->data != NULL ? OK : fail(STATUS_NO_MEMORY, "compress records");
}

struct status record_block_encode(const struct block_records *records, struct arena *arena,
                                  struct slice *out)
{
    struct arena scratch = {0};
    struct slice plain = {0};
    *out = (struct slice){0};
    struct status status = record_block_write(records, &scratch, &plain);
    if (!failed(status)) {
        status = record_block_compress(plain, arena, out);
    }
    arena_release(&scratch);
    return status;
}

static bool is_record(struct slice stored)
{
    struct record_row row;
    return record_row_parse(stored, &row) && row.flags == 0;
}

static bool parse(struct record_block *block)
{
    struct block_records *records = &block->records;
    const uint64_t first = big_endian_get(block->bytes, 8);
    records->count = block->bytes[8];
    size_t at = HEADER_SIZE + records->count * PLACE_SIZE;
    if (first == 0 || records->count == 0 || records->count > BLOCK_RECORDS_MAX ||
        at > block->size) {
        return false;
    }
    for (size_t i = 0; i < records->count; i++) {
        const uint8_t *place = block->bytes + HEADER_SIZE + i * PLACE_SIZE;
        const uint64_t sequence = first + big_endian_get(place, 2);
        const struct slice stored = {.data = block->bytes + at,
                                     .size = (size_t)big_endian_get(place + 2, 4)};
        const bool ascends = i == 0 ? sequence == first : sequence > records->sequences[i - 1];
        if (!ascends || block_span_base(sequence) != block_span_base(first) ||
            stored.size > block->size - at || !is_record(stored)) {
            return false;
        }
        records->sequences[i] = sequence;
        records->stored[i] = stored;
        at += stored.size;
    }
    return at == block->size;
}

struct status record_block_decode(struct slice frame, struct record_block **out)
{
    /* The codes for "unknown" and "no frame" are above any size. */
    const unsigned long long size = ZSTD_getFrameContentSize(frame.data, frame.size);
    if (size <= HEADER_SIZE || size > BLOCK_SIZE_MAX ||
        ZSTD_findFrameCompressedSize(frame.data, frame.size) != frame.size) {
        return fail(STATUS_INVALID, "a block of records is not one frame of a valid size");
    }
    struct record_block *block = alloc_try_bytes(sizeof *block + (size_t)size);
    if (block == NULL) {
        return fail(STATUS_NO_MEMORY, "decompress records");
    }
    *block = (struct record_block){.size = (size_t)size};
    const struct status status = decompress_frame(frame, block->bytes, block->size);
    if (failed(status) || !parse(block)) {
        free(block);
        return failed(status) ? status : fail(STATUS_INVALID, "a block of records does not parse");
    }
    *out = block;
    return OK;
}

bool record_block_find(const struct record_block *block, uint64_t sequence, struct record_row *out)
{
    const struct block_records *records = &block->records;
    size_t at = 0;
    for (size_t step = BLOCK_RECORDS_MAX / 2; step > 0; step /= 2) {
        at += at + step < records->count && records->sequences[at + step] <= sequence ? step : 0;
    }
    return records->sequences[at] == sequence && record_row_parse(records->stored[at], out);
}
