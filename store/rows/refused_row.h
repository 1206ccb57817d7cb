/*
 * Rows of the meta table for refused periods (store/imports.h): "refused/mail" and "refused/web". The row
 * "refused/recent" has the fingerprints of the last refused records.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_REFUSED_ROW_H
#define STORE_REFUSED_ROW_H

#include "db/txn.h"
#include "store/imports.h"

/* A list of struct refused_period, in the order in which they were noted. */
union list_of_refused_period refused_row_get(struct txn *txn, bool is_web);

/* Periods whose count is 0 are taken out of the list. */
void refused_row_put(struct txn *txn, bool is_web, union list_of_refused_period periods);

/* Of the periods that lack such a record, the one that ends first; NULL if there is none. `is_own` chooses between
 * the periods of this run and those of others. */
struct refused_period *refused_row_find(union list_of_refused_period periods, struct slice run,
                                        bool is_own, const struct refused_record *record);

/* Whether the record is among the last that this run and feed were refused. */
bool refused_row_is_recent(struct txn *txn, struct slice run, struct slice feed,
                           const struct refused_record *record);

/* Note the web requests of a refusal, or its other records. Returns the count and times of those that were no repeats. */
struct refused_period refused_row_add(struct txn *txn, const struct records_refuse *refusal,
                                      bool is_web, uint64_t now_ms);

/* End the periods of a run. An empty serial is any. */
void refused_row_forget(struct txn *txn, bool is_web, struct slice run, struct slice serial);

#endif
