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

static const struct codec_field records_refuse_fields[] = {
    CODEC_OPTIONAL(struct records_refuse, 1, run, CODEC_TEXT, STORE_RUN_SIZE_MAX),
    CODEC_FIELD(struct records_refuse, 2, serial, CODEC_TEXT, STORE_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct records_refuse, 3, is_web, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct records_refuse, 4, time_ms, CODEC_U64, UINT64_MAX),
};
COMMAND_CODEC(records_refuse);

/* The line counts no records, so that the log still accounts for exactly those that were stored and are gone. */
enum refusal apply_records_refuse(struct apply *apply, const struct records_refuse *refusal)
{
    const struct deletion_line line = {
        .began_ms = apply->stamp->at_ms,
        .ended_ms = apply->stamp->at_ms,
        .reason = DELETION_REFUSED,
        .retention_class = refusal->is_web ? RETENTION_WEB : RETENTION_MAIL,
        .message_count = 1,
        .oldest_ms = refusal->time_ms,
        .newest_ms = refusal->time_ms,
    };
    struct deletion_view row;
    refused_row_add(apply->txn, refusal, apply->stamp->at_ms);
    deletion_row_get(apply->txn, &row);
    deletion_line_add(apply->txn, &row, line);
    deletion_row_put(apply->txn, &row);
    return REFUSAL_NONE;
}

static void fill_refused(struct txn *txn, struct slice run, bool is_web,
                         const struct record_put *const *records, size_t count)
{
    const struct codec_list periods = refused_row_get(txn, is_web);
    bool has_changed = false;
    for (size_t i = 0; i < count && periods.count > 0; i++) {
        struct refused_period *period =
            refused_row_find(periods, run, records[i]->serial, records[i]->observed_at_ms);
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
    fill_refused(apply->txn, put->run, false, records, count);
    fill_refused(apply->txn, put->run, true, records, count);
    while (put->is_import && count > 0) {
        count = add_span(apply->txn, span, records, count);
    }
}
