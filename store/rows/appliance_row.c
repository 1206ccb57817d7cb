/*
 * Rows of appliances.
 *
 * SPDX-License-Identifier: Apache-2.0
 */
#include "appliance_row.h"

#include <string.h>

#include "command_fields.h"

static const struct codec_field row_fields[] = {
    CODEC_FIELD(struct appliance_row, 1, serial, CODEC_TEXT, STORE_SERIAL_SIZE_MAX),
    CODEC_OPTIONAL(struct appliance_row, 2, host, CODEC_TEXT, STORE_NAME_SIZE_MAX),
    CODEC_OPTIONAL(struct appliance_row, 3, logs, CODEC_U64, UINT32_MAX),
    CODEC_FIELD(struct appliance_row, 4, first_arrival_ms, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct appliance_row, 5, last_arrival_ms, CODEC_U64, UINT64_MAX),
    CODEC_NESTED_OPTIONAL(struct appliance_row, 6, records, CODEC_LIST, APPLIANCE_STEPS,
                          &appliance_count_codec),
    CODEC_NESTED_OPTIONAL(struct appliance_row, 7, lines, CODEC_LIST, APPLIANCE_HOURS,
                          &appliance_count_codec),
    CODEC_NESTED_OPTIONAL(struct appliance_row, 8, lines_not_understood, CODEC_LIST,
                          APPLIANCE_HOURS, &appliance_count_codec),
    CODEC_OPTIONAL(struct appliance_row, 9, habit.minute, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct appliance_row, 10, habit.periods, CODEC_U64, HABIT_PERIODS),
    CODEC_OPTIONAL(struct appliance_row, 11, habit.longest, CODEC_BYTES,
                   sizeof(uint8_t[HABIT_SLOTS][2])),
    CODEC_OPTIONAL(struct appliance_row, 12, habit.latest, CODEC_BYTES,
                   sizeof(uint8_t[HABIT_LATEST][2])),
    CODEC_NESTED_OPTIONAL(struct appliance_row, 13, misread, CODEC_LIST, APPLIANCE_HOURS,
                          &appliance_count_codec),
    CODEC_OPTIONAL(struct appliance_row, 14, end.followed_from_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct appliance_row, 15, end.last_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct appliance_row, 16, end.pause_ms, CODEC_U64, UINT64_MAX),
    CODEC_OPTIONAL(struct appliance_row, 17, end.is_web, CODEC_BOOL, 1),
};
static const struct codec row_codec = CODEC(struct appliance_row, "appliance", row_fields);

static const struct codec_field source_fields[] = {
    CODEC_FIELD(struct source_row, 1, log, CODEC_U64, UINT32_MAX),
    CODEC_OPTIONAL(struct source_row, 2, feed, CODEC_TEXT, STORE_FEED_SIZE_MAX),
    CODEC_FIELD(struct source_row, 3, habit.minute, CODEC_U64, UINT64_MAX),
    CODEC_FIELD(struct source_row, 4, habit.periods, CODEC_U64, HABIT_PERIODS),
    CODEC_FIELD(struct source_row, 5, habit.longest, CODEC_BYTES, sizeof(uint8_t[HABIT_SLOTS][2])),
    CODEC_FIELD(struct source_row, 6, habit.latest, CODEC_BYTES, sizeof(uint8_t[HABIT_LATEST][2])),
};
static const struct codec source_codec = CODEC(struct source_row, "source", source_fields);

struct sources_row {
    struct codec_list sources;
};

static const struct codec_field sources_fields[] = {
    CODEC_NESTED(struct sources_row, 1, sources, CODEC_LIST, STORE_APPLIANCE_SOURCES_MAX,
                 &source_codec),
};
static const struct codec sources_codec = CODEC(struct sources_row, "sources", sources_fields);

static const char prefix[] = "appliance/";
static const char sources_prefix[] = "sources/";

#define PREFIX_SIZE (sizeof prefix - 1)
#define KEY_SIZE (PREFIX_SIZE + STORE_SERIAL_SIZE_MAX)

_Static_assert(sizeof sources_prefix <= sizeof prefix, "KEY_SIZE holds both keys");

static struct slice key_of(const char *start, struct slice serial, char storage[KEY_SIZE])
{
    size_t size = serial.size < STORE_SERIAL_SIZE_MAX ? serial.size : STORE_SERIAL_SIZE_MAX;
    struct slice first = slice_of(start);
    memcpy(storage, first.data, first.size);
    if (size > 0) {
        memcpy(storage + first.size, serial.data, size);
    }
    return (struct slice){storage, first.size + size};
}

bool appliance_row_get(struct txn *txn, struct slice serial, struct appliance_row *out)
{
    char storage[KEY_SIZE];
    return row_get(txn, TABLE_META, key_of(prefix, serial, storage), &row_codec, out);
}

void appliance_row_put(struct txn *txn, const struct appliance_row *row)
{
    char storage[KEY_SIZE];
    row_put(txn, TABLE_META, key_of(prefix, row->serial, storage), &row_codec, row);
}

void appliance_row_delete(struct txn *txn, struct slice serial)
{
    char storage[KEY_SIZE];
    txn_delete(txn, TABLE_META, key_of(prefix, serial, storage));
    txn_delete(txn, TABLE_META, key_of(sources_prefix, serial, storage));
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

struct codec_list source_rows_get(struct txn *txn, struct slice serial)
{
    char storage[KEY_SIZE];
    struct sources_row row;
    return row_get(txn, TABLE_META, key_of(sources_prefix, serial, storage), &sources_codec, &row)
               ? row.sources
               : (struct codec_list){0};
}

void source_rows_put(struct txn *txn, struct slice serial, struct codec_list rows)
{
    char storage[KEY_SIZE];
    row_put(txn, TABLE_META, key_of(sources_prefix, serial, storage), &sources_codec,
            &(struct sources_row){rows});
}

void habit_of_row(const struct habit_row *row, struct habit *out)
{
    *out = (struct habit){0};
    if (row->longest.size == sizeof out->longest && row->latest.size == sizeof out->latest) {
        out->minute = row->minute;
        out->periods = row->periods;
        memcpy(out->longest, row->longest.data, sizeof out->longest);
        memcpy(out->latest, row->latest.data, sizeof out->latest);
    }
}

struct habit_row habit_row_of(const struct habit *habit)
{
    return (struct habit_row){.minute = habit->minute,
                              .periods = habit->periods,
                              .longest = {habit->longest, sizeof habit->longest},
                              .latest = {habit->latest, sizeof habit->latest}};
}
