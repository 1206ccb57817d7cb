/*
 * Decompressing one frame of zstd, on any thread.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_DECOMPRESS_H
#define STORE_DECOMPRESS_H

#include "base/slice.h"
#include "base/status.h"

/* STATUS_INVALID unless the frame gives exactly `size` bytes; or STATUS_NO_MEMORY. */
MUST_USE struct status decompress_frame(struct slice frame, void *out, size_t size);

#endif
