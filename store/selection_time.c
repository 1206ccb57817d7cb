/*
 * The times of a set's members. Each question is first put to the segment's pieces of time
 * (index_excerpt.h). Single times are read only for the members whose piece leaves it open.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <string.h>

#include "search/index_excerpt.h"
#include "search/search_time.h"
#include "selection_private.h"
#include "store_state.h"

#define BLOCK_WORDS ((size_t)(TIME_BLOCK / 64))

/* For so few members of a segment, reading their times costs no more than copying the pieces. */
#define FEW_MAX 4U

static struct search_time window_of(const struct selection *selection)
{
    return (struct search_time){.since_ms = selection->since_ms, .until_ms = selection->until_ms};
}

/* ---- Single times ---- */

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

/* `words` are those of this segment alone. The last is visited first. */
static void visit_segment(struct selection *selection, size_t index, const uint64_t *words,
                          void *context, selection_times_visit visit)
{
    struct selection_read read;
    uint64_t times_ms[TIME_BLOCK] = {0};
    if (bits_are_empty(words, SEGMENT_WORDS) || !selection_read_begin(selection, &read)) {
        return;
    }
    struct search_time time = {.txn = &read.txn};
    for (size_t word = SEGMENT_WORDS; word-- > 0;) {
        const size_t block = word / BLOCK_WORDS * BLOCK_WORDS;
        if (word == block + BLOCK_WORDS - 1 && !bits_are_empty(&words[block], BLOCK_WORDS)) {
            read_times(&time, selection->segments[index].first + block * 64, &words[block],
                       times_ms);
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

/* ---- Pieces ---- */

struct pieces {
    /* None if the segment has no excerpt, or few members. */
    const struct time_piece *items;
    size_t count;
    /* The members whose times must be read: all, until the caller takes some out. */
    uint64_t open[SEGMENT_WORDS];
    /* The caller releases its content. */
    struct summary excerpt;
};

/* `words` are the members in the segment. */
static void find_pieces(struct selection *selection, size_t index, const uint64_t *words,
                        struct pieces *out)
{
    struct selection_read read;
    memcpy(out->open, words, sizeof out->open);
    out->count = 0;
    if (bits_count(words, SEGMENT_WORDS) <= FEW_MAX || !selection_read_begin(selection, &read)) {
        return;
    }
    out->excerpt.first = selection->segments[index].first;
    if (index_excerpt_times(&selection->store->summaries, &read.txn, &out->excerpt)) {
        out->items = (const struct time_piece *)(const void *)out->excerpt.content.data;
        out->count = out->excerpt.content.size / sizeof *out->items;
    }
    selection_read_end(selection, &read);
}

/* ---- The window ---- */

struct windowing {
    struct search_time window;
    uint64_t *set;
    struct pieces pieces;
};

static void drop_outside(void *context, size_t word, const uint64_t times_ms[64])
{
    struct windowing *windowing = context;
    for (uint64_t left = windowing->pieces.open[word % SEGMENT_WORDS]; left != 0;) {
        unsigned bit = bit_take(&left);
        if (!search_time_touches(&windowing->window, times_ms[bit], times_ms[bit])) {
            windowing->set[word] &= ~(UINT64_C(1) << bit);
        }
    }
}

static void drop_pieces_outside(struct windowing *windowing, uint64_t *words)
{
    struct pieces *pieces = &windowing->pieces;
    for (size_t i = 0; i < pieces->count; i++) {
        const struct time_piece *piece = &pieces->items[i];
        if (!search_time_touches(&windowing->window, piece->lowest_ms, piece->highest_ms)) {
            words[piece->word] &= ~piece->bits;
            pieces->open[piece->word] &= ~piece->bits;
        } else if (search_time_holds(&windowing->window, piece->lowest_ms, piece->highest_ms)) {
            pieces->open[piece->word] &= ~piece->bits;
        }
    }
}

void selection_keep_window(struct selection *selection, uint64_t *set)
{
    struct windowing windowing = {.window = window_of(selection), .set = set};
    for (size_t i = 0; i < selection->segment_count && !failed(selection->status); i++) {
        const struct segment *segment = &selection->segments[i];
        if (!search_time_holds(&windowing.window, segment->lowest_ms, segment->highest_ms)) {
            find_pieces(selection, i, set + i * SEGMENT_WORDS, &windowing.pieces);
            drop_pieces_outside(&windowing, set + i * SEGMENT_WORDS);
            visit_segment(selection, i, windowing.pieces.open, &windowing, drop_outside);
        }
    }
    buffer_release(&windowing.pieces.excerpt.content);
}

/* ---- Steps ---- */

struct stepping {
    uint64_t since_ms;
    uint64_t step_ms;
    void *context;
    selection_step_visit visit;
    /* The step that was met last, and when it begins. */
    uint64_t step;
    uint64_t at_ms;
    struct pieces pieces;
};

static bool is_in_step(const struct stepping *stepping, uint64_t time_ms)
{
    return time_ms >= stepping->at_ms && time_ms - stepping->at_ms < stepping->step_ms;
}

/* False if the time is before the first step, as that of a record that is gone. */
static bool find_step(struct stepping *stepping, uint64_t time_ms)
{
    if (time_ms >= stepping->since_ms && !is_in_step(stepping, time_ms)) {
        stepping->step = (time_ms - stepping->since_ms) / stepping->step_ms;
        stepping->at_ms = stepping->since_ms + stepping->step * stepping->step_ms;
    }
    return time_ms >= stepping->since_ms;
}

static void step_by_times(void *context, size_t word, const uint64_t times_ms[64])
{
    struct stepping *stepping = context;
    for (uint64_t left = stepping->pieces.open[word % SEGMENT_WORDS]; left != 0;) {
        const unsigned first = bit_take(&left);
        uint64_t bits = UINT64_C(1) << first;
        if (!find_step(stepping, times_ms[first])) {
            continue;
        }
        for (uint64_t others = left; others != 0;) {
            const unsigned bit = bit_take(&others);
            bits |= (uint64_t)is_in_step(stepping, times_ms[bit]) << bit;
        }
        stepping->visit(stepping->context, word, bits, stepping->step);
        left &= ~bits;
    }
}

static void step_by_pieces(struct stepping *stepping, size_t index)
{
    struct pieces *pieces = &stepping->pieces;
    for (size_t i = 0; i < pieces->count; i++) {
        const struct time_piece *piece = &pieces->items[i];
        const uint64_t bits = pieces->open[piece->word] & piece->bits;
        if (bits != 0 && find_step(stepping, piece->lowest_ms) &&
            is_in_step(stepping, piece->highest_ms)) {
            stepping->visit(stepping->context, index * SEGMENT_WORDS + piece->word, bits,
                            stepping->step);
            pieces->open[piece->word] &= ~bits;
        }
    }
}

void selection_steps(struct selection *selection, const uint64_t *set, struct selection_ruler ruler,
                     void *context, selection_step_visit visit)
{
    struct stepping stepping = {.since_ms = ruler.from_ms,
                                .step_ms = ruler.step_ms,
                                .context = context,
                                .visit = visit,
                                .at_ms = ruler.from_ms};
    for (size_t i = 0; i < selection->segment_count && !failed(selection->status); i++) {
        if (selection->segments[i].highest_ms < ruler.from_ms) {
            continue;
        }
        find_pieces(selection, i, set + i * SEGMENT_WORDS, &stepping.pieces);
        step_by_pieces(&stepping, i);
        visit_segment(selection, i, stepping.pieces.open, &stepping, step_by_times);
    }
    buffer_release(&stepping.pieces.excerpt.content);
}

/* ---- The newest ---- */

struct paging {
    const struct selection *selection;
    struct position_page *page;
    struct pieces pieces;
};

/* No older record can enter the page. */
static uint64_t lowest_wanted_ms(const struct position_page *page)
{
    if (page->count == page->count_max || (page->adds_only_ties && page->count > 0)) {
        return page->items[page->count - 1].time_ms;
    }
    return page->adds_only_ties ? page->before.time_ms : 0;
}

static void add_position(struct position_page *page, struct record_position position)
{
    struct record_position *items = page->items;
    size_t at = 0;
    for (size_t end = page->count; at < end;) {
        const size_t middle = (at + end) / 2;
        if (record_position_is_before(position, items[middle])) {
            at = middle + 1;
        } else {
            end = middle;
        }
    }
    const bool is_tie = position.time_ms == (at > 0 ? items[at - 1] : page->before).time_ms ||
                        (at < page->count && position.time_ms == items[at].time_ms);
    if (at < page->count_max && (is_tie || !page->adds_only_ties)) {
        page->count += page->count < page->count_max;
        memmove(&items[at + 1], &items[at], (page->count - 1 - at) * sizeof *items);
        items[at] = position;
    }
}

static void add_word(void *context, size_t word, const uint64_t times_ms[64])
{
    struct paging *paging = context;
    const uint64_t first = selection_sequence(paging->selection, word, 0);
    const uint64_t lowest_ms = lowest_wanted_ms(paging->page);
    for (uint64_t left = paging->pieces.open[word % SEGMENT_WORDS]; left != 0;) {
        const unsigned bit = bit_take(&left);
        const struct record_position at = {times_ms[bit], first + bit};
        if (at.time_ms >= lowest_ms && record_position_is_before(at, paging->page->before)) {
            add_position(paging->page, at);
        }
    }
}

static void close_older_pieces(struct pieces *pieces, uint64_t lowest_ms)
{
    for (size_t i = 0; i < pieces->count; i++) {
        if (pieces->items[i].highest_ms < lowest_ms) {
            pieces->open[pieces->items[i].word] &= ~pieces->items[i].bits;
        }
    }
}

void selection_fill_page(struct selection *selection, const uint64_t *set,
                         struct position_page *page)
{
    struct paging paging = {.selection = selection, .page = page};
    for (size_t i = selection->segment_count; i-- > 0 && !failed(selection->status);) {
        if (selection->segments[i].highest_ms >= lowest_wanted_ms(page)) {
            find_pieces(selection, i, set + i * SEGMENT_WORDS, &paging.pieces);
            close_older_pieces(&paging.pieces, lowest_wanted_ms(page));
            visit_segment(selection, i, paging.pieces.open, &paging, add_word);
        }
    }
    buffer_release(&paging.pieces.excerpt.content);
}

struct record_position selection_newest(struct selection *selection, const uint64_t *set)
{
    struct record_position newest = {0};
    struct position_page page = {
        .before = {UINT64_MAX, UINT64_MAX}, .items = &newest, .count_max = 1};
    selection_fill_page(selection, set, &page);
    return newest;
}

/* ---- The oldest ---- */

struct oldest {
    struct search_time window;
    /* Of the segment that is visited. */
    const uint64_t *words;
    uint64_t time_ms;
};

static void note_oldest(void *context, size_t word, const uint64_t times_ms[64])
{
    struct oldest *oldest = context;
    for (uint64_t left = oldest->words[word % SEGMENT_WORDS]; left != 0;) {
        const uint64_t time_ms = times_ms[bit_take(&left)];
        if (time_ms < oldest->time_ms && search_time_touches(&oldest->window, time_ms, time_ms)) {
            oldest->time_ms = time_ms;
        }
    }
}

static void close_newer_pieces(struct pieces *pieces, uint64_t oldest_ms)
{
    for (size_t i = 0; i < pieces->count; i++) {
        if (pieces->items[i].lowest_ms >= oldest_ms) {
            pieces->open[pieces->items[i].word] &= ~pieces->items[i].bits;
        }
    }
}

/* Looks among the members of `set`, or if `set` is NULL, among the records with the key. */
static uint64_t find_oldest(struct selection *selection, const uint64_t *set,
                            const struct index_key *key)
{
    uint64_t words[SEGMENT_WORDS];
    struct pieces pieces = {0};
    struct oldest oldest = {window_of(selection), pieces.open, UINT64_MAX};
    for (size_t i = 0; i < selection->segment_count && !failed(selection->status); i++) {
        if (selection->segments[i].lowest_ms >= oldest.time_ms) {
            continue;
        }
        if (set == NULL) {
            selection_mark_segments(selection, key, true, i, 1, words);
        }
        find_pieces(selection, i, set == NULL ? words : set + i * SEGMENT_WORDS, &pieces);
        close_newer_pieces(&pieces, oldest.time_ms);
        visit_segment(selection, i, pieces.open, &oldest, note_oldest);
    }
    buffer_release(&pieces.excerpt.content);
    return oldest.time_ms == UINT64_MAX ? 0 : oldest.time_ms;
}

uint64_t selection_oldest_ms(struct selection *selection, const struct index_key *key)
{
    return find_oldest(selection, NULL, key);
}

uint64_t selection_oldest_member_ms(struct selection *selection, const uint64_t *set)
{
    return find_oldest(selection, set, NULL);
}
