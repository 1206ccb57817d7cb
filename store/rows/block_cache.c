/*
 * A hash table, and a list in the order of use. The cache itself is one holder of each of its blocks,
 * and the last holder frees a block.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "block_cache.h"

#include <stdlib.h>

static struct record_block **bucket_of(struct block_cache *cache, uint64_t checksum)
{
    return &cache->buckets[checksum % BLOCK_CACHE_BUCKETS];
}

static void unlist(struct block_cache *cache, const struct record_block *block)
{
    *(block->newer != NULL ? &block->newer->older : &cache->newest) = block->older;
    *(block->older != NULL ? &block->older->newer : &cache->oldest) = block->newer;
}

static void list_as_newest(struct block_cache *cache, struct record_block *block)
{
    block->newer = NULL;
    block->older = cache->newest;
    *(cache->newest != NULL ? &cache->newest->newer : &cache->oldest) = block;
    cache->newest = block;
}

static void release(struct record_block *block)
{
    if (--block->holders == 0) {
        free(block);
    }
}

/* `link` points to the block within its bucket. */
static void evict(struct block_cache *cache, struct record_block **link)
{
    struct record_block *block = *link;
    *link = block->next_in_bucket;
    unlist(cache, block);
    cache->size -= sizeof *block + block->size;
    release(block);
}

static void shrink(struct block_cache *cache, size_t size_max)
{
    while (cache->size > size_max) {
        struct record_block **link = bucket_of(cache, cache->oldest->checksum);
        while (*link != cache->oldest) {
            link = &(*link)->next_in_bucket;
        }
        evict(cache, link);
    }
}

struct record_block *block_cache_find(struct block_cache *cache, uint64_t first, uint64_t checksum)
{
    (void)pthread_mutex_lock(&cache->lock);
    struct record_block *block = *bucket_of(cache, checksum);
    while (block != NULL && (block->checksum != checksum || block->records.sequences[0] != first)) {
        block = block->next_in_bucket;
    }
    if (block != NULL) {
        block->holders++;
        unlist(cache, block);
        list_as_newest(cache, block);
    }
    (void)pthread_mutex_unlock(&cache->lock);
    return block;
}

void block_cache_add(struct block_cache *cache, struct record_block *block, uint64_t checksum)
{
    (void)pthread_mutex_lock(&cache->lock);
    block->checksum = checksum;
    block->holders = 2;
    block->next_in_bucket = *bucket_of(cache, checksum);
    *bucket_of(cache, checksum) = block;
    list_as_newest(cache, block);
    cache->size += sizeof *block + block->size;
    shrink(cache, cache->size_max);
    (void)pthread_mutex_unlock(&cache->lock);
}

void block_cache_bypass(struct record_block *block, uint64_t checksum)
{
    block->checksum = checksum;
    block->holders = 1;
}

void block_cache_release(struct block_cache *cache, struct record_block *block)
{
    if (block != NULL) {
        (void)pthread_mutex_lock(&cache->lock);
        release(block);
        (void)pthread_mutex_unlock(&cache->lock);
    }
}

void block_cache_drop(struct block_cache *cache, uint64_t checksum)
{
    (void)pthread_mutex_lock(&cache->lock);
    for (struct record_block **link = bucket_of(cache, checksum); *link != NULL;) {
        if ((*link)->checksum == checksum) {
            evict(cache, link);
        } else {
            link = &(*link)->next_in_bucket;
        }
    }
    (void)pthread_mutex_unlock(&cache->lock);
}

void block_cache_forget(struct block_cache *cache)
{
    (void)pthread_mutex_lock(&cache->lock);
    shrink(cache, 0);
    (void)pthread_mutex_unlock(&cache->lock);
}
