/*
 * Bounds for a top list from all values of a set, where summaries prove nothing: nearly all values
 * tie, or the segments have only abridged columns (value_column.h).
 *
 * 1. Each segment's values are listed, and counted by their hashes. The total of its hash bounds a value.
 * 2. The listings are read again, and the first values by bound and then by bytes are kept. A value that
 *    a column has only as a hash is read from its record, if it might be among them.
 *
 * When step 1 meets a value for the last time, the total so far bounds it already. So each segment remembers its
 * first value by those totals, and step 2 skips the segment unless that one could be kept.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "rows/record_store.h"
#include "search/summary_file.h"
#include "search/value_column.h"
#include "search/value_summary.h"
#include "selection_private.h"
#include "store_state.h"

/* 128 MiB, for twelve million different values. */
#define SLOTS_MAX ((size_t)16 << 20U)
/* The table begins no larger: few of the records may have the key. */
#define FIRST_SLOTS_MAX ((size_t)256 << 10U)
#define TOTAL_BITS (64U - LISTED_HASH_BITS)
#define TOTAL_MAX ((UINT64_C(1) << TOTAL_BITS) - 1)

/* Bytes of the listings that are kept for step 2. The others are made again. */
#define KEPT_SIZE_MAX ((size_t)32 << 20U)

/* Unabridged columns are listed again cheaply, and step 2 skips most. A few are kept in case the time runs out. */
#define KEPT_UNABRIDGED_SIZE_MAX ((size_t)2 << 20U)

/* A listing is cached if it is no larger than a summary may be. */
#define CACHED_SIZE_MAX ((size_t)64 << 10U)

/* Values whose slots are fetched from memory together. */
#define BATCH_COUNT 32U

/* ---- Totals by hash ---- */

/* Linear probing. A slot is 0, or a hash above its total, which stops at TOTAL_MAX. */
struct hash_totals {
    uint64_t *slots;
    size_t slot_count;
    size_t count;
};

static size_t home_of(const struct hash_totals *totals, uint64_t hash)
{
    return hash * totals->slot_count >> LISTED_HASH_BITS;
}

static uint64_t *find_slot(const struct hash_totals *totals, uint64_t hash)
{
    size_t at = home_of(totals, hash);
    while (totals->slots[at] != 0 && totals->slots[at] >> TOTAL_BITS != hash) {
        at = at + 1 == totals->slot_count ? 0 : at + 1;
    }
    return &totals->slots[at];
}

static bool resize(struct hash_totals *totals, size_t slot_count)
{
    struct hash_totals larger = {.slot_count = slot_count < SLOTS_MAX ? slot_count : SLOTS_MAX,
                                 .count = totals->count};
    if (larger.slot_count > totals->slot_count) {
        larger.slots = alloc_try_bytes(larger.slot_count * sizeof *larger.slots);
    }
    if (larger.slots == NULL) {
        return false;
    }
    /* A page that comes zeroed would fault twice: when it is read, and when it is written. */
    memset(larger.slots, 0, larger.slot_count * sizeof *larger.slots);
    for (size_t i = 0; i < totals->slot_count; i++) {
        if (totals->slots[i] != 0) {
            *find_slot(&larger, totals->slots[i] >> TOTAL_BITS) = totals->slots[i];
        }
    }
    free(totals->slots);
    *totals = larger;
    return true;
}

static size_t take_batch(const struct hash_totals *totals, struct slice *listing,
                         struct listed_value out[BATCH_COUNT])
{
    size_t count = 0;
    for (; count < BATCH_COUNT && value_listing_next(listing, &out[count]); count++) {
        __builtin_prefetch(&totals->slots[home_of(totals, out[count].head.hash)]);
    }
    return count;
}

static uint64_t bound_in(uint64_t slot)
{
    return (slot & TOTAL_MAX) == TOTAL_MAX ? UINT64_MAX : slot & TOTAL_MAX;
}

