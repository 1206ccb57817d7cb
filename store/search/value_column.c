/*
 * Writing columns, and counting from them.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "value_column.h"

#include <endian.h>
#include <stdlib.h>
#include <string.h>

#include "base/alloc.h"
#include "base/array.h"
#include "db/mix.h"
#include "store/store.h"

#define DIGIT_BITS 7U
#define DIGIT_MORE 0x80U
#define NUMBER_SIZE_MAX 5U

#define TAG_MASK ((1U << COLUMN_TAG_BITS) - 1)
#define HASH_SIZE (LISTED_HASH_BITS / 8)
#define BITMAP_COUNT_MIN (SEGMENT_SIZE / 8)

/* Bytes behind a section's last part, so that so many may be read at once from anywhere in it. */
#define PADDING_SIZE 32U

/* So many zeros of a Rice code are read at once. With the rest of the code they fit into 57 bits. */
#define ZEROS_AT_ONCE 32U

/* The bits of a gap that its Rice code has in binary: about the logarithm of the mean gap. */
static inline unsigned low_bits_of(uint32_t count)
{
    return (unsigned)(__builtin_clz(count - 1) - __builtin_clz(SEGMENT_SIZE - 1));
}

/* ---- Drafts ---- */

struct drafted_value {
    struct slice value;
    uint32_t *postings;
    size_t count;
    /* The value's first bytes decide most comparisons. */
    uint64_t prefix;
};

static void add_occurrence(struct column_draft *draft, uint32_t number, unsigned tag)
{
    const uint32_t occurrence = number << COLUMN_TAG_BITS | tag;
    draft->has_failed |= !buffer_try_append(&draft->occurrences, &occurrence, sizeof occurrence);
}

void column_draft_add(struct column_draft *draft, uint32_t place, struct slice value, unsigned tag)
{
    if (place != draft->place) {
        draft->place = place;
        add_occurrence(draft, place, 0);
    }
    add_occurrence(draft, (uint32_t)value_table_add(&draft->values, value, 1), tag);
}

static void add_posting(struct drafted_value *value, uint32_t place, unsigned tag)
{
    if (value->count == 0 || value->postings[value->count - 1] >> COLUMN_TAG_BITS != place) {
        value->postings[value->count++] = place << COLUMN_TAG_BITS;
    }
    value->postings[value->count - 1] |= tag;
}

static uint64_t prefix_of(struct slice value)
{
    uint64_t prefix = 0;
    if (value.size > 0) {
        memcpy(&prefix, value.data, value.size < sizeof prefix ? value.size : sizeof prefix);
    }
    return be64toh(prefix);
}

static int compare_drafted(const void *left, const void *right)
{
    const struct drafted_value *first = left;
    const struct drafted_value *second = right;
    if (first->prefix != second->prefix) {
        return first->prefix < second->prefix ? -1 : 1;
    }
    return slice_compare(first->value, second->value);
}

bool column_draft_sort(struct column_draft *draft, struct value_filter filter)
{
    const struct value_table *values = &draft->values;
    draft->sorted = alloc_try_zeroed(values->count + 1, sizeof *draft->sorted);
    draft->postings = alloc_try_bytes(draft->occurrences.size + sizeof *draft->postings);
    if (draft->has_failed || values->is_full || draft->sorted == NULL || draft->postings == NULL) {
        return false;
    }
    uint32_t *postings = draft->postings;
    for (size_t i = 0; i < values->count; i++) {
        const struct slice value = values->entries[i].value;
        draft->sorted[i] = (struct drafted_value){value, postings, 0, prefix_of(value)};
        postings += values->entries[i].count;
    }
    uint32_t place = 0;
    uint32_t occurrence;
    for (size_t at = 0; at < draft->occurrences.size; at += sizeof occurrence) {
        memcpy(&occurrence, draft->occurrences.data + at, sizeof occurrence);
        if ((occurrence & TAG_MASK) == 0) {
            place = occurrence >> COLUMN_TAG_BITS;
        } else {
            add_posting(&draft->sorted[occurrence >> COLUMN_TAG_BITS], place,
                        occurrence & TAG_MASK);
        }
    }
    for (size_t i = 0; i < values->count; i++) {
        if (value_filter_admits(filter, draft->sorted[i].value)) {
            draft->sorted[draft->sorted_count++] = draft->sorted[i];
        }
    }
    qsort(draft->sorted, draft->sorted_count, sizeof *draft->sorted, compare_drafted);
    return true;
}

