/*
 * Keys and packed numbers of the search index.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_row.h"

#include <endian.h>
#include <string.h>

struct slice search_row_pair(uint64_t first, uint64_t second, uint64_t storage[2])
{
    storage[0] = htobe64(first);
    storage[1] = htobe64(second);
    return (struct slice){.data = storage, .size = 2 * sizeof *storage};
}

bool search_row_words(struct slice key, uint64_t out[2])
{
    if (key.size != 2 * sizeof *out) {
        return false;
    }
    memcpy(out, key.data, key.size);
    out[0] = be64toh(out[0]);
    out[1] = be64toh(out[1]);
    return true;
}

uint64_t search_row_seam(struct txn *txn, uint64_t run)
{
    uint64_t key;
    uint64_t words[2];
    struct slice stored;
    const uint64_t word = search_row_word(SEARCH_ROW_STATE, SEARCH_STATE_SEAM);
    const bool is_purged = txn_get(txn, TABLE_SEARCH, u64_key(word, &key), &stored) &&
                           search_row_words(stored, words) && words[0] == run;
    return is_purged ? words[1] : 0;
}

bool numbers_parse(struct slice bytes, struct numbers *out)
{
    const uint8_t *at = bytes.data;
    if (bytes.size <= NUMBERS_HEADER_SIZE || at[0] == 0 || at[0] > sizeof(uint64_t) ||
        (bytes.size - NUMBERS_HEADER_SIZE) % at[0] != 0) {
        return false;
    }
    uint64_t lowest;
    memcpy(&lowest, at + 1, sizeof lowest);
    *out = (struct numbers){
        .lowest = be64toh(lowest),
        .mask = UINT64_MAX >> (64 - 8U * at[0]),
        .width = at[0],
        .count = (bytes.size - NUMBERS_HEADER_SIZE) / at[0],
        .differences = at + NUMBERS_HEADER_SIZE,
    };
    return true;
}

size_t numbers_below(const struct numbers *numbers, uint64_t number)
{
    size_t low = 0;
    size_t high = numbers->count;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (numbers_get(numbers, middle) < number) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

size_t numbers_width(uint64_t difference)
{
    return difference == 0 ? 1 : 8 - (size_t)__builtin_clzll(difference) / 8;
}

bool numbers_append(struct buffer *out, const uint64_t *numbers, size_t count, uint64_t lowest,
                    size_t width)
{
    size_t size = NUMBERS_HEADER_SIZE + count * width;
    if (!buffer_try_reserve(out, size + sizeof(uint64_t))) {
        return false;
    }
    uint64_t word = htobe64(lowest);
    char *at = out->data + out->size;
    *at = (char)width;
    memcpy(at + 1, &word, sizeof word);
    at += NUMBERS_HEADER_SIZE;
    for (size_t i = 0; i < count; i++, at += width) {
        word = htobe64((numbers[i] - lowest) << 8 * (sizeof word - width));
        memcpy(at, &word, sizeof word); /* The next one overwrites what is too much. */
    }
    out->size += size;
    return true;
}
