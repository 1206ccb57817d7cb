/*
 * Filling sets from the search index. Where the runs do not reach, records are read: the newest
 * ones, dead letters older than all others, and records whose blocks are not converted yet.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "store/selection.h"

#include <string.h>
#include <sys/param.h>

#include "query_records.h"
#include "search/index_excerpt.h"
#include "search/inventory.h"
#include "search/search_time.h"
#include "selection_private.h"
#include "store_state.h"

bool selection_read_begin(struct selection *selection, struct selection_read *read)
{
    if (failed(selection->status)) {
        return false;
    }
    read->arena = (struct arena){0};
    flushed_begin(&read->txn, selection->store, &read->arena, &read->head);
    return true;
}

void selection_read_end(struct selection *selection, struct selection_read *read)
{
    struct status status = flushed_end(&read->txn, selection->store);
    selection->status = failed(selection->status) ? selection->status : status;
    arena_release(&read->arena);
}

void *selection_alloc(struct selection *selection, size_t count, size_t size)
{
    if (failed(selection->status)) {
        return NULL;
    }
    void *memory = arena_try_alloc(selection->arena, count, size);
    if (memory == NULL) {
        selection->status = fail(STATUS_NO_MEMORY, "count messages");
    }
    return memory;
}

bool selection_has_time(const struct selection *selection)
{
    return selection->has_time == NULL || selection->has_time(selection->context);
}

/* ---- The layout ---- */

/* The next sequence that may have a record. Below the trimmed there are only dead letters. */
static uint64_t skip_trimmed(struct txn *txn, uint64_t sequence)
{
    if (sequence > txn->head->export.trimmed) {
        return sequence;
    }
    const uint64_t found = record_next(txn, sequence);
    return found != 0 ? found : UINT64_MAX;
}

static void list_segments(const struct selection *selection, struct txn *txn, struct buffer *out)
{
    struct search_time time = {
        .txn = txn, .since_ms = selection->since_ms, .until_ms = selection->until_ms};
    const struct sequence_range within = selection->segments_within;
    const uint64_t last = within.last == 0 ? selection->last : MIN(within.last, selection->last);
    uint64_t next = skip_trimmed(txn, MAX(within.first, 1));
    while (next <= last && !failed(txn->status)) {
        struct segment segment = {.first = (next - 1) / SEGMENT_SIZE * SEGMENT_SIZE + 1,
                                  .highest_ms = UINT64_MAX};
        struct time_pair pair;
        if (next > selection->trimmed && segment.first + SEGMENT_SIZE <= selection->unindexed &&
            search_time_span(&time, next, &pair)) {
            segment.lowest_ms = pair.lowest_ms;
            segment.highest_ms = pair.highest_ms;
        }
        if (search_time_touches(&time, segment.lowest_ms, segment.highest_ms) &&
            !buffer_try_append(out, &segment, sizeof segment)) {
            txn_fail(txn, fail(STATUS_NO_MEMORY, "count messages"));
        }
        next = skip_trimmed(txn, segment.first + SEGMENT_SIZE);
    }
}

void selection_begin(struct selection *selection)
{
    struct selection_read read;
    struct search_state state = {.unindexed = 1};
    struct buffer list = {0};
    if (!selection_read_begin(selection, &read)) {
        return;
    }
    selection->last = read.head.export.last_sequence;
    selection->trimmed = read.head.export.trimmed;
    selection->expired = read.head.export.expired;
    (void)search_state_get(&read.txn, &state);
    selection->unindexed = state.unindexed;
    selection->seed = state.seed;
    list_segments(selection, &read.txn, &list);
    selection_read_end(selection, &read);
    size_t count = list.size / sizeof(struct segment);
    selection->segments = selection_alloc(selection, count, sizeof(struct segment));
    if (selection->segments != NULL && count > 0) {
        memcpy(selection->segments, list.data, list.size);
        selection->segment_count = count;
        selection->word_count = count * SEGMENT_WORDS;
    }
    buffer_release(&list);
}

uint64_t selection_sequence(const struct selection *selection, size_t word, unsigned bit)
{
    return selection->segments[word / SEGMENT_WORDS].first + word % SEGMENT_WORDS * 64 + bit;
}

uint64_t *selection_new_set(struct selection *selection)
{
    return selection_alloc(selection, selection->word_count, sizeof(uint64_t));
}

/* After a failure, sets may be NULL. */
static size_t count_words(const struct selection *selection)
{
    return failed(selection->status) ? 0 : selection->word_count;
}

void selection_clear(const struct selection *selection, uint64_t *set)
{
    if (count_words(selection) > 0) {
        memset(set, 0, selection->word_count * sizeof *set);
    }
}

