/*
 * Making the files of summaries (search/summary_file.h), finding the segments that lack one, and using them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "rows/record_store.h"
#include "search/search_index.h"
#include "search/summary_file.h"
#include "search/value_column.h"
#include "search/value_summary.h"
#include "selection_private.h"
#include "store_state.h"

_Static_assert(SAVED_SETS_MAX + 2 <= SUMMARY_FILE_COVERS_MAX &&
                   (SAVED_SETS_MAX + 1) * SAVED_KIND_END < SUMMARY_FILE_ENTRIES_MAX,
               "the columns and the summary of revisions fit, too");

/* Fewer records of a segment are read as fast as its column. */
#define COLUMN_RECORDS_MIN 8U

struct saving {
    struct saved_lists lists;
    /* By kind. */
    struct column_draft columns[SAVED_KIND_END];
    struct summary column;
    struct summary summary;
    struct summary_draft draft;
};

static bool is_saved(const struct saving *saving, uint64_t kind)
{
    return kind < SAVED_KIND_END && (saving->lists.kinds >> kind & 1U) != 0;
}

/* False if it is gone. */
static bool add_record(struct saving *saving, struct txn *txn, uint64_t sequence)
{
    struct record_row row;
    struct index_key key;
    if (!record_row_get(txn, sequence, &row)) {
        return false;
    }
    while (packed_keys_next(&row.keys, &key)) {
        if (is_saved(saving, key.kind) && !slice_equal(key.value, slice_of(STORE_KEY_OVERFLOW))) {
            column_draft_add(&saving->columns[key.kind], key.value);
        }
    }
    for (uint64_t left = saving->lists.kinds; left != 0;) {
        column_draft_end_record(&saving->columns[bit_take(&left)]);
    }
    return true;
}

/* The columns cover the records of all sets. */
static void read_segment(struct saving *saving, struct txn *txn, size_t index)
{
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        uint64_t left = 0;
        for (size_t set = 0; set < saving->lists.set_count; set++) {
            left |= saving->lists.sets[set][index * SEGMENT_WORDS + word];
        }
        saving->column.cover[word] = 0;
        while (left != 0) {
            const unsigned bit = bit_take(&left);
            const bool exists = add_record(saving, txn, saving->summary.first + word * 64 + bit);
            saving->column.cover[word] |= (uint64_t)exists << bit;
        }
    }
}

static bool draft_summary(struct saving *saving, const uint64_t *set, struct value_table *table)
{
    struct summary *summary = &saving->summary;
    uint64_t wanted[SEGMENT_WORDS];
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        wanted[word] = summary->cover[word] = set[word] & saving->column.cover[word];
    }
    return bits_are_empty(wanted, SEGMENT_WORDS) ||
           (value_column_tally(&saving->column, wanted, table) &&
            value_summary_write((struct value_tally){summary, table}) &&
            summary_draft_add(&saving->draft, summary));
}

/* Empties the draft of the column. False if memory did not suffice. */
static bool draft_kind(struct saving *saving, uint64_t kind, size_t index)
{
    struct column_draft *column = &saving->columns[kind];
    saving->summary.kind = kind;
    saving->column.kind = kind | SUMMARY_KIND_COLUMN;
    bool is_done = column_draft_finish(column, &saving->column.content) &&
                   summary_draft_add_column(&saving->draft, &saving->column, column->values.seed);
    for (size_t set = 0; is_done && set < saving->lists.set_count; set++) {
        is_done =
            draft_summary(saving, saving->lists.sets[set] + index * SEGMENT_WORDS, &column->values);
    }
    return is_done;
}

static void save_segment(struct selection *selection, struct txn *txn, size_t index,
                         struct saving *saving)
{
    struct summary *summary = &saving->summary;
    summary->first = selection->segments[index].first;
    summary->kind = SUMMARY_KIND_REVISIONS;
    saving->draft = (struct summary_draft){0};
    bool is_done = !summary_cache_get(&selection->store->summaries, summary) ||
                   summary_draft_add(&saving->draft, summary);
    read_segment(saving, txn, index);
    for (uint64_t left = saving->lists.kinds; left != 0;) {
        is_done = draft_kind(saving, bit_take(&left), index) && is_done;
    }
    summary_draft_shrink(&saving->draft, saving->lists.record_size_max *
                                             bits_count(saving->column.cover, SEGMENT_WORDS));
    selection->status = is_done ? summary_file_write(selection->store->directory, txn,
                                                     summary->first, &saving->draft)
                                : fail(STATUS_NO_MEMORY, "summarise records");
    buffer_release(&saving->draft.contents);
}

void selection_save(struct selection *selection, struct saved_lists lists)
{
    struct saving *saving = selection_alloc(selection, 1, sizeof *saving);
    struct selection_read read;
    if (saving == NULL) {
        return;
    }
    saving->lists = lists;
    for (size_t kind = 0; kind < SAVED_KIND_END; kind++) {
        saving->columns[kind].values.seed = selection->seed;
    }
    for (size_t i = selection->segment_count; i-- > 0 && selection_read_begin(selection, &read);) {
        if (summary_file_is_due(selection->store->directory, &read.txn,
                                selection->segments[i].first)) {
            save_segment(selection, &read.txn, i, saving);
        }
        selection_read_end(selection, &read);
    }
    buffer_release(&saving->summary.content);
    buffer_release(&saving->column.content);
}

struct sequence_range selection_sweep(struct selection *selection, size_t segments_max)
{
    const char *directory = selection->store->directory;
    struct sequence_range due = {0};
    struct selection_read read;
    for (size_t i = selection->segment_count; i-- > 0 && selection_read_begin(selection, &read);) {
        const uint64_t first = selection->segments[i].first;
        if (summary_file_is_due(directory, &read.txn, first)) {
            due.last = due.last == 0 ? first + SEGMENT_SIZE - 1 : due.last;
            due.first = due.last - first < segments_max * SEGMENT_SIZE ? first : due.first;
        }
        selection_read_end(selection, &read);
    }
    if (!failed(selection->status)) {
        summary_files_keep(directory, selection->trimmed + 1, selection->last);
    }
    return due;
}

void selection_load(struct selection *selection, struct txn *txn, const struct summary *summary)
{
    struct store *store = selection->store;
    summary_file_load(store->directory, &store->summaries, txn, summary->first, summary->kind);
}

void selection_cache(struct store *store, struct txn *txn, struct summary *summary)
{
    if (search_rekey_phase(txn) >= REKEY_CLEARING) {
        summary->expired = txn->head->export.expired;
        summary->generation = search_generation(txn);
        summary_cache_put(&store->summaries, summary, SUMMARY_VARIANTS_MAX);
    }
}

void selection_tally(struct selection *selection, struct txn *txn, struct summary *summary,
                     struct value_table *table)
{
    struct summary column = {.first = summary->first, .kind = summary->kind | SUMMARY_KIND_COLUMN};
    struct summary rest = *summary;
    if (bits_count(rest.cover, SEGMENT_WORDS) >= COLUMN_RECORDS_MIN &&
        summary_file_read(selection->store->directory, txn, &column)) {
        (void)value_column_tally(&column, rest.cover, table);
    }
    buffer_release(&column.content);
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        summary->cover[word] &= ~rest.cover[word];
    }
    value_summary_tally(txn, &(struct value_tally){&rest, table}, 1);
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        summary->cover[word] |= rest.cover[word];
    }
}
