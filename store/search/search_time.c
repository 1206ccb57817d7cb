/*
 * Times of indexed records.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "search_time.h"

#include <endian.h>
#include <string.h>

#include "segment.h"

#define BLOCK_WORDS ((size_t)(TIME_BLOCK / 64))
#define THINNED_HEADER_SIZE (1 + BLOCK_WORDS * sizeof(uint64_t))

static struct slice times_key(uint64_t sequence, uint64_t *storage)
{
    return u64_key(search_row_word(SEARCH_ROW_TIMES, (sequence - 1) / TIME_BLOCK), storage);
}

static struct slice span_key(uint64_t sequence, uint64_t *storage)
{
    return u64_key(search_row_word(SEARCH_ROW_SPAN, (sequence - 1) / TIME_SPAN), storage);
}

static bool read_pair(struct txn *txn, uint64_t sequence, struct time_pair *out)
{
    struct slice stored;
    uint64_t key;
    uint64_t words[2];
    if (!txn_get(txn, TABLE_SEARCH, span_key(sequence, &key), &stored)) {
        return false;
    }
    if (!search_row_words(stored, words)) {
        txn_fail(txn, fail(STATUS_CORRUPT, "times of the search index do not parse"));
        return false;
    }
    *out = (struct time_pair){.lowest_ms = words[0], .highest_ms = words[1]};
    return true;
}

void search_time_put(struct txn *txn, uint64_t first, const uint64_t times_ms[TIME_BLOCK])
{
    struct time_pair block = {.lowest_ms = UINT64_MAX};
    struct time_pair span;
    uint64_t key;
    uint64_t value[2];
    for (size_t i = 0; i < TIME_BLOCK; i++) {
        block.lowest_ms = times_ms[i] < block.lowest_ms ? times_ms[i] : block.lowest_ms;
        block.highest_ms = times_ms[i] > block.highest_ms ? times_ms[i] : block.highest_ms;
    }
    buffer_clear(&txn->scratch);
    if (!numbers_append(&txn->scratch, times_ms, TIME_BLOCK, block.lowest_ms,
                        numbers_width(block.highest_ms - block.lowest_ms))) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "index the records"));
    }
    txn_put(txn, TABLE_SEARCH, times_key(first, &key), buffer_slice(&txn->scratch));
    if (read_pair(txn, first, &span)) {
        block.lowest_ms = span.lowest_ms < block.lowest_ms ? span.lowest_ms : block.lowest_ms;
        block.highest_ms = span.highest_ms > block.highest_ms ? span.highest_ms : block.highest_ms;
    }
    txn_put(txn, TABLE_SEARCH, span_key(first, &key),
            search_row_pair(block.lowest_ms, block.highest_ms, value));
}

void search_time_thin(struct txn *txn, uint64_t first, const uint64_t expired[TIME_BLOCK / 64])
{
    struct search_time time = {.txn = txn};
    struct time_pair pair = {.lowest_ms = UINT64_MAX};
    uint8_t header[THINNED_HEADER_SIZE] = {0};
    uint64_t times_ms[TIME_BLOCK];
    uint64_t key;
    size_t count = 0;
    if (bits_count(expired, BLOCK_WORDS) < TIME_BLOCK / 2 || !search_time_block(&time, first)) {
        return;
    }
    for (size_t i = 0; i < TIME_BLOCK; i++) {
        const uint64_t time_ms = numbers_get(&time.times, i);
        if ((expired[i / 64] >> i % 64 & 1U) != 0) {
            header[1 + i / 8] |= (uint8_t)(1U << i % 8);
        } else {
            times_ms[count++] = time_ms;
            pair.lowest_ms = time_ms < pair.lowest_ms ? time_ms : pair.lowest_ms;
            pair.highest_ms = time_ms > pair.highest_ms ? time_ms : pair.highest_ms;
        }
    }
    /* LMDB joins half-empty pages only when it deletes. */
    txn_delete(txn, TABLE_SEARCH, times_key(first, &key));
    if (count == 0) {
        return;
    }
    buffer_clear(&txn->scratch);
    if (!buffer_try_append(&txn->scratch, header, sizeof header) ||
        !numbers_append(&txn->scratch, times_ms, count, pair.lowest_ms,
                        numbers_width(pair.highest_ms - pair.lowest_ms))) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "thin the times of the index"));
    }
    txn_put(txn, TABLE_SEARCH, times_key(first, &key), buffer_slice(&txn->scratch));
}

bool search_time_touches(const struct search_time *time, uint64_t lowest_ms, uint64_t highest_ms)
{
    return highest_ms >= time->since_ms && (time->until_ms == 0 || lowest_ms <= time->until_ms);
}

