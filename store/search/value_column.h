/*
 * A column: the values of one kind of key in the records of a segment. Counting some of the records from it takes a
 * fiftieth of the time that reading them does.
 *
 * A column is one or more sections. Kinds of key that mostly have the same values, as a domain and its parents, share
 * the sections with those. A section has its values in ascending order, each with the places of its records in the
 * segment. It begins with the sizes of its parts (enum column_part), 4 bytes each. Like bytes stand together, so that
 * they compress well. Counts and the sizes of values have 7 bits in a byte, the lowest first.
 *
 * An abridged column is one section. It has only the hashes of its singles: the values that occur once in the segment.
 * So Message-IDs, links and the hashes of files take a quarter of the bytes.
 *
 * A listing has the values of some of a segment's records, with their counts. Singles keep their order in it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_VALUE_COLUMN_H
#define STORE_VALUE_COLUMN_H

#include <string.h>

#include "store/selection.h"
#include "summary_cache.h"
#include "value_table.h"

/* Added to the kind of a summary whose content is a column, an abridged column or a listing. */
#define SUMMARY_KIND_COLUMN 0x100U
#define SUMMARY_KIND_ABRIDGED (SUMMARY_KIND_COLUMN | 0x200U)
#define SUMMARY_KIND_LISTING 0x400U

#define LISTED_HASH_BITS 40U

/* Of the kinds that share a draft, each has one bit of a tag. */
#define COLUMN_TAG_BITS 3U

enum column_part {
    /* For each value: the count of its records, how many bytes it shares with the beginning of the value before
     * it, how many follow, and those bytes. */
    COLUMN_COUNTS,
    COLUMN_PREFIX_SIZES,
    COLUMN_SUFFIX_SIZES,
    COLUMN_SUFFIXES,
    /* For each value of one record: the two bytes of the step from the previous such
     * place, modulo the segment's size. */
    COLUMN_STEPS_LOW,
    COLUMN_STEPS_HIGH,
    /* For each value of an eighth of the segment or more. */
    COLUMN_BITMAPS,
    /* For each other value: the gaps between its places in a Rice code, the lowest bit first. */
    COLUMN_GAPS,
    /* Of the singles, in the order of their values. */
    COLUMN_HASHES,
    COLUMN_PART_COUNT,
};

/* Begins as zero, with the seed of `values`. Values are added, then sorted, then written. */
struct column_draft {
    struct value_table values;
    /* Each is a uint32_t: a value's number above its tag, or with the tag 0 the place of those that follow. */
    struct buffer occurrences;
    uint32_t place;
    struct drafted_value *sorted;
    size_t sorted_count;
    /* The places of each value together, each above its tag. */
    uint32_t *postings;
    bool has_failed;
};

/* Places ascend. If a record has a value several times, the tags are combined. */
void column_draft_add(struct column_draft *draft, uint32_t place, struct slice value, unsigned tag);

/* Only the values that the filter admits will be written. False if memory did not suffice, now or before. */
bool column_draft_sort(struct column_draft *draft, struct value_filter filter);

/* Replace `out` by the section of the occurrences with exactly this tag. False if memory did not suffice. */
bool column_draft_write(const struct column_draft *draft, unsigned tag, bool is_abridged,
                        struct buffer *out);

/* The draft is empty afterwards, and keeps its seed. */
void column_draft_release(struct column_draft *draft);

/* The offset behind a part of a section that column_draft_write() made. */
size_t value_column_part_end(struct slice section, enum column_part part);

/* Add the values of the `wanted` records that an unabridged column covers to the table, and take those out of `wanted`.
 * False, with `wanted` as it was, if the column does not parse. The table may then have some of the values. */
bool value_column_tally(const struct summary *column, uint64_t wanted[SEGMENT_WORDS],
                        struct value_table *table);

/* As value_column_tally(), but a record adds its weight instead of 1, and only to the values that the filter admits. */
bool value_column_sum(const struct summary *column, uint64_t wanted[SEGMENT_WORDS],
                      const uint64_t weights[SEGMENT_SIZE], struct value_filter filter,
                      struct value_table *table);

/* As value_column_tally() for any column, but they are appended to a listing. Also false if memory runs out. */
bool value_column_list(const struct summary *column, uint64_t wanted[SEGMENT_WORDS], uint64_t seed,
                       struct buffer *listing);

/* Take the `wanted` records that an unabridged column covers out of `wanted`, and add those with a value that the filter
 * admits to `passed`. Both stay as they are if the column does not parse. */
void value_column_test(const struct summary *column, uint64_t wanted[SEGMENT_WORDS],
                       struct value_filter filter, uint64_t passed[SEGMENT_WORDS]);

struct listed_head {
    uint64_t hash;
    uint32_t count;
    /* Of the bytes that follow. 0 for a single, which has `record` instead. */
    uint16_t size;
    uint16_t record;
};

struct listed_value {
    struct listed_head head;
    struct slice value;
};

uint64_t value_listing_hash(uint64_t seed, struct slice value);

/* False when memory runs out. */
bool value_listing_add(struct buffer *listing, uint64_t seed, struct slice value, uint32_t count);

/* Take the first value off; false at the end. */
static inline bool value_listing_next(struct slice *listing, struct listed_value *out)
{
    if (listing->size == 0) {
        return false;
    }
    const char *bytes = (const char *)listing->data + sizeof out->head;
    memcpy(&out->head, listing->data, sizeof out->head);
    out->value = (struct slice){bytes, out->head.size};
    *listing =
        (struct slice){bytes + out->head.size, listing->size - sizeof out->head - out->head.size};
    return true;
}

#endif
