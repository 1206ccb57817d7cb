/*
 * The stored form of gaps and covers.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "gap_row.h"

#include <sys/param.h>

#include "archive_row.h"
#include "base/text.h"
#include "base/units.h"
#include "retention_row.h"
#include "store/schema/gaps.h"

#define NUMBER(type, tag, member) CODEC_OPTIONAL(struct type, tag, member, CODEC_U64, UINT64_MAX)

static const struct codec_field span_fields[] = {
    CODEC_OPTIONAL(struct log_span, 1, serial, CODEC_TEXT, STORE_SERIAL_SIZE_MAX),
    NUMBER(log_span, 2, from_ms),
    NUMBER(log_span, 3, until_ms),
    CODEC_OPTIONAL(struct log_span, 4, reason, CODEC_TEXT, STORE_GAP_REASON_SIZE_MAX),
    NUMBER(log_span, 5, lines),
    NUMBER(log_span, 6, line_size),
    CODEC_SINCE(struct log_span, 7, cut, CODEC_TEXT, STORE_GAP_REASON_SIZE_MAX, 8),
    CODEC_SINCE(struct log_span, 8, pause_ms, CODEC_U64, UINT64_MAX, 8),
    CODEC_SINCE(struct log_span, 9, mids.first, CODEC_U64, UINT64_MAX, 8),
    CODEC_SINCE(struct log_span, 10, mids.last, CODEC_U64, UINT64_MAX, 8),
    CODEC_SINCE(struct log_span, 11, mids.count, CODEC_U64, UINT64_MAX, 8),
    CODEC_SINCE(struct log_span, 12, mids.has_previous, CODEC_BOOL, 1, 8),
    CODEC_SINCE(struct log_span, 13, mids.has_next, CODEC_BOOL, 1, 8),
};
const struct codec log_span_codec = CODEC(struct log_span, "log_span", span_fields);

static const struct codec_field gap_fields[] = {
    NUMBER(log_gap, 1, id),
    CODEC_NESTED(struct log_gap, 2, reader, CODEC_MESSAGE, 0, &log_reader_codec),
    CODEC_NESTED(struct log_gap, 3, span, CODEC_MESSAGE, 0, &log_span_codec),
    CODEC_OPTIONAL(struct log_gap, 4, is_web, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct log_gap, 5, state, CODEC_U64, GAP_ACCEPTED),
    NUMBER(log_gap, 6, open_from_ms),
    NUMBER(log_gap, 7, open_until_ms),
    NUMBER(log_gap, 8, noted_at_ms),
    NUMBER(log_gap, 9, settling_since_ms),
    CODEC_OPTIONAL(struct log_gap, 10, earlier_runs, CODEC_TEXTS, GAP_EARLIER_RUNS_MAX),
    NUMBER(log_gap, 11, open_mids.first),
    NUMBER(log_gap, 12, open_mids.last),
};
static const struct codec gap_codec = CODEC(struct log_gap, "log_gap", gap_fields);

static const struct codec_field gap_row_fields[] = {
    CODEC_NESTED_OPTIONAL(struct gap_row, 1, gaps, CODEC_LIST, GAPS_MAX, &gap_codec),
    NUMBER(gap_row, 2, last_id),
};
static const struct codec gap_row_codec = CODEC(struct gap_row, "gaps", gap_row_fields);

struct cover_row {
    struct codec_list covers;
};

static const struct codec_field cover_row_fields[] = {
    CODEC_NESTED_OPTIONAL(struct cover_row, 1, covers, CODEC_LIST, COVERS_MAX, &log_cover_codec),
};
static const struct codec cover_row_codec = CODEC(struct cover_row, "covers", cover_row_fields);

bool log_reader_equal(const struct log_reader *one, const struct log_reader *other)
{
    return slice_equal(one->log, other->log) && slice_equal(one->source, other->source) &&
           slice_equal(one->run, other->run);
}

/* A few days before a month of the archive begins; see struct archive_month. The store has no calendar. */
static uint64_t month_floor_ms(uint64_t month)
{
    const uint64_t epoch_month = UINT64_C(1970) * 12;
    const uint64_t mean_month_ms = UINT64_C(2629746000);
    return month > epoch_month ? (month - epoch_month) * mean_month_ms - 3 * DAY_MS : 0;
}

/* An answer about earlier times has the note on deleted records. */
static uint64_t kept_from_ms(struct txn *txn, bool is_web)
{
    struct archive_view archive;
    if (archive_row_get(txn, &archive)) {
        return month_floor_ms(is_web ? archive.web_from_month : archive.mail_from_month);
    }
    struct retention_row retention;
    retention_row_get(txn, 0, &retention);
    const uint64_t *from_ms = retention.complete_from_ms;
    return is_web ? MAX(from_ms[RETENTION_WEB], from_ms[RETENTION_BLOCKED])
                  : from_ms[RETENTION_MAIL];
}

struct gap_row gap_row_get(struct txn *txn)
{
    struct gap_row row;
    if (!row_get(txn, TABLE_META, slice_of("gaps"), &gap_row_codec, &row)) {
        return (struct gap_row){0};
    }
    const uint64_t mail_from_ms = kept_from_ms(txn, false);
    const uint64_t web_from_ms = kept_from_ms(txn, true);
    struct log_gap *gaps = row.gaps.items;
    size_t kept = 0;
    for (size_t i = 0; i < row.gaps.count; i++) {
        /* An accepted silence may still go on. */
        if (gaps[i].span.until_ms >= (gaps[i].is_web ? web_from_ms : mail_from_ms) ||
            slice_is(gaps[i].span.reason, GAP_REASON_SILENT)) {
            gaps[kept++] = gaps[i];
        }
    }
    row.gaps.count = kept;
    return row;
}

void gap_row_put(struct txn *txn, const struct gap_row *row)
{
    row_put(txn, TABLE_META, slice_of("gaps"), &gap_row_codec, row);
}

struct codec_list cover_row_get(struct txn *txn)
{
    struct cover_row row;
    return row_get(txn, TABLE_META, slice_of("covers"), &cover_row_codec, &row)
               ? row.covers
               : (struct codec_list){0};
}

void cover_row_put(struct txn *txn, union list_of_log_cover covers)
{
    row_put(txn, TABLE_META, slice_of("covers"), &cover_row_codec, &(struct cover_row){covers.any});
}
