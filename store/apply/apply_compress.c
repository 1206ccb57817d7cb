/*
 * Replacing plain records by the blocks that the leader made of them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>

#include "apply.h"
#include "rows/identity_pages.h"
#include "rows/record_store.h"
#include "search/search_index.h"
#include "store/refusal.h"

/* The decoded block, for the caller to free, if it has replaced its records. Otherwise NULL. */
static struct record_block *take_block(struct txn *txn, struct slice frame, uint64_t last)
{
    struct record_block *block = NULL;
    const struct status status = record_block_decode(frame, &block);
    if (failed(status)) {
        if (status.code != STATUS_INVALID) {
            txn_fail(txn, status);
        }
        return NULL;
    }
    const struct block_records *records = &block->records;
    if (records->sequences[0] <= txn->head->export.trimmed ||
        records->sequences[records->count - 1] > last ||
        !record_replace_by_block(txn, frame, records)) {
        free(block);
        return NULL;
    }
    return block;
}

enum refusal apply_records_compress(struct apply *apply, const struct records_compress *compress)
{
    const uint64_t last = search_final_last(apply->txn);
    struct buffer identities = {0};
    identity_pages_reserve(apply->txn, compress->blocks.count, &identities);
    /* One block at a time: all together would not fit the processor's cache. */
    for (size_t i = 0; i < compress->blocks.count && !failed(apply->txn->status); i++) {
        struct record_block *block = take_block(apply->txn, compress->blocks.items[i].frame, last);
        if (block != NULL) {
            identity_pages_list(apply->txn, block, &identities);
            apply->value += (uint32_t)block->records.count;
            free(block);
        }
    }
    identity_pages_add(apply->txn, &identities);
    return REFUSAL_NONE;
}
