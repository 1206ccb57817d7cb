/*
 * Counting the bits of words.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_BITS_H
#define BASE_BITS_H

#include <stddef.h>
#include <stdint.h>

/* Not every x86-64 processor has an instruction for this, so __builtin_popcountll() is a call. This
 * is inlined, and loops over it are vectorised. */
static inline uint64_t word_count_bits(uint64_t word)
{
    word -= word >> 1U & UINT64_C(0x5555555555555555);
    word = (word & UINT64_C(0x3333333333333333)) + (word >> 2U & UINT64_C(0x3333333333333333));
    word = (word + (word >> 4U)) & UINT64_C(0x0F0F0F0F0F0F0F0F);
    word += word >> 8U;
    word += word >> 16U;
    return (word + (word >> 32U)) & 0x7FU;
}

/* The bits that are set in both. */
uint64_t bits_count_both(const uint64_t *one, const uint64_t *other, size_t word_count);

/* Clear the bits of `kept` that `other` lacks. Returns how many are left. */
uint64_t bits_keep_both(uint64_t *restrict kept, const uint64_t *restrict other, size_t word_count);

#endif
