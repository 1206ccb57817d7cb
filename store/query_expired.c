/*
 * Which records of a submission are older than their retention already.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "rows/record_retention.h"
#include "rows/retention_row.h"
#include "store/command.h"
#include "store/retention_view.h"
#include "store_state.h"

/* The retention that the record is beyond, in days; 0 if it is within. `scratch` takes its stored form. */
static uint64_t days_exceeded(struct txn *txn, const struct retention_row *retention,
                              const struct record_put *put, uint64_t now_ms, struct buffer *scratch)
{
    struct record_row row;
    if (!record_row_pack(scratch, put, now_ms) || !record_row_parse(buffer_slice(scratch), &row)) {
        txn_fail(txn, fail(STATUS_NO_MEMORY, "read a record"));
        return 0;
    }
    const uint64_t days = retention_row_days(retention, record_retention_class(&row));
    return record_age_time(&row, 0) < retention_cutoff(days, now_ms) ? days : 0;
}

/* No record of this time or later is beyond any retention. */
static uint64_t latest_cutoff(const struct retention_row *retention, uint64_t now_ms)
{
    uint64_t latest_ms = 0;
    for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
        const uint64_t days = retention_row_days(retention, (enum retention_class)i);
        const uint64_t cutoff_ms = retention_cutoff(days, now_ms);
        latest_ms = cutoff_ms > latest_ms ? cutoff_ms : latest_ms;
    }
    return latest_ms;
}

struct status store_count_expired(struct store *store, const struct records_put *put,
                                  uint64_t now_ms, struct expired_tally *tally)
{
    const struct record_put *records = put->records.items;
    struct arena arena = {0};
    struct buffer scratch = {0};
    struct retention_row retention;
    struct txn txn;
    reader_begin(&txn, store, &arena);
    retention_row_get(&txn, now_ms, &retention);
    const uint64_t cutoff_ms = latest_cutoff(&retention, now_ms);
    for (size_t i = 0; i < put->records.count; i++) {
        const uint64_t days = records[i].observed_at_ms < cutoff_ms
                                  ? days_exceeded(&txn, &retention, &records[i], now_ms, &scratch)
                                  : 0;
        if (days > 0) {
            tally->days = tally->count == 0 || days < tally->days ? days : tally->days;
            tally->count++;
        }
    }
    buffer_release(&scratch);
    arena_release(&arena);
    return reader_end(&txn, store, true, "retention");
}
