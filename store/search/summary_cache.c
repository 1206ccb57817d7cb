/*
 * A hash table of summaries, and a list of them in the order of their last use.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "summary_cache.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"

struct cached_summary {
    /* In its bucket, which is in the order of last use, too. */
    struct cached_summary *next;
    struct cached_summary *newer;
    struct cached_summary *older;
    uint64_t first;
    uint64_t kind;
    uint64_t cover[SEGMENT_WORDS];
    size_t content_size;
    char content[];
};

static struct cached_summary **bucket_of(struct summary_cache *cache, uint64_t first)
{
    return &cache->buckets[first / SEGMENT_SIZE % SUMMARY_BUCKETS];
}

static void link_entry(struct summary_cache *cache, struct cached_summary *entry)
{
    struct cached_summary **bucket = bucket_of(cache, entry->first);
    entry->next = *bucket;
    *bucket = entry;
    entry->newer = NULL;
    entry->older = cache->newest;
    *(cache->newest != NULL ? &cache->newest->newer : &cache->oldest) = entry;
    cache->newest = entry;
    cache->size += sizeof *entry + entry->content_size;
}

static void unlink_entry(struct summary_cache *cache, const struct cached_summary *entry)
{
    struct cached_summary **at = bucket_of(cache, entry->first);
    while (*at != entry) {
        at = &(*at)->next;
    }
    *at = entry->next;
    *(entry == cache->newest ? &cache->newest : &entry->newer->older) = entry->older;
    *(entry == cache->oldest ? &cache->oldest : &entry->older->newer) = entry->newer;
    cache->size -= sizeof *entry + entry->content_size;
}

static void drop_entry(struct summary_cache *cache, struct cached_summary *entry)
{
    unlink_entry(cache, entry);
    free(entry);
}

static bool is_variant(const struct cached_summary *entry, const struct summary *summary)
{
    return entry->first == summary->first && entry->kind == summary->kind;
}

/* In how many records the two differ; UINT64_MAX if the cover has too many of its own. */
static uint64_t distance_of(const uint64_t *cover, const uint64_t *wanted, uint64_t surplus_max)
{
    uint64_t surplus = 0;
    uint64_t distance = 0;
    for (size_t i = 0; i < SEGMENT_WORDS && surplus <= surplus_max; i++) {
        if (cover[i] != wanted[i]) {
            surplus += (uint64_t)__builtin_popcountll(cover[i] & ~wanted[i]);
            distance += (uint64_t)__builtin_popcountll(cover[i] ^ wanted[i]);
        }
    }
    return surplus <= surplus_max ? distance : UINT64_MAX;
}

bool summary_cache_find(struct summary_cache *cache, const uint64_t wanted[SEGMENT_WORDS],
                        uint64_t surplus_max, struct summary *out)
{
    struct cached_summary *best = NULL;
    uint64_t best_distance = UINT64_MAX;
    memset(out->cover, 0, sizeof out->cover);
    buffer_clear(&out->content);
    (void)pthread_mutex_lock(&cache->lock);
    for (struct cached_summary *at = *bucket_of(cache, out->first); at != NULL; at = at->next) {
        uint64_t distance =
            is_variant(at, out) ? distance_of(at->cover, wanted, surplus_max) : UINT64_MAX;
        if (distance < best_distance) {
            best = at;
            best_distance = distance;
        }
    }
    bool found = best != NULL && buffer_append(&out->content, best->content, best->content_size);
    if (found) {
        memcpy(out->cover, best->cover, sizeof out->cover);
        unlink_entry(cache, best);
        link_entry(cache, best);
    }
    (void)pthread_mutex_unlock(&cache->lock);
    return found;
}

static void drop_variants(struct summary_cache *cache, const struct summary *summary,
                          size_t variants_max)
{
    struct cached_summary *last = NULL;
    size_t count = 0;
    for (struct cached_summary *at = *bucket_of(cache, summary->first); at != NULL; at = at->next) {
        if (is_variant(at, summary)) {
            last = at;
            count++;
        }
    }
    if (last != NULL && count >= variants_max) {
        drop_entry(cache, last);
    }
}

void summary_cache_put(struct summary_cache *cache, const struct summary *summary,
                       size_t variants_max)
{
    struct cached_summary *entry = alloc_bytes(sizeof *entry + summary->content.size);
    if (entry == NULL) {
        return;
    }
    entry->first = summary->first;
    entry->kind = summary->kind;
    entry->content_size = summary->content.size;
    memcpy(entry->cover, summary->cover, sizeof entry->cover);
    if (summary->content.size > 0) {
        memcpy(entry->content, summary->content.data, summary->content.size);
    }
    (void)pthread_mutex_lock(&cache->lock);
    if (summary->expired < cache->expired) {
        free(entry);
    } else {
        drop_variants(cache, summary, variants_max);
        link_entry(cache, entry);
    }
    while (cache->size > cache->size_max) {
        drop_entry(cache, cache->oldest);
    }
    (void)pthread_mutex_unlock(&cache->lock);
}

void summary_cache_expire(struct summary_cache *cache, uint64_t sequence, uint64_t expired)
{
    const uint64_t first = (sequence - 1) / SEGMENT_SIZE * SEGMENT_SIZE + 1;
    (void)pthread_mutex_lock(&cache->lock);
    cache->expired = expired;
    for (struct cached_summary *at = *bucket_of(cache, first), *next; at != NULL; at = next) {
        next = at->next;
        if (at->first == first) {
            drop_entry(cache, at);
        }
    }
    (void)pthread_mutex_unlock(&cache->lock);
}

void summary_cache_forget(struct summary_cache *cache)
{
    (void)pthread_mutex_lock(&cache->lock);
    cache->expired = 0;
    while (cache->oldest != NULL) {
        drop_entry(cache, cache->oldest);
    }
    (void)pthread_mutex_unlock(&cache->lock);
}
