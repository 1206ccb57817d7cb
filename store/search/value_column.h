/*
 * A column: the values of one kind of key in the records of a segment. Counting some of the records from it takes a
 * fiftieth of the time that reading them does.
 *
 *     sizes of the next two parts   4 and 4
 *     counts   for each record of the cover: how many values it has
 *     codes    for each of those: 0 at a value's first occurrence, or else 1 more than its number
 *     values   in the order of their first occurrence: size, bytes
 *
 * Counts, codes and sizes have 7 bits in a byte, the lowest first.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_VALUE_COLUMN_H
#define STORE_VALUE_COLUMN_H

#include "summary_cache.h"
#include "value_table.h"

/* Added to the kind of a summary whose content is a column. */
#define SUMMARY_KIND_COLUMN 0x100U

/* Begins as zero, with the seed of `values`. */
struct column_draft {
    struct value_table values;
    struct buffer counts;
    struct buffer codes;
    /* Values of the present record. */
    uint32_t count;
    bool has_failed;
};

void column_draft_add(struct column_draft *draft, struct slice value);
void column_draft_end_record(struct column_draft *draft);

/* Replace `out` by the column, and empty the draft. False if memory did not suffice. */
bool column_draft_finish(struct column_draft *draft, struct buffer *out);

/* Add the values of the `wanted` records that the column covers to the table, and take those out of `wanted`. False,
 * with both as they were, if the column does not parse or memory runs out. */
bool value_column_tally(const struct summary *column, uint64_t wanted[SEGMENT_WORDS],
                        struct value_table *table);

#endif
