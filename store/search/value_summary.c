/*
 * A summary's content is the floor as uint32_t, then for each value a header and its bytes.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "value_summary.h"

#include <string.h>

#include "rows/record_store.h"

/* What one summary holds: a sixteenth of the records, and 64 bytes for each. */
#define SUMMARY_VALUES_MAX 1024U
#define SUMMARY_SIZE_MAX ((size_t)64 << 10U)

#define RARE_COUNT_END 32U

struct value_header {
    uint16_t excess;
    uint16_t size;
};

_Static_assert(SEGMENT_SIZE <= UINT16_MAX && STORE_KEY_SIZE_MAX <= UINT16_MAX, "both fit");

/* ---- Counting ---- */

/* False if the record is gone. A value that it has twice counts once, as it does in the index and in a column. */
static bool tally_record(struct txn *txn, uint64_t sequence, uint64_t kind,
                         struct value_table *table)
{
    struct record_row row;
    struct index_key key;
    if (!record_row_get(txn, sequence, &row)) {
        return false;
    }
    value_table_begin_record(table);
    while (packed_keys_next(&row.keys, &key)) {
        if (key.kind == kind && !slice_equal(key.value, slice_of(STORE_KEY_OVERFLOW))) {
            value_table_add_once(table, key.value);
        }
    }
    return true;
}

void value_summary_tally(struct txn *txn, struct summary *summary, struct value_table *table)
{
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        uint64_t left = summary->cover[word];
        summary->cover[word] = 0;
        while (left != 0) {
            const unsigned bit = bit_take(&left);
            const bool exists =
                tally_record(txn, summary->first + word * 64 + bit, summary->kind, table);
            summary->cover[word] |= (uint64_t)exists << bit;
        }
    }
}

/* ---- The content ---- */

/* Most values occur once or twice. Drop those that cannot be in the summary, which spares sorting them. Returns the
 * highest count that was dropped. */
static uint32_t drop_rare(struct value_table *table)
{
    size_t with_count[RARE_COUNT_END] = {0};
    for (size_t i = 0; i < table->count; i++) {
        with_count[table->entries[i].count < RARE_COUNT_END ? table->entries[i].count : 0]++;
    }
    uint32_t floor = 0;
    for (size_t left = table->count; left > SUMMARY_VALUES_MAX && floor + 1 < RARE_COUNT_END;) {
        left -= with_count[++floor];
    }
    size_t kept = 0;
    for (size_t i = 0; i < table->count; i++) {
        if (table->entries[i].count > floor) {
            table->entries[kept++] = table->entries[i];
        }
    }
    table->count = kept;
    return floor;
}

/* The lowest floor above which the sorted values fit into a summary. */
static uint32_t find_floor(const struct value_table *table, uint32_t dropped)
{
    size_t size = 0;
    for (size_t i = 0; i < table->count; i++) {
        size += sizeof(struct value_header) + table->entries[i].value.size;
        if (i == SUMMARY_VALUES_MAX || size > SUMMARY_SIZE_MAX) {
            return (uint32_t)table->entries[i].count;
        }
    }
    return dropped;
}

bool value_summary_write(struct summary *summary, struct value_table *table)
{
    struct buffer *out = &summary->content;
    const uint32_t dropped = drop_rare(table);
    uint32_t floor = find_floor(table, dropped);
    /* The order matters only if some values do not fit. */
    if (floor != dropped) {
        value_table_sort(table);
        floor = find_floor(table, dropped);
    }
    buffer_clear(out);
    bool done = !table->is_full && buffer_try_append(out, &floor, sizeof floor);
    for (size_t i = 0; done && i < table->count && table->entries[i].count > floor; i++) {
        const struct value_entry *entry = &table->entries[i];
        const struct value_header header = {.excess = (uint16_t)(entry->count - floor),
                                            .size = (uint16_t)entry->value.size};
        done = buffer_try_append(out, &header, sizeof header) &&
               buffer_try_append(out, entry->value.data, entry->value.size);
    }
    value_table_release(table);
    return done;
}

uint32_t value_summary_add(const struct summary *summary, struct value_table *table)
{
    const struct buffer *content = &summary->content;
    uint32_t floor;
    memcpy(&floor, content->data, sizeof floor);
    for (size_t at = sizeof floor; at < content->size;) {
        struct value_header header;
        memcpy(&header, content->data + at, sizeof header);
        at += sizeof header;
        value_table_add(table, (struct slice){.data = content->data + at, .size = header.size},
                        header.excess);
        at += header.size;
    }
    return floor;
}
