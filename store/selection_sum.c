/*
 * The numbers of records, such as the size of a request, and their sums by the values of a key. Both come from a segment's
 * file of summaries as far as that has them, and otherwise from the records.
 *
 * A summary of numbers has the lowest byte of every place, then the next byte of every place, and so on while any
 * number has more. So like bytes stand together, and compress well.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "base/array.h"
#include "rows/record_store.h"
#include "search/summary_file.h"
#include "search/value_column.h"
#include "selection_private.h"
#include "store_state.h"

/* ---- Numbers ---- */

bool selection_numbers_write(const uint64_t numbers[SEGMENT_SIZE], struct buffer *out)
{
    uint64_t any = 0;
    for (size_t place = 0; place < SEGMENT_SIZE; place++) {
        any |= numbers[place];
    }
    buffer_clear(out);
    for (unsigned shift = 0; shift < 64 && any >> shift != 0; shift += 8) {
        if (!buffer_try_reserve(out, SEGMENT_SIZE)) {
            return false;
        }
        for (size_t place = 0; place < SEGMENT_SIZE; place++) {
            out->data[out->size + place] = (char)(numbers[place] >> shift);
        }
        out->size += SEGMENT_SIZE;
    }
    return true;
}

static uint64_t saved_number(const struct summary *saved, size_t place)
{
    const uint8_t *bytes = (const uint8_t *)saved->content.data;
    uint64_t number = 0;
    for (size_t byte = saved->content.size / SEGMENT_SIZE; byte-- > 0;) {
        number = number << 8U | bytes[byte * SEGMENT_SIZE + place];
    }
    return number;
}

/* `saved` has its segment and kind, and an empty cover. That stays empty if there is no such summary. */
static void read_saved(const struct selection *selection, struct txn *txn, const uint64_t *wanted,
                       struct summary *saved)
{
    if (bits_count(wanted, SEGMENT_WORDS) >= COLUMN_RECORDS_MIN) {
        (void)summary_file_read(selection->store->directory, txn, saved);
    }
}

static uint64_t measure_row(const struct selection *selection, const struct record_row *row,
                            size_t index)
{
    uint64_t numbers[SELECTION_NUMBER_COUNT] = {0};
    selection->measure(&(struct record_view){.kind = row->kind, .body = row->body}, index + 1,
                       numbers);
    return numbers[index];
}

struct numbering {
    size_t index;
    void *context;
    selection_number_visit visit;
};

static void visit_segment(const struct selection *selection, struct txn *txn, const uint64_t *set,
                          size_t segment, struct numbering asked)
{
    struct summary saved = {.first = selection->segments[segment].first,
                            .kind = selection_numbers_kind(asked.index)};
    const size_t first = segment * SEGMENT_WORDS;
    read_saved(selection, txn, set + first, &saved);
    for (size_t place = 0; place < SEGMENT_SIZE; place++) {
        const size_t word = first + place / 64;
        const uint64_t bit = UINT64_C(1) << place % 64;
        struct record_row row;
        if ((set[word] & saved.cover[place / 64] & bit) != 0) {
            asked.visit(asked.context, word, bit, saved_number(&saved, place));
        } else if ((set[word] & bit) != 0 && record_row_get(txn, saved.first + place, &row)) {
            asked.visit(asked.context, word, bit, measure_row(selection, &row, asked.index));
        }
    }
    buffer_release(&saved.content);
}

bool selection_numbers(struct selection *selection, const uint64_t *set, size_t index,
                       void *context, selection_number_visit visit)
{
    for (size_t i = selection->segment_count; i-- > 0 && !failed(selection->status);) {
        struct selection_read read;
        if (bits_are_empty(set + i * SEGMENT_WORDS, SEGMENT_WORDS)) {
            continue;
        }
        if (!selection_has_time(selection) || !selection_read_begin(selection, &read)) {
            return false;
        }
        visit_segment(selection, &read.txn, set, i, (struct numbering){index, context, visit});
        selection_read_end(selection, &read);
    }
    return !failed(selection->status);
}

/* ---- Sums ---- */

struct summing {
    struct selection *selection;
    struct sum_question asked;
    struct value_table table;
    /* By place in the present segment. */
    uint64_t *weights;
    /* A record has more values than are stored, or a column was damaged. */
    bool is_partial;
};

