/*
 * The leader compresses the stored records, oldest first: one records_compress at a time, and the next
 * as soon as that is applied (store/compress.h). Where it stands is not replicated, because a new
 * leader finds the first plain record with one look.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_COMPRESSOR_H
#define SERVER_COMPRESSOR_H

#include <stdbool.h>

#include "store/compress.h"

struct daemon;

/* Zero-initialised is ready. */
struct compressor {
    bool is_proposing;
    struct compress_position position;
    /* Monotonic: nothing is proposed before the first, and the position is zero again at the second. */
    uint64_t next_at_ms;
    uint64_t rewind_at_ms;
};

/* With every tick, and after entries were applied. */
void compressor_step(struct compressor *compressor, struct daemon *daemon);

#endif
