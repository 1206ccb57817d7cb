/*
 * Filling sets from the search index, and reading the times of their members. Where the runs do
 * not reach, records are read: the newest ones, dead letters older than all others, and records
 * whose blocks are not converted yet.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "store/selection.h"

#include <string.h>

#include "query_records.h"
#include "search/inventory.h"
#include "search/search_stretch.h"
#include "search/search_time.h"
#include "selection_private.h"
#include "store_state.h"

#define BLOCK_WORDS ((size_t)(TIME_BLOCK / 64))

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
    void *memory = arena_alloc(selection->arena, count, size);
    if (memory == NULL) {
        selection->status = fail(STATUS_NO_MEMORY, "count messages");
    }
    return memory;
}

bool selection_has_time(const struct selection *selection)
{
    return selection->has_time == NULL || selection->has_time(selection->context);
}

static struct search_time window_of(const struct selection *selection, struct txn *txn)
{
    return (struct search_time){
        .txn = txn, .since_ms = selection->since_ms, .until_ms = selection->until_ms};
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
    struct search_time time = window_of(selection, txn);
    uint64_t next = skip_trimmed(txn, 1);
    while (next <= selection->last && !failed(txn->status)) {
        struct segment segment = {.first = (next - 1) / SEGMENT_SIZE * SEGMENT_SIZE + 1,
                                  .highest_ms = UINT64_MAX};
        struct time_pair pair;
        if (next > selection->trimmed && segment.first + SEGMENT_SIZE <= selection->unindexed &&
            search_time_span(&time, next, &pair)) {
            segment.lowest_ms = pair.lowest_ms;
            segment.highest_ms = pair.highest_ms;
        }
        if (search_time_touches(&time, segment.lowest_ms, segment.highest_ms) &&
            !buffer_append(out, &segment, sizeof segment)) {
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

uint64_t selection_count(const struct selection *selection, const uint64_t *set)
{
    return failed(selection->status) ? 0 : bits_count(set, selection->word_count);
}

uint64_t selection_count_both(const struct selection *selection, const uint64_t *one,
                              const uint64_t *other)
{
    const size_t word_count = failed(selection->status) ? 0 : selection->word_count;
    uint64_t count = 0;
    for (size_t i = 0; i < word_count; i++) {
        const uint64_t both = one[i] & other[i];
        count += bits_count(&both, 1);
    }
    return count;
}

/* ---- Keys ---- */

static void mark_all(struct bit_range range, uint64_t first, uint64_t last)
{
    for (uint64_t sequence = first; sequence <= last; sequence++) {
        bit_set(range.words, sequence - range.first);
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
        query.keys[query.key_count++] = *key;
    }
    if (part.first <= part.last) {
        find_records(&finding);
    }
}

/* Set the bit `entry - origin` for each entry from `low` to `high`. True if the page ends with them.
 * A word is collected in a register: setting its bits in memory one by one takes twice as long. */
static bool mark_page(struct numbers entries, uint64_t low, uint64_t high, uint64_t origin,
                      uint64_t *words)
{
    const size_t end = numbers_below(&entries, high + 1);
    const uint64_t word_last = (high - origin) / 64;
    uint64_t word = word_last;
    uint64_t bits = 0;
    for (size_t i = numbers_below(&entries, low); i < end; i++) {
        const uint64_t bit = numbers_get(&entries, i) - origin;
        if (bit / 64 != word) {
            words[word] |= bits;
            bits = 0;
            /* Entries that do not ascend must not lead outside the set. */
            word = bit / 64 < word_last ? bit / 64 : word_last;
        }
        bits |= UINT64_C(1) << bit % 64;
    }
    words[word] |= bits;
    return end == entries.count;
}

/* `part` lies within the stretch. */
static void mark_stretch(struct scan *scan, const struct stretch *stretch, uint64_t hash,
                         struct bit_range range, struct bit_range part)
{
    const uint64_t first = run_entry(hash, part.first);
    const uint64_t origin = first - (part.first - range.first);
    const uint64_t low = first > stretch->from ? first : stretch->from;
    const uint64_t high = run_entry(hash, part.last);
    struct run_page page;
    bool more = low <= high && low < stretch->end && run_seek(scan, stretch->run, low, &page);
    while (more) {
        more = mark_page(page.entries, low, high, origin, range.words) &&
               run_next(scan, stretch->run, &page);
    }
}

static struct bit_range clip(struct bit_range range, uint64_t first, uint64_t last)
{
    return (struct bit_range){.first = first > range.first ? first : range.first,
                              .last = last < range.last ? last : range.last};
}