void column_draft_release(struct column_draft *draft)
{
    value_table_release(&draft->values);
    buffer_release(&draft->occurrences);
    free(draft->sorted);
    free(draft->postings);
    *draft = (struct column_draft){.values.seed = draft->values.seed};
}

/* ---- Writing ---- */

struct section_writer {
    struct buffer parts[COLUMN_PART_COUNT];
    struct slice previous;
    uint32_t stepped_place;
    /* Of COLUMN_GAPS, until they fill a byte. */
    uint32_t bits;
    uint32_t bit_count;
    /* Of the present value. */
    uint16_t places[SEGMENT_SIZE];
    uint32_t count;
    bool has_failed;
};

static void put_bytes(struct section_writer *writer, enum column_part part, const void *bytes,
                      size_t size)
{
    writer->has_failed |= !buffer_try_append(&writer->parts[part], bytes, size);
}

/* The lowest byte of the number. */
static inline void put_byte(struct section_writer *writer, enum column_part part, size_t number)
{
    struct buffer *out = &writer->parts[part];
    if (out->size < out->capacity || buffer_try_reserve(out, 1)) {
        out->data[out->size++] = (char)number;
    } else {
        writer->has_failed = true;
    }
}

static void put_number(struct section_writer *writer, enum column_part part, size_t number)
{
    for (; number >= DIGIT_MORE; number >>= DIGIT_BITS) {
        put_byte(writer, part, number | DIGIT_MORE);
    }
    put_byte(writer, part, number);
}

/* At most 24 bits, unless they are zeros. */
static void put_bits(struct section_writer *writer, uint32_t bits, uint32_t count)
{
    writer->bits |= bits << writer->bit_count;
    for (writer->bit_count += count; writer->bit_count >= 8; writer->bit_count -= 8) {
        put_byte(writer, COLUMN_GAPS, writer->bits);
        writer->bits >>= 8U;
    }
}

static void put_step(struct section_writer *writer)
{
    const size_t step = (writer->places[0] + SEGMENT_SIZE - writer->stepped_place) % SEGMENT_SIZE;
    put_byte(writer, COLUMN_STEPS_LOW, step);
    put_byte(writer, COLUMN_STEPS_HIGH, step >> 8U);
    writer->stepped_place = writer->places[0];
}

static void put_bitmap(struct section_writer *writer)
{
    uint64_t bitmap[SEGMENT_WORDS] = {0};
    for (uint32_t i = 0; i < writer->count; i++) {
        bit_set(bitmap, writer->places[i]);
    }
    put_bytes(writer, COLUMN_BITMAPS, bitmap, sizeof bitmap);
}

static void put_gaps(struct section_writer *writer)
{
    const unsigned low_bits = low_bits_of(writer->count);
    uint32_t next = 0;
    for (uint32_t i = 0; i < writer->count; i++) {
        const uint32_t gap = writer->places[i] - next;
        put_bits(writer, 0, gap >> low_bits);
        put_bits(writer, (gap & ((1U << low_bits) - 1)) << 1U | 1U, low_bits + 1);
        next = writer->places[i] + 1U;
    }
}

static void put_value(struct section_writer *writer, struct slice value)
{
    const char *bytes = value.data;
    const char *previous = writer->previous.data;
    size_t shared = 0;
    while (shared < value.size && shared < writer->previous.size &&
           bytes[shared] == previous[shared]) {
        shared++;
    }
    writer->previous = value;
    put_number(writer, COLUMN_COUNTS, writer->count);
    put_number(writer, COLUMN_PREFIX_SIZES, shared);
    put_number(writer, COLUMN_SUFFIX_SIZES, value.size - shared);
    put_bytes(writer, COLUMN_SUFFIXES, bytes + shared, value.size - shared);
    if (writer->count == 1) {
        put_step(writer);
    } else if (writer->count >= BITMAP_COUNT_MIN) {
        put_bitmap(writer);
    } else {
        put_gaps(writer);
    }
}

