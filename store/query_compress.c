/*
 * Choosing the records that are compressed next, and making their blocks.
 *
 * A block has records of one class of retention, so that they are deleted together. In the newest
 * span only full blocks are made; the other records wait until the span is complete.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "query_records.h"
#include "rows/record_retention.h"
#include "search/search_index.h"
#include "store/compress.h"
#include "store_state.h"

/* Bytes of records after which a command takes no further block. With the largest block it is still
 * below the 3 MiB of a log entry. */
#define COMMAND_SIZE_FULL ((size_t)2 << 20U)

struct work {
    struct txn *txn;
    struct codec_list *blocks;
    size_t size;
};

struct open_block {
    struct block_records records;
    size_t size;
};

static bool is_full(const struct work *work)
{
    return work->blocks->count == STORE_COMPRESS_BLOCKS_MAX || work->size >= COMMAND_SIZE_FULL ||
           failed(work->txn->status);
}

static void close_block(struct work *work, struct open_block *block)
{
    struct slice *blocks = work->blocks->items;
    if (block->records.count > 0 && !is_full(work)) {
        txn_fail(work->txn, record_block_write(&block->records, work->txn->arena,
                                               &blocks[work->blocks->count++]));
        work->size += block->size;
    }
    block->records.count = 0;
    block->size = 0;
}

/* The first plain record from `*sequence` to `last`. */
static bool read_next(struct txn *txn, uint64_t *sequence, uint64_t last, struct record_row *out)
{
    if (*sequence <= last && record_row_get_plain(txn, *sequence, out)) {
        return true;
    }
    *sequence = record_next_plain(txn, *sequence);
    return *sequence != 0 && *sequence <= last && record_row_get_plain(txn, *sequence, out);
}

/* The plain records from `first` to `last`, which lie in one span. */
static void add_span(struct work *work, uint64_t first, uint64_t last)
{
    struct open_block blocks[RETENTION_CLASS_COUNT] = {0};
    struct record_row row;
    for (uint64_t sequence = first; !is_full(work) && read_next(work->txn, &sequence, last, &row);
         sequence++) {
        struct open_block *block = &blocks[record_retention_class(&row)];
        block->records.sequences[block->records.count] = sequence;
        block->records.stored[block->records.count++] = row.stored;
        block->size += row.stored.size;
        if (block->records.count == BLOCK_RECORDS_MAX || block->size >= BLOCK_SIZE_FULL) {
            close_block(work, block);
        }
    }
    for (size_t i = 0; last % BLOCK_SPAN == 0 && i < RETENTION_CLASS_COUNT; i++) {
        close_block(work, &blocks[i]);
    }
}

static void add_spans(struct work *work, struct compress_position *position, uint64_t last)
{
    const uint64_t trimmed = work->txn->head->export.trimmed;
    position->passed = position->passed > trimmed ? position->passed : trimmed;
    for (;;) {
        const uint64_t first = record_next_plain(work->txn, position->passed + 1);
        if (first == 0 || first > last) {
            return;
        }
        const uint64_t span_last = block_span_base(first) + BLOCK_SPAN;
        add_span(work, first, span_last < last ? span_last : last);
        if (span_last > last || is_full(work)) {
            return;
        }
        position->passed = span_last;
    }
}

struct status store_compress_choose(struct store *store, struct arena *arena,
                                    struct compress_position *position, struct codec_list *out)
{
    struct txn txn;
    struct work work = {.txn = &txn, .blocks = out};
    *out = (struct codec_list){0};
    reader_begin(&txn, store, arena);
    const uint64_t last = search_final_last(&txn);
    if (last != position->idle_at &&
        page_begin(&txn, STORE_COMPRESS_BLOCKS_MAX, sizeof(struct slice), work.blocks)) {
        add_spans(&work, position, last);
        if (out->count == 0 && !failed(txn.status)) {
            position->idle_at = last;
        }
    }
    return reader_end(&txn, store, true, "records");
}

struct status store_compress_blocks(struct codec_list chosen, struct arena *arena,
                                    struct records_compress *out)
{
    const struct slice *plain = chosen.items;
    struct compressed_block *blocks = arena_try_alloc(arena, chosen.count, sizeof *blocks);
    *out = (struct records_compress){0};
    if (blocks == NULL) {
        return fail(STATUS_NO_MEMORY, "compress records");
    }
    for (size_t i = 0; i < chosen.count; i++) {
        const struct status status = record_block_compress(plain[i], arena, &blocks[i].frame);
        if (failed(status)) {
            return status;
        }
    }
    out->blocks = (union list_of_compressed_block){.items = blocks, .count = chosen.count};
    return OK;
}

struct status store_compress_work(struct store *store, struct arena *arena,
                                  struct compress_position *position, struct records_compress *out)
{
    struct codec_list chosen;
    *out = (struct records_compress){0};
    const struct status status = store_compress_choose(store, arena, position, &chosen);
    return failed(status) ? status : store_compress_blocks(chosen, arena, out);
}
