/*
 * Two lanes of 64 x 64 -> 128 bit multiplications whose halves are folded together, after the
 * construction that wyhash and its kin share: each 16 bytes take one multiplication a lane.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "mix.h"

#include <endian.h>
#include <string.h>

/* Odd, with as many bits set as not: the fractional parts of the square roots of 2, 3, 5, 7, 11,
 * made odd. */
#define MIX_A UINT64_C(0x6a09e667f3bcc909)
#define MIX_B UINT64_C(0xbb67ae8584caa73b)
#define MIX_C UINT64_C(0x3c6ef372fe94f82b)
#define MIX_D UINT64_C(0xa54ff53a5f1d36f1)
#define MIX_E UINT64_C(0x510e527fade682d1)

/* The halves of the product, combined by xor. gcc passes a product that is kept whole through memory, so each half
 * has its own multiplication. */
static uint64_t fold(uint64_t left, uint64_t right)
{
    __extension__ typedef unsigned __int128 wide;
    return left * right ^ (uint64_t)((wide)left * right >> 64U);
}

static void mix_pair(struct mix *mix, uint64_t first, uint64_t second)
{
    mix->lanes[0] = fold(first ^ MIX_A, second ^ mix->lanes[0] ^ MIX_B);
    mix->lanes[1] = fold(second ^ MIX_C, first ^ mix->lanes[1] ^ MIX_D) + MIX_E;
}

/* Little-endian, so that machines of either order agree. */
static uint64_t read_u64(const uint8_t *at)
{
    uint64_t value;
    memcpy(&value, at, sizeof value);
    return le64toh(value);
}

/* Up to 8 bytes, as if zeros followed them. */
static inline uint64_t read_short(const uint8_t *at, size_t size)
{
    if (size >= 4) {
        uint32_t low;
        uint32_t high;
        memcpy(&low, at, sizeof low);
        memcpy(&high, at + size - 4, sizeof high);
        return le32toh(low) | (uint64_t)le32toh(high) << 8 * (size - 4);
    }
    uint64_t value = 0;
    for (size_t i = 0; i < size; i++) {
        value |= (uint64_t)at[i] << 8 * i;
    }
    return value;
}

/* By value, so that the lanes stay in registers. */
static inline struct mix mixed(struct mix mix, struct slice bytes)
{
    const uint8_t *at = bytes.data;
    size_t left = bytes.size;
    for (; left >= 16; left -= 16, at += 16) {
        mix_pair(&mix, read_u64(at), read_u64(at + 8));
    }
    if (left > 8) {
        mix_pair(&mix, read_u64(at), read_short(at + 8, left - 8));
    } else {
        mix_pair(&mix, read_short(at, left), 0);
    }
    mix_pair(&mix, bytes.size, MIX_E); /* Tells "a" from "a" and a zero byte. */
    return mix;
}

void mix_bytes(struct mix *mix, struct slice bytes)
{
    *mix = mixed(*mix, bytes);
}

void mix_u64(struct mix *mix, uint64_t value)
{
    mix_pair(mix, value, MIX_E);
}

void mix_write(const struct mix *mix, uint8_t out[16])
{
    for (size_t i = 0; i < 2; i++) {
        uint64_t lane = htobe64(mix->lanes[i]);
        memcpy(out + 8 * i, &lane, sizeof lane);
    }
}

uint64_t mix_hash(uint64_t seed, struct slice bytes)
{
    struct mix mix = mixed((struct mix){.lanes = {seed, seed ^ MIX_C}}, bytes);
    return fold(mix.lanes[0] ^ MIX_D, mix.lanes[1] ^ MIX_A);
}

__attribute__((flatten)) void mix_hash_each(const struct slice *values, size_t count,
                                            uint64_t *seeds)
{
    for (size_t i = 0; i < count; i++) {
        seeds[i] = mix_hash(seeds[i], values[i]);
    }
}

/* Four strands side by side: each multiplication waits for the one before it in its strand only. */
uint64_t mix_page(uint64_t seed, struct slice bytes)
{
    uint64_t strands[4] = {seed ^ MIX_A, seed ^ MIX_B, seed ^ MIX_C, seed ^ MIX_D};
    const uint8_t *at = bytes.data;
    size_t left = bytes.size;
    for (; left >= 64; left -= 64, at += 64) {
        for (size_t i = 0; i < 4; i++) {
            strands[i] =
                fold(read_u64(at + 16 * i) ^ MIX_E, read_u64(at + 16 * i + 8) ^ strands[i]);
        }
    }
    struct mix mix = {.lanes = {fold(strands[0] ^ MIX_A, strands[1] ^ MIX_B),
                                fold(strands[2] ^ MIX_C, strands[3] ^ MIX_D)}};
    mix_bytes(&mix, (struct slice){.data = at, .size = left});
    mix_u64(&mix, bytes.size);
    return mix.lanes[0] ^ mix.lanes[1];
}
