/*
 * Making excerpts from the runs and the rows of times.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "index_excerpt.h"

#include <string.h>

#include "base/units.h"
#include "search_stretch.h"
#include "search_time.h"

/* The kind of a key's excerpt has the key's hash instead. */
#define KIND_TIMES (SUMMARY_KIND_EXCERPT | UINT64_C(1) << RUN_HASH_BITS)

/* Entries of a segment, on average. Fewer are read from the runs as fast as a set is copied. */
#define FREQUENT_MIN 256U

/* The last piece of a word takes all that is left. */
#define WORD_PIECES_MAX 8U

static bool is_settled(const struct txn *txn, const struct search_state *state, uint64_t first)
{
    return state->phase >= REKEY_CLEARING && first > txn->head->export.trimmed &&
           first + SEGMENT_SIZE <= state->unindexed;
}

static void keep_excerpt(struct summary_cache *cache, struct txn *txn, struct summary *excerpt)
{
    if (!failed(txn->status)) {
        excerpt->expired = txn->head->export.expired;
        excerpt->generation = search_generation(txn);
        summary_cache_put(cache, excerpt, 1);
    }
}

/* ---- Keys ---- */

/* Set the bit `entry - origin` for each entry from `low` to `high`, and add them to `*count`. True if
 * the page ends with them. A word is collected in a register: setting its bits in memory one by one
 * takes twice as long. */
