/*
 * How many reports were collected, and when. Alerts cannot tell that for a past month, because they are deleted 30 days
 * after they are done. The rows are in TABLE_META, from REPORT_COUNT_LEVEL on:
 *
 *     reports#PLACE   a day in UTC, in a ring of REPORT_COUNT_DAYS places: its number, and a count for each quarter hour
 *     reports#since   the time from which on reports are counted; only if some were collected at a lower level
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef STORE_REPORT_COUNT_ROW_H
#define STORE_REPORT_COUNT_ROW_H

#include "db/txn.h"
#include "store/mailbox.h"

#define REPORT_COUNT_LEVEL 7
/* The monthly report goes back 13 months, and compares each with the month before. */
#define REPORT_COUNT_DAYS 500

/* For the command that raises the cluster to REPORT_COUNT_LEVEL. */
void report_count_begin(struct txn *txn, uint64_t now_ms);

/* Changes nothing below that level. */
void report_count_add(struct txn *txn, uint64_t now_ms);

/* As store_report_count(). */
struct report_count report_count_get(struct txn *txn, uint64_t since_ms, uint64_t until_ms,
                                     uint64_t now_ms);

#endif
