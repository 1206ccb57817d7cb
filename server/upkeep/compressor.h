/*
 * The leader compresses the stored records, oldest first: one records_compress at a time, and the next
 * as soon as that is applied (store/compress.h). Where it stands is not replicated, because a new
 * leader finds the first plain record with one look.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_COMPRESSOR_H
#define SERVER_COMPRESSOR_H

#include "store/compress.h"

/* Zero-initialised is ready. */
struct compressor {
    struct compress_position position;
    /* Monotonic. */
    uint64_t rewind_at_ms;
    /* Monotonic. Until then, another command would be small. */
    uint64_t gather_until_ms;
};

/* The next command, in `arena`. STATUS_NOT_FOUND if none is due. */
MUST_USE struct status compressor_next(struct compressor *compressor, struct store *store,
                                       struct arena *arena, struct records_compress *out);

/* Begin again with the oldest plain record. */
void compressor_rewind(struct compressor *compressor);

#endif