static void mark_runs(struct txn *txn, const struct search_state *state, uint64_t hash,
                      struct bit_range range)
{
    const struct stretches stretches = stretches_find(txn, state);
    struct scan scan;
    scan_open(&scan, txn, TABLE_SEARCH);
    for (size_t i = 0; i < stretches.count; i++) {
        const struct stretch *stretch = &stretches.items[i];
        struct bit_range part = clip(range, stretch->first_sequence, stretch->last_sequence);
        if (part.first <= part.last) {
            mark_stretch(&scan, stretch, hash, range, part);
        }
    }
    scan_close(&scan);
}

void selection_mark(struct selection *selection, struct txn *txn, const struct index_key *key,
                    bool replacing, struct bit_range range)
{
    struct search_state state = {.unindexed = 1};
    const uint64_t trimmed = txn->head->export.trimmed;
    const bool has_runs = search_state_get(txn, &state);
    range.last = range.last < selection->last ? range.last : selection->last;
    const struct bit_range kept = clip(range, trimmed + 1, UINT64_MAX);
    const struct bit_range unindexed = clip(kept, state.unindexed, UINT64_MAX);
    if (!replacing) {
        mark_by_reading(selection, txn, key, range, clip(range, 1, trimmed));
    }
    if (key == NULL) {
        mark_all(range, kept.first, kept.last);
        inventory_mask(txn, range, !replacing);
        return;
    }
    if (has_runs) {
        mark_runs(txn, &state, search_hash(&state, key, replacing), range);
    }
    if (replacing) {
        mark_all(range, unindexed.first, unindexed.last);
        inventory_mask(txn, range, false);
    } else {
        mark_by_reading(selection, txn, key, range, unindexed);
    }
}

/* Mark the records with the key in `count` segments from `index` on, which follow each other. Expired records
 * are marked, too, until the index is purged, unless `only_stored`. */
static void mark_segments(struct selection *selection, const struct index_key *key,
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

static void mark_set(struct selection *selection, const struct index_key *key, bool only_stored,
                     uint64_t *out)
{
    const struct segment *segments = selection->segments;
    size_t index = 0;
    while (index < selection->segment_count && !failed(selection->status)) {
        size_t count = 1;
        while (count < SEGMENTS_AT_ONCE && index + count < selection->segment_count &&
               segments[index + count].first == segments[index].first + count * SEGMENT_SIZE) {
            count++;
        }
        mark_segments(selection, key, only_stored, index, count, out + index * SEGMENT_WORDS);
        index += count;
    }
}

uint64_t selection_narrow(struct selection *selection, const uint64_t *set,
                          const struct index_key *key, uint64_t *out)
{
    mark_set(selection, key, false, out);
    const size_t word_count = failed(selection->status) ? 0 : selection->word_count;
    for (size_t i = 0; i < word_count; i++) {
        out[i] &= set[i];
    }
    return selection_count(selection, out);
}

/* ---- Times ---- */

/* The times of the set bits among the 256 sequences from `first` on. 0 if the record is gone. */
static void read_times(struct search_time *time, uint64_t first, const uint64_t words[BLOCK_WORDS],
                       uint64_t times_ms[TIME_BLOCK])
{
    const uint64_t trimmed = time->txn->head->export.trimmed;
    const bool is_indexed = first + TIME_BLOCK - 1 > trimmed && search_time_block(time, first);
    const struct numbers indexed = time->times;
    for (size_t i = 0; is_indexed && i < TIME_BLOCK; i++) {
        times_ms[i] = numbers_get(&indexed, i);
    }
    for (size_t i = 0; i < TIME_BLOCK && (!is_indexed || first + i <= trimmed); i++) {
        struct record_row row;
        bool is_there =
            (words[i / 64] >> i % 64 & 1U) != 0 && record_row_get(time->txn, first + i, &row);
        times_ms[i] = is_there ? row.observed_at_ms : 0;
    }
}

static bool are_empty(const uint64_t *words, size_t count)
{
    uint64_t any = 0;
    for (size_t i = 0; i < count; i++) {
        any |= words[i];
    }
    return any == 0;
}

/* `words` are those of this segment alone. */
static void visit_segment(struct selection *selection, size_t index, const uint64_t *words,
                          void *context, selection_times_visit visit)
{
    struct selection_read read;
    uint64_t times_ms[TIME_BLOCK] = {0};
    if (are_empty(words, SEGMENT_WORDS) || !selection_read_begin(selection, &read)) {
        return;
    }
    struct search_time time = {.txn = &read.txn};
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        if (word % BLOCK_WORDS == 0 && !are_empty(&words[word], BLOCK_WORDS)) {
            read_times(&time, selection->segments[index].first + word * 64, &words[word], times_ms);
        }
        if (words[word] != 0) {
            visit(context, index * SEGMENT_WORDS + word, &times_ms[word % BLOCK_WORDS * 64]);
        }
    }
    selection_read_end(selection, &read);
}