static void select_places(struct section_writer *writer, const struct drafted_value *value,
                          unsigned tag)
{
    writer->count = 0;
    for (size_t i = 0; i < value->count; i++) {
        if ((value->postings[i] & TAG_MASK) == tag) {
            writer->places[writer->count++] = (uint16_t)(value->postings[i] >> COLUMN_TAG_BITS);
        }
    }
}

/* Releases the parts. */
static bool join_parts(struct section_writer *writer, struct buffer *out)
{
    static const char padding[PADDING_SIZE];
    uint32_t sizes[COLUMN_PART_COUNT];
    put_bits(writer, 0, 7);
    for (size_t part = 0; part < COLUMN_PART_COUNT; part++) {
        sizes[part] = (uint32_t)writer->parts[part].size;
    }
    buffer_clear(out);
    bool is_done = !writer->has_failed && buffer_try_append(out, sizes, sizeof sizes);
    for (size_t part = 0; part < COLUMN_PART_COUNT; part++) {
        is_done = is_done && buffer_try_append(out, writer->parts[part].data, sizes[part]);
        buffer_release(&writer->parts[part]);
    }
    return is_done && buffer_try_append(out, padding, sizeof padding);
}

bool column_draft_write(const struct column_draft *draft, unsigned tag, bool is_abridged,
                        struct buffer *out)
{
    struct section_writer writer = {0};
    for (size_t i = 0; i < draft->sorted_count; i++) {
        const struct slice value = draft->sorted[i].value;
        select_places(&writer, &draft->sorted[i], tag);
        if (is_abridged && writer.count == 1) {
            const uint64_t hash = htole64(value_listing_hash(draft->values.seed, value));
            put_bytes(&writer, COLUMN_HASHES, &hash, HASH_SIZE);
            put_step(&writer);
        } else if (writer.count > 0) {
            put_value(&writer, value);
        }
    }
    return join_parts(&writer, out);
}

size_t value_column_part_end(struct slice section, enum column_part part)
{
    uint32_t sizes[COLUMN_PART_COUNT];
    size_t end = sizeof sizes;
    memcpy(sizes, section.data, sizeof sizes);
    for (size_t i = 0; i <= part; i++) {
        end += sizes[i];
    }
    return end;
}

/* ---- Counting ---- */

struct part {
    const uint8_t *at;
    const uint8_t *end;
};

