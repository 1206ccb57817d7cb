/*
 * A hash table of summaries, and lists of them in the order of their last use.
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

/* The kinds of one segment are spread over so many buckets, which follow each other. */
#define SEGMENT_BUCKETS 32U

static struct cached_summary **bucket_of(struct summary_cache *cache, uint64_t first, uint64_t kind)
{
    const uint64_t number = first / SEGMENT_SIZE * SEGMENT_BUCKETS + kind % SEGMENT_BUCKETS;
    return &cache->buckets[number % SUMMARY_BUCKETS];
}

static struct summary_list *list_of(struct summary_cache *cache, uint64_t kind)
{
    return (kind & SUMMARY_KIND_EXCERPT) != 0 ? &cache->excerpts : &cache->of_records;
}

static void link_entry(struct summary_cache *cache, struct cached_summary *entry)
{
    struct cached_summary **bucket = bucket_of(cache, entry->first, entry->kind);
    struct summary_list *list = list_of(cache, entry->kind);
    entry->next = *bucket;
    *bucket = entry;
    entry->newer = NULL;
    entry->older = list->newest;
    *(list->newest != NULL ? &list->newest->newer : &list->oldest) = entry;
    list->newest = entry;
    list->size += sizeof *entry + entry->content_size;
}

static void unlink_entry(struct summary_cache *cache, const struct cached_summary *entry)
{
    struct cached_summary **at = bucket_of(cache, entry->first, entry->kind);
    struct summary_list *list = list_of(cache, entry->kind);
    while (*at != entry) {
        at = &(*at)->next;
    }
    *at = entry->next;
    *(entry == list->newest ? &list->newest : &entry->newer->older) = entry->older;
    *(entry == list->oldest ? &list->oldest : &entry->older->newer) = entry->newer;
    list->size -= sizeof *entry + entry->content_size;
}

static void drop_entry(struct summary_cache *cache, struct cached_summary *entry)
{
    unlink_entry(cache, entry);
    free(entry);
}

static void shrink(struct summary_cache *cache, const struct summary_list *list, size_t size_max)
{
    for (struct cached_summary *at = list->oldest, *newer; list->size > size_max; at = newer) {
        newer = at->newer;
        drop_entry(cache, at);
    }
}

/* `entry` may be NULL. */
static bool copy_entry(struct summary_cache *cache, struct cached_summary *entry,
                       struct summary *out)
{
    buffer_clear(&out->content);
    if (entry == NULL || !buffer_try_append(&out->content, entry->content, entry->content_size)) {
        return false;
    }
    memcpy(out->cover, entry->cover, sizeof out->cover);
    unlink_entry(cache, entry);
    link_entry(cache, entry);
    return true;
}

static bool is_variant(const struct cached_summary *entry, const struct summary *summary)
{
    return entry->first == summary->first && entry->kind == summary->kind;
}

/* In how many records the two differ; UINT64_MAX if that is too many. */
static uint64_t distance_of(const uint64_t *cover, const uint64_t *wanted,
                            struct cover_tolerance tolerance)
{
    const uint64_t shared = bits_count_both(cover, wanted, SEGMENT_WORDS);
    const uint64_t surplus = bits_count(cover, SEGMENT_WORDS) - shared;
    const uint64_t lacking = bits_count(wanted, SEGMENT_WORDS) - shared;
    return surplus <= tolerance.surplus_max && lacking <= tolerance.lacking_max ? surplus + lacking
                                                                                : UINT64_MAX;
}

bool summary_cache_find(struct summary_cache *cache, const uint64_t wanted[SEGMENT_WORDS],
                        struct cover_tolerance tolerance, struct summary *out)
{
    struct cached_summary *best = NULL;
    uint64_t best_distance = UINT64_MAX;
    memset(out->cover, 0, sizeof out->cover);
    (void)pthread_mutex_lock(&cache->lock);
    for (struct cached_summary *at = *bucket_of(cache, out->first, out->kind); at != NULL;
         at = at->next) {
        uint64_t distance =
            is_variant(at, out) ? distance_of(at->cover, wanted, tolerance) : UINT64_MAX;
        if (distance < best_distance) {
            best = at;
            best_distance = distance;
        }
    }
    const bool found = copy_entry(cache, best, out);
    (void)pthread_mutex_unlock(&cache->lock);
    return found;
}

