/*
 * The months of the archive: their times, the names of their indices, and which have expired.
 *
 * A month is the year times 12, and 0 for January. It goes when the archive's retention has passed
 * since its end, unless the cluster still has records as old. By itself it goes only while it is
 * less than four weeks overdue. So at most one month is due then, and under a clock that is years
 * ahead everything waits for an administrator.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#ifndef SERVER_ARCHIVE_MONTH_H
#define SERVER_ARCHIVE_MONTH_H

#include "base/units.h"
#include "store/archive.h"
#include "store/command.h"

#define ARCHIVE_INDEX_SIZE (STORE_NAME_SIZE_MAX + 32)

/* Shorter than any month. */
#define ARCHIVE_OVERDUE_MS (28 * DAY_MS)

/* Times before 2000 and after 2099 share the outermost months, so that a bad log makes few indices. */
uint64_t archive_month_of(uint64_t at_ms);

/* The first time of a month: 0 for the first month, and beyond all records after the last. */
uint64_t archive_month_start_ms(uint64_t month);

/* "PREFIX-mail-2025.03" */
const char *archive_month_index(const char *prefix, const struct archive_month *month,
                                char out[ARCHIVE_INDEX_SIZE]);

/* Set `month` and `is_web` from such a name, which may have a suffix. False for any other. */
bool archive_month_parse(const char *prefix, struct slice index, struct archive_month *out);

struct archive_expiry {
    /* Nothing is due while its count is 0. */
    struct archive_expire command;
    struct archive_sum sum;
    /* With `sum`: what goes once the cluster has deleted its overdue records, and what goes whenever it has none as
     * old. */
    struct archive_sum past_both;
    struct archive_sum past_archive;
    /* It is beyond what may go by itself. */
    bool waits;
};

/* What is due if months are kept for `days`; 0: for ever. On the loop. */
struct archive_expiry archive_expiry_plan(struct store *store, const struct archive_view *view,
                                          uint64_t days, uint64_t now_ms);

#endif
