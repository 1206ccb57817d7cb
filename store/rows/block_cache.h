/*
 * The blocks that were read last, decompressed. One search reads a record up to three times, in
 * transactions of their own.
 *
 * A block is known by its first sequence and the checksum of its frame, so the cache is right for any
 * state. Any thread may call.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_BLOCK_CACHE_H
#define STORE_BLOCK_CACHE_H

#include <pthread.h>

#include "record_block.h"

/* Bytes: some 600 blocks. */
#define BLOCK_CACHE_SIZE_MAX ((size_t)32 << 20U)
#define BLOCK_CACHE_BUCKETS 1024U

/* Begins as zero, with `lock` initialised and `size_max` set. */
struct block_cache {
    pthread_mutex_t lock;
    size_t size_max;
    size_t size;
    struct record_block *buckets[BLOCK_CACHE_BUCKETS];
    /* In the order of their last use. */
    struct record_block *newest;
    struct record_block *oldest;
};

/* NULL if it is not cached. Otherwise the caller holds it. */
struct record_block *block_cache_find(struct block_cache *cache, uint64_t first, uint64_t checksum);

/* The cache takes a decoded block over, and the caller holds it. */
void block_cache_add(struct block_cache *cache, struct record_block *block, uint64_t checksum);

/* The caller holds a decoded block that is not cached. */
void block_cache_bypass(struct record_block *block, uint64_t checksum);

/* The caller holds the block no more. Takes NULL. */
void block_cache_release(struct block_cache *cache, struct record_block *block);

/* Drop the blocks with this checksum, or all. Whoever holds one may go on reading it. */
void block_cache_drop(struct block_cache *cache, uint64_t checksum);
void block_cache_forget(struct block_cache *cache);

#endif
