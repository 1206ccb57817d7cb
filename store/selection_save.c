/*
 * Making the files of summaries (search/summary_file.h), and finding the segments that lack one.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "rows/record_store.h"
#include "search/summary_file.h"
#include "search/value_summary.h"
#include "selection_private.h"
#include "store_state.h"

_Static_assert(SAVED_SETS_MAX < SUMMARY_FILE_COVERS_MAX &&
                   SAVED_SETS_MAX * SAVED_KIND_END < SUMMARY_FILE_ENTRIES_MAX,
               "the summary of revisions fits, too");

struct saving {
    struct saved_lists lists;
    uint64_t covers[SAVED_SETS_MAX][SEGMENT_WORDS];
    struct value_table tables[SAVED_SETS_MAX][SAVED_KIND_END];
    struct summary summary;
    struct summary_draft draft;
};

static bool is_saved(const struct saving *saving, uint64_t kind)
{
    return kind < SAVED_KIND_END && (saving->lists.kinds >> kind & 1U) != 0;
}

/* A record that is gone leaves the covers. */
static void tally_record(struct saving *saving, struct txn *txn, size_t word, unsigned bit)
{
    const uint64_t mask = UINT64_C(1) << bit;
    struct value_table *covering[SAVED_SETS_MAX];
    size_t count = 0;
    struct record_row row;
    struct index_key key;
    const bool exists = record_row_get(txn, saving->summary.first + word * 64 + bit, &row);
    for (size_t set = 0; set < saving->lists.set_count; set++) {
        saving->covers[set][word] &= exists ? UINT64_MAX : ~mask;
        if ((saving->covers[set][word] & mask) != 0) {
            covering[count++] = saving->tables[set];
        }
    }
    while (count > 0 && packed_keys_next(&row.keys, &key)) {
        const bool counts =
            is_saved(saving, key.kind) && !slice_equal(key.value, slice_of(STORE_KEY_OVERFLOW));
        for (size_t i = 0; counts && i < count; i++) {
            value_table_add(&covering[i][key.kind], key.value, 1);
        }
    }
}

static void tally_segment(struct saving *saving, struct txn *txn, size_t index)
{
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        uint64_t left = 0;
        for (size_t set = 0; set < saving->lists.set_count; set++) {
            saving->covers[set][word] = saving->lists.sets[set][index * SEGMENT_WORDS + word];
            left |= saving->covers[set][word];
        }
        while (left != 0) {
            tally_record(saving, txn, word, bit_take(&left));
        }
    }
}

/* Empties the set's tables. False if memory did not suffice. */
static bool draft_set(struct saving *saving, size_t set)
{
    struct summary *summary = &saving->summary;
    const bool is_empty = bits_are_empty(saving->covers[set], SEGMENT_WORDS);
    bool is_done = true;
    memcpy(summary->cover, saving->covers[set], sizeof summary->cover);
    for (summary->kind = 0; !is_empty && summary->kind < SAVED_KIND_END; summary->kind++) {
        const struct value_tally tally = {summary, &saving->tables[set][summary->kind]};
        if (is_saved(saving, summary->kind)) {
            is_done =
                value_summary_write(tally) && summary_draft_add(&saving->draft, summary) && is_done;
        }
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
    tally_segment(saving, txn, index);
    for (size_t set = 0; set < saving->lists.set_count; set++) {
        is_done = draft_set(saving, set) && is_done;
    }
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
    for (size_t set = 0; set < SAVED_SETS_MAX; set++) {
        for (size_t kind = 0; kind < SAVED_KIND_END; kind++) {
            saving->tables[set][kind].seed = selection->seed;
        }
    }
    for (size_t i = selection->segment_count; i-- > 0 && selection_read_begin(selection, &read);) {
        if (summary_file_is_due(selection->store->directory, &read.txn,
                                selection->segments[i].first)) {
            save_segment(selection, &read.txn, i, saving);
        }
        selection_read_end(selection, &read);
    }
    buffer_release(&saving->summary.content);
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
