/*
 * The stored form of limits, confirmations and the deletion log.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "deletion_row.h"

#include <string.h>

#include "base/units.h"
#include "big_endian.h"
#include "command_fields.h"
#include "store/retention_view.h"

#define NUMBER(type, tag, member) CODEC_OPTIONAL(struct type, tag, member, CODEC_U64, UINT64_MAX)

/* The lines that are looked at for one that goes on: each class and reason, confirmed or not. */
#define OPEN_LINES_MAX (2 * RETENTION_CLASS_COUNT * DELETION_LOGGED_REASON_COUNT)

#define CONFIRMATION(tag, member)                                                                  \
    CODEC_NESTED(struct deletion_view, tag, member, CODEC_MESSAGE, 0, &confirmation_codec)

static const struct codec_field row_fields[] = {
    CODEC_NESTED(struct deletion_view, 1, limits, CODEC_MESSAGE, 0, &limits_set_codec),
    CONFIRMATION(2, by_age[RETENTION_MAIL]),
    CONFIRMATION(3, by_age[RETENTION_BLOCKED]),
    CONFIRMATION(4, by_age[RETENTION_WEB]),
    CONFIRMATION(5, by_records_max),
    CONFIRMATION(6, by_space),
    NUMBER(deletion_view, 7, last_line),
    CONFIRMATION(8, by_future[RETENTION_MAIL]),
    CONFIRMATION(9, by_future[RETENTION_BLOCKED]),
    CONFIRMATION(10, by_future[RETENTION_WEB]),
    NUMBER(deletion_view, 11, complete_floor_ms[RETENTION_MAIL]),
    NUMBER(deletion_view, 12, complete_floor_ms[RETENTION_BLOCKED]),
    NUMBER(deletion_view, 13, complete_floor_ms[RETENTION_WEB]),
};
static const struct codec row_codec = CODEC(struct deletion_view, "deletion", row_fields);

const char *deletion_reason_name(enum deletion_reason reason)
{
    static const char *const names[DELETION_LOGGED_REASON_COUNT] = {
        [DELETION_AGE] = "age",     [DELETION_RECORDS_MAX] = "records_max",
        [DELETION_SPACE] = "space", [DELETION_FUTURE] = "future",
        [DELETION_UNDO] = "undo",   [DELETION_REFUSED] = "refused"};
    return names[reason];
}

void deletion_row_get(struct txn *txn, struct deletion_view *out)
{
    if (!row_get(txn, TABLE_META, slice_of("deletion"), &row_codec, out)) {
        *out = (struct deletion_view){0};
    }
}

void deletion_row_put(struct txn *txn, const struct deletion_view *row)
{
    row_put(txn, TABLE_META, slice_of("deletion"), &row_codec, row);
}

struct confirmation *deletion_row_confirmation(struct deletion_view *row, uint64_t reason,
                                               uint64_t retention_class)
{
    if (reason == DELETION_AGE) {
        return &row->by_age[retention_class];
    }
    if (reason == DELETION_FUTURE) {
        return &row->by_future[retention_class];
    }
    return reason == DELETION_RECORDS_MAX ? &row->by_records_max : &row->by_space;
}

/* ---- The log ---- */

static const char line_prefix[] = "deletion/";

#define LINE_KEY_SIZE (sizeof line_prefix - 1 + sizeof(uint64_t))

static struct slice line_key(uint64_t number, uint8_t storage[LINE_KEY_SIZE])
{
    (void)big_endian_put(mempcpy(storage, line_prefix, sizeof line_prefix - 1), number, 8);
    return (struct slice){.data = storage, .size = LINE_KEY_SIZE};
}

bool deletion_line_get(struct txn *txn, uint64_t number, struct deletion_line *out)
{
    uint8_t key[LINE_KEY_SIZE];
    return row_get(txn, TABLE_META, line_key(number, key), &deletion_line_codec, out);
}

static bool find_open_line(struct txn *txn, uint64_t last, const struct deletion_line *added,
                           struct deletion_line *out)
{
    for (uint64_t back = 0; back < last && back < (uint64_t)OPEN_LINES_MAX; back++) {
        if (!deletion_line_get(txn, last - back, out) ||
            out->began_ms / DAY_MS != added->began_ms / DAY_MS) {
            return false;
        }
        if (out->reason == added->reason && out->retention_class == added->retention_class &&
            slice_equal(out->confirmed_by, added->confirmed_by)) {
            return true;
        }
    }
    return false;
}

void deletion_line_add(struct txn *txn, struct deletion_view *row, struct deletion_line added)
{
    uint8_t key[LINE_KEY_SIZE];
    struct deletion_line line;
    if (find_open_line(txn, row->last_line, &added, &line)) {
        line.ended_ms = added.ended_ms;
        line.message_count += added.message_count;
        line.record_count += added.record_count;
        line.unexported_count += added.unexported_count;
        line.oldest_ms = added.oldest_ms < line.oldest_ms ? added.oldest_ms : line.oldest_ms;
        line.newest_ms = added.newest_ms > line.newest_ms ? added.newest_ms : line.newest_ms;
    } else {
        line = added;
        line.number = ++row->last_line;
    }
    row_put(txn, TABLE_META, line_key(line.number, key), &deletion_line_codec, &line);
    if (row->last_line > DELETION_LINES_MAX) {
        txn_delete(txn, TABLE_META, line_key(row->last_line - DELETION_LINES_MAX, key));
    }
}