void selection_times(struct selection *selection, const uint64_t *set, void *context,
                     selection_times_visit visit)
{
    for (size_t i = 0; i < selection->segment_count && !failed(selection->status); i++) {
        visit_segment(selection, i, set + i * SEGMENT_WORDS, context, visit);
    }
}

struct windowing {
    struct search_time window;
    uint64_t *set;
};

static void drop_outside(void *context, size_t word, const uint64_t times_ms[64])
{
    struct windowing *windowing = context;
    for (uint64_t left = windowing->set[word]; left != 0;) {
        unsigned bit = bit_take(&left);
        if (!search_time_touches(&windowing->window, times_ms[bit], times_ms[bit])) {
            windowing->set[word] &= ~(UINT64_C(1) << bit);
        }
    }
}

static void keep_window(struct selection *selection, uint64_t *set)
{
    struct windowing windowing = {.window = window_of(selection, NULL), .set = set};
    for (size_t i = 0; i < selection->segment_count && !failed(selection->status); i++) {
        const struct segment *segment = &selection->segments[i];
        if (!search_time_holds(&windowing.window, segment->lowest_ms, segment->highest_ms)) {
            visit_segment(selection, i, set + i * SEGMENT_WORDS, &windowing, drop_outside);
        }
    }
}

/* A message that expired while the set was made may be in it with all its revisions. */
static void drop_newly_expired(struct selection *selection, uint64_t *set)
{
    struct selection_read read;
    bool has_changed = true;
    for (size_t i = 0; has_changed && i < selection->segment_count; i++) {
        const uint64_t first = selection->segments[i].first;
        if (!selection_read_begin(selection, &read)) {
            return;
        }
        has_changed = read.head.export.expired != selection->expired;
        if (has_changed) {
            inventory_mask(
                &read.txn,
                (struct bit_range){set + i * SEGMENT_WORDS, first, first + SEGMENT_SIZE - 1}, true);
        }
        selection_read_end(selection, &read);
    }
}

uint64_t *selection_messages(struct selection *selection, const struct index_key *keys,
                             size_t key_count)
{
    uint64_t *set = selection_new_set(selection);
    uint64_t *other = key_count > 1 ? selection_new_set(selection) : NULL;
    mark_set(selection, key_count > 0 ? keys : NULL, true, set);
    for (size_t i = 1; i < key_count; i++) {
        uint64_t *narrowed = other;
        (void)selection_narrow(selection, set, &keys[i], narrowed);
        other = set;
        set = narrowed;
    }
    keep_window(selection, set);
    selection_keep_current(selection, set, keys, key_count);
    drop_newly_expired(selection, set);
    return failed(selection->status) ? NULL : set;
}

/* ---- The newest and the oldest ---- */

struct extremes {
    const struct selection *selection;
    /* Of the segment that is visited. */
    const uint64_t *words;
    struct record_position newest;
    uint64_t oldest_ms;
};

static void note_extremes(void *context, size_t word, const uint64_t times_ms[64])
{
    struct extremes *extremes = context;
    const struct search_time window = window_of(extremes->selection, NULL);
    for (uint64_t left = extremes->words[word % SEGMENT_WORDS]; left != 0;) {
        unsigned bit = bit_take(&left);
        const struct record_position at = {.time_ms = times_ms[bit],
                                           .sequence =
                                               selection_sequence(extremes->selection, word, bit)};
        if (record_position_is_before(extremes->newest, at)) {
            extremes->newest = at;
        }
        if (at.time_ms < extremes->oldest_ms &&
            search_time_touches(&window, at.time_ms, at.time_ms)) {
            extremes->oldest_ms = at.time_ms;
        }
    }
}

struct record_position selection_newest(struct selection *selection, const uint64_t *set)
{
    struct extremes extremes = {.selection = selection};
    for (size_t i = selection->segment_count; i-- > 0 && !failed(selection->status);) {
        extremes.words = set + i * SEGMENT_WORDS;
        if (selection->segments[i].highest_ms >= extremes.newest.time_ms) {
            visit_segment(selection, i, extremes.words, &extremes, note_extremes);
        }
    }
    return extremes.newest;
}

uint64_t selection_oldest_ms(struct selection *selection, const struct index_key *key)
{
    uint64_t words[SEGMENT_WORDS];
    struct extremes extremes = {.selection = selection, .words = words, .oldest_ms = UINT64_MAX};
    for (size_t i = 0; i < selection->segment_count && !failed(selection->status); i++) {
        if (selection->segments[i].lowest_ms < extremes.oldest_ms) {
            mark_segments(selection, key, true, i, 1, words);
            visit_segment(selection, i, words, &extremes, note_extremes);
        }
    }
    return extremes.oldest_ms == UINT64_MAX ? 0 : extremes.oldest_ms;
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