static void add_value(struct hash_totals *totals, struct listed_value listed,
                      struct top_value *first)
{
    uint64_t *slot = find_slot(totals, listed.head.hash);
    const uint64_t total = (*slot & TOTAL_MAX) + listed.head.count;
    totals->count += *slot == 0;
    *slot = listed.head.hash << TOTAL_BITS | (total < TOTAL_MAX ? total : TOTAL_MAX);
    const struct top_value row = {.value = listed.value, .count = bound_in(*slot)};
    if (top_value_ranks_before(row, *first)) {
        *first = row;
    }
}

/* False if there is no room. `first` becomes the first value by the totals so far; a single has no bytes. */
static bool add_listing(struct hash_totals *totals, struct slice listing, struct top_value *first)
{
    struct listed_value batch[BATCH_COUNT];
    while (listing.size > 0) {
        if (4 * (totals->count + BATCH_COUNT) > 3 * totals->slot_count &&
            !resize(totals, 2 * totals->slot_count)) {
            return false;
        }
        const size_t count = take_batch(totals, &listing, batch);
        for (size_t i = 0; i < count; i++) {
            add_value(totals, batch[i], first);
        }
    }
    return true;
}

/* ---- Listings ---- */

struct candidate {
    uint64_t bound;
    struct buffer value;
};

struct hashing {
    struct selection *selection;
    const struct top_question *asked;
    struct hash_totals totals;
    /* Of the present segment. */
    struct summary listing;
    struct summary column;
    bool is_from_unabridged;
    /* By segment; empty if it was not kept. */
    struct buffer *kept;
    size_t kept_size;
    /* By segment: what add_listing() found. */
    struct top_value *firsts;
    /* In their order. Those that are not in use have the bound 0. */
    struct candidate *candidates;
    size_t candidate_count;
    /* A value was left out, for lack of time or memory. */
    bool is_partial;
};

static bool read_column(struct hashing *hashing, struct txn *txn, uint64_t flags)
{
    hashing->column.first = hashing->listing.first;
    hashing->column.kind = hashing->asked->kind | flags;
    return summary_file_read(hashing->selection->store->directory, txn, &hashing->column);
}

/* Of the records in the listing's cover. False if memory did not suffice. */
static bool make_listing(struct hashing *hashing, struct txn *txn)
{
    struct summary *listing = &hashing->listing;
    struct summary rest = {.first = listing->first, .kind = hashing->asked->kind};
    struct value_table table = {.seed = hashing->selection->seed};
    memcpy(rest.cover, listing->cover, sizeof rest.cover);
    const bool is_unabridged = read_column(hashing, txn, SUMMARY_KIND_COLUMN);
    const bool has_column = is_unabridged || read_column(hashing, txn, SUMMARY_KIND_ABRIDGED);
    hashing->is_from_unabridged = is_unabridged;
    if (has_column &&
        !value_column_list(&hashing->column, rest.cover, table.seed, &listing->content)) {
        buffer_clear(&listing->content);
    }
    value_summary_tally(txn, &rest, &table);
    bool is_done = !table.is_full;
    for (size_t i = 0; is_done && i < table.count; i++) {
        is_done = value_listing_add(&listing->content, table.seed, table.entries[i].value,
                                    (uint32_t)table.entries[i].count);
    }
    value_table_release(&table);
    return is_done && !failed(txn->status);
}

/* It lasts until the next call. */
static struct slice find_listing(struct hashing *hashing, struct txn *txn, size_t index)
{
    struct store *store = hashing->selection->store;
    struct summary *listing = &hashing->listing;
    const uint64_t *wanted = hashing->asked->set + index * SEGMENT_WORDS;
    listing->first = hashing->selection->segments[index].first;
    if (hashing->kept[index].size > 0 || bits_are_empty(wanted, SEGMENT_WORDS)) {
        return buffer_slice(&hashing->kept[index]);
    }
    if (!summary_cache_find(&store->summaries, wanted, (struct cover_tolerance){0}, listing)) {
        memcpy(listing->cover, wanted, sizeof listing->cover);
        if (!selection_has_time(hashing->selection) || !make_listing(hashing, txn)) {
            hashing->is_partial = true;
            return (struct slice){0};
        }
        if (listing->content.size <= CACHED_SIZE_MAX) {
            selection_cache(store, txn, listing);
        }
    }
    return buffer_slice(&listing->content);
}