/* Add the members of a segment that both its column and its numbers cover, and take them out of `words`. */
static void add_saved(struct summing *summing, struct txn *txn, uint64_t first, uint64_t *words)
{
    struct summary saved = {.first = first, .kind = selection_numbers_kind(summing->asked.number)};
    struct summary column = {.first = first, .kind = summing->asked.kind | SUMMARY_KIND_COLUMN};
    uint64_t wanted[SEGMENT_WORDS];
    read_saved(summing->selection, txn, words, &column);
    if (column.content.size > 0) {
        read_saved(summing->selection, txn, words, &saved);
    }
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        wanted[word] = words[word] & saved.cover[word] & column.cover[word];
        words[word] &= ~wanted[word];
        for (uint64_t left = wanted[word]; left != 0;) {
            const size_t place = word * 64 + bit_take(&left);
            summing->weights[place] = saved_number(&saved, place);
        }
    }
    if (!bits_are_empty(wanted, SEGMENT_WORDS)) {
        summing->is_partial |= !value_column_sum(&column, wanted, summing->weights,
                                                 summing->asked.filter, &summing->table);
    }
    buffer_release(&saved.content);
    buffer_release(&column.content);
}

static void add_record(struct summing *summing, struct txn *txn, const struct summary *saved,
                       size_t place)
{
    struct record_row row;
    struct index_key key;
    if (!record_row_get(txn, saved->first + place, &row)) {
        return;
    }
    const uint64_t weight = (saved->cover[place / 64] >> place % 64 & 1U) != 0
                                ? saved_number(saved, place)
                                : measure_row(summing->selection, &row, summing->asked.number);
    while (weight > 0 && packed_keys_next(&row.keys, &key)) {
        if (key.kind == summing->asked.kind &&
            !slice_equal(key.value, slice_of(STORE_KEY_OVERFLOW)) &&
            value_filter_admits(summing->asked.filter, key.value)) {
            (void)value_table_add(&summing->table, key.value, weight);
        }
    }
}

/* Read the members of `set` that are also in `part`, which may be the set itself. Without a part, add those that need
 * no reading. */
static void add_segment(struct summing *summing, size_t index, uint64_t *set, const uint64_t *part)
{
    struct selection *selection = summing->selection;
    struct selection_read read;
    const size_t first = index * SEGMENT_WORDS;
    if (bits_are_empty(set + first, SEGMENT_WORDS) || !selection_has_time(selection) ||
        !selection_read_begin(selection, &read)) {
        return;
    }
    struct summary saved = {.first = selection->segments[index].first,
                            .kind = selection_numbers_kind(summing->asked.number)};
    if (part == NULL) {
        add_saved(summing, &read.txn, saved.first, set + first);
    } else {
        read_saved(selection, &read.txn, set + first, &saved);
    }
    for (size_t word = 0; part != NULL && word < SEGMENT_WORDS; word++) {
        uint64_t bits = set[first + word] & part[first + word];
        set[first + word] &= ~bits;
        while (bits != 0) {
            add_record(summing, &read.txn, &saved, word * 64 + bit_take(&bits));
        }
    }
    buffer_release(&saved.content);
    selection_read_end(selection, &read);
}

struct top_values selection_sum(struct selection *selection, uint64_t *set,
                                struct sum_question question)
{
    const struct index_key overflow = {question.kind, slice_of(STORE_KEY_OVERFLOW)};
    struct summing summing = {.selection = selection,
                              .asked = question,
                              .table.seed = selection->seed,
                              .weights =
                                  selection_alloc(selection, SEGMENT_SIZE, sizeof(uint64_t))};
    const uint64_t *parts[] = {NULL, question.first, set};
    summing.is_partial =
        selection_narrow(selection, set, &overflow, selection_new_set(selection)) > 0;
    for (size_t part = 0; part < COUNT(parts); part++) {
        for (size_t i = selection->segment_count; i-- > 0 && !failed(selection->status);) {
            add_segment(&summing, i, set, parts[part]);
        }
    }
    value_table_keep_first(&summing.table, question.limit);
    struct top_values top = {.is_exact = !summing.is_partial && !summing.table.is_full &&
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
