/*
 * Making the files of summaries (search/summary_file.h), finding the segments that lack one, and using them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <assert.h>
#include <string.h>

#include "rows/record_store.h"
#include "search/inventory.h"
#include "search/search_index.h"
#include "search/summary_file.h"
#include "search/value_column.h"
#include "search/value_summary.h"
#include "selection_private.h"
#include "store_state.h"

_Static_assert(SAVED_SETS_MAX + 3 <= SUMMARY_FILE_COVERS_MAX &&
                   (SAVED_SETS_MAX + 1) * SAVED_KIND_END + (1U << COLUMN_TAG_BITS) <
                       SUMMARY_FILE_ENTRIES_MAX,
               "the columns, the numbers and the summary of revisions fit, too");

/* Kinds that share a draft. The index of each is its bit in a tag. */
struct kind_group {
    unsigned kinds[COLUMN_TAG_BITS];
    unsigned count;
    struct column_draft draft;
};

struct saving {
    struct saved_lists lists;
    /* By their lowest kind. */
    struct kind_group groups[SAVED_KIND_END];
    /* By kind; NULL if it is not saved. */
    struct kind_group *group_of[SAVED_KIND_END];
    unsigned tag_of[SAVED_KIND_END];
    struct summary section;
    struct buffer abridged;
    /* Of the present group's kinds. */
    struct summary columns[COLUMN_TAG_BITS];
    struct summary summary;
    /* By index and place, and the records that have them. */
    uint64_t numbers[SELECTION_NUMBER_COUNT][SEGMENT_SIZE];
    uint64_t measured[SEGMENT_WORDS];
    struct summary_draft draft;
    /* The bytes that the files have left of their shares. */
    int64_t spare;
};

static void group_kinds(struct saving *saving, uint64_t seed)
{
    for (uint64_t left = saving->lists.kinds; left != 0;) {
        const unsigned kind = bit_take(&left);
        uint64_t overlapping = saving->lists.overlapping_kinds;
        struct kind_group *group =
            &saving->groups[(overlapping >> kind & 1U) != 0 ? bit_take(&overlapping) : kind];
        assert(group->count < COLUMN_TAG_BITS);
        saving->group_of[kind] = group;
        saving->tag_of[kind] = 1U << group->count;
        group->kinds[group->count++] = kind;
        group->draft.values.seed = seed;
    }
}

static void add_keys(struct saving *saving, struct packed_keys keys, uint32_t place)
{
    struct index_key key;
    bit_set(saving->section.cover, place);
    while (packed_keys_next(&keys, &key)) {
        if (key.kind < SAVED_KIND_END && saving->group_of[key.kind] != NULL &&
            !slice_equal(key.value, slice_of(STORE_KEY_OVERFLOW))) {
            column_draft_add(&saving->group_of[key.kind]->draft, place, key.value,
                             saving->tag_of[key.kind]);
        }
    }
}

/* The columns cover the records of all sets, and the numbers every record. */
static void read_segment(const struct selection *selection, struct saving *saving, struct txn *txn,
                         size_t index)
{
    memset(saving->section.cover, 0, sizeof saving->section.cover);
    memset(saving->measured, 0, sizeof saving->measured);
    for (uint32_t place = 0; place < SEGMENT_SIZE; place++) {
        uint64_t numbers[SELECTION_NUMBER_COUNT] = {0};
        uint64_t members = 0;
        struct record_row row;
        const bool exists = record_row_get(txn, saving->summary.first + place, &row);
        for (size_t set = 0; exists && set < saving->lists.set_count; set++) {
            members |= saving->lists.sets[set][index * SEGMENT_WORDS + place / 64];
        }
        if ((members >> place % 64 & 1U) != 0) {
            add_keys(saving, row.keys, place);
        }
        if (exists && selection->measure != NULL) {
            selection->measure(&(struct record_view){.kind = row.kind, .body = row.body},
                               SELECTION_NUMBER_COUNT, numbers);
            bit_set(saving->measured, place);
        }
        for (size_t i = 0; i < SELECTION_NUMBER_COUNT; i++) {
            saving->numbers[i][place] = numbers[i];
        }
    }
}

/* Numbers that are all 0, as in a segment of mail, are not saved. */
static bool draft_numbers(struct saving *saving)
{
    struct summary *summary = &saving->summary;
    bool is_done = true;
    memcpy(summary->cover, saving->measured, sizeof summary->cover);
    for (size_t i = 0; is_done && i < SELECTION_NUMBER_COUNT; i++) {
        summary->kind = selection_numbers_kind(i);
        is_done = selection_numbers_write(saving->numbers[i], &summary->content) &&
                  (summary->content.size == 0 || summary_draft_add(&saving->draft, summary));
    }
    return is_done;
}

static bool draft_summary(struct saving *saving, const struct summary *column, const uint64_t *set,
                          struct value_table *table)
{
    struct summary *summary = &saving->summary;
    uint64_t wanted[SEGMENT_WORDS];
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        wanted[word] = summary->cover[word] = set[word] & saving->section.cover[word];
    }
    return bits_are_empty(wanted, SEGMENT_WORDS) ||
           (value_column_tally(column, wanted, table) && value_summary_write(summary, table) &&
            summary_draft_add(&saving->draft, summary));
}