/* The newest first: if the time runs out, they give the candidates. */
static void count_hashes(struct hashing *hashing)
{
    struct selection *selection = hashing->selection;
    struct selection_read read;
    for (size_t i = selection->segment_count;
         i-- > 0 && !hashing->is_partial && selection_read_begin(selection, &read);) {
        hashing->is_from_unabridged = false;
        const struct slice listing = find_listing(hashing, &read.txn, i);
        selection_read_end(selection, &read);
        struct top_value *first = &hashing->firsts[i];
        hashing->is_partial |= !add_listing(&hashing->totals, listing, first);
        /* Without memory it is empty, which only ranks it higher. */
        first->value = arena_try_copy(selection->arena, first->value);
        const size_t kept_size_max =
            hashing->is_from_unabridged ? KEPT_UNABRIDGED_SIZE_MAX : KEPT_SIZE_MAX;
        if (hashing->kept_size < kept_size_max &&
            buffer_try_append(&hashing->kept[i], listing.data, listing.size)) {
            hashing->kept_size += hashing->kept[i].capacity;
        }
    }
}

/* ---- Candidates ---- */

static int compare_with(uint64_t bound, struct slice value, const struct candidate *candidate)
{
    if (bound != candidate->bound) {
        return bound > candidate->bound ? -1 : 1;
    }
    return slice_compare(value, buffer_slice(&candidate->value));
}

static bool beats_last(const struct hashing *hashing, uint64_t bound, struct slice value)
{
    return compare_with(bound, value, &hashing->candidates[hashing->candidate_count - 1]) < 0;
}

/* The value beats the last candidate, and takes over its buffer. */
static void add_candidate(struct hashing *hashing, uint64_t bound, struct slice value)
{
    const struct top_question *asked = hashing->asked;
    struct candidate *all = hashing->candidates;
    const size_t last = hashing->candidate_count - 1;
    size_t at = 0;
    for (size_t end = last; at < end;) {
        const size_t middle = (at + end) / 2;
        if (compare_with(bound, value, &all[middle]) > 0) {
            at = middle + 1;
        } else {
            end = middle;
        }
    }
    if (compare_with(bound, value, &all[at]) == 0 || !value_filter_admits(asked->filter, value)) {
        return;
    }
    struct candidate added = {bound, all[last].value};
    buffer_clear(&added.value);
    hashing->is_partial |= !buffer_try_append(&added.value, value.data, value.size);
    memmove(&all[at + 1], &all[at], (last - at) * sizeof *all);
    all[at] = added;
}

/* Replace `out` by the value. False if its record is gone, or memory runs out. */
static bool read_value(struct hashing *hashing, struct txn *txn, struct listed_head head,
                       struct buffer *out)
{
    struct record_row row;
    struct index_key key;
    const bool exists = record_row_get(txn, hashing->listing.first + head.record, &row);
    while (exists && packed_keys_next(&row.keys, &key)) {
        if (key.kind == hashing->asked->kind &&
            value_listing_hash(hashing->selection->seed, key.value) == head.hash) {
            buffer_clear(out);
            hashing->is_partial |= !buffer_try_append(out, key.value.data, key.value.size);
            return out->size > 0;
        }
    }
    return false;
}

