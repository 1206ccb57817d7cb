/*
 * Compressing stored records (docs/developers/adr/0012-compression.md).
 *
 * Versions of zstd give different bytes for one input, so only the leader compresses. It sends each
 * block in a command, and every replica stores those bytes once it has compared what they hold with
 * its own records. No query can tell a compressed record from a plain one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_COMPRESS_H
#define STORE_COMPRESS_H

#include "base/codec.h"
#include "base/status.h"
#include "store/schema/records.h"

struct store;

/* How far a leader has looked for plain records. Zero begins with the oldest. */
struct compress_position {
    /* No record up to this sequence is looked at. */
    uint64_t passed;
    /* The last sequence that was indexed when there was nothing to do. */
    uint64_t idle_at;
};

/* Copy the records of the next command into the arena, from all that was applied: for the thread that
 * applies. `*out` gets a struct slice for each block, and none if there is nothing to do. Apply their
 * command before asking again. */
MUST_USE struct status store_compress_choose(struct store *store, struct arena *arena,
                                             struct compress_position *position,
                                             struct codec_list *out);

/* Make the command for the chosen blocks, in the arena. On any thread. STATUS_NO_MEMORY. */
MUST_USE struct status store_compress_blocks(struct codec_list chosen, struct arena *arena,
                                             struct records_compress *out);

/* Both steps in one. */
MUST_USE struct status store_compress_work(struct store *store, struct arena *arena,
                                           struct compress_position *position,
                                           struct records_compress *out);

#endif