/* Add the section to the file, and to the columns of its kinds. */
static bool draft_section(struct saving *saving, const struct kind_group *group, unsigned tag)
{
    struct buffer *section = &saving->section.content;
    const bool is_whole =
        group->count > 1 || (saving->lists.tested_kinds >> group->kinds[0] & 1U) != 0;
    uint64_t kinds = 0;
    buffer_clear(&saving->abridged);
    bool is_done = column_draft_write(&group->draft, tag, false, section) &&
                   (is_whole || column_draft_write(&group->draft, tag, true, &saving->abridged));
    for (uint64_t left = tag; is_done && left != 0;) {
        const unsigned member = bit_take(&left);
        kinds |= UINT64_C(1) << group->kinds[member];
        is_done = buffer_try_append(&saving->columns[member].content, section->data, section->size);
    }
    return is_done && summary_draft_add_section(&saving->draft, kinds, &saving->section,
                                                buffer_slice(&saving->abridged));
}

/* Empties the group's draft. False if memory did not suffice. */
static bool draft_group(struct saving *saving, struct kind_group *group, size_t index)
{
    struct value_table table = {.seed = group->draft.values.seed};
    const struct value_filter filter =
        group->count == 1 ? saving->lists.filters[group->kinds[0]] : (struct value_filter){0};
    bool is_done = column_draft_sort(&group->draft, filter);
    for (unsigned tag = 1; is_done && tag < 1U << group->count; tag++) {
        is_done = draft_section(saving, group, tag);
    }
    column_draft_release(&group->draft);
    for (unsigned member = 0; member < group->count; member++) {
        saving->summary.kind = group->kinds[member];
        for (size_t set = 0; is_done && set < saving->lists.set_count; set++) {
            is_done = draft_summary(saving, &saving->columns[member],
                                    saving->lists.sets[set] + index * SEGMENT_WORDS, &table);
        }
        buffer_release(&saving->columns[member].content);
    }
    value_table_release(&table);
    return is_done;
}

/* The bytes that the segment's records add to the room for all files. */
static int64_t share_of(uint64_t thousand_size_max, struct txn *txn, uint64_t first)
{
    uint64_t stored[SEGMENT_WORDS];
    memset(stored, UINT8_MAX, sizeof stored);
    inventory_mask(txn, (struct bit_range){stored, first, first + SEGMENT_SIZE - 1}, false);
    return (int64_t)(thousand_size_max * bits_count(stored, SEGMENT_WORDS) / 1000);
}

static void add_spare(struct selection *selection, struct saving *saving, uint64_t first)
{
    const uint64_t size = summary_file_size(selection->store->directory, first);
    struct selection_read read;
    if (size > 0 && selection_read_begin(selection, &read)) {
        saving->spare +=
            share_of(saving->lists.thousand_size_max, &read.txn, first) - (int64_t)size;
        selection_read_end(selection, &read);
    }
}

/* Mail needs more than the mean, and rejected connections less, so a file borrows what others have left. */
static size_t room_of(const struct saving *saving, struct txn *txn, uint64_t first)
{
    const int64_t share = share_of(saving->lists.thousand_size_max, txn, first);
    return (size_t)(share + (saving->spare > 0 ? saving->spare : 0));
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
    read_segment(selection, saving, txn, index);
    is_done = draft_numbers(saving) && is_done;
    for (size_t kind = 0; kind < SAVED_KIND_END; kind++) {
        is_done = draft_group(saving, &saving->groups[kind], index) && is_done;
    }
    const size_t room = room_of(saving, txn, summary->first);
    selection->status = is_done ? summary_file_write(selection->store->directory, txn,
                                                     summary->first, &saving->draft, room)
                                : fail(STATUS_NO_MEMORY, "summarise records");
    summary_draft_release(&saving->draft);
}

void selection_save(struct selection *selection, struct saved_lists lists)
{
    struct saving *saving = selection_alloc(selection, 1, sizeof *saving);
    struct selection_read read;
    if (saving == NULL) {
        return;
    }
    saving->lists = lists;
    group_kinds(saving, selection->seed);
    for (uint64_t first = selection->trimmed / SEGMENT_SIZE * SEGMENT_SIZE + 1;
         first <= selection->last; first += SEGMENT_SIZE) {
        add_spare(selection, saving, first);
    }
    for (size_t i = selection->segment_count; i-- > 0 && selection_read_begin(selection, &read);) {
        const uint64_t first = selection->segments[i].first;
        const bool is_due = summary_file_is_due(selection->store->directory, &read.txn, first);
        if (is_due) {
            read.txn.bypasses_cache = true;
            save_segment(selection, &read.txn, i, saving);
        }
        selection_read_end(selection, &read);
        if (is_due) {
            add_spare(selection, saving, first);
        }
    }
    buffer_release(&saving->abridged);
    buffer_release(&saving->summary.content);
    buffer_release(&saving->section.content);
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

/* The oldest first: fewer reports reach back to them. */
void selection_shrink_files(struct selection *selection, uint64_t thousand_size_max)
{
    const char *directory = selection->store->directory;
    struct selection_read read;
    uint64_t total = 0;
    for (size_t i = 0; i < selection->segment_count; i++) {
        total += summary_file_size(directory, selection->segments[i].first);
    }
    bool fits = false;
    for (size_t i = 0;
         !fits && i < selection->segment_count && selection_read_begin(selection, &read); i++) {
        const uint64_t first = selection->segments[i].first;
        fits = total <= thousand_size_max * read.head.export.retained / 1000;
        if (!fits) {
            total -= summary_file_size(directory, first);
            summary_file_shrink(directory, &read.txn, first,
                                (size_t)share_of(thousand_size_max, &read.txn, first));
            total += summary_file_size(directory, first);
        }
        selection_read_end(selection, &read);
    }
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
        /* After a failure the records are read. What was counted twice only loosens a bound. */
        (void)value_column_tally(&column, rest.cover, table);
    }
    buffer_release(&column.content);
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        summary->cover[word] &= ~rest.cover[word];
    }
    value_summary_tally(txn, &rest, table);
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        summary->cover[word] |= rest.cover[word];
    }
}
