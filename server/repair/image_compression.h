/*
 * Reading the image in a snapshot file of format 2 or 3, which is one zstd frame. Blocking.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_IMAGE_COMPRESSION_H
#define SERVER_IMAGE_COMPRESSION_H

#include <stdint.h>

#include "base/slice.h"
#include "base/status.h"

struct ZSTD_DCtx_s;

/* The caller sets `out` and `left`, and zeroes the rest. */
struct image_decompressor {
    int out;       /* -1: only check. */
    uint64_t left; /* Bytes of the image that are still due. */
    struct ZSTD_DCtx_s *context;
    bool is_complete;
};

/* Take the next part. STATUS_CORRUPT if it is no zstd, or gives more than is due. */
MUST_USE struct status image_decompress(struct image_decompressor *decompressor, struct slice part);

/* Release it. STATUS_CORRUPT if something was missing. */
MUST_USE struct status image_decompress_end(struct image_decompressor *decompressor);

#endif