bool search_time_holds(const struct search_time *time, uint64_t lowest_ms, uint64_t highest_ms)
{
    return lowest_ms >= time->since_ms && (time->until_ms == 0 || highest_ms <= time->until_ms);
}

bool search_time_span(struct search_time *time, uint64_t sequence, struct time_pair *out)
{
    uint64_t first = (sequence - 1) / TIME_SPAN * TIME_SPAN + 1;
    if (time->span != first) {
        if (!read_pair(time->txn, sequence, &time->pair)) {
            return false;
        }
        time->span = first;
    }
    *out = time->pair;
    return true;
}

uint64_t search_time_pass(struct search_time *time, uint64_t sequence)
{
    uint64_t trimmed = time->txn->head->export.trimmed;
    struct time_pair pair;
    if (time->since_ms == 0 && time->until_ms == 0) {
        return sequence;
    }
    while (sequence > trimmed && search_time_span(time, sequence, &pair) &&
           !search_time_touches(time, pair.lowest_ms, pair.highest_ms)) {
        sequence = (sequence - 1) / TIME_SPAN * TIME_SPAN;
        sequence = sequence < trimmed ? trimmed : sequence;
    }
    return sequence;
}

/* Make a full row of a thinned one, with the lowest time for the expired. Empty if the bytes are none. */
static struct slice expand(struct search_time *time, struct slice stored)
{
    const uint8_t *bytes = stored.data;
    struct numbers kept;
    if (stored.size <= THINNED_HEADER_SIZE ||
        !numbers_parse(
            (struct slice){bytes + THINNED_HEADER_SIZE, stored.size - THINNED_HEADER_SIZE},
            &kept)) {
        return (struct slice){0};
    }
    if (time->expanded == NULL) {
        time->expanded = arena_try_alloc(time->txn->arena, 1,
                                         NUMBERS_HEADER_SIZE + TIME_BLOCK * sizeof(uint64_t));
    }
    if (time->expanded == NULL) {
        txn_fail(time->txn, fail(STATUS_NO_MEMORY, "read the times of the index"));
        return (struct slice){0};
    }
    const size_t size = NUMBERS_HEADER_SIZE + TIME_BLOCK * kept.width;
    size_t taken = 0;
    memset(time->expanded, 0, size);
    memcpy(time->expanded, bytes + THINNED_HEADER_SIZE, NUMBERS_HEADER_SIZE);
    for (size_t i = 0; i < TIME_BLOCK; i++) {
        if ((bytes[1 + i / 8] & 1U << i % 8) == 0 && taken++ < kept.count) {
            memcpy(time->expanded + NUMBERS_HEADER_SIZE + i * kept.width,
                   kept.differences + (taken - 1) * kept.width, kept.width);
        }
    }
    return (struct slice){.data = time->expanded, .size = taken == kept.count ? size : 0};
}

bool search_time_block(struct search_time *time, uint64_t sequence)
{
    const uint64_t first = (sequence - 1) / TIME_BLOCK * TIME_BLOCK + 1;
    struct slice stored;
    uint64_t key;
    if (time->block == first) {
        return true;
    }
    time->block = 0;
    if (!txn_get(time->txn, TABLE_SEARCH, times_key(sequence, &key), &stored)) {
        return false;
    }
    if (stored.size > 0 && *(const uint8_t *)stored.data == 0) {
        stored = expand(time, stored);
    }
    if (!numbers_parse(stored, &time->times) || time->times.count != TIME_BLOCK) {
        txn_fail(time->txn, fail(STATUS_CORRUPT, "times of the search index do not parse"));
        return false;
    }
    time->block = first;
    return true;
}

uint64_t search_time_skip(struct search_time *time, uint64_t sequence)
{
    const uint64_t trimmed = time->txn->head->export.trimmed;
    /* One row instead of 256, wherever the window has no edge. */
    struct time_pair pair;
    if (sequence <= trimmed || (time->since_ms == 0 && time->until_ms == 0) ||
        (search_time_span(time, sequence, &pair) &&
         search_time_holds(time, pair.lowest_ms, pair.highest_ms)) ||
        !search_time_block(time, sequence)) {
        return sequence;
    }
    const uint64_t floor = time->block - 1 > trimmed ? time->block - 1 : trimmed;
    for (; sequence > floor; sequence--) {
        uint64_t time_ms = numbers_get(&time->times, (size_t)(sequence - time->block));
        if (search_time_touches(time, time_ms, time_ms)) {
            break;
        }
    }
    return sequence;
}
