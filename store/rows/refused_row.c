/*
 * Storing, extending and ending refused periods.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "refused_row.h"

#include <sys/param.h>

#include "store/retention_view.h"

/* A record that is further from its run's periods begins another. */
#define DISTANCE_MS_MAX (7 * RETENTION_DAY_MS)

#define NUMBER(tag, member)                                                                        \
    CODEC_OPTIONAL(struct refused_period, tag, member, CODEC_U64, UINT64_MAX)

static const struct codec_field period_fields[] = {
    CODEC_OPTIONAL(struct refused_period, 1, run, CODEC_TEXT, STORE_RUN_SIZE_MAX),
    CODEC_OPTIONAL(struct refused_period, 2, serial, CODEC_TEXT, STORE_SERIAL_SIZE_MAX),
    NUMBER(3, oldest_ms),
    NUMBER(4, newest_ms),
    NUMBER(5, count),
    NUMBER(6, refused_at_ms),
};
static const struct codec period_codec =
    CODEC(struct refused_period, "refused_period", period_fields);

struct refused_row {
    struct codec_list periods;
};

static const struct codec_field row_fields[] = {
    CODEC_NESTED_OPTIONAL(struct refused_row, 1, periods, CODEC_LIST, REFUSED_PERIODS_MAX,
                          &period_codec),
};
static const struct codec row_codec = CODEC(struct refused_row, "refused", row_fields);

static struct slice row_key(bool is_web)
{
    return slice_of(is_web ? "refused/web" : "refused/mail");
}

struct codec_list refused_row_get(struct txn *txn, bool is_web)
{
    struct refused_row row;
    return row_get(txn, TABLE_META, row_key(is_web), &row_codec, &row) ? row.periods
                                                                       : (struct codec_list){0};
}

void refused_row_put(struct txn *txn, bool is_web, struct codec_list periods)
{
    struct refused_period *items = periods.items;
    struct refused_row row = {.periods.items = items};
    for (size_t i = 0; i < periods.count; i++) {
        if (items[i].count > 0) {
            items[row.periods.count++] = items[i];
        }
    }
    row_put(txn, TABLE_META, row_key(is_web), &row_codec, &row);
}

static uint64_t distance_ms(const struct refused_period *period, uint64_t time_ms)
{
    if (time_ms < period->oldest_ms) {
        return period->oldest_ms - time_ms;
    }
    return time_ms > period->newest_ms ? time_ms - period->newest_ms : 0;
}

struct refused_period *refused_row_find(struct codec_list periods, struct slice run,
                                        struct slice serial, uint64_t time_ms)
{
    struct refused_period *items = periods.items;
    for (size_t i = 0; i < periods.count; i++) {
        if (items[i].count > 0 && distance_ms(&items[i], time_ms) == 0 &&
            !slice_equal(items[i].run, run) &&
            (items[i].serial.size == 0 || slice_equal(items[i].serial, serial))) {
            return &items[i];
        }
    }
    return NULL;
}

/* `other` is left without records. */
static void merge(struct refused_period *period, struct refused_period *other)
{
    if (!slice_equal(period->run, other->run)) {
        period->run = (struct slice){0};
    }
    if (!slice_equal(period->serial, other->serial)) {
        period->serial = (struct slice){0};
    }
    period->oldest_ms = MIN(period->oldest_ms, other->oldest_ms);
    period->newest_ms = MAX(period->newest_ms, other->newest_ms);
    period->refused_at_ms = MAX(period->refused_at_ms, other->refused_at_ms);
    period->count += other->count;
    other->count = 0;
}

void refused_row_add(struct txn *txn, const struct records_refuse *refusal, uint64_t now_ms)
{
    const struct codec_list stored = refused_row_get(txn, refusal->is_web);
    if (refused_row_find(stored, refusal->run, refusal->serial, refusal->time_ms) != NULL) {
        return;
    }
    struct refused_period periods[REFUSED_PERIODS_MAX + 1];
    struct refused_period *added = &periods[stored.count];
    *added = (struct refused_period){.run = refusal->run,
                                     .serial = refusal->serial,
                                     .oldest_ms = refusal->time_ms,
                                     .newest_ms = refusal->time_ms,
                                     .count = 1,
                                     .refused_at_ms = now_ms};
    for (size_t i = 0; i < stored.count; i++) {
        periods[i] = ((const struct refused_period *)stored.items)[i];
        if (added->count > 0 && slice_equal(periods[i].run, added->run) &&
            slice_equal(periods[i].serial, added->serial) &&
            distance_ms(&periods[i], refusal->time_ms) <= DISTANCE_MS_MAX) {
            merge(&periods[i], added);
        }
    }
    if (added->count > 0 && stored.count == REFUSED_PERIODS_MAX) {
        merge(&periods[0], &periods[1]);
    }
    refused_row_put(txn, refusal->is_web, (struct codec_list){periods, stored.count + 1});
}

void refused_row_forget(struct txn *txn, bool is_web, struct slice run, struct slice serial)
{
    const struct codec_list periods = refused_row_get(txn, is_web);
    struct refused_period *items = periods.items;
    for (size_t i = 0; i < periods.count; i++) {
        if (slice_equal(items[i].run, run) &&
            (serial.size == 0 || slice_equal(items[i].serial, serial))) {
            items[i].count = 0;
        }
    }
    refused_row_put(txn, is_web, periods);
}
