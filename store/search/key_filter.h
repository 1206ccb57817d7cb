/*
 * Which search keys some records have, in a few bits each (a Bloom filter). "No" is certain, "yes" is not. Filters
 * live in memory only, and save work: no answer depends on them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_KEY_FILTER_H
#define STORE_KEY_FILTER_H

#include "rows/record_row.h"

struct key_filter {
    uint64_t *words;
    size_t count; /* A power of two. */
    /* The distance from one word of the filter to the next. */
    size_t stride;
};

/* The keys of a query, hashed once. */
struct key_probe {
    size_t count;
    uint64_t hashes[STORE_QUERY_KEYS_MAX];
    uint64_t overflows[STORE_QUERY_KEYS_MAX]; /* With `bare`, what stands in for a loose key. */
    /* Of record_query.older; without one, the key itself. */
    uint64_t olders[STORE_QUERY_KEYS_MAX];
    uint64_t bare;
    const bool *loose;
    /* Of record_query.narrow, and what a record has that is too old for those keys. */
    bool is_narrow[STORE_QUERY_KEYS_MAX];
    uint64_t narrow[STORE_QUERY_KEYS_MAX][STORE_NARROW_KEY_COUNT];
    uint64_t outdated;
};

/* The three bits that a hash sets in its word; they depend on its lowest 18 bits. */
static inline uint64_t key_filter_bits(uint64_t hash)
{
    return UINT64_C(1) << (hash & 63U) | UINT64_C(1) << (hash >> 6U & 63U) |
           UINT64_C(1) << (hash >> 12U & 63U);
}

void key_filter_add(struct key_filter filter, const struct record_row *row);

/* The probe borrows from the query. */
void key_probe_make(const struct record_query *query, struct key_probe *out);

/* False if none of the records fits the query. */
bool key_filter_passes(struct key_filter filter, const struct key_probe *probe);

#endif