void selection_copy(const struct selection *selection, uint64_t *set, const uint64_t *other)
{
    if (count_words(selection) > 0) {
        memcpy(set, other, selection->word_count * sizeof *set);
    }
}

void selection_unite(const struct selection *selection, uint64_t *set, const uint64_t *other)
{
    for (size_t i = 0, count = count_words(selection); i < count; i++) {
        set[i] |= other[i];
    }
}

void selection_intersect(const struct selection *selection, uint64_t *set, const uint64_t *other)
{
    for (size_t i = 0, count = count_words(selection); i < count; i++) {
        set[i] &= other[i];
    }
}

void selection_subtract(const struct selection *selection, uint64_t *set, const uint64_t *other)
{
    for (size_t i = 0, count = count_words(selection); i < count; i++) {
        set[i] &= ~other[i];
    }
}

bool selection_has(const struct selection *selection, const uint64_t *set, uint64_t sequence)
{
    for (size_t i = 0; i < selection->segment_count && !failed(selection->status); i++) {
        const uint64_t bit = sequence - selection->segments[i].first;
        if (bit < SEGMENT_SIZE) {
            return (set[i * SEGMENT_WORDS + bit / 64] >> bit % 64 & 1U) != 0;
        }
    }
    return false;
}

uint64_t selection_count(const struct selection *selection, const uint64_t *set)
{
    return failed(selection->status) ? 0 : bits_count(set, selection->word_count);
}

uint64_t selection_count_both(const struct selection *selection, const uint64_t *one,
                              const uint64_t *other)
{
    return failed(selection->status) ? 0 : bits_count_both(one, other, selection->word_count);
}

bool selection_each(const struct selection *selection, const uint64_t *set, void *context,
                    selection_member_visit visit)
{
    bool goes_on = true;
    for (size_t word = selection->word_count;
         goes_on && !failed(selection->status) && word-- > 0;) {
        for (uint64_t left = set[word]; goes_on && left != 0;) {
            const unsigned bit = 63U - (unsigned)__builtin_clzll(left);
            const uint64_t mask = UINT64_C(1) << bit;
            left &= ~mask;
            goes_on = visit(context, word, mask, selection_sequence(selection, word, bit));
        }
    }
    return goes_on && !failed(selection->status);
}

/* ---- Keys ---- */

static void mark_all(struct bit_range range, uint64_t first, uint64_t last)
{
    while (first <= last) {
        const uint64_t bit = first - range.first;
        const uint64_t count = MIN(64 - bit % 64, last - first + 1);
        range.words[bit / 64] |= UINT64_MAX >> (64 - count) << bit % 64;
        first += count;
    }
}

static void mark_found(struct finding *finding, uint64_t sequence, const struct record_row *row)
{
    const struct bit_range *range = finding->context;
    (void)row;
    bit_set(range->words, sequence - range->first);
}

static void mark_by_reading(struct selection *selection, struct txn *txn,
                            const struct index_key *key, struct bit_range range,
                            struct bit_range part)
{
    struct record_query query = {.before_sequence = part.last + 1};
    struct finding finding = {.txn = txn,
                              .tail = &selection->store->tail,
                              .query = &query,
                              .after_sequence = part.first - 1,
                              .effort = UINT64_MAX,
                              .wanted = SIZE_MAX,
                              .context = &range,
                              .visit = mark_found};
    if (key != NULL) {
        query.loose[0] = key->kind == SEARCH_KEY_BARE.kind;
        query.keys[query.key_count++] = *key;
    }
    if (part.first <= part.last) {
        find_records(&finding);
    }
}

void selection_mark(struct selection *selection, struct txn *txn, const struct index_key *key,
                    bool replacing, struct bit_range range)
{
    struct search_state state = {.unindexed = 1};
    const uint64_t trimmed = txn->head->export.trimmed;
    const bool has_runs = search_state_get(txn, &state);
    range.last = range.last < selection->last ? range.last : selection->last;
    const struct bit_range kept = range_clip(range, trimmed + 1, UINT64_MAX);
    const struct bit_range unindexed = range_clip(kept, state.unindexed, UINT64_MAX);
    if (!replacing) {
        mark_by_reading(selection, txn, key, range, range_clip(range, 1, trimmed));
    }
    if (key == NULL) {
        mark_all(range, kept.first, kept.last);
        inventory_mask(txn, range, !replacing);
        return;
    }
    if (has_runs) {
        index_excerpt_mark(&selection->store->summaries, txn, &state,
                           search_hash(&state, key, replacing), range);
    }
    if (replacing) {
        mark_all(range, unindexed.first, unindexed.last);
        inventory_mask(txn, range, false);
    } else {
        mark_by_reading(selection, txn, key, range, unindexed);
    }
}

