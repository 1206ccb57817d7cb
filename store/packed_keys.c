/*
 * Packing and reading the search keys of a record.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "packed_keys.h"

#include <string.h>

#define SPELLED_SIZE 3 /* Before the value. */
#define REFERENCE_SIZE 4
#define REFERENCE 0x80U
#define SEARCHED_SIZE_MAX 2048 /* Of a body: it is searched once for each key, */
#define PACKED_SIZE_HIGH 512   /* until so many bytes of keys are packed. */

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
    return buffer_append(out, header, sizeof header) &&
           buffer_append(out, key->value.data, key->value.size);
}

typedef uint8_t lanes __attribute__((vector_size(16)));

/* Do the value's first and last byte fit at one of the 16 places from `at` on? */
static bool may_begin(const uint8_t *at, struct slice value)
{
    const uint8_t *bytes = value.data;
    lanes first;
    lanes last;
    uint64_t halves[2];
    memcpy(&first, at, sizeof first);
    memcpy(&last, at + value.size - 1, sizeof last);
    first = (lanes)(first == bytes[0]) & (lanes)(last == bytes[value.size - 1]);
    memcpy(halves, &first, sizeof halves);
    return (halves[0] | halves[1]) != 0;
}

/* As memmem(), which takes longer to prepare than this takes to search so short a text. */
static size_t search(const uint8_t *text, size_t size, struct slice value)
{
    size_t places = size < value.size ? 0 : size - value.size + 1;
    for (size_t at = 0; at < places;) {
        size_t end = at + sizeof(lanes);
        if (end <= places && !may_begin(text + at, value)) {
            at = end;
        }
        for (; at < end && at < places; at++) {
            if (text[at] == *(const uint8_t *)value.data &&
                memcmp(text + at, value.data, value.size) == 0) {
                return at;
            }
        }
    }
    return SIZE_MAX;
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
    size_t at = search(put->body.data, searched, value);
    return at == SIZE_MAX ? SIZE_MAX : put->serial.size + put->id.size + at;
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
    return buffer_append(out, reference, sizeof reference);
}