static struct cached_summary *find_any(struct summary_cache *cache, uint64_t first, uint64_t kind)
{
    struct cached_summary *at = *bucket_of(cache, first, kind);
    while (at != NULL && (at->first != first || at->kind != kind)) {
        at = at->next;
    }
    return at;
}

bool summary_cache_has(struct summary_cache *cache, uint64_t first, uint64_t kind)
{
    (void)pthread_mutex_lock(&cache->lock);
    const bool found = find_any(cache, first, kind) != NULL;
    (void)pthread_mutex_unlock(&cache->lock);
    return found;
}

bool summary_cache_get(struct summary_cache *cache, struct summary *out)
{
    (void)pthread_mutex_lock(&cache->lock);
    const bool found = copy_entry(cache, find_any(cache, out->first, out->kind), out);
    (void)pthread_mutex_unlock(&cache->lock);
    return found;
}

static void drop_variants(struct summary_cache *cache, const struct summary *summary,
                          size_t variants_max)
{
    struct cached_summary *last = NULL;
    size_t count = 0;
    for (struct cached_summary *at = *bucket_of(cache, summary->first, summary->kind); at != NULL;
         at = at->next) {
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
    const struct summary_list *list = list_of(cache, summary->kind);
    struct cached_summary *entry = alloc_try_bytes(sizeof *entry + summary->content.size);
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
    if (summary->expired < cache->expired || summary->first + SEGMENT_SIZE - 1 <= cache->trimmed ||
        (summary->kind != SUMMARY_KIND_REVISIONS && summary->generation < cache->generation)) {
        free(entry);
    } else {
        drop_variants(cache, summary, variants_max);
        link_entry(cache, entry);
    }
    shrink(cache, list, list->size_max);
    (void)pthread_mutex_unlock(&cache->lock);
}

/* Drop the segment's summaries that share a bucket with this kind. */
static void drop_kinds(struct summary_cache *cache, uint64_t first, uint64_t kind)
{
    for (struct cached_summary *at = *bucket_of(cache, first, kind), *next; at != NULL; at = next) {
        next = at->next;
        if (at->first == first) {
            drop_entry(cache, at);
        }
    }
}

static void drop_segment(struct summary_cache *cache, uint64_t sequence)
{
    for (uint64_t kind = 0; kind < SEGMENT_BUCKETS; kind++) {
        drop_kinds(cache, (sequence - 1) / SEGMENT_SIZE * SEGMENT_SIZE + 1, kind);
    }
}

void summary_cache_expire(struct summary_cache *cache, uint64_t sequence, uint64_t expired)
{
    (void)pthread_mutex_lock(&cache->lock);
    cache->expired = expired;
    drop_segment(cache, sequence);
    (void)pthread_mutex_unlock(&cache->lock);
}

void summary_cache_trim(struct summary_cache *cache, uint64_t sequence)
{
    (void)pthread_mutex_lock(&cache->lock);
    cache->trimmed = sequence;
    drop_segment(cache, sequence);
    (void)pthread_mutex_unlock(&cache->lock);
}

void summary_cache_renew(struct summary_cache *cache, uint64_t generation)
{
    (void)pthread_mutex_lock(&cache->lock);
    cache->generation = generation;
    shrink(cache, &cache->of_records, 0);
    shrink(cache, &cache->excerpts, 0);
    (void)pthread_mutex_unlock(&cache->lock);
}

void summary_cache_forget(struct summary_cache *cache)
{
    (void)pthread_mutex_lock(&cache->lock);
    cache->generation = 0;
    cache->expired = 0;
    cache->trimmed = 0;
    shrink(cache, &cache->of_records, 0);
    shrink(cache, &cache->excerpts, 0);
    (void)pthread_mutex_unlock(&cache->lock);
}
