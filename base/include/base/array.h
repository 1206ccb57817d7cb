/*
 * The length of an array, and searching and sorting arrays of texts and of numbers.
 * An empty array may be NULL.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef BASE_ARRAY_H
#define BASE_ARRAY_H

#include "base/number.h"
#include "base/text.h"

/* The number of items. The compiler refuses a pointer (-Wsizeof-pointer-div). */
#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static inline bool slices_have(const struct slice *items, size_t count, struct slice text)
{
    for (size_t i = 0; i < count; i++) {
        if (slice_equal(items[i], text)) {
            return true;
        }
    }
    return false;
}

static inline bool slices_have_caseless(const struct slice *items, size_t count, struct slice text)
{
    for (size_t i = 0; i < count; i++) {
        if (slice_equal_caseless(items[i], text)) {
            return true;
        }
    }
    return false;
}

static inline bool texts_have(const char *const *items, size_t count, struct slice text)
{
    for (size_t i = 0; i < count; i++) {
        if (slice_is(text, items[i])) {
            return true;
        }
    }
    return false;
}

static inline bool numbers_have(const uint64_t *items, size_t count, uint64_t number)
{
    for (size_t i = 0; i < count; i++) {
        if (items[i] == number) {
            return true;
        }
    }
    return false;
}

/* With this, qsort() puts slices, or structs that begin with one, in ascending order. */
static inline int slices_order(const void *left, const void *right)
{
    return slice_compare(*(const struct slice *)left, *(const struct slice *)right);
}

/* The same for uint64_t. */
static inline int numbers_order(const void *left, const void *right)
{
    return number_compare(*(const uint64_t *)left, *(const uint64_t *)right);
}

#endif
