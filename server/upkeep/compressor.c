/*
 * Making records_compress.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "compressor.h"

#include "base/clock.h"

/* A block that loses a record to anything but records_delete is stored plain again. */
#define REWIND_MS 600000

/* Well below the default flush_delay_ms: most records then reach LMDB's file compressed. */
#define GATHER_MS 25

struct status compressor_choose(struct compressor *compressor, struct store *store,
                                struct arena *arena)
{
    struct codec_list *chosen = &compressor->chosen;
    const uint64_t now_ms = clock_monotonic_ms();
    if (now_ms >= compressor->rewind_at_ms) {
        compressor_rewind(compressor);
        compressor->rewind_at_ms = now_ms + REWIND_MS;
    }
    const struct status status = store_compress_choose(store, arena, &compressor->position, chosen);
    const bool has_caught_up = chosen->count < STORE_COMPRESS_BLOCKS_MAX;
    compressor->gather_until_ms = has_caught_up ? now_ms + GATHER_MS : 0;
    return failed(status) || chosen->count > 0 ? status : (struct status){.code = STATUS_NOT_FOUND};
}

struct status compressor_work(struct compressor *compressor, struct arena *arena)
{
    return store_compress_blocks(compressor->chosen, arena, &compressor->command);
}

void compressor_rewind(struct compressor *compressor)
{
    compressor->position = (struct compress_position){0};
}