static bool mark_page(struct numbers entries, uint64_t low, uint64_t high, uint64_t origin,
                      uint64_t *words, uint64_t *count)
{
    const size_t begin = numbers_below(&entries, low);
    const size_t end = numbers_below(&entries, high + 1);
    const uint64_t word_last = (high - origin) / 64;
    uint64_t word = word_last;
    uint64_t bits = 0;
    for (size_t i = begin; i < end; i++) {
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
    *count += end - begin;
    return end == entries.count;
}

/* `part` lies within the stretch. Returns how many entries there were. */
static uint64_t mark_stretch(struct scan *scan, const struct stretch *stretch, uint64_t hash,
                             struct bit_range range, struct bit_range part)
{
    const uint64_t first = run_entry(hash, part.first);
    const uint64_t origin = first - (part.first - range.first);
    const uint64_t low = first > stretch->from ? first : stretch->from;
    const uint64_t high = run_entry(hash, part.last);
    uint64_t count = 0;
    struct run_page page;
    bool more = low <= high && low < stretch->end && run_seek(scan, stretch->run, low, &page);
    while (more) {
        more = mark_page(page.entries, low, high, origin, range.words, &count) &&
               run_next(scan, stretch->run, &page);
    }
    return count;
}

struct marking {
    struct summary_cache *cache;
    struct txn *txn;
    const struct search_state *state;
    uint64_t hash;
    struct stretches stretches;
    struct summary excerpt;
};

/* Returns how many entries there were. */
static uint64_t mark_runs(const struct marking *marking, struct bit_range range)
{
    uint64_t count = 0;
    struct scan scan;
    scan_open(&scan, marking->txn, TABLE_SEARCH);
    for (size_t i = 0; i < marking->stretches.count; i++) {
        const struct stretch *stretch = &marking->stretches.items[i];
        struct bit_range part = range_clip(range, stretch->first_sequence, stretch->last_sequence);
        if (part.first <= part.last) {
            count += mark_stretch(&scan, stretch, marking->hash, range, part);
        }
    }
    scan_close(&scan);
    return count;
}

/* Whether the segment that begins at `first` is settled, and wholly in the range. */
static bool may_have_excerpt(const struct marking *marking, struct bit_range range, uint64_t first)
{
    return first + SEGMENT_SIZE - 1 <= range.last &&
           is_settled(marking->txn, marking->state, first);
}

static uint64_t *words_from(struct bit_range range, uint64_t first)
{
    return range.words + (first - range.first) / 64;
}

/* Read segments without excerpts from the runs, and give them excerpts if the key is frequent. */
static void mark_and_keep(struct marking *marking, struct bit_range range)
{
    if (range.first > range.last) {
        return;
    }
    const uint64_t count = mark_runs(marking, range);
    const size_t whole = (size_t)((range.last - range.first + 1) / SEGMENT_SIZE);
    if (count < whole * FREQUENT_MIN) {
        return;
    }
    for (uint64_t first = range.first; first <= range.last; first += SEGMENT_SIZE) {
        if (may_have_excerpt(marking, range, first)) {
            marking->excerpt.first = first;
            memcpy(marking->excerpt.cover, words_from(range, first), sizeof marking->excerpt.cover);
            keep_excerpt(marking->cache, marking->txn, &marking->excerpt);
        }
    }
}

void index_excerpt_mark(struct summary_cache *cache, struct txn *txn,
                        const struct search_state *state, uint64_t hash, struct bit_range range)
{
    struct marking marking = {.cache = cache,
                              .txn = txn,
                              .state = state,
                              .hash = hash,
                              .stretches = stretches_find(txn, state),
                              .excerpt.kind = SUMMARY_KIND_EXCERPT | hash};
    struct bit_range left = range;
    for (uint64_t first = range.first; first <= range.last; first += SEGMENT_SIZE) {
        marking.excerpt.first = first;
        if (!may_have_excerpt(&marking, range, first)) {
            continue;
        }
        /* Most keys have no excerpt at all, and the others mostly have them for whole ranges. */
        if (!summary_cache_get(cache, &marking.excerpt)) {
            break;
        }
        memcpy(words_from(range, first), marking.excerpt.cover, sizeof marking.excerpt.cover);
        mark_and_keep(&marking, (struct bit_range){left.words, left.first, first - 1});
        left.first = first + SEGMENT_SIZE;
        left.words = words_from(range, left.first);
    }
    mark_and_keep(&marking, left);
    buffer_release(&marking.excerpt.content);
}

/* ---- Times ---- */

/* The piece of those in `left` whose times lie from `from_ms` to `from_ms + length_ms`. */
static struct time_piece cut_piece(const uint64_t times_ms[64], uint64_t left, uint64_t from_ms,
                                   uint64_t length_ms)
{
    struct time_piece piece = {.lowest_ms = UINT64_MAX};
    while (left != 0) {
        const unsigned bit = bit_take(&left);
        const uint64_t time_ms = times_ms[bit];
        if (time_ms - from_ms <= length_ms) {
            piece.bits |= UINT64_C(1) << bit;
            piece.lowest_ms = time_ms < piece.lowest_ms ? time_ms : piece.lowest_ms;
            piece.highest_ms = time_ms > piece.highest_ms ? time_ms : piece.highest_ms;
        }
    }
    return piece;
}

/* `times` are those of the word's block. */
static bool add_pieces(const struct numbers *times, size_t word, struct buffer *out)
{
    struct time_piece pieces[WORD_PIECES_MAX];
    uint64_t times_ms[64];
    size_t count = 0;
    for (size_t bit = 0; bit < 64; bit++) {
        times_ms[bit] = numbers_get(times, word * 64 % TIME_BLOCK + bit);
    }
    for (uint64_t left = UINT64_MAX; left != 0; left &= ~pieces[count++].bits) {
        const uint64_t hour_ms = times_ms[__builtin_ctzll(left)] / HOUR_MS * HOUR_MS;
        pieces[count] = count + 1 < WORD_PIECES_MAX
                            ? cut_piece(times_ms, left, hour_ms, HOUR_MS - 1)
                            : cut_piece(times_ms, left, 0, UINT64_MAX);
        pieces[count].word = word;
    }
    return buffer_try_append(out, pieces, count * sizeof pieces[0]);
}

static bool make_pieces(struct txn *txn, uint64_t first, struct buffer *out)
{
    struct search_time time = {.txn = txn};
    bool done = true;
    for (size_t word = 0; done && word < SEGMENT_WORDS; word++) {
        const struct time_piece any = {.word = word, .bits = UINT64_MAX, .highest_ms = UINT64_MAX};
        done = search_time_block(&time, first + word * 64)
                   ? add_pieces(&time.times, word, out)
                   : buffer_try_append(out, &any, sizeof any);
    }
    return done;
}

bool index_excerpt_times(struct summary_cache *cache, struct txn *txn, struct summary *out)
{
    struct search_state state;
    out->kind = KIND_TIMES;
    if (!search_state_get(txn, &state) || !is_settled(txn, &state, out->first)) {
        return false;
    }
    if (summary_cache_get(cache, out)) {
        return true;
    }
    if (!make_pieces(txn, out->first, &out->content)) {
        return false;
    }
    keep_excerpt(cache, txn, out);
    return true;
}
