/*
 * Reading, comparing and subtracting unsigned numbers, such as counts and times.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_NUMBER_H
#define BASE_NUMBER_H

#include <stdint.h>

#include "base/slice.h"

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

/* Move `*rest` past its decimal digits. False, with nothing changed, if there are none or their number exceeds `max`. */
static inline bool scan_number(struct slice *rest, uint64_t max, uint64_t *out)
{
    const char *bytes = rest->data;
    uint64_t number = 0;
    size_t i = 0;
    for (; i < rest->size && bytes[i] >= '0' && bytes[i] <= '9'; i++) {
        uint64_t digit = (uint64_t)(bytes[i] - '0');
        if (number > max / 10 || digit > max - number * 10) {
            return false;
        }
        number = number * 10 + digit;
    }
    if (i == 0) {
        return false;
    }
    *out = number;
    *rest = (struct slice){.data = bytes + i, .size = rest->size - i};
    return true;
}

/* The same for a text that has only digits: no sign and no blank. After false, `*out` is of no use. */
static inline bool number_parse(struct slice text, uint64_t max, uint64_t *out)
{
    return scan_number(&text, max, out) && text.size == 0;
}

#endif
