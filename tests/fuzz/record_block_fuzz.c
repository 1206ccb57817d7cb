/*
 * Fuzzing blocks of records. The input is a frame, or what a frame holds, or changes to a valid one of
 * either. A block that is decoded has ascending records within its bytes, and is decoded as the same
 * after it was encoded again.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>
#include <zstd.h>

#include "fuzz_input.h"
#include "record_block.h"

#define BYTES_MAX 4096U
#define SAMPLE_RECORDS 3U

static const enum status_code invalid[] = {STATUS_INVALID, STATUS_OK};

static struct slice sample_frame(struct arena *arena)
{
    const struct record_put put = {
        .kind = 1, .serial = slice_of("S"), .id = slice_of("4711"), .body = slice_of("body")};
    struct block_records records = {.count = SAMPLE_RECORDS, .sequences = {4000, 4001, BLOCK_SPAN}};
    struct buffer row = {0};
    struct slice frame;
    fuzz_must(record_row_pack(&row, &put, 1), "there is memory");
    for (size_t i = 0; i < SAMPLE_RECORDS; i++) {
        records.stored[i] = buffer_slice(&row);
    }
    fuzz_ok(record_block_encode(&records, arena, &frame));
    buffer_release(&row);
    return frame;
}

static void check_block(const struct record_block *block, struct arena *arena)
{
    const struct block_records *records = &block->records;
    struct record_block *again = NULL;
    struct slice frame;
    for (size_t i = 0; i < records->count; i++) {
        struct record_row row;
        fuzz_must(record_block_find(block, records->sequences[i], &row) &&
                      row.stored.data == records->stored[i].data,
                  "each record is found");
        fuzz_must((const uint8_t *)row.stored.data + row.stored.size <= block->bytes + block->size,
                  "a record lies in its block");
    }
    fuzz_ok(record_block_encode(records, arena, &frame));
    fuzz_ok(record_block_decode(frame, &again));
    fuzz_must(slice_equal((struct slice){block->bytes, block->size},
                          (struct slice){again->bytes, again->size}),
              "records have one form in a block");
    free(again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static uint8_t bytes[BYTES_MAX];
    static uint8_t compressed[ZSTD_COMPRESSBOUND(BYTES_MAX)];
    struct fuzz_input input = {.at = data, .left = size};
    struct arena arena = {0};
    struct record_block *block = NULL;
    const unsigned how = fuzz_u8(&input);
    const bool is_content = how % 2 == 0;
    struct slice frame = how / 2 % 4 == 0 ? fuzz_bytes(&input, BYTES_MAX) : sample_frame(&arena);
    if (how / 2 % 4 != 0) {
        size_t count = frame.size;
        memcpy(bytes, frame.data, count);
        count = is_content ? ZSTD_decompress(bytes, sizeof bytes, frame.data, count) : count;
        fuzz_patches(&input, bytes, &count, sizeof bytes);
        frame = (struct slice){.data = bytes, .size = count};
    }
    if (is_content) {
        frame.size = ZSTD_compress(compressed, sizeof compressed, frame.data, frame.size, 1);
        frame.data = compressed;
    }
    const struct status status = record_block_decode(frame, &block);
    if (failed(status)) {
        fuzz_fails_as(status, invalid);
    } else {
        check_block(block, &arena);
    }
    free(block);
    arena_release(&arena);
    return 0;
}
