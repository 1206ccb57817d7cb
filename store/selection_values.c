/*
 * Narrowing a set by a test on the values of a key. A segment's column has each value once, so the test runs once for
 * all records that share it. Only one column is in memory at a time.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/record_store.h"
#include "search/summary_file.h"
#include "search/value_column.h"
#include "selection_private.h"
#include "store_state.h"

static bool has_value(struct txn *txn, uint64_t sequence, const struct value_test *test)
{
    struct record_row row;
    struct index_key key;
    if (!record_row_get(txn, sequence, &row)) {
        return false;
    }
    while (packed_keys_next(&row.keys, &key)) {
        if (key.kind == test->kind && !slice_equal(key.value, slice_of(STORE_KEY_OVERFLOW)) &&
            value_filter_admits(test->filter, key.value)) {
            return true;
        }
    }
    return false;
}

/* `open` and `passed` are the words of the segment that begins at `first`. */
static void test_segment(struct selection *selection, const struct value_test *test, uint64_t first,
                         uint64_t *open, uint64_t *passed)
{
    struct summary column = {.first = first, .kind = test->kind | SUMMARY_KIND_COLUMN};
    struct selection_read read;
    const uint64_t count = bits_count(open, SEGMENT_WORDS);
    if (count == 0 || !selection_has_time(selection) || !selection_read_begin(selection, &read)) {
        return;
    }
    if (test->reads_columns && count >= COLUMN_RECORDS_MIN &&
        summary_file_read(selection->store->directory, &read.txn, &column)) {
        value_column_test(&column, open, test->filter, passed);
    }
    buffer_release(&column.content);
    for (size_t word = 0; test->reads_records && word < SEGMENT_WORDS; word++) {
        while (open[word] != 0) {
            const unsigned bit = bit_take(&open[word]);
            passed[word] |= (uint64_t)has_value(&read.txn, first + word * 64 + bit, test) << bit;
        }
    }
    selection_read_end(selection, &read);
}

void selection_test_values(struct selection *selection, struct value_test test, uint64_t *open,
                           uint64_t *passed)
{
    for (size_t i = selection->segment_count; i-- > 0 && !failed(selection->status);) {
        test_segment(selection, &test, selection->segments[i].first, open + i * SEGMENT_WORDS,
                     passed + i * SEGMENT_WORDS);
    }
}
