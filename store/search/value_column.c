/*
 * Writing columns, and counting from them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "value_column.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "db/mix.h"

#define DIGIT_BITS 7U
#define DIGIT_MORE 0x80U
#define NUMBER_SIZE_MAX 5U

struct part_sizes {
    uint32_t counts;
    uint32_t codes;
    uint32_t singles;
};

struct __attribute__((packed)) stored_single {
    uint32_t hash_low;
    uint8_t hash_high;
    uint16_t record;
};

/* ---- Writing ---- */

static bool put_number(struct buffer *out, uint32_t number)
{
    if (out->capacity - out->size < NUMBER_SIZE_MAX && !buffer_reserve(out, NUMBER_SIZE_MAX)) {
        return false;
    }
    for (; number >= DIGIT_MORE; number >>= DIGIT_BITS) {
        out->data[out->size++] = (char)(number | DIGIT_MORE);
    }
    out->data[out->size++] = (char)number;
    return true;
}

void column_draft_add(struct column_draft *draft, struct slice value)
{
    const size_t known_count = draft->values.count;
    const size_t number = value_table_add(&draft->values, value, 1);
    draft->has_failed |=
        draft->values.is_full ||
        !put_number(&draft->codes, number < known_count ? (uint32_t)number + 1 : 0);
    draft->count++;
}

void column_draft_end_record(struct column_draft *draft)
{
    draft->has_failed |= !put_number(&draft->counts, draft->count);
    draft->count = 0;
}

bool column_draft_finish(struct column_draft *draft, struct buffer *out)
{
    const struct part_sizes sizes = {(uint32_t)draft->counts.size, (uint32_t)draft->codes.size,
                                     (uint32_t)draft->singles.size};
    buffer_clear(out);
    bool is_done = !draft->has_failed && buffer_append(out, &sizes, sizeof sizes) &&
                   buffer_append(out, draft->counts.data, draft->counts.size) &&
                   buffer_append(out, draft->codes.data, draft->codes.size) &&
                   buffer_append(out, draft->singles.data, draft->singles.size);
    for (size_t i = 0; is_done && i < draft->values.count; i++) {
        const struct slice value = draft->values.entries[i].value;
        is_done =
            put_number(out, (uint32_t)value.size) && buffer_append(out, value.data, value.size);
    }
    value_table_release(&draft->values);
    buffer_release(&draft->counts);
    buffer_release(&draft->codes);
    buffer_release(&draft->singles);
    draft->has_failed = false;
    return is_done;
}

/* ---- Counting ---- */

struct part {
    const uint8_t *at;
    const uint8_t *end;
};

/* UINT32_MAX at the end. */
static inline uint32_t take_number(struct part *part)
{
    uint32_t number = 0;
    for (unsigned shift = 0; part->at < part->end && shift < NUMBER_SIZE_MAX * DIGIT_BITS;
         shift += DIGIT_BITS) {
        const uint32_t digit = *part->at++;
        number |= (digit & ~DIGIT_MORE) << shift;
        if (digit < DIGIT_MORE) {
            return number;
        }
    }
    return UINT32_MAX;
}

struct counting {
    struct part counts;
    struct part codes;
    struct part singles;
    struct part values;
    /* By number; there is room for one value for each byte of the codes. */
    uint32_t *totals;
    uint32_t value_count;
};

static bool count_record(struct counting *counting, bool is_wanted)
{
    for (uint32_t left = take_number(&counting->counts); left > 0; left--) {
        const uint32_t code = take_number(&counting->codes);
        if (code > counting->value_count) {
            return false;
        }
        counting->totals[code == 0 ? counting->value_count++ : code - 1] += is_wanted;
    }
    return true;
}

static bool count_records(struct counting *counting, const uint64_t *cover, const uint64_t *wanted)
{
    bool is_good = true;
    for (size_t word = 0; is_good && word < SEGMENT_WORDS; word++) {
        for (uint64_t left = cover[word]; is_good && left != 0;) {
            is_good = count_record(counting, (wanted[word] >> bit_take(&left) & 1U) != 0);
        }
    }
    return is_good;
}

/* Empty if it does not parse. */
static inline struct slice take_value(struct part *values)
{
    const size_t size = take_number(values);
    if (size > (size_t)(values->end - values->at) || size > UINT16_MAX) {
        return (struct slice){0};
    }
    values->at += size;
    return (struct slice){values->at - size, size};
}

/* The parts of `out` stand at their beginnings, and parse. The caller frees `out->totals` in any case. */
static bool count_column(const struct summary *column, const uint64_t *wanted, struct counting *out)
{
    const uint8_t *bytes = (const uint8_t *)column->content.data;
    const size_t size = column->content.size;
    struct part_sizes sizes;
    *out = (struct counting){0};
    if (size < sizeof sizes) {
        return false;
    }
    memcpy(&sizes, bytes, sizeof sizes);
    if ((uint64_t)sizes.counts + sizes.codes + sizes.singles > size - sizeof sizes ||
        sizes.singles % sizeof(struct stored_single) != 0) {
        return false;
    }
    out->counts = (struct part){bytes + sizeof sizes, bytes + sizeof sizes + sizes.counts};
    out->codes = (struct part){out->counts.end, out->counts.end + sizes.codes};
    out->singles = (struct part){out->codes.end, out->codes.end + sizes.singles};
    out->values = (struct part){out->singles.end, bytes + size};
    out->totals = alloc_zeroed((size_t)sizes.codes + 1, sizeof(uint32_t));
    struct counting counting = *out;
    bool is_good = out->totals != NULL && count_records(&counting, column->cover, wanted);
    for (uint32_t i = 0; is_good && i < counting.value_count; i++) {
        is_good = take_value(&counting.values).size > 0;
    }
    out->value_count = counting.value_count;
    return is_good;
}

