/*
 * Counting the bits of large sets, by the processor's instruction where it has one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/bits.h"

/* With a rare key, most pieces of this size are empty, and need no counting. */
#define PIECE_WORDS 64U

#if defined(__x86_64__)
__attribute__((target("popcnt"))) static uint64_t
count_by_instruction(const uint64_t *one, const uint64_t *other, size_t word_count)
{
    uint64_t count = 0;
#pragma GCC unroll 4
    for (size_t i = 0; i < word_count; i++) {
        count += (uint64_t)__builtin_popcountll(one[i] & other[i]);
    }
    return count;
}
#endif

uint64_t bits_count_both(const uint64_t *one, const uint64_t *other, size_t word_count)
{
#if defined(__x86_64__)
    if (__builtin_cpu_supports("popcnt")) {
        return count_by_instruction(one, other, word_count);
    }
#endif
    uint64_t count = 0;
    for (size_t i = 0; i < word_count; i++) {
        count += word_count_bits(one[i] & other[i]);
    }
    return count;
}

uint64_t bits_keep_both(uint64_t *restrict kept, const uint64_t *restrict other, size_t word_count)
{
    uint64_t count = 0;
    for (size_t first = 0; first < word_count; first += PIECE_WORDS) {
        const size_t size = word_count - first < PIECE_WORDS ? word_count - first : PIECE_WORDS;
        uint64_t any = 0;
        for (size_t i = first; i < first + size; i++) {
            kept[i] &= other[i];
            any |= kept[i];
        }
        count += any != 0 ? bits_count_both(kept + first, kept + first, size) : 0;
    }
    return count;
}
