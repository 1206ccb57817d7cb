/*
 * Noting what a feed's run has stored, and what it was refused (store/imports.h).
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include <sys/param.h>

#include "apply.h"
#include "rows/deletion_row.h"
#include "rows/import_row.h"
#include "rows/refused_row.h"
#include "store/command.h"

/* The line counts no records, so that the log still accounts for exactly those that were stored and are gone. */
static void note_refused(struct apply *apply, const struct records_refuse *refusal, bool is_web)
{
    const struct refused_period sum =
        refused_row_add(apply->txn, refusal, is_web, apply->stamp->at_ms);
    if (sum.count == 0) {
        return;
    }
    const struct deletion_line line = {
        .began_ms = apply->stamp->at_ms,
        .ended_ms = apply->stamp->at_ms,
        .reason = DELETION_REFUSED,
        .retention_class = is_web ? RETENTION_WEB : RETENTION_MAIL,
        .message_count = sum.count,
        .oldest_ms = sum.oldest_ms,
        .newest_ms = sum.newest_ms,
    };
    struct deletion_view row;
    deletion_row_get(apply->txn, &row);
    deletion_line_add(apply->txn, &row, line);
    deletion_row_put(apply->txn, &row);
}

enum refusal apply_records_refuse(struct apply *apply, const struct records_refuse *refusal)
{
    note_refused(apply, refusal, false);
    note_refused(apply, refusal, true);
    return REFUSAL_NONE;
}

/* The period that lacked a newly stored record, or NULL. A run fills its own only with a record that it was refused. */
static struct refused_period *find_filled(struct txn *txn, union list_of_refused_period periods,
                                          const struct records_put *put,
                                          const struct record_put *stored)
{
    const struct refused_record record = {stored->kind, stored->serial, stored->id,
                                          stored->observed_at_ms};
    struct refused_period *own = refused_row_find(periods, put->run, true, &record);
    if (own != NULL && refused_row_is_recent(txn, put->run, put->feed, &record)) {
        return own;
    }
    return refused_row_find(periods, put->run, false, &record);
}

static void fill_refused(struct txn *txn, const struct records_put *put, bool is_web,
                         const struct record_put *const *records, size_t count)
{
    const union list_of_refused_period periods = refused_row_get(txn, is_web);
    bool has_changed = false;
    for (size_t i = 0; i < count && periods.count > 0; i++) {
        struct refused_period *period = find_filled(txn, periods, put, records[i]);
        if (period != NULL && (records[i]->kind == RETENTION_KIND_WEB) == is_web) {
            period->count--;
            has_changed = true;
        }
    }
    if (has_changed) {
        refused_row_put(txn, is_web, periods);
    }
}

/* Add the span of the first record's appliance. Returns how many records of others are left in `records`. */
static size_t add_span(struct txn *txn, struct import_span span, const struct record_put **records,
                       size_t count)
{
    size_t left = 0;
    span.serial = records[0]->serial;
    for (size_t i = 0; i < count; i++) {
        if (!slice_equal(records[i]->serial, span.serial)) {
            records[left++] = records[i];
            continue;
        }
        span.record_count++;
        span.oldest_ms = MIN(span.oldest_ms, records[i]->observed_at_ms);
        span.newest_ms = MAX(span.newest_ms, records[i]->observed_at_ms);
    }
    import_row_add(txn, span);
    return left;
}

void import_note_stored(struct apply *apply, const struct records_put *put,
                        const struct record_put **records, size_t count)
{
    const uint64_t last = apply->txn->head->export.last_sequence;
    const struct import_span span = {.run = put->run,
                                     .first_sequence = last - count + 1,
                                     .last_sequence = last,
                                     .stored_at_ms = apply->stamp->at_ms,
                                     .oldest_ms = UINT64_MAX};
    fill_refused(apply->txn, put, false, records, count);
    fill_refused(apply->txn, put, true, records, count);
    while (put->is_import && count > 0) {
        count = add_span(apply->txn, span, records, count);
    }
}