bool value_column_tally(const struct summary *column, uint64_t wanted[SEGMENT_WORDS],
                        struct value_table *table)
{
    struct counting counting;
    const bool is_good = count_column(column, wanted, &counting);
    for (uint32_t i = 0; is_good && i < counting.value_count; i++) {
        const struct slice value = take_value(&counting.values);
        if (counting.totals[i] > 0) {
            (void)value_table_add(table, value, counting.totals[i]);
        }
    }
    for (size_t word = 0; is_good && word < SEGMENT_WORDS; word++) {
        wanted[word] &= ~column->cover[word];
    }
    free(counting.totals);
    return is_good;
}

/* ---- Listing ---- */

uint64_t value_listing_hash(uint64_t seed, struct slice value)
{
    return mix_hash(seed, value) >> (64U - LISTED_HASH_BITS);
}

bool value_listing_add(struct buffer *listing, uint64_t seed, struct slice value, uint32_t count)
{
    const struct listed_head head = {
        .hash = value_listing_hash(seed, value), .count = count, .size = (uint16_t)value.size};
    return buffer_append(listing, &head, sizeof head) &&
           buffer_append(listing, value.data, value.size);
}

static bool list_singles(struct part singles, const uint64_t *wanted, struct buffer *listing)
{
    struct stored_single single;
    bool is_good = true;
    for (; is_good && singles.at < singles.end; singles.at += sizeof single) {
        memcpy(&single, singles.at, sizeof single);
        is_good = single.record < SEGMENT_SIZE;
        if (is_good && (wanted[single.record / 64] >> single.record % 64 & 1U) != 0) {
            const struct listed_head head = {.hash = (uint64_t)single.hash_high << 32U |
                                                     single.hash_low,
                                             .count = 1,
                                             .record = single.record};
            is_good = buffer_append(listing, &head, sizeof head);
        }
    }
    return is_good;
}

bool value_column_list(const struct summary *column, uint64_t wanted[SEGMENT_WORDS], uint64_t seed,
                       struct buffer *listing)
{
    struct counting counting;
    bool is_good = count_column(column, wanted, &counting);
    for (uint32_t i = 0; is_good && i < counting.value_count; i++) {
        const struct slice value = take_value(&counting.values);
        is_good =
            counting.totals[i] == 0 || value_listing_add(listing, seed, value, counting.totals[i]);
    }
    is_good = is_good && list_singles(counting.singles, wanted, listing);
    for (size_t word = 0; is_good && word < SEGMENT_WORDS; word++) {
        wanted[word] &= ~column->cover[word];
    }
    free(counting.totals);
    return is_good;
}

/* ---- Abridging ---- */

struct first_occurrence {
    struct slice value;
    uint16_t record;
};

struct abridging {
    struct counting whole;
    /* By number. */
    struct first_occurrence *seen;
    uint32_t seen_count;
    struct column_draft draft;
};

static void abridge_record(struct abridging *abridging, uint16_t record)
{
    struct counting *whole = &abridging->whole;
    for (uint32_t left = take_number(&whole->counts); left > 0; left--) {
        uint32_t code = take_number(&whole->codes);
        if (code == 0) {
            abridging->seen[abridging->seen_count] =
                (struct first_occurrence){take_value(&whole->values), record};
            code = ++abridging->seen_count;
        }
        if (whole->totals[code - 1] > 1) {
            column_draft_add(&abridging->draft, abridging->seen[code - 1].value);
        }
    }
    column_draft_end_record(&abridging->draft);
}

static void abridge_records(struct abridging *abridging, const uint64_t *cover)
{
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        for (uint64_t left = cover[word]; left != 0;) {
            abridge_record(abridging, (uint16_t)(word * 64 + bit_take(&left)));
        }
    }
}

static int compare_occurrences(const void *left, const void *right)
{
    return slice_compare(((const struct first_occurrence *)left)->value,
                         ((const struct first_occurrence *)right)->value);
}

static void draft_singles(struct abridging *abridging)
{
    struct column_draft *draft = &abridging->draft;
    struct first_occurrence *seen = abridging->seen;
    size_t count = 0;
    for (uint32_t i = 0; i < abridging->seen_count; i++) {
        if (abridging->whole.totals[i] == 1) {
            seen[count++] = seen[i];
        }
    }
    qsort(seen, count, sizeof *seen, compare_occurrences);
    for (size_t i = 0; i < count; i++) {
        const uint64_t hash = value_listing_hash(draft->values.seed, seen[i].value);
        const struct stored_single single = {(uint32_t)hash, (uint8_t)(hash >> 32U),
                                             seen[i].record};
        draft->has_failed |= !buffer_append(&draft->singles, &single, sizeof single);
    }
}

bool value_column_abridge(const struct summary *column, uint64_t seed, size_t size_max,
                          struct buffer *out)
{
    struct abridging abridging = {.draft.values.seed = seed};
    const bool is_good = count_column(column, column->cover, &abridging.whole);
    size_t single_count = 0;
    bool is_done = false;
    for (uint32_t i = 0; is_good && i < abridging.whole.value_count; i++) {
        single_count += abridging.whole.totals[i] == 1;
    }
    if (single_count > 0 && single_count * sizeof(struct stored_single) <= size_max) {
        abridging.seen = alloc_zeroed(abridging.whole.value_count, sizeof *abridging.seen);
    }
    if (abridging.seen != NULL) {
        abridge_records(&abridging, column->cover);
        draft_singles(&abridging);
        is_done = column_draft_finish(&abridging.draft, out);
    }
    free(abridging.seen);
    free(abridging.whole.totals);
    return is_done;
}