/* The singles of a listing ascend, so none ranks better than it would with the bytes of the one read last. */
static void offer_value(struct hashing *hashing, struct txn *txn, struct listed_value listed,
                        struct buffer *read_last)
{
    const uint64_t bound = bound_in(*find_slot(&hashing->totals, listed.head.hash));
    if (listed.value.size == 0 && beats_last(hashing, bound, buffer_slice(read_last)) &&
        read_value(hashing, txn, listed.head, read_last)) {
        listed.value = buffer_slice(read_last);
    }
    if (listed.value.size > 0 && beats_last(hashing, bound, listed.value)) {
        add_candidate(hashing, bound, listed.value);
    }
}

static void choose_in_listing(struct hashing *hashing, struct txn *txn, struct slice listing)
{
    struct listed_value batch[BATCH_COUNT];
    struct buffer read_last = {0};
    while (listing.size > 0) {
        const size_t count = take_batch(&hashing->totals, &listing, batch);
        for (size_t i = 0; i < count; i++) {
            offer_value(hashing, txn, batch[i], &read_last);
        }
    }
    buffer_release(&read_last);
}

/* The oldest first, because ids tend to ascend with time. */
static void choose_candidates(struct hashing *hashing)
{
    struct selection *selection = hashing->selection;
    struct selection_read read;
    for (size_t i = 0; i < selection->segment_count; i++) {
        if (beats_last(hashing, hashing->firsts[i].count, hashing->firsts[i].value) &&
            selection_read_begin(selection, &read)) {
            choose_in_listing(hashing, &read.txn, find_listing(hashing, &read.txn, i));
            selection_read_end(selection, &read);
        }
    }
}

/*
 * Two values with the same hash both get the sum of their counts as their bound. That can put them among the
 * candidates although they do not belong in the list, so the candidates need room for them beside the real rows.
 *
 * Each of n values meets the hash of another with a chance of n in 2^40, so about n * n / 2^40 values share a hash:
 * one among a million values, 131 among twelve million. The room is twice that, because the number varies.
 */
static size_t room_for_shared_hashes(uint64_t value_count)
{
    const uint64_t expected = (value_count * value_count) >> LISTED_HASH_BITS;
    return 2 * (expected + 1);
}

struct value_bounds selection_bound_by_hashes(struct selection *selection,
                                              const struct top_question *asked, size_t count)
{
    struct value_bounds bounds = {.table.seed = selection->seed, .is_partial = true};
    struct hashing hashing = {
        .selection = selection,
        .asked = asked,
        .listing.kind = asked->kind | SUMMARY_KIND_LISTING,
        .kept = selection_alloc(selection, selection->segment_count, sizeof(struct buffer)),
        .firsts = selection_alloc(selection, selection->segment_count, sizeof(struct top_value))};
    const size_t slot_count = 2 * (selection_count(selection, asked->set) + BATCH_COUNT);
    if (hashing.kept == NULL || hashing.firsts == NULL ||
        !resize(&hashing.totals, slot_count < FIRST_SLOTS_MAX ? slot_count : FIRST_SLOTS_MAX)) {
        return bounds;
    }
    count_hashes(&hashing);
    count += room_for_shared_hashes(hashing.totals.count);
    hashing.candidates = selection_alloc(selection, count, sizeof *hashing.candidates);
    if (hashing.candidates != NULL) {
        hashing.candidate_count = count;
        choose_candidates(&hashing);
    }
    for (size_t i = 0; i < hashing.candidate_count; i++) {
        struct candidate *candidate = &hashing.candidates[i];
        if (candidate->value.size > 0) {
            (void)value_table_add(&bounds.table, buffer_slice(&candidate->value), candidate->bound);
        }
        buffer_release(&candidate->value);
    }
    for (size_t i = 0; i < selection->segment_count; i++) {
        buffer_release(&hashing.kept[i]);
    }
    buffer_release(&hashing.listing.content);
    buffer_release(&hashing.column.content);
    free(hashing.totals.slots);
    bounds.is_partial = hashing.is_partial || bounds.table.is_full;
    bounds.has_more = bounds.table.count == count;
    return bounds;
}
