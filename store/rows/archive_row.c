/*
 * The stored form of the archive's row.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "archive_row.h"

#include <stdio.h>

#include "store/command.h"

static const struct codec_field row_fields[] = {
    CODEC_NESTED(struct archive_view, 1, place, CODEC_MESSAGE, 0, &archive_place_codec),
    CODEC_FIELD(struct archive_view, 2, generation, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 3, enabled_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 4, mark, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 5, advanced_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 6, error, CODEC_TEXT, STORE_TEXT_SIZE_MAX),
    CODEC_OPTIONAL(struct archive_view, 7, failing_since_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 8, version_base, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 9, adopted_before_ms, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct archive_view, 10, months, CODEC_LIST, STORE_ARCHIVE_MONTHS_MAX,
                          &archive_month_codec),
    CODEC_OPTIONAL(struct archive_view, 11, ledger_version, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 12, counted_mark, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 13, is_counted, CODEC_BOOL, 1),
    CODEC_OPTIONAL(struct archive_view, 14, repaired.count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 15, repaired.oldest_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 16, repaired.newest_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 17, repaired_at_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 18, retention_days, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 19, mail_from_month, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 20, web_from_month, CODEC_U64, UINT64_MAX),
    CODED_FIELD(struct archive_view, 21, error_coded),
    CODEC_OPTIONAL(struct archive_view, 22, gap.lineage, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 23, gap.from_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 24, gap.lacking.count, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 25, gap.lacking.oldest_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct archive_view, 26, gap.lacking.newest_ms, CODEC_U64, UINT64_MAX),
};
static const struct codec row_codec = CODEC(struct archive_view, "archive", row_fields);

bool archive_row_get(struct txn *txn, struct archive_view *out)
{
    if (!row_get(txn, TABLE_META, slice_of("archive"), &row_codec, out)) {
        *out = (struct archive_view){0};
    }
    return out->place.urls.size > 0;
}

void archive_row_put(struct txn *txn, const struct archive_view *row)
{
    row_put(txn, TABLE_META, slice_of("archive"), &row_codec, row);
}

void archive_row_open_gap(struct txn *txn, uint64_t lineage, uint64_t now_ms)
{
    struct archive_view row;
    if (!archive_row_get(txn, &row)) {
        return;
    }
    /* The gap of an earlier restore may still be open. */
    if (row.gap.from_ms == 0) {
        row.gap.from_ms =
            row.advanced_at_ms > row.enabled_at_ms ? row.advanced_at_ms : row.enabled_at_ms;
    }
    row.gap.lineage = lineage;
    struct archive_month *lines = row.months.items;
    for (size_t i = 0; i < row.months.count; i++) {
        lines[i].restored_ms = now_ms;
    }
    archive_row_put(txn, &row);
}

uint64_t archive_row_limit(struct txn *txn)
{
    struct archive_view row;
    return archive_row_get(txn, &row) ? row.mark : UINT64_MAX;
}

struct seal_purpose archive_seal_purpose(void)
{
    return seal_purpose_of(slice_of("archive_password"), 0);
}

/* ---- Sums ---- */

void archive_difference_add(struct archive_difference *sum, struct archive_difference more)
{
    if (more.count == 0) {
        return;
    }
    if (sum->count == 0 || more.oldest_ms < sum->oldest_ms) {
        sum->oldest_ms = more.oldest_ms;
    }
    if (more.newest_ms > sum->newest_ms) {
        sum->newest_ms = more.newest_ms;
    }
    sum->count += more.count;
}

static void add_to_sum(struct archive_sum *sum, uint64_t month, uint64_t count)
{
    if (count == 0) {
        return;
    }
    if (sum->count == 0) {
        sum->first_month = month;
    }
    sum->last_month = month;
    sum->count += count;
}

struct archive_sum archive_sum_absent(const union list_of_archive_month *months)
{
    const struct archive_month *lines = months->items;
    struct archive_sum sum = {0};
    for (size_t i = 0; i < months->count; i++) {
        add_to_sum(&sum, lines[i].month, lines[i].absent_count);
    }
    return sum;
}

bool archive_month_is_due(const struct archive_month *month, const struct archive_expire *expire)
{
    return !month->is_expired &&
           month->month < (month->is_web ? expire->web_before_month : expire->mail_before_month);
}

struct archive_sum archive_sum_due(const union list_of_archive_month *months,
                                   const struct archive_expire *expire)
{
    const struct archive_month *lines = months->items;
    struct archive_sum sum = {0};
    for (size_t i = 0; i < months->count; i++) {
        if (archive_month_is_due(&lines[i], expire)) {
            add_to_sum(&sum, lines[i].month, lines[i].count);
        }
    }
    return sum;
}

const char *archive_sum_format(struct archive_sum sum, char out[ARCHIVE_SUM_TEXT_SIZE])
{
    const int size =
        snprintf(out, ARCHIVE_SUM_TEXT_SIZE, "%llu document%s of %04u-%02u",
                 (unsigned long long)sum.count, sum.count == 1 ? "" : "s",
                 (unsigned)(sum.first_month / 12), (unsigned)(sum.first_month % 12 + 1));
    if (sum.last_month != sum.first_month) {
        (void)snprintf(out + size, ARCHIVE_SUM_TEXT_SIZE - (size_t)size, " to %04u-%02u",
                       (unsigned)(sum.last_month / 12), (unsigned)(sum.last_month % 12 + 1));
    }
    return out;
}
