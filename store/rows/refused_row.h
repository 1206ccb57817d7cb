/*
 * Rows of the meta table for refused periods (store/imports.h): "refused/mail" and "refused/web".
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_REFUSED_ROW_H
#define STORE_REFUSED_ROW_H

#include "db/txn.h"
#include "store/imports.h"

/* A list of struct refused_period, in the order in which they were noted. */
struct codec_list refused_row_get(struct txn *txn, bool is_web);

/* Periods whose count is 0 are taken out of the list. */
void refused_row_put(struct txn *txn, bool is_web, struct codec_list periods);

/* The first period in which a run other than this one was refused such a record; NULL if there is none. */
struct refused_period *refused_row_find(struct codec_list periods, struct slice run,
                                        struct slice serial, uint64_t time_ms);

void refused_row_add(struct txn *txn, const struct records_refuse *refusal, uint64_t now_ms);

/* End the periods of a run. An empty serial is any. */
void refused_row_forget(struct txn *txn, bool is_web, struct slice run, struct slice serial);

#endif
