/*
 * A column: the values of one kind of key in the records of a segment. Counting some of the records from it takes a
 * fiftieth of the time that reading them does.
 *
 *     sizes of the next three parts   4 each
 *     counts   for each record of the cover: how many values it has
 *     codes    for each of those: 0 at a value's first occurrence, or else 1 more than its number
 *     singles  in the order of their values: hash 5, the record's place in the segment 2
 *     values   in the order of their first occurrence: size, bytes
 *
 * Counts, codes and sizes have 7 bits in a byte, the lowest first.
 *
 * Only an abridged column has singles: the values that occur once in the segment, which its other parts leave out. So
 * Message-IDs, links and the hashes of files take a quarter of the bytes.
 *
 * A listing has the values of some of a segment's records, with their counts. Singles keep their order in it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_VALUE_COLUMN_H
#define STORE_VALUE_COLUMN_H

#include <string.h>

#include "summary_cache.h"
#include "value_table.h"

/* Added to the kind of a summary whose content is a column, an abridged column or a listing. */
#define SUMMARY_KIND_COLUMN 0x100U
#define SUMMARY_KIND_ABRIDGED (SUMMARY_KIND_COLUMN | 0x200U)
#define SUMMARY_KIND_LISTING 0x400U

#define LISTED_HASH_BITS 40U

/* Begins as zero, with the seed of `values`. */
struct column_draft {
    struct value_table values;
    struct buffer counts;
    struct buffer codes;
    struct buffer singles;
    /* Values of the present record. */
    uint32_t count;
    bool has_failed;
};

void column_draft_add(struct column_draft *draft, struct slice value);
void column_draft_end_record(struct column_draft *draft);

/* Replace `out` by the column, and empty the draft. False if memory did not suffice. */
bool column_draft_finish(struct column_draft *draft, struct buffer *out);

/* Replace `out` by the abridged form of a column. False if it would have no singles, or more than
 * `size_max` bytes of them, or if memory did not suffice. */
bool value_column_abridge(const struct summary *column, uint64_t seed, size_t size_max,
                          struct buffer *out);

/* Add the values of the `wanted` records that an unabridged column covers to the table, and take those out of `wanted`.
 * False, with both as they were, if the column does not parse or memory runs out. */
bool value_column_tally(const struct summary *column, uint64_t wanted[SEGMENT_WORDS],
                        struct value_table *table);

/* The same for any column, but they are appended to a listing. After a failure that may have some of them. */
bool value_column_list(const struct summary *column, uint64_t wanted[SEGMENT_WORDS], uint64_t seed,
                       struct buffer *listing);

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
