/*
 * Sums by the values of a key, such as the bytes of each user. The index has no such numbers, so every record is read.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "rows/record_store.h"
#include "search/value_table.h"
#include "selection_private.h"

struct summing {
    struct selection *selection;
    struct sum_question asked;
    struct value_table table;
    /* A record has more values than are stored. */
    bool has_overflow;
};

static void add_record(struct summing *summing, struct txn *txn, uint64_t sequence)
{
    struct record_row row;
    struct index_key key;
    const uint64_t weight =
        record_row_get(txn, sequence, &row) ? summing->asked.weigh(row.body) : 0;
    while (weight > 0 && packed_keys_next(&row.keys, &key)) {
        if (key.kind != summing->asked.kind) {
            continue;
        }
        if (slice_equal(key.value, slice_of(STORE_KEY_OVERFLOW))) {
            summing->has_overflow = true;
        } else if (value_filter_admits(summing->asked.filter, key.value)) {
            (void)value_table_add(&summing->table, key.value, weight);
        }
    }
}

/* Read the members of `set` that are also in `part`, which may be the set itself. */
static void add_segment(struct summing *summing, size_t index, uint64_t *set, const uint64_t *part)
{
    struct selection *selection = summing->selection;
    struct selection_read read;
    const size_t first = index * SEGMENT_WORDS;
    if (bits_count(part + first, SEGMENT_WORDS) == 0 || !selection_has_time(selection) ||
        !selection_read_begin(selection, &read)) {
        return;
    }
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        uint64_t bits = set[first + word] & part[first + word];
        set[first + word] &= ~bits;
        while (bits != 0) {
            add_record(summing, &read.txn,
                       selection->segments[index].first + word * 64 + bit_take(&bits));
        }
    }
    selection_read_end(selection, &read);
}

struct top_values selection_sum(struct selection *selection, uint64_t *set,
                                struct sum_question question)
{
    struct summing summing = {selection, question, {.seed = selection->seed}, false};
    const uint64_t *parts[] = {question.first, set};
    for (size_t part = 0; part < COUNT(parts); part++) {
        for (size_t i = selection->segment_count; i-- > 0 && !failed(selection->status);) {
            add_segment(&summing, i, set, parts[part]);
        }
    }
    value_table_keep_first(&summing.table, question.limit);
    struct top_values top = {.is_exact = !summing.has_overflow && !summing.table.is_full &&
                                         selection_count(selection, set) == 0};
    top.items = selection_alloc(selection, summing.table.count + 1, sizeof *top.items);
    for (; !failed(selection->status) && top.count < summing.table.count; top.count++) {
        const struct value_entry *entry = &summing.table.entries[top.count];
        top.items[top.count] = (struct top_value){
            .value = arena_try_copy(selection->arena, entry->value), .count = entry->count};
        if (top.items[top.count].value.data == NULL) {
            selection->status = fail(STATUS_NO_MEMORY, "add up records");
        }
    }
    value_table_release(&summing.table);
    return failed(selection->status) ? (struct top_values){0} : top;
}
