/*
 * Comparing and subtracting unsigned numbers, such as counts and times.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_NUMBER_H
#define BASE_NUMBER_H

#include <stdint.h>

static inline uint64_t number_min(uint64_t one, uint64_t other)
{
    return one < other ? one : other;
}

static inline uint64_t number_max(uint64_t one, uint64_t other)
{
    return one > other ? one : other;
}

/* The difference, or 0 if more is taken than there is. */
static inline uint64_t number_minus(uint64_t number, uint64_t taken)
{
    return number > taken ? number - taken : 0;
}

static inline uint64_t number_distance(uint64_t one, uint64_t other)
{
    return one > other ? one - other : other - one;
}

/* -1, 0 or 1, as qsort() wants. */
static inline int number_compare(uint64_t left, uint64_t right)
{
    return (left > right) - (left < right);
}

#endif
