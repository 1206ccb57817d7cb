/*
 * The stored form of retention's row, and the rules that follow from it.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "retention_row.h"

#include "base/units.h"
#include "record_store.h"
#include "store/command.h"

#define NUMBER(tag, member) CODEC_OPTIONAL(struct retention_row, tag, member, CODEC_U64, UINT64_MAX)

static const struct codec_field row_fields[] = {
    NUMBER(1, days_set[RETENTION_MAIL]),
    NUMBER(2, days_set[RETENTION_BLOCKED]),
    NUMBER(3, days_set[RETENTION_WEB]),
    NUMBER(4, complete_from_ms[RETENTION_MAIL]),
    NUMBER(5, complete_from_ms[RETENTION_BLOCKED]),
    NUMBER(6, complete_from_ms[RETENTION_WEB]),
    CODEC_OPTIONAL(struct retention_row, 7, is_noted, CODEC_BOOL, 1),
    NUMBER(8, clock_ms),
    NUMBER(9, waits_until_ms),
};
static const struct codec row_codec = CODEC(struct retention_row, "retention", row_fields);

const char *retention_class_name(enum retention_class retention_class)
{
    static const char *const names[RETENTION_CLASS_COUNT] = {
        [RETENTION_MAIL] = "mail", [RETENTION_BLOCKED] = "blocked", [RETENTION_WEB] = "web"};
    return names[retention_class];
}

/* Earlier levels deleted in the order of storing, and kept no note of it. No record that they deleted is later
 * than the time when the next one was stored. */
static uint64_t bound_of_trimmed(struct txn *txn, uint64_t now_ms)
{
    struct record_row oldest;
    const uint64_t sequence = record_next(txn, txn->head->export.trimmed + 1);
    return sequence != 0 && record_row_get(txn, sequence, &oldest) ? oldest.stored_at_ms : now_ms;
}

void retention_row_get(struct txn *txn, uint64_t now_ms, struct retention_row *out)
{
    if (!row_get(txn, TABLE_META, slice_of("retention"), &row_codec, out)) {
        *out = (struct retention_row){0};
    }
    if (!out->is_noted && txn->head->export.trimmed > 0) {
        const uint64_t bound_ms = bound_of_trimmed(txn, now_ms);
        for (unsigned i = 0; i < RETENTION_CLASS_COUNT; i++) {
            out->complete_from_ms[i] = bound_ms;
        }
    }
}

void retention_row_put(struct txn *txn, const struct retention_row *row)
{
    row_put(txn, TABLE_META, slice_of("retention"), &row_codec, row);
}

static uint64_t days_or(uint64_t days_set, uint64_t otherwise)
{
    return days_set != 0 ? days_set : otherwise;
}

uint64_t retention_row_days(const struct retention_row *row, enum retention_class retention_class)
{
    const uint64_t mail = days_or(row->days_set[RETENTION_MAIL], RETENTION_FOREVER);
    const uint64_t web = days_or(row->days_set[RETENTION_WEB], RETENTION_FOREVER);
    const uint64_t blocked = days_or(row->days_set[RETENTION_BLOCKED], mail);
    switch (retention_class) {
    case RETENTION_MAIL: return mail;
    case RETENTION_BLOCKED: return blocked > web ? blocked : web;
    case RETENTION_WEB: return web;
    }
    return RETENTION_FOREVER;
}

uint64_t retention_cutoff(uint64_t days, uint64_t now_ms)
{
    if (days == RETENTION_FOREVER || now_ms / DAY_MS < days) {
        return 0;
    }
    return (now_ms - days * DAY_MS) / HOUR_MS * HOUR_MS;
}

void retention_row_note_time(struct retention_row *row, enum retention_class retention_class,
                             uint64_t time_ms)
{
    uint64_t *from_ms = &row->complete_from_ms[retention_class];
    if (time_ms >= *from_ms) {
        *from_ms = time_ms + (time_ms < UINT64_MAX);
    }
    row->is_noted = true;
}

/* ---- For the commands of level 3 ---- */

uint64_t retention_row_cutoff(const struct retention_row *row, enum retention_class retention_class,
                              uint64_t now_ms)
{
    if (row->waits_until_ms != 0) {
        return 0;
    }
    return retention_cutoff(retention_row_days(row, retention_class), now_ms);
}

void retention_row_note_clock(struct retention_row *row, uint64_t now_ms)
{
    if (retention_row_days(row, RETENTION_MAIL) == RETENTION_FOREVER &&
        retention_row_days(row, RETENTION_WEB) == RETENTION_FOREVER) {
        return;
    }
    const uint64_t distance_ms =
        now_ms > row->clock_ms ? now_ms - row->clock_ms : row->clock_ms - now_ms;
    const bool is_set_back = now_ms < row->clock_ms && distance_ms > RETENTION_JUMP_MS;
    if (now_ms > row->clock_ms && distance_ms > RETENTION_JUMP_MS) {
        row->waits_until_ms = now_ms + RETENTION_WAIT_MS;
    } else if (now_ms >= row->waits_until_ms || is_set_back) {
        row->waits_until_ms = 0;
    }
    row->clock_ms = now_ms;
}

void retention_row_note_deletion(struct retention_row *row, const struct record_row *record)
{
    retention_row_note_time(row, record_retention_class(record), record_retention_time(record));
}
