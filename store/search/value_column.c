/*
 * Writing columns, and counting from them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "value_column.h"

#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"

#define DIGIT_BITS 7U
#define DIGIT_MORE 0x80U
#define NUMBER_SIZE_MAX 5U

struct part_sizes {
    uint32_t counts;
    uint32_t codes;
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
    const struct part_sizes sizes = {(uint32_t)draft->counts.size, (uint32_t)draft->codes.size};
    buffer_clear(out);
    bool is_done = !draft->has_failed && buffer_append(out, &sizes, sizeof sizes) &&
                   buffer_append(out, draft->counts.data, draft->counts.size) &&
                   buffer_append(out, draft->codes.data, draft->codes.size);
    for (size_t i = 0; is_done && i < draft->values.count; i++) {
        const struct slice value = draft->values.entries[i].value;
        is_done =
            put_number(out, (uint32_t)value.size) && buffer_append(out, value.data, value.size);
    }
    value_table_release(&draft->values);
    buffer_release(&draft->counts);
    buffer_release(&draft->codes);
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

/* Without a table it only looks whether they parse. */
static bool add_values(const struct counting *counting, struct part values,
                       struct value_table *table)
{
    for (uint32_t i = 0; i < counting->value_count; i++) {
        const size_t size = take_number(&values);
        if (size > (size_t)(values.end - values.at)) {
            return false;
        }
        if (table != NULL && counting->totals[i] > 0) {
            (void)value_table_add(table, (struct slice){values.at, size}, counting->totals[i]);
        }
        values.at += size;
    }
    return true;
}

bool value_column_tally(const struct summary *column, uint64_t wanted[SEGMENT_WORDS],
                        struct value_table *table)
{
    const uint8_t *bytes = (const uint8_t *)column->content.data;
    const size_t size = column->content.size;
    struct part_sizes sizes;
    if (size < sizeof sizes) {
        return false;
    }
    memcpy(&sizes, bytes, sizeof sizes);
    if ((uint64_t)sizes.counts + sizes.codes > size - sizeof sizes) {
        return false;
    }
    const uint8_t *codes = bytes + sizeof sizes + sizes.counts;
    const struct part values = {codes + sizes.codes, bytes + size};
    struct counting counting = {.counts = {bytes + sizeof sizes, codes},
                                .codes = {codes, values.at},
                                .totals = alloc_zeroed((size_t)sizes.codes + 1, sizeof(uint32_t))};
    const bool is_good =
        counting.totals != NULL && count_records(&counting, column->cover, wanted) &&
        add_values(&counting, values, NULL) && add_values(&counting, values, table);
    for (size_t word = 0; is_good && word < SEGMENT_WORDS; word++) {
        wanted[word] &= ~column->cover[word];
    }
    free(counting.totals);
    return is_good;
}
