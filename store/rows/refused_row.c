/*
 * Storing, extending and ending refused periods.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "refused_row.h"

#include <string.h>
#include <sys/param.h>

#include "base/array.h"
#include "base/crc32c.h"
#include "base/units.h"
#include "store/retention_view.h"

/* A record that is further from its run's periods begins another. */
#define DISTANCE_MS_MAX (7 * DAY_MS)

/* Enough for the batches of several feeds. */
#define FINGERPRINT_SIZE sizeof(uint64_t)
#define RECENT_SIZE_MAX (4096 * FINGERPRINT_SIZE)
#define RECENT_KEY "refused/recent"

struct refused_row {
    union list_of_refused_period periods;
};

static const struct codec_field row_fields[] = {
    CODEC_NESTED_OPTIONAL(struct refused_row, 1, periods, CODEC_LIST, REFUSED_PERIODS_MAX,
                          &refused_period_codec),
};
static const struct codec row_codec = CODEC(struct refused_row, "refused", row_fields);

static struct slice row_key(bool is_web)
{
    return slice_of(is_web ? "refused/web" : "refused/mail");
}

union list_of_refused_period refused_row_get(struct txn *txn, bool is_web)
{
    struct refused_row row;
    return row_get(txn, TABLE_META, row_key(is_web), &row_codec, &row)
               ? row.periods
               : (union list_of_refused_period){0};
}

void refused_row_put(struct txn *txn, bool is_web, union list_of_refused_period periods)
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

struct refused_period *refused_row_find(union list_of_refused_period periods, struct slice run,
                                        bool is_own, const struct refused_record *record)
{
    struct refused_period *items = periods.items;
    struct refused_period *found = NULL;
    for (size_t i = 0; i < periods.count; i++) {
        if (items[i].count > 0 && distance_ms(&items[i], record->time_ms) == 0 &&
            slice_equal(items[i].run, run) == is_own &&
            (items[i].serial.size == 0 || slice_equal(items[i].serial, record->serial)) &&
            (found == NULL || items[i].newest_ms < found->newest_ms)) {
            found = &items[i];
        }
    }
    return found;
}

static struct slice fingerprint_of(struct slice run, struct slice feed,
                                   const struct refused_record *record, uint64_t *storage)
{
    const struct slice parts[] = {run, feed, record->serial, record->id};
    uint32_t crc = (uint32_t)record->kind;
    for (size_t i = 0; i < COUNT(parts); i++) {
        crc = crc32c(crc32c(crc, parts[i]), slice_of("/"));
    }
    return u64_key(record->time_ms << 32U | crc, storage);
}

static bool has_fingerprint(struct slice recent, struct slice fingerprint)
{
    for (size_t at = 0; at + FINGERPRINT_SIZE <= recent.size; at += FINGERPRINT_SIZE) {
        if (memcmp((const char *)recent.data + at, fingerprint.data, FINGERPRINT_SIZE) == 0) {
            return true;
        }
    }
    return false;
}

bool refused_row_is_recent(struct txn *txn, struct slice run, struct slice feed,
                           const struct refused_record *record)
{
    struct slice recent;
    uint64_t storage;
    return txn_get(txn, TABLE_META, slice_of(RECENT_KEY), &recent) &&
           has_fingerprint(recent, fingerprint_of(run, feed, record, &storage));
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

/* The list has room for REFUSED_PERIODS_MAX. */
static void add_period(union list_of_refused_period *list, struct refused_period added)
{
    struct refused_period *periods = list->items;
    for (size_t i = 0; i < list->count; i++) {
        if (slice_equal(periods[i].run, added.run) &&
            slice_equal(periods[i].serial, added.serial) &&
            distance_ms(&periods[i], added.oldest_ms) <= DISTANCE_MS_MAX) {
            merge(&periods[i], &added);
            return;
        }
    }
    if (list->count == REFUSED_PERIODS_MAX) {
        merge(&periods[1], &periods[0]);
        list->count--;
        memmove(periods, periods + 1, list->count * sizeof *periods);
    }
    periods[list->count++] = added;
}

struct refused_period refused_row_add(struct txn *txn, const struct records_refuse *refusal,
                                      bool is_web, uint64_t now_ms)
{
    const struct refused_record *records = refusal->records.items;
    const union list_of_refused_period stored = refused_row_get(txn, is_web);
    struct refused_period periods[REFUSED_PERIODS_MAX];
    union list_of_refused_period list = {.items = periods, .count = stored.count};
    for (size_t i = 0; i < stored.count; i++) {
        periods[i] = stored.items[i];
    }
    struct slice known;
    struct buffer recent = {0};
    if (txn_get(txn, TABLE_META, slice_of(RECENT_KEY), &known)) {
        buffer_append(&recent, known.data, known.size);
    }
    struct refused_period sum = {.oldest_ms = UINT64_MAX};
    for (size_t i = 0; i < refusal->records.count; i++) {
        uint64_t storage;
        const struct slice fingerprint =
            fingerprint_of(refusal->run, refusal->feed, &records[i], &storage);
        if ((records[i].kind == RETENTION_KIND_WEB) != is_web ||
            has_fingerprint(buffer_slice(&recent), fingerprint)) {
            continue;
        }
        buffer_append(&recent, fingerprint.data, fingerprint.size);
        struct refused_period one = {.run = refusal->run,
                                     .serial = records[i].serial,
                                     .oldest_ms = records[i].time_ms,
                                     .newest_ms = records[i].time_ms,
                                     .count = 1,
                                     .refused_at_ms = now_ms};
        if (refused_row_find(list, refusal->run, false, &records[i]) == NULL) {
            add_period(&list, one);
        }
        merge(&sum, &one);
    }
    if (sum.count > 0) {
        const size_t size = MIN(recent.size, RECENT_SIZE_MAX);
        refused_row_put(txn, is_web, list);
        txn_put(txn, TABLE_META, slice_of(RECENT_KEY),
                (struct slice){.data = recent.data + recent.size - size, .size = size});
    }
    buffer_release(&recent);
    return sum;
}

void refused_row_forget(struct txn *txn, bool is_web, struct slice run, struct slice serial)
{
    const union list_of_refused_period periods = refused_row_get(txn, is_web);
    struct refused_period *items = periods.items;
    for (size_t i = 0; i < periods.count; i++) {
        if (slice_equal(items[i].run, run) &&
            (serial.size == 0 || slice_equal(items[i].serial, serial))) {
            items[i].count = 0;
        }
    }
    refused_row_put(txn, is_web, periods);
}
