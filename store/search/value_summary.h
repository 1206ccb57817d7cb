/*
 * Counting the values of a segment's records, and what is kept of it in a summary: a floor, and the
 * values that occur more often than that, each with its excess over the floor.
 *
 * A summary keeps at most the 1,024 most frequent values, and its floor is the highest count that was left out.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_VALUE_SUMMARY_H
#define STORE_VALUE_SUMMARY_H

#include "db/txn.h"
#include "summary_cache.h"
#include "value_table.h"

/* Read the records of the summary's cover, and add 1 to the table for each value of its kind that a record has.
 * Records that are gone leave the cover. */
void value_summary_tally(struct txn *txn, struct summary *summary, struct value_table *table);

/* Make the summary's content of the table, and empty the table. False if memory did not suffice. */
bool value_summary_write(struct summary *summary, struct value_table *table);

/* Add the excesses of a summary to the table. Returns its floor. */
uint32_t value_summary_add(const struct summary *summary, struct value_table *table);

#endif
