/*
 * Compressed log entries. A large batch (batch.h) is encrypted and sent once for each member, and each
 * writes and syncs it. That costs more than to compress it.
 *
 * A compressed entry is itself a batch, whose only command is one zstd frame with its content size.
 * A new version of the batch would make an older release take its data for damaged; for a command
 * that it does not know, it stops and asks to be upgraded.
 *
 * Limits on work count an entry by batch_plain_size(), so they do not depend on how well it compresses.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BATCH_COMPRESSION_H
#define BATCH_COMPRESSION_H

#include "base/slice.h"

/* Smaller batches fit one TLS record, so there is little to save. */
#define BATCH_COMPRESSED_SIZE_MIN ((size_t)16 << 10U)

/* What is kept from one entry to the next. Zero-initialised is ready. */
struct batch_compression {
    struct ZSTD_CCtx_s *compressor;
    struct ZSTD_DCtx_s *decompressor;
    struct buffer output;
};

/* Whether a command begins like a frame. Such a command cannot be proposed. */
bool batch_is_frame(struct slice command);

/* The compressed entry, valid until the next call. Empty if it is not worth it, or memory runs out. */
struct slice batch_compress(struct batch_compression *compression, struct slice batch);

/* If `*entry` is compressed, replace it by its batch, which is valid until the next call.
 * STATUS_CORRUPT or STATUS_NO_MEMORY. */
MUST_USE struct status batch_decompress(struct batch_compression *compression, struct slice *entry);

/* The size that any entry has, or says that it has, without compression; 0 if that is invalid. */
size_t batch_plain_size(struct slice entry);

void batch_compression_release(struct batch_compression *compression);

#endif
