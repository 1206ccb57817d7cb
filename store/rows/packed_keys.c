/*
 * Packing and reading the search keys of a record.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "packed_keys.h"

#include <string.h>

#include "store/command.h"

#if defined(__x86_64__)
#include <emmintrin.h>
#endif

#define SPELLED_SIZE 3 /* Before the value. */
#define REFERENCE_SIZE 4
#define REFERENCE 0x80U
#define SEARCHED_SIZE_MAX 2048 /* Of a body: it is searched once for each key, */
#define PACKED_SIZE_HIGH 512   /* until so many bytes of keys are packed. */

/* Then the key is spelled out: a sender can make every place look likely. */
#define FALSE_PLACES_MAX 128

struct packed_key {
    uint8_t kind;
    size_t size;
    const uint8_t *spelled; /* NULL: it stands at `offset`. */
    size_t offset;
};

static inline bool take(struct slice *left, size_t text_size, struct packed_key *out)
{
    const uint8_t *at = left->data;
    size_t taken = REFERENCE_SIZE;
    if (left->size < REFERENCE_SIZE) { /* No value is empty. */
        return false;
    }
    if ((at[1] & REFERENCE) != 0) {
        *out = (struct packed_key){
            .kind = at[0], .size = at[1] - REFERENCE, .offset = (size_t)at[2] << 8U | at[3]};
    } else {
        *out = (struct packed_key){
            .kind = at[0], .size = (size_t)at[1] << 8U | at[2], .spelled = at + SPELLED_SIZE};
        taken = SPELLED_SIZE + out->size;
    }
    if (taken > left->size || (out->spelled == NULL && out->offset + out->size > text_size)) {
        return false;
    }
    *left = (struct slice){.data = at + taken, .size = left->size - taken};
    return true;
}

bool packed_keys_next(struct packed_keys *keys, struct index_key *out)
{
    struct packed_key key;
    if (!take(&keys->left, keys->text.size, &key)) {
        return false;
    }
    const uint8_t *value =
        key.spelled != NULL ? key.spelled : (const uint8_t *)keys->text.data + key.offset;
    *out = (struct index_key){.kind = key.kind, .value = {.data = value, .size = key.size}};
    return true;
}

__attribute__((flatten)) size_t packed_keys_take(struct packed_keys *keys, size_t count_max,
                                                 uint64_t *kinds, struct slice *values)
{
    struct packed_keys rest = *keys;
    struct index_key key;
    size_t count = 0;
    for (; count < count_max && packed_keys_next(&rest, &key); count++) {
        kinds[count] = key.kind;
        values[count] = key.value;
    }
    *keys = rest;
    return count;
}

size_t packed_keys_count(const struct record_put *put)
{
    size_t text_size = put->serial.size + put->id.size + put->body.size;
    size_t count = 0;
    for (struct slice left = put->packed_keys; left.size > 0; count++) {
        struct packed_key key;
        if (!take(&left, text_size, &key) || key.kind == 0 || key.size == 0 ||
            key.size > STORE_KEY_SIZE_MAX) {
            return SIZE_MAX;
        }
    }
    return count;
}

bool packed_keys_spell(struct buffer *out, const struct index_key *key)
{
    const uint8_t header[SPELLED_SIZE] = {(uint8_t)key->kind, (uint8_t)(key->value.size >> 8U),
                                          (uint8_t)key->value.size};
    return buffer_try_append(out, header, sizeof header) &&
           buffer_try_append(out, key->value.data, key->value.size);
}

typedef uint8_t lanes __attribute__((vector_size(16)));

/* A bit for each lane that is all ones. The others are zero. */
static unsigned bits_of(lanes matches)
{
#if defined(__x86_64__)
    return (unsigned)_mm_movemask_epi8((__m128i)matches);
#else
    const lanes weights = {1, 2, 4, 8, 16, 32, 64, 128, 1, 2, 4, 8, 16, 32, 64, 128};
    const uint64_t sum = UINT64_C(0x0101010101010101); /* Adds all bytes up in the highest. */
    uint64_t halves[2];
    matches &= weights;
    memcpy(halves, &matches, sizeof halves);
    return (unsigned)(halves[0] * sum >> 56U | halves[1] * sum >> 56U << 8U);
#endif
}

/* A bit for each of the 16 places from `at` on where the value's first and last byte fit. */
static unsigned likely_places(const uint8_t *at, struct slice value)
{
    const uint8_t *bytes = value.data;
    lanes first;
    lanes last;
    memcpy(&first, at, sizeof first);
    memcpy(&last, at + value.size - 1, sizeof last);
    return bits_of((lanes)(first == bytes[0]) & (lanes)(last == bytes[value.size - 1]));
}

/* As memmem(), which takes longer to prepare than this takes to search the body of a record. */
static const uint8_t *search(const uint8_t *text, size_t size, struct slice value)
{
    if (size < value.size + sizeof(lanes)) {
        return size == 0 ? NULL : memmem(text, size, value.data, value.size);
    }
    const size_t last = size - value.size + 1 - sizeof(lanes);
    unsigned misses = 0;
    for (size_t from = 0; from < last + sizeof(lanes) && misses < FALSE_PLACES_MAX;
         from += sizeof(lanes)) {
        while (from < last && likely_places(text + from, value) == 0) {
            from += sizeof(lanes);
        }
        const uint8_t *at = text + (from < last ? from : last);
        unsigned left = likely_places(at, value);
        while (left != 0 && memcmp(at + __builtin_ctz(left), value.data, value.size) != 0) {
            left &= left - 1;
            misses++;
        }
        if (left != 0) {
            return at + __builtin_ctz(left);
        }
    }
    return NULL;
}

/* Where the value stands in the record's text; SIZE_MAX if it was not found. */
static size_t find(const struct record_put *put, struct slice value)
{
    size_t searched = put->body.size < SEARCHED_SIZE_MAX ? put->body.size : SEARCHED_SIZE_MAX;
    if (slice_equal(value, put->serial)) {
        return 0;
    }
    if (slice_equal(value, put->id)) {
        return put->serial.size;
    }
    const uint8_t *body = put->body.data;
    const uint8_t *at = search(body, searched, value);
    return at == NULL ? SIZE_MAX : put->serial.size + put->id.size + (size_t)(at - body);
}

bool record_put_pack_key(const struct record_put *put, const struct index_key *key,
                         struct buffer *out)
{
    size_t size = key->value.size;
    bool is_worth = size > 2 && size < REFERENCE && out->size < PACKED_SIZE_HIGH;
    size_t offset = is_worth ? find(put, key->value) : SIZE_MAX;
    if (offset == SIZE_MAX) {
        return packed_keys_spell(out, key);
    }
    const uint8_t reference[REFERENCE_SIZE] = {(uint8_t)key->kind, (uint8_t)(REFERENCE + size),
                                               (uint8_t)(offset >> 8U), (uint8_t)offset};
    return buffer_try_append(out, reference, sizeof reference);
}
