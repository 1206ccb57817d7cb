/*
 * Rows of appliances.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "appliance_row.h"

#include <string.h>

#include "command_fields.h"

static const struct codec_field count_fields[] = {
    CODEC_FIELD(struct appliance_count, 1, at_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct appliance_count, 2, count, CODEC_U64, UINT64_MAX),
};
static const struct codec count_codec = CODEC(struct appliance_count, "count", count_fields);

static const struct codec_field row_fields[] = {
    CODEC_FIELD(struct appliance_row, 1, serial, CODEC_TEXT, STORE_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct appliance_row, 2, host, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct appliance_row, 3, logs, CODEC_U64, UINT32_MAX),
    CODEC_FIELD(struct appliance_row, 4, first_arrival_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct appliance_row, 5, last_arrival_ms, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct appliance_row, 6, records, CODEC_LIST, APPLIANCE_STEPS,
                          &count_codec),
    CODEC_NESTED_OPTIONAL(struct appliance_row, 7, lines, CODEC_LIST, APPLIANCE_HOURS,
                          &count_codec),
    CODEC_NESTED_OPTIONAL(struct appliance_row, 8, lines_not_understood, CODEC_LIST,
                          APPLIANCE_HOURS, &count_codec),
    CODEC_OPTIONAL(struct appliance_row, 9, habit_minute, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct appliance_row, 10, habit_periods, CODEC_U64, HABIT_PERIODS),
    CODEC_OPTIONAL(struct appliance_row, 11, habit_longest, CODEC_BYTES,
                   sizeof(uint8_t[HABIT_SLOTS][2])),
    CODEC_OPTIONAL(struct appliance_row, 12, habit_latest, CODEC_BYTES,
                   sizeof(uint8_t[HABIT_LATEST][2])),
};
static const struct codec row_codec = CODEC(struct appliance_row, "appliance", row_fields);

static const char prefix[] = "appliance/";

#define PREFIX_SIZE (sizeof prefix - 1)
#define KEY_SIZE (PREFIX_SIZE + STORE_SERIAL_SIZE_MAX)

static struct slice key_of(struct slice serial, char storage[KEY_SIZE])
{
    size_t size = serial.size < STORE_SERIAL_SIZE_MAX ? serial.size : STORE_SERIAL_SIZE_MAX;
    memcpy(storage, prefix, PREFIX_SIZE);
    if (size > 0) {
        memcpy(storage + PREFIX_SIZE, serial.data, size);
    }
    return (struct slice){storage, PREFIX_SIZE + size};
}

bool appliance_row_get(struct txn *txn, struct slice serial, struct appliance_row *out)
{
    char storage[KEY_SIZE];
    return row_get(txn, TABLE_META, key_of(serial, storage), &row_codec, out);
}

void appliance_row_put(struct txn *txn, const struct appliance_row *row)
{
    char storage[KEY_SIZE];
    row_put(txn, TABLE_META, key_of(row->serial, storage), &row_codec, row);
}

void appliance_row_delete(struct txn *txn, struct slice serial)
{
    char storage[KEY_SIZE];
    txn_delete(txn, TABLE_META, key_of(serial, storage));
}

size_t appliance_rows(struct txn *txn, struct appliance_row *out)
{
    size_t count = 0;
    struct scan scan;
    scan_open(&scan, txn, TABLE_META);
    bool found = scan_seek(&scan, slice_of(prefix));
    while (found && count < STORE_APPLIANCES_MAX && scan.key.size >= PREFIX_SIZE &&
           memcmp(scan.key.data, prefix, PREFIX_SIZE) == 0) {
        if (out != NULL) {
            row_decode(txn, scan.value, &row_codec, &out[count]);
        }
        count++;
        found = scan_next(&scan);
    }
    scan_close(&scan);
    return count;
}

void appliance_row_get_habit(const struct appliance_row *row, struct habit *out)
{
    *out = (struct habit){0};
    if (row->habit_longest.size == sizeof out->longest &&
        row->habit_latest.size == sizeof out->latest) {
        out->minute = row->habit_minute;
        out->periods = row->habit_periods;
        memcpy(out->longest, row->habit_longest.data, sizeof out->longest);
        memcpy(out->latest, row->habit_latest.data, sizeof out->latest);
    }
}

void appliance_row_set_habit(struct appliance_row *row, const struct habit *habit)
{
    row->habit_minute = habit->minute;
    row->habit_periods = habit->periods;
    row->habit_longest = (struct slice){habit->longest, sizeof habit->longest};
    row->habit_latest = (struct slice){habit->latest, sizeof habit->latest};
}
