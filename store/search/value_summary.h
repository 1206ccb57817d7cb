/*
 * Counting the values of a segment's records, and what is kept of it in a summary: a floor, and the
 * values that occur more often than that, each with its excess over the floor.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_VALUE_SUMMARY_H
#define STORE_VALUE_SUMMARY_H

#include "db/txn.h"
#include "summary_cache.h"
#include "value_table.h"

#define VALUE_TALLIES_MAX 32U

/* The values of the summary's kind, in the records of its cover, are added to the table. */
struct value_tally {
    struct summary *summary;
    struct value_table *table;
};

/* At most VALUE_TALLIES_MAX, all of one segment. Each record is read once. Records that are gone
 * leave the covers. */
void value_summary_tally(struct txn *txn, const struct value_tally *tallies, size_t count);

/* Make the summary's content of the table, and empty the table. False if memory did not suffice. */
bool value_summary_write(struct value_tally tally);

/* Add the excesses of a summary to the table. Returns its floor. */
uint32_t value_summary_add(const struct summary *summary, struct value_table *table);

#endif
