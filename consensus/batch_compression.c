/*
 * Compressing and decompressing log entries.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "batch_compression.h"

#include <string.h>
#include <zstd.h>

#include "batch.h"
#include "consensus/consensus.h"
#include "log/wal_format.h"

/* Of a batch with one command. */
#define COUNT_AT 4U
#define FRAME_SIZE_AT 8U
#define HEADER_SIZE 12U
#define ALIGNMENT 8U

/* Each write waits for it. Negative levels leave out the entropy coding of literals. */
#define COMPRESSION_LEVEL (-1)

struct slice batch_compress(struct batch_compression *compression, struct slice batch)
{
    if (batch.size < BATCH_COMPRESSED_SIZE_MIN) {
        return (struct slice){0};
    }
    if (compression->compressor == NULL) {
        compression->compressor = ZSTD_createCCtx();
    }
    const size_t frame_size_max = batch.size - batch.size / 4;
    if (compression->compressor == NULL ||
        !buffer_try_reserve(&compression->output, batch_size(1, frame_size_max))) {
        return (struct slice){0};
    }
    uint8_t *bytes = (uint8_t *)compression->output.data;
    const size_t frame_size =
        ZSTD_compressCCtx(compression->compressor, bytes + HEADER_SIZE, frame_size_max, batch.data,
                          batch.size, COMPRESSION_LEVEL);
    if (ZSTD_isError(frame_size)) {
        return (struct slice){0};
    }
    const size_t end = HEADER_SIZE + frame_size;
    wal_put_u32(bytes, BATCH_VERSION);
    wal_put_u32(bytes + COUNT_AT, 1);
    wal_put_u32(bytes + FRAME_SIZE_AT, (uint32_t)frame_size);
    memset(bytes + end, 0, batch_size(1, frame_size) - end);
    return (struct slice){.data = bytes, .size = batch_size(1, frame_size)};
}

bool batch_is_frame(struct slice command)
{
    return command.size >= sizeof(uint32_t) && wal_get_u32(command.data) == ZSTD_MAGICNUMBER;
}

static bool is_compressed(struct slice entry)
{
    const uint8_t *bytes = entry.data;
    return entry.size > HEADER_SIZE && wal_get_u32(bytes) == BATCH_VERSION &&
           wal_get_u32(bytes + COUNT_AT) == 1 &&
           batch_is_frame((struct slice){bytes + HEADER_SIZE, entry.size - HEADER_SIZE});
}

size_t batch_plain_size(struct slice entry)
{
    if (!is_compressed(entry)) {
        return entry.size;
    }
    /* The codes for "unknown" and "no frame" are above any size. */
    const unsigned long long size = ZSTD_getFrameContentSize(
        (const uint8_t *)entry.data + HEADER_SIZE, entry.size - HEADER_SIZE);
    return size <= batch_size(1, CONSENSUS_COMMAND_SIZE_MAX) ? (size_t)size : 0;
}

/* False unless the entry has one frame and its padding. */
static bool find_frame(struct slice entry, struct slice *out)
{
    static const uint8_t zeros[ALIGNMENT];
    const uint8_t *bytes = entry.data;
    const size_t size = wal_get_u32(bytes + FRAME_SIZE_AT);
    *out = (struct slice){.data = bytes + HEADER_SIZE, .size = size};
    return size < entry.size && batch_size(1, size) == entry.size &&
           memcmp(bytes + HEADER_SIZE + size, zeros, entry.size - HEADER_SIZE - size) == 0 &&
           ZSTD_findFrameCompressedSize(out->data, size) == size;
}

struct status batch_decompress(struct batch_compression *compression, struct slice *entry)
{
    if (!is_compressed(*entry)) {
        return OK;
    }
    const size_t size = batch_plain_size(*entry);
    struct slice frame;
    if (size == 0 || !find_frame(*entry, &frame)) {
        return fail(STATUS_CORRUPT, "compressed batch: not one frame of a valid size");
    }
    if (compression->decompressor == NULL) {
        compression->decompressor = ZSTD_createDCtx();
    }
    if (compression->decompressor == NULL || !buffer_try_reserve(&compression->output, size)) {
        return fail(STATUS_NO_MEMORY, "decompress a batch of %zu bytes", size);
    }
    if (ZSTD_decompressDCtx(compression->decompressor, compression->output.data, size, frame.data,
                            frame.size) != size) {
        return fail(STATUS_CORRUPT, "compressed batch: its frame does not hold %zu bytes", size);
    }
    *entry = (struct slice){.data = compression->output.data, .size = size};
    return OK;
}

void batch_compression_release(struct batch_compression *compression)
{
    (void)ZSTD_freeCCtx(compression->compressor);
    (void)ZSTD_freeDCtx(compression->decompressor);
    buffer_release(&compression->output);
    *compression = (struct batch_compression){0};
}
