/*
 * What selections have learned by reading records, kept in memory for later selections.
 *
 * A summary says which records of one segment it covers. A stored record does not change, so a
 * summary never becomes wrong: its reader compares the cover with the records that it wants, and
 * reads the rest. No answer depends on what is cached. Any thread may call.
 *
 * An excerpt (index_excerpt.h) is a summary of the index instead. Making one takes a hundredth of
 * the time, so excerpts have their own room, and never push other summaries out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SUMMARY_CACHE_H
#define STORE_SUMMARY_CACHE_H

#include <pthread.h>

#include "base/slice.h"
#include "segment.h"

/* Bytes. Beyond it the summaries that were used least recently are dropped. */
#define SUMMARY_CACHE_SIZE_MAX ((size_t)256 << 20U)
#define SUMMARY_EXCERPTS_SIZE_MAX ((size_t)64 << 20U)
#define SUMMARY_BUCKETS 32768U

/* Of one segment and kind: for several directions, appliances and edges of windows. */
#define SUMMARY_VARIANTS_MAX 32U

/* Summaries of values have the kind of their keys. No key has kind 0. */
#define SUMMARY_KIND_REVISIONS 0U
/* Set in the kind of each excerpt. */
#define SUMMARY_KIND_EXCERPT (UINT64_C(1) << 63U)

struct summary {
    /* The segment's first sequence. */
    uint64_t first;
    uint64_t kind;
    uint64_t cover[SEGMENT_WORDS];
    /* For summary_cache_put(): the count of expired records in the state that it was made from. */
    uint64_t expired;
    /* Likewise search_state.generation, unless it is of SUMMARY_KIND_REVISIONS, which has no keys. */
    uint64_t generation;
    /* The owner of the summary releases it. */
    struct buffer content;
};

struct summary_list {
    size_t size_max;
    size_t size;
    /* In the order of their last use. */
    struct cached_summary *newest;
    struct cached_summary *oldest;
};

/* Begins as zero, with `lock` initialised and each `size_max` set. */
struct summary_cache {
    pthread_mutex_t lock;
    struct summary_list of_records;
    struct summary_list excerpts;
    /* A summary of an earlier state may have values of deleted records, and is not kept. */
    uint64_t expired;
    uint64_t trimmed;
    uint64_t generation;
    struct cached_summary *buckets[SUMMARY_BUCKETS];
};

/* In how many records a cover may differ from those that are wanted. */
struct cover_tolerance {
    uint64_t surplus_max;
    uint64_t lacking_max;
};

/* Among the summaries of `out`'s segment and kind within the tolerance, copy the closest one to
 * `out`. False, with an empty cover and content, if there is none or memory runs out. */
bool summary_cache_find(struct summary_cache *cache, const uint64_t wanted[SEGMENT_WORDS],
                        struct cover_tolerance tolerance, struct summary *out);

/* Copy the summary of `out`'s segment and kind, of which there is at most one. False if there is
 * none or memory runs out; the cover is then untouched. */
bool summary_cache_get(struct summary_cache *cache, struct summary *out);

bool summary_cache_has(struct summary_cache *cache, uint64_t first, uint64_t kind);

/* Keep a copy, if there is memory. At most `variants_max` of one segment and kind are kept. */
void summary_cache_put(struct summary_cache *cache, const struct summary *summary,
                       size_t variants_max);

/* Drop the summaries of this sequence's segment, because records of it were deleted: `expired` in all so far. */
void summary_cache_expire(struct summary_cache *cache, uint64_t sequence, uint64_t expired);

/* The same, because all up to this sequence was trimmed. */
void summary_cache_trim(struct summary_cache *cache, uint64_t sequence);

/* Drop all, because index_rekey begins this generation. */
void summary_cache_renew(struct summary_cache *cache, uint64_t generation);

/* When the store gets another state. */
void summary_cache_forget(struct summary_cache *cache);

#endif
