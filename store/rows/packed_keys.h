/*
 * The search keys of a record, as they are stored. Most of them repeat a part of the record, and then only say where
 * it stands in its serial, id and body, taken as one text:
 *
 *     spelled out    kind 1, size 2, value
 *     reference      kind 1, 128 + size 1, offset 2        from level 2 on
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_PACKED_KEYS_H
#define STORE_PACKED_KEYS_H

#include "store/store.h"

struct packed_keys {
    struct slice left; /* The keys that were not taken yet. */
    struct slice text; /* What references point into. */
};

/* Take the first key off; false at the end, and at bytes that are no key. */
bool packed_keys_next(struct packed_keys *keys, struct index_key *out);

/* Take up to `count_max` keys off, and return how many. Both arrays have room for `count_max`. */
size_t packed_keys_take(struct packed_keys *keys, size_t count_max, uint64_t *kinds,
                        struct slice *values);

/* Append a key spelled out. False when memory runs out. */
bool packed_keys_spell(struct buffer *out, const struct index_key *key);

/* How many keys the put has in `packed_keys`; SIZE_MAX if one of them is empty, cut short or out of bounds. */
size_t packed_keys_count(const struct record_put *put);

#endif
