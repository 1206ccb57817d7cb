/*
 * A hash table that counts the values of keys, within a limit of memory.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_VALUE_TABLE_H
#define STORE_VALUE_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/arena.h"
#include "base/slice.h"

/* Bytes; about a million different addresses. */
#define VALUE_TABLE_SIZE_MAX ((size_t)96 << 20U)

struct value_entry {
    struct slice value;
    uint64_t count;

    /* Private. */
    uint32_t hash;
    /* The number of the record for which value_table_add_once() counted it last. */
    uint32_t record;
};

/* Begins as zero, with a seed that senders of mail do not know. */
struct value_table {
    uint64_t seed;
    /* In the order of their first addition. */
    struct value_entry *entries;
    size_t count;
    /* A value was left out, for the limit or for lack of memory. */
    bool is_full;

    /* Private. A slot is 0, or 1 more than the index of an entry. */
    uint32_t *slots;
    size_t slot_count;
    struct arena values;
    size_t values_size;
    /* The number of the present record, from 1. */
    uint32_t record;
};

/* Add `count` to the value's entry. The value is copied. Returns the entry's index, unless `is_full`. */
size_t value_table_add(struct value_table *table, struct slice value, uint64_t count);

/* Add 1 to the value's entry, unless that was done since the last value_table_begin_record(). */
void value_table_begin_record(struct value_table *table);
void value_table_add_once(struct value_table *table, struct slice value);

/* Sort the entries: the highest count first, equal ones by value. Nothing may be added after it. */
void value_table_sort(struct value_table *table);

/* The same, but only the first `count` are kept, which is not 0. */
void value_table_keep_first(struct value_table *table, size_t count);

/* The table is empty afterwards, and keeps its seed. */
void value_table_release(struct value_table *table);

#endif