/* UINT32_MAX at the end. */
static inline uint32_t take_number(struct part *part)
{
    if (part->at < part->end && *part->at < DIGIT_MORE) {
        return *part->at++;
    }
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

static inline size_t size_left(const struct part *part)
{
    return (size_t)(part->end - part->at);
}

static inline uint64_t load_word(const uint8_t *bytes)
{
    uint64_t word;
    memcpy(&word, bytes, sizeof word);
    return le64toh(word);
}

struct column_reader {
    const uint64_t *wanted;
    /* By place; only for a sum. */
    const uint64_t *weights;
    /* The sections behind the present one. */
    struct part rest;
    struct part parts[COLUMN_PART_COUNT];
    /* How many of COLUMN_GAPS were read. */
    size_t bit_count;
    uint32_t stepped_place;
    bool has_failed;
    size_t value_size;
    char value[STORE_KEY_SIZE_MAX + PADDING_SIZE];
};

static struct column_reader begin_column(const struct summary *column, const uint64_t *wanted)
{
    const uint8_t *bytes = (const uint8_t *)column->content.data;
    return (struct column_reader){.wanted = wanted, .rest = {bytes, bytes + column->content.size}};
}

/* False after the last one, or after a failure. */
static bool next_section(struct column_reader *reader)
{
    const struct slice section = {reader->rest.at, size_left(&reader->rest)};
    const size_t head_size = COLUMN_PART_COUNT * sizeof(uint32_t);
    if (reader->has_failed || section.size < head_size ||
        section.size < value_column_part_end(section, COLUMN_PART_COUNT - 1) + PADDING_SIZE) {
        reader->has_failed |= section.size > 0;
        return false;
    }
    const uint8_t *at = reader->rest.at + head_size;
    for (enum column_part part = 0; part < COLUMN_PART_COUNT; part++) {
        reader->parts[part] =
            (struct part){at, reader->rest.at + value_column_part_end(section, part)};
        at = reader->parts[part].end;
    }
    reader->rest.at = at + PADDING_SIZE;
    reader->bit_count = 0;
    reader->stepped_place = 0;
    reader->value_size = 0;
    return true;
}

/* 1 or 0. */
static inline uint32_t count_place(const struct column_reader *reader, uint64_t place)
{
    return reader->wanted[place / 64 % SEGMENT_WORDS] >> place % 64 & 1U;
}

static inline uint32_t count_step(struct column_reader *reader)
{
    struct part *low = &reader->parts[COLUMN_STEPS_LOW];
    struct part *high = &reader->parts[COLUMN_STEPS_HIGH];
    if (low->at == low->end || high->at == high->end) {
        reader->has_failed = true;
        return 0;
    }
    const uint32_t step = (uint32_t)*high->at++ << 8U | *low->at++;
    reader->stepped_place = (reader->stepped_place + step) % SEGMENT_SIZE;
    return count_place(reader, reader->stepped_place);
}

static uint32_t count_bitmap(struct column_reader *reader)
{
    struct part *bitmaps = &reader->parts[COLUMN_BITMAPS];
    uint64_t bitmap[SEGMENT_WORDS];
    if (size_left(bitmaps) < sizeof bitmap) {
        reader->has_failed = true;
        return 0;
    }
    memcpy(bitmap, bitmaps->at, sizeof bitmap);
    bitmaps->at += sizeof bitmap;
    return (uint32_t)bits_count_both(bitmap, reader->wanted, SEGMENT_WORDS);
}

/* `places` gets the bit of each record, and `sum` the weights of those that are wanted. Either may be NULL. */
static inline __attribute__((always_inline)) uint32_t
count_gaps(struct column_reader *reader, uint32_t left, uint64_t *places, uint64_t *sum)
{
    const struct part *gaps = &reader->parts[COLUMN_GAPS];
    const unsigned low_bits = low_bits_of(left);
    const size_t end = 8 * size_left(gaps);
    size_t at = reader->bit_count;
    uint64_t place = 0;
    uint32_t total = 0;
    while (left > 0 && at < end) {
        const uint64_t bits = load_word(gaps->at + at / 8) >> at % 8;
        if ((uint32_t)bits == 0) {
            place += ZEROS_AT_ONCE << low_bits;
            at += ZEROS_AT_ONCE;
            continue;
        }
        const unsigned zeros = (unsigned)__builtin_ctzll(bits);
        place += zeros << low_bits | (bits >> (zeros + 1) & ((1U << low_bits) - 1));
        at += zeros + 1 + low_bits;
        if (places != NULL) {
            bit_set(places, place % SEGMENT_SIZE);
        }
        if (sum != NULL) {
            *sum += count_place(reader, place) * reader->weights[place % SEGMENT_SIZE];
        }
        total += count_place(reader, place++);
        left--;
    }
    reader->bit_count = at;
    reader->has_failed |= left > 0;
    return total;
}

static inline bool take_value(struct column_reader *reader)
{
    struct part *suffixes = &reader->parts[COLUMN_SUFFIXES];
    const size_t shared = take_number(&reader->parts[COLUMN_PREFIX_SIZES]);
    const size_t size = take_number(&reader->parts[COLUMN_SUFFIX_SIZES]);
    if (shared > reader->value_size || size == 0 || size > size_left(suffixes) ||
        shared + size > STORE_KEY_SIZE_MAX) {
        return false;
    }
    /* A copy of a fixed size needs no call. */
    memcpy(reader->value + shared, suffixes->at, PADDING_SIZE);
    if (size > PADDING_SIZE) {
        memcpy(reader->value + shared, suffixes->at, size);
    }
    suffixes->at += size;
    reader->value_size = shared + size;
    return true;
}

/* Pass short values of one unwanted record each, which are most of a column of MIDs. Such a value has one byte
 * in each of five parts, so one index serves them all. Anything else, also damage, is left to next_value(). */
static inline void skip_singles(struct column_reader *reader)
{
    static const enum column_part aligned[] = {COLUMN_COUNTS, COLUMN_PREFIX_SIZES,
                                               COLUMN_SUFFIX_SIZES, COLUMN_STEPS_LOW,
                                               COLUMN_STEPS_HIGH};
    const uint8_t *bytes[COLUMN_PART_COUNT];
    size_t end = SIZE_MAX;
    for (size_t i = 0; i < COUNT(aligned); i++) {
        const struct part *part = &reader->parts[aligned[i]];
        bytes[aligned[i]] = part->at;
        end = size_left(part) < end ? size_left(part) : end;
    }
    struct part suffixes = reader->parts[COLUMN_SUFFIXES];
    size_t value_size = reader->value_size;
    uint32_t place = reader->stepped_place;
    size_t at = 0;
    for (; at < end && bytes[COLUMN_COUNTS][at] == 1; at++) {
        const size_t shared = bytes[COLUMN_PREFIX_SIZES][at];
        const size_t size = bytes[COLUMN_SUFFIX_SIZES][at];
        const uint32_t step =
            (uint32_t)bytes[COLUMN_STEPS_HIGH][at] << 8U | bytes[COLUMN_STEPS_LOW][at];
        if (shared >= DIGIT_MORE || shared > value_size || size == 0 || size > PADDING_SIZE ||
            size > size_left(&suffixes) || count_place(reader, place + step) > 0) {
            break;
        }
        memcpy(reader->value + shared, suffixes.at, PADDING_SIZE);
        suffixes.at += size;
        value_size = shared + size;
        place = (place + step) % SEGMENT_SIZE;
    }
    for (size_t i = 0; i < COUNT(aligned); i++) {
        reader->parts[aligned[i]].at += at;
    }
    reader->parts[COLUMN_SUFFIXES] = suffixes;
    reader->value_size = value_size;
    reader->stepped_place = place;
}

static inline uint32_t count_single(struct column_reader *reader)
{
    const uint32_t count = count_step(reader);
    if (count == 0) {
        skip_singles(reader);
    }
    return count;
}

/* Go to the section's next value that wanted records have, and return their count. 0 at its end. */
static uint32_t next_value(struct column_reader *reader)
{
    uint32_t total = 0;
    while (total == 0 && !reader->has_failed && size_left(&reader->parts[COLUMN_COUNTS]) > 0) {
        const uint32_t count = take_number(&reader->parts[COLUMN_COUNTS]);
        if (count == 0 || !take_value(reader)) {
            reader->has_failed = true;
        } else if (count == 1) {
            total = count_single(reader);
        } else if (count >= BITMAP_COUNT_MIN) {
            total = count_bitmap(reader);
        } else {
            total = count_gaps(reader, count, NULL, NULL);
        }
    }
    return total;
}

static bool end_column(const struct column_reader *reader, const struct summary *column,
                       uint64_t *wanted)
{
    for (size_t word = 0; !reader->has_failed && word < SEGMENT_WORDS; word++) {
        wanted[word] &= ~column->cover[word];
    }
    return !reader->has_failed;
}

bool value_column_tally(const struct summary *column, uint64_t wanted[SEGMENT_WORDS],
                        struct value_table *table)
{
    struct column_reader reader = begin_column(column, wanted);
    while (next_section(&reader)) {
        for (uint32_t count = next_value(&reader); count > 0; count = next_value(&reader)) {
            (void)value_table_add(table, (struct slice){reader.value, reader.value_size}, count);
        }
    }
    return end_column(&reader, column, wanted);
}

/* ---- Summing ---- */

static uint64_t weigh_bitmap(const struct column_reader *reader, const uint8_t *bitmap)
{
    uint64_t sum = 0;
    for (size_t word = 0; word < SEGMENT_WORDS; word++) {
        uint64_t bits;
        memcpy(&bits, bitmap + word * sizeof bits, sizeof bits);
        for (bits &= reader->wanted[word]; bits != 0;) {
            sum += reader->weights[word * 64 + bit_take(&bits)];
        }
    }
    return sum;
}

/* Pass the next value, and add the weights of the wanted records that have it. */
static void sum_value(struct column_reader *reader, struct value_filter filter,
                      struct value_table *table)
{
    const uint32_t count = take_number(&reader->parts[COLUMN_COUNTS]);
    const uint8_t *bitmap = reader->parts[COLUMN_BITMAPS].at;
    uint64_t sum = 0;
    if (count == 0 || !take_value(reader)) {
        reader->has_failed = true;
    } else if (count == 1) {
        sum = count_step(reader) > 0 ? reader->weights[reader->stepped_place] : 0;
    } else if (count < BITMAP_COUNT_MIN) {
        (void)count_gaps(reader, count, NULL, &sum);
    } else if (count_bitmap(reader) > 0) {
        sum = weigh_bitmap(reader, bitmap);
    }
    const struct slice value = {reader->value, reader->value_size};
    if (sum > 0 && value_filter_admits(filter, value)) {
        (void)value_table_add(table, value, sum);
    }
}

bool value_column_sum(const struct summary *column, uint64_t wanted[SEGMENT_WORDS],
                      const uint64_t weights[SEGMENT_SIZE], struct value_filter filter,
                      struct value_table *table)
{
    struct column_reader reader = begin_column(column, wanted);
    reader.weights = weights;
    while (next_section(&reader)) {
        while (!reader.has_failed && size_left(&reader.parts[COLUMN_COUNTS]) > 0) {
            sum_value(&reader, filter, table);
        }
    }
    return end_column(&reader, column, wanted);
}

/* ---- Testing ---- */

/* Pass the next value. Mark its places if one is wanted, and the filter admits the value. */
static void test_value(struct column_reader *reader, struct value_filter filter, uint64_t *places)
{
    const uint32_t count = take_number(&reader->parts[COLUMN_COUNTS]);
    if (count == 0 || !take_value(reader)) {
        reader->has_failed = true;
        return;
    }
    const struct slice value = {reader->value, reader->value_size};
    const uint8_t *bitmap = reader->parts[COLUMN_BITMAPS].at;
    const size_t bit_count = reader->bit_count;
    if (count == 1) {
        if (count_step(reader) > 0 && value_filter_admits(filter, value)) {
            bit_set(places, reader->stepped_place);
        }
    } else if (count < BITMAP_COUNT_MIN) {
        if (count_gaps(reader, count, NULL, NULL) > 0 && value_filter_admits(filter, value)) {
            reader->bit_count = bit_count;
            (void)count_gaps(reader, count, places, NULL);
        }
    } else if (count_bitmap(reader) > 0 && value_filter_admits(filter, value)) {
        for (size_t word = 0; word < SEGMENT_WORDS; word++) {
            uint64_t bits;
            memcpy(&bits, bitmap + word * sizeof bits, sizeof bits);
            places[word] |= bits;
        }
    }
}

void value_column_test(const struct summary *column, uint64_t wanted[SEGMENT_WORDS],
                       struct value_filter filter, uint64_t passed[SEGMENT_WORDS])
{
    struct column_reader reader = begin_column(column, wanted);
    uint64_t places[SEGMENT_WORDS] = {0};
    while (next_section(&reader)) {
        while (!reader.has_failed && size_left(&reader.parts[COLUMN_COUNTS]) > 0) {
            test_value(&reader, filter, places);
        }
    }
    for (size_t word = 0; !reader.has_failed && word < SEGMENT_WORDS; word++) {
        passed[word] |= places[word] & wanted[word];
    }
    (void)end_column(&reader, column, wanted);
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
    return buffer_try_append(listing, &head, sizeof head) &&
           buffer_try_append(listing, value.data, value.size);
}

static void list_singles(struct column_reader *reader, struct buffer *listing)
{
    struct part hashes = reader->parts[COLUMN_HASHES];
    for (; !reader->has_failed && size_left(&hashes) >= HASH_SIZE; hashes.at += HASH_SIZE) {
        if (count_step(reader) > 0) {
            const struct listed_head head = {.hash = load_word(hashes.at) &
                                                     ((UINT64_C(1) << LISTED_HASH_BITS) - 1),
                                             .count = 1,
                                             .record = (uint16_t)reader->stepped_place};
            reader->has_failed |= !buffer_try_append(listing, &head, sizeof head);
        }
    }
}

bool value_column_list(const struct summary *column, uint64_t wanted[SEGMENT_WORDS], uint64_t seed,
                       struct buffer *listing)
{
    struct column_reader reader = begin_column(column, wanted);
    while (next_section(&reader)) {
        for (uint32_t count = next_value(&reader); count > 0; count = next_value(&reader)) {
            const struct slice value = {reader.value, reader.value_size};
            reader.has_failed |= !value_listing_add(listing, seed, value, count);
        }
        list_singles(&reader, listing);
    }
    return end_column(&reader, column, wanted);
}
