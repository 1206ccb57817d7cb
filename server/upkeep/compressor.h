/*
 * The leader compresses the stored records, oldest first: one records_compress at a time, and the next
 * as soon as that is applied (store/compress.h). Where it stands is not replicated, because a new
 * leader finds the first plain record with one look.
 *
 * The loop copies the records, and a worker thread compresses the copies. If a record is deleted
 * meanwhile, every replica leaves its block out.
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
    /* Of one turn, and in its arena. The worker thread uses only these. */
    struct codec_list chosen;
    struct records_compress command;
};

/* On the loop: set `chosen`. STATUS_NOT_FOUND if no command is due. */
MUST_USE struct status compressor_choose(struct compressor *compressor, struct store *store,
                                         struct arena *arena);

/* On any thread: set `command`. */
MUST_USE struct status compressor_work(struct compressor *compressor, struct arena *arena);

/* Begin again with the oldest plain record. */
void compressor_rewind(struct compressor *compressor);

#endif
