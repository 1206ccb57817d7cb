/*
 * Segments: the unit in which a selection lays out its sets, and in which summaries are cached.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_SEGMENT_H
#define STORE_SEGMENT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bits.h"

/* Sequences. Reading them all takes some 15 ms. */
#define SEGMENT_SIZE ((uint64_t)16384)
#define SEGMENT_WORDS ((size_t)(SEGMENT_SIZE / 64))

/* Segments that one transaction reads from the index. */
#define SEGMENTS_AT_ONCE ((size_t)64)

struct segment {
    /* One more than a multiple of SEGMENT_SIZE. */
    uint64_t first;
    /* No record of the segment lies outside these times. */
    uint64_t lowest_ms;
    uint64_t highest_ms;
};

/* Bits for the consecutive sequences from `first` to `last`. */
struct bit_range {
    uint64_t *words;
    uint64_t first;
    uint64_t last;
};

/* The sequences of the range from `first` to `last`, without words. */
static inline struct bit_range range_clip(struct bit_range range, uint64_t first, uint64_t last)
{
    return (struct bit_range){.first = first > range.first ? first : range.first,
                              .last = last < range.last ? last : range.last};
}

static inline void bit_set(uint64_t *words, uint64_t bit)
{
    words[bit / 64] |= UINT64_C(1) << bit % 64;
}

/* Take the lowest set bit out of a word that is not 0, and return its number. */
static inline unsigned bit_take(uint64_t *word)
{
    unsigned bit = (unsigned)__builtin_ctzll(*word);
    *word &= *word - 1;
    return bit;
}

static inline uint64_t bits_count(const uint64_t *words, size_t count)
{
    return bits_count_both(words, words, count);
}

static inline bool bits_are_empty(const uint64_t *words, size_t count)
{
    uint64_t any = 0;
    for (size_t i = 0; i < count; i++) {
        any |= words[i];
    }
    return any == 0;
}

#endif