void selection_mark_segments(struct selection *selection, const struct index_key *key,
                             bool only_stored, size_t index, size_t count, uint64_t *words)
{
    struct selection_read read;
    const uint64_t first = selection->segments[index].first;
    const struct bit_range range = {
        .words = words, .first = first, .last = first + count * SEGMENT_SIZE - 1};
    memset(words, 0, count * SEGMENT_WORDS * sizeof *words);
    if (selection_read_begin(selection, &read)) {
        selection_mark(selection, &read.txn, key, false, range);
        if (only_stored && key != NULL) {
            inventory_mask(&read.txn, range, true);
        }
        selection_read_end(selection, &read);
    }
}

/* How many segments from `index` on follow each other, and are read in one transaction. */
static size_t count_adjacent(const struct selection *selection, size_t index)
{
    const struct segment *segments = selection->segments;
    size_t count = 1;
    while (count < SEGMENTS_AT_ONCE && index + count < selection->segment_count &&
           segments[index + count].first == segments[index].first + count * SEGMENT_SIZE) {
        count++;
    }
    return count;
}

uint64_t *selection_records(struct selection *selection, const struct index_key *key)
{
    uint64_t *out = selection_new_set(selection);
    for (size_t index = 0; index < selection->segment_count && !failed(selection->status);) {
        const size_t count = count_adjacent(selection, index);
        selection_mark_segments(selection, key, true, index, count, out + index * SEGMENT_WORDS);
        index += count;
    }
    return out;
}

/* Segments without members at either end are not looked up. */
static uint64_t narrow_adjacent(struct selection *selection, const uint64_t *set,
                                const struct index_key *key, size_t index, size_t end,
                                uint64_t *out)
{
    const size_t segment_size = SEGMENT_WORDS * sizeof *out;
    for (; index < end && bits_are_empty(set + index * SEGMENT_WORDS, SEGMENT_WORDS); index++) {
        memset(out + index * SEGMENT_WORDS, 0, segment_size);
    }
    for (; index < end && bits_are_empty(set + (end - 1) * SEGMENT_WORDS, SEGMENT_WORDS); end--) {
        memset(out + (end - 1) * SEGMENT_WORDS, 0, segment_size);
    }
    if (index == end) {
        return 0;
    }
    const size_t first = index * SEGMENT_WORDS;
    selection_mark_segments(selection, key, false, index, end - index, out + first);
    return bits_keep_both(out + first, set + first, (end - index) * SEGMENT_WORDS);
}

/* Piece by piece, while each is in the processor's cache. */
uint64_t selection_narrow(struct selection *selection, const uint64_t *set,
                          const struct index_key *key, uint64_t *out)
{
    uint64_t members = 0;
    for (size_t index = 0; index < selection->segment_count && !failed(selection->status);) {
        const size_t count = count_adjacent(selection, index);
        members += narrow_adjacent(selection, set, key, index, index + count, out);
        index += count;
    }
    return failed(selection->status) ? 0 : members;
}

uint64_t *selection_bare(struct selection *selection, const uint64_t *set)
{
    uint64_t *bare = selection_new_set(selection);
    (void)selection_narrow(selection, set, &SEARCH_KEY_BARE, bare);
    return bare;
}

uint64_t *selection_messages(struct selection *selection, const struct index_key *keys,
                             size_t key_count)
{
    uint64_t *set = selection_records(selection, key_count > 0 ? keys : NULL);
    uint64_t *other = key_count > 1 ? selection_new_set(selection) : NULL;
    for (size_t i = 1; i < key_count; i++) {
        uint64_t *narrowed = other;
        (void)selection_narrow(selection, set, &keys[i], narrowed);
        other = set;
        set = narrowed;
    }
    selection_keep_window(selection, set);
    selection_keep_current(selection, set, keys, key_count);
    return failed(selection->status) ? NULL : set;
}

/* ---- Serial numbers ---- */

struct codec_list selection_serials(struct selection *selection, size_t count_max)
{
    struct codec_list list = {.items = selection_alloc(selection, count_max, sizeof(struct slice))};
    struct selection_read read;
    if (list.items == NULL || !selection_read_begin(selection, &read)) {
        return list;
    }
    list.count = record_serials(&read.txn, selection->arena, count_max, list.items);
    selection_read_end(selection, &read);
    return failed(selection->status) ? (struct codec_list){0} : list;
}
