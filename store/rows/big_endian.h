/*
 * Big-endian numbers of 0 to 8 bytes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_BIG_ENDIAN_H
#define STORE_BIG_ENDIAN_H

#include <stddef.h>
#include <stdint.h>

static inline uint64_t big_endian_get(const uint8_t *at, size_t size)
{
    uint64_t number = 0;
    for (size_t i = 0; i < size; i++) {
        number = number << 8U | at[i];
    }
    return number;
}

/* Returns the place after the number. */
static inline uint8_t *big_endian_put(uint8_t *at, uint64_t number, size_t size)
{
    for (size_t i = size; i-- > 0; number >>= 8U) {
        at[i] = (uint8_t)number;
    }
    return at + size;
}

#endif
