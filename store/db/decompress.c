/*
 * A new context asks the processor for its features, which in a virtual machine adds a sixth to the decoding of a
 * block of records. So the last one is kept for any thread; no result depends on it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "decompress.h"

#include <stdatomic.h>
#include <zstd.h>

static ZSTD_DCtx *_Atomic spare_context;

struct status decompress_frame(struct slice frame, void *out, size_t size)
{
    ZSTD_DCtx *context = atomic_exchange(&spare_context, NULL);
    context = context != NULL ? context : ZSTD_createDCtx();
    if (context == NULL) {
        return fail(STATUS_NO_MEMORY, "decompress");
    }
    const size_t written = ZSTD_decompressDCtx(context, out, size, frame.data, frame.size);
    (void)ZSTD_freeDCtx(atomic_exchange(&spare_context, context));
    return written == size ? OK : fail(STATUS_INVALID, "a compressed block does not parse");
}
