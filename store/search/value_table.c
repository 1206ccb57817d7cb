/*
 * Open addressing with linear probing; at most half of the slots are in use.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "value_table.h"

#include <stdlib.h>

#include "base/alloc.h"
#include "db/mix.h"

#define SLOTS_MIN ((size_t)1024)

/* Bytes that the arena spends on a value beyond its own, on average. */
#define VALUE_OVERHEAD 8U

/* A slot's other bits are those of the hash, so that a search rarely reads another value's entry. */
#define INDEX_MASK ((UINT32_C(1) << 22U) - 1)
_Static_assert(VALUE_TABLE_SIZE_MAX / sizeof(struct value_entry) < INDEX_MASK, "an index fits");

static uint32_t slot_of(uint32_t hash, size_t index)
{
    return (hash & ~INDEX_MASK) | (uint32_t)(index + 1);
}

static uint32_t *find_slot(const struct value_table *table, struct slice value, uint32_t hash)
{
    size_t at = hash & (table->slot_count - 1);
    for (uint32_t slot; (slot = table->slots[at]) != 0; at = (at + 1) & (table->slot_count - 1)) {
        if ((slot ^ hash) <= INDEX_MASK &&
            slice_equal(table->entries[(slot & INDEX_MASK) - 1].value, value)) {
            break;
        }
    }
    return &table->slots[at];
}

static bool is_within_limit(size_t slot_count, size_t values_size)
{
    return slot_count * sizeof(uint32_t) + slot_count / 2 * sizeof(struct value_entry) +
               values_size <=
           VALUE_TABLE_SIZE_MAX;
}

static bool grow(struct value_table *table)
{
    const size_t slot_count = table->slot_count == 0 ? SLOTS_MIN : 2 * table->slot_count;
    struct value_entry *entries =
        is_within_limit(slot_count, table->values_size)
            ? alloc_try_resize(table->entries, slot_count / 2 * sizeof *entries)
            : NULL;
    if (entries == NULL) {
        return false;
    }
    table->entries = entries;
    uint32_t *slots = alloc_try_zeroed(slot_count, sizeof *slots);
    if (slots == NULL) {
        return false;
    }
    free(table->slots);
    table->slots = slots;
    table->slot_count = slot_count;
    for (size_t i = 0; i < table->count; i++) {
        *find_slot(table, entries[i].value, entries[i].hash) = slot_of(entries[i].hash, i);
    }
    return true;
}

static bool add_entry(struct value_table *table, struct value_entry entry)
{
    const size_t values_size = table->values_size + entry.value.size + VALUE_OVERHEAD;
    if ((2 * table->count == table->slot_count && !grow(table)) ||
        !is_within_limit(table->slot_count, values_size)) {
        return false;
    }
    entry.value = arena_try_copy(&table->values, entry.value);
    if (entry.value.data == NULL) {
        return false;
    }
    table->values_size = values_size;
    *find_slot(table, entry.value, entry.hash) = slot_of(entry.hash, table->count);
    table->entries[table->count++] = entry;
    return true;
}

size_t value_table_add(struct value_table *table, struct slice value, uint64_t count)
{
    const struct value_entry entry = {
        .value = value, .hash = (uint32_t)mix_hash(table->seed, value), .count = count};
    const uint32_t slot =
        table->slot_count == 0 ? 0 : *find_slot(table, value, entry.hash) & INDEX_MASK;
    if (slot != 0) {
        table->entries[slot - 1].count += count;
    } else if (!table->is_full) {
        table->is_full = !add_entry(table, entry);
    }
    return (slot != 0 ? slot : table->count) - 1;
}

void value_table_begin_record(struct value_table *table)
{
    table->record++;
}

void value_table_add_once(struct value_table *table, struct slice value)
{
    const size_t index = value_table_add(table, value, 0);
    if (!table->is_full && table->entries[index].record != table->record) {
        table->entries[index].record = table->record;
        table->entries[index].count++;
    }
}

static int compare_entries(const void *left, const void *right)
{
    const struct value_entry *l = left;
    const struct value_entry *r = right;
    if (l->count != r->count) {
        return l->count > r->count ? -1 : 1;
    }
    return slice_compare(l->value, r->value);
}

void value_table_sort(struct value_table *table)
{
    if (table->count > 0) {
        qsort(table->entries, table->count, sizeof *table->entries, compare_entries);
    }
}

/* The best stand in front. Those that beat the last of them gather behind, until they are as many. */
void value_table_keep_first(struct value_table *table, size_t count)
{
    struct value_entry *entries = table->entries;
    const size_t total = table->count;
    table->count = total < count ? total : count;
    value_table_sort(table);
    for (size_t i = table->count; i < total; i++) {
        if (compare_entries(&entries[i], &entries[count - 1]) < 0) {
            entries[table->count++] = entries[i];
        }
        if (table->count == 2 * count || i + 1 == total) {
            value_table_sort(table);
            table->count = count;
        }
    }
}

void value_table_release(struct value_table *table)
{
    free(table->entries);
    free(table->slots);
    arena_release(&table->values);
    *table = (struct value_table){.seed = table->seed};
}
